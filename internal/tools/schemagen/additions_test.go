package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/cfn/schemafile"
)

func TestEachRefreshRecordsTheMembersThatItAdds(t *testing.T) {
	archive := filepath.Join(t.TempDir(), "schemas.zip")
	for _, refresh := range []struct {
		schema string
		want   []string
	}{
		{`{"p": {"Rules": {"i": {"d": "Rule"}}, "Late": {}}, "y": ["Late"], "d": {"Rule": {"p": {"Not": {"d": "Rule"}}}}}`, nil},
		{`{"p": {"Rules": {"i": {"d": "Rule"}}, "Late": {}}, "d": {"Rule": {"p": {"Not": {"d": "Rule"}, "Mode": {}}}}}`, []string{"Late", "Rules/*/Mode"}},
		{`{"p": {"Rules": {}, "Late": {}, "Abac": {"p": {"Status": {}}}}, "ro": ["Rules"]}`, []string{"Abac", "Late", "Rules/*/Mode"}},
		{`{"p": {"Rules": {}}}`, []string{"Abac", "Late", "Rules", "Rules/*/Mode"}},
	} {
		var typ schemafile.Type
		var b bytes.Buffer
		types := map[string]*schemafile.Type{"AWS::S3::Bucket": &typ}
		previous, err := readPrevious(archive)
		parseErr := json.Unmarshal([]byte(refresh.schema), &typ)
		recordAdditions(types, previous)
		for _, err := range []error{err, parseErr, schemafile.Write(&b, types), os.WriteFile(archive, b.Bytes(), 0o600)} {
			if err != nil {
				t.Fatal(err)
			}
		}
		if diff := cmp.Diff(refresh.want, typ.Added); diff != "" {
			t.Errorf("%s (-want +got):\n%s", refresh.schema, diff)
		}
	}
}
