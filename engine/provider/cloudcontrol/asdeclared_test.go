package cloudcontrol

import (
	"encoding/json"
	"strings"
	"testing"

	emulator "github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

// put adds a resource with the given model, and returns its identifier.
func (w *world) put(t *testing.T, typ, live string) string {
	t.Helper()
	var model map[string]any
	if err := json.Unmarshal([]byte(live), &model); err != nil {
		t.Fatal(err)
	}
	id, err := w.Put(region, typ, model)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestRejectedModelIsRetriedOnceWithTheDeclaredValues(t *testing.T) {
	const (
		rotation = "AWS::SecretsManager::RotationSchedule"
		rule     = `{"SecretId":"s","RotationRules":{"ScheduleExpression":"rate(30 days)"}`
		readBack = `{"SecretId":"s","RotationRules":{"ScheduleExpression":"rate(30 days)","AutomaticallyAfterDays":30}}`
		removal  = `{"op":"remove","path":"/RotationRules/AutomaticallyAfterDays"}`
	)
	for name, c := range map[string]struct {
		typ, declared, change, live string
		rejections                  int
		correction                  string // "" if there must be no retry
	}{
		"a value that AWS added": {rotation, rule, `"RotationLambdaARN":"b"`, readBack, 1, removal},
		"a write-only change":    {rotation, rule, `"RotateImmediatelyOnUpdate":false`, readBack, 1, removal},
		"rejected again":         {rotation, rule, `"RotationLambdaARN":"b"`, readBack, 9, removal},
		"nothing to correct":     {rotation, rule, `"RotationLambdaARN":"b"`, rule + "}", 9, ""},
		"a value that AWS rewrote": {rotation, rule, `"RotationLambdaARN":"b"`, strings.Replace(rule, "30 days", "720 hours", 1) + "}", 1,
			`{"op":"replace","path":"/RotationRules/ScheduleExpression","value":"rate(30 days)"}`},
		"security settings, objects and undeclared properties stay": {domain, `{"ClusterConfig":{},"EncryptionAtRestOptions":{"Enabled":true}`, `"IPAddressType":"ipv4"`,
			`{"EngineVersion":"2","ClusterConfig":{"ZoneAwarenessConfig":{"AvailabilityZoneCount":2}},"EncryptionAtRestOptions":{"Enabled":true,"KmsKeyId":"k"}}`, 9, ""},
	} {
		bubble(t, func(t *testing.T) {
			w := newWorld(t, 0)
			r := w.request(t, c.typ, c.declared+","+c.change+"}", c.declared+"}")
			notices := 0
			r.PhysicalID, r.Notice = w.put(t, c.typ, c.live), func(string) { notices++ }
			w.Fail(emulator.Failure{Code: "InvalidRequest", Message: "You cannot specify both rotation frequency and schedule expression together.", Times: c.rejections})
			_, err := New(Options{}).Update(t.Context(), r)
			sent := w.bodies("UpdateResource")
			want, retries := sent[0].String("PatchDocument"), 0
			if c.correction != "" {
				want, retries = "["+c.correction+","+want[1:], 1
			}
			if len(sent) != 1+retries || notices != retries || sent[retries].String("PatchDocument") != want || (err == nil) != (c.rejections == 1) {
				t.Errorf("%s: got %v and %d notices after %v; want the patch %s", name, err, notices, sent, want)
			}
		})
	}
}

func TestRejectedUnprotectIsCorrectedWithoutSendingStoredValues(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const typ = "AWS::EKS::Cluster"
		w := newWorld(t, 0)
		r := w.request(t, typ, `{"Version":"***","ZonalShiftConfig":{}}`, "")
		r.PhysicalID = w.put(t, typ, `{"RoleArn":"r","ResourcesVpcConfig":{"SubnetIds":["s"]},"Version":"1.30","ZonalShiftConfig":{"Enabled":false}}`)
		w.Fail(emulator.Failure{Code: "InvalidRequest", Message: "no"})
		err := New(Options{}).Unprotect(t.Context(), r)
		const want = `[{"op":"remove","path":"/ZonalShiftConfig/Enabled"},{"op":"add","path":"/DeletionProtection","value":false}]`
		if sent := w.bodies("UpdateResource"); err != nil || len(sent) != 2 || sent[1].String("PatchDocument") != want {
			t.Errorf("got %v after %v; want the patch %s", err, sent, want)
		}
	})
}
