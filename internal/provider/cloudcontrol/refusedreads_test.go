package cloudcontrol

import (
	"encoding/json"
	"testing"

	emulator "github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

// lastPatch updates a resource whose first patch AWS rejects with refusal, unless that is "".
func lastPatch(t *testing.T, typ, live, previous, want, refusal string) (patch string, err error) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t, 0)
		r := w.request(t, typ, want, previous)
		var model map[string]any
		if err := json.Unmarshal([]byte(live), &model); err != nil {
			t.Fatal(err)
		}
		r.PhysicalID, _ = w.Put(region, typ, model)
		if refusal != "" {
			w.Fail(emulator.Failure{Code: "InvalidRequest", Message: refusal})
		}
		_, err = New(Options{}).Update(t.Context(), r)
		for _, sent := range w.bodies("UpdateResource") {
			patch = sent.String("PatchDocument")
		}
	})
	return patch, err
}

func TestUpdateCorrectsRefusedValuesThatTheErrorDoesNotName(t *testing.T) {
	const (
		detector, task = "AWS::GuardDuty::Detector", "AWS::DataSync::Task"

		features     = `[{"Name":"S3_DATA_EVENTS","Status":"ENABLED"}]`
		liveDetector = `{"Enable":true,"DataSources":{"S3Logs":{"Enable":true}},"Features":[{"Name":"EKS_RUNTIME_MONITORING","Status":"DISABLED"},{"Name":"RUNTIME_MONITORING","Status":"DISABLED"}]}`
		both         = "The request failed because both data sources and features were provided."
		noSchedule   = "Value null at 'schedule.scheduleExpression' failed to satisfy constraint"
		noVectors    = "S3 Vectors Engine features are only supported with Opensearch Optimized instance types"
		locations    = `{"SourceLocationArn":"a","DestinationLocationArn":"b"`
		disable      = `{"op":"replace","path":"/Enable","value":false}]`
		logs         = `{"op":"add","path":"/CloudWatchLogGroupArn","value":"g"}]`
		dualStack    = `{"op":"add","path":"/IPAddressType","value":"dualstack"}]`
	)
	for name, c := range map[string]struct {
		typ, live, previous, want, refusal, patch string
		fails                                     bool
	}{
		"declared features": {detector, liveDetector, `{"Enable":true,"Features":` + features + `}`, `{"Enable":false,"Features":` + features + `}`, both,
			`[{"op":"remove","path":"/DataSources"},{"op":"replace","path":"/Features","value":` + features + `},` + disable, false},
		"no features": {detector, liveDetector, `{"Enable":true}`, `{"Enable":false}`, both,
			`[{"op":"remove","path":"/DataSources"},{"op":"remove","path":"/Features"},` + disable, false},
		"no schedule": {task, locations + `,"Schedule":{}}`, locations + `}`, locations + `,"CloudWatchLogGroupArn":"g"}`, noSchedule,
			`[{"op":"remove","path":"/Schedule"},` + logs, false},
		"a schedule that someone set": {task, locations + `,"Schedule":{"ScheduleExpression":"rate(1 day)"}}`, locations + `}`, locations + `,"CloudWatchLogGroupArn":"g"}`, "The log group does not exist",
			`[` + logs, true},
		"features that are off": {domain, `{"AIMLOptions":{"S3VectorsEngine":{"Enabled":false},"ServerlessVectorAcceleration":{"Enabled":false}}}`, `{}`, `{"IPAddressType":"dualstack"}`, noVectors,
			`[{"op":"remove","path":"/AIMLOptions"},` + dualStack, false},
		"a feature that someone turned on": {domain, `{"AIMLOptions":{"S3VectorsEngine":{"Enabled":true}}}`, `{}`, `{"IPAddressType":"dualstack"}`, noVectors,
			`[` + dualStack, true},
	} {
		if patch, err := lastPatch(t, c.typ, c.live, c.previous, c.want, c.refusal); patch != c.patch || (err != nil) != c.fails {
			t.Errorf("%s: got error %v after the patch\n%s, want\n%s", name, err, patch, c.patch)
		}
	}
}

func TestPropertiesThatBecameUpdatableArePatched(t *testing.T) {
	const group, before = "AWS::ElastiCache::ReplicationGroup", `{"ReplicationGroupDescription":"d","ReplicasPerNodeGroup":1}`
	patch, err := lastPatch(t, group, before, before, `{"ReplicationGroupDescription":"d","ReplicasPerNodeGroup":2}`, "")
	if want := `[{"op":"replace","path":"/ReplicasPerNodeGroup","value":2}]`; err != nil || patch != want {
		t.Errorf("got error %v after the patch %s, want %s", err, patch, want)
	}
}
