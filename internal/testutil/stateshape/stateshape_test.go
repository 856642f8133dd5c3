package stateshape

import (
	"net/http"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox/s3"
)

const (
	recordName = "cdkd/Shop/eu-west-1/state.json"
	good       = `{
  "version": 11,
  "stackName": "Shop",
  "region": "eu-west-1",
  "resources": {
    "Queue": {
      "physicalId": "q",
      "resourceType": "AWS::SQS::Queue",
      "properties": {}
    }
  },
  "lastModified": 1700000000000
}`
)

// put builds a put request, given the bucket's current objects.
func put(key, body, match string, before map[string]string) s3.Put {
	h := http.Header{"Content-Type": {"application/json"}}
	if match != "" {
		h.Set("If-Match", match)
	}
	return s3.Put{Key: key, Body: []byte(body), Header: h, Before: func(key string) []byte {
		if b, ok := before[key]; ok {
			return []byte(b)
		}
		return nil
	}}
}

func TestStateBucketWritesAreValidated(t *testing.T) {
	edit := func(old, new string) string { return strings.Replace(good, old, new, 1) }
	future := edit(`"properties": {}`, `"properties": {},
      "future": 1`)
	for _, tt := range []struct {
		name string
		put  s3.Put
		want string // a substring of the expected error; "" if the write is valid
	}{
		{"valid", put(recordName, good, "", nil), ""},
		{"an unknown member", put(recordName, future, "", nil), "resources.Queue has a member future"},
		{"an unknown member from the previous version", put(recordName, future, `"1"`, map[string]string{recordName: future}), ""},
		{"an unknown member from the state key without a region", put(recordName, future, "", map[string]string{"cdkd/Shop/state.json": future}), ""},
		{"a missing required member", put(recordName, edit(`"resourceType": "AWS::SQS::Queue",`, ""), "", nil), "resources.Queue lacks resourceType"},
		{"another version", put(recordName, edit(`11`, `7`), "", nil), "written in version 7, want 11"},
		{"a stack name that differs from the key", put(recordName, edit(`Shop`, `Other`), "", nil), `stackName is "Other"`},
		{"a time in seconds", put(recordName, edit(`1700000000000`, `1700000000`), "", nil), "lastModified"},
		{"a time with an exponent", put(recordName, edit(`1700000000000`, `1.7e12`), "", nil), "lastModified"},
		{"wrong indentation", put(recordName, edit(`  "version"`, ` "version"`), "", nil), "indented"},
		{"a newline at the end", put(recordName, good+"\n", "", nil), "indented"},
		{"an empty list that must be omitted", put(recordName, edit(`"lastModified"`, `"orphans": [],
  "lastModified"`), "", nil), "orphans is empty"},
		{"an unconditional overwrite", put(recordName, good, "", map[string]string{recordName: good}), "without If-Match"},
		{"an unknown key", put("cdkd/Shop/eu-west-1/other.json", good, "", nil), "no such key"},
		{"custom resource responses are not validated", put("custom-resource-responses/1.json", "not JSON", "", nil), ""},
		{"an incomplete parent reference", put(recordName, edit(`"lastModified"`, `"parentStack": "Root",
  "lastModified"`), "", nil), "only some of"},
		{"a lock without an owner", put("cdkd/Shop/eu-west-1/lock.json", `{
  "owner": "",
  "timestamp": 1700000000000,
  "expiresAt": 1700000000000
}`, "", nil), "owner must be a string that is not empty"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			err := Written(tt.put)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
}
