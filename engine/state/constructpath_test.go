package state_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/state"
)

func TestMalformedConstructPathCountsAsAbsentAndIsKeptUntilReplaced(t *testing.T) {
	for stored, want := range map[string]string{
		`"Shop/Jobs/Resource"`: "Shop/Jobs/Resource",
		`""`:                   "",
		`" "`:                  "",
		`"Shop\nJobs"`:         "",
		`null`:                 "",
		`7`:                    "",
		`[]`:                   "",
		`{}`:                   "",
	} {
		r, err := state.ParseRecord("state.json", []byte(`{"version": 11, "resources": {"Jobs": {
			"physicalId": "jobs", "resourceType": "AWS::SQS::Queue", "properties": {}, "constructPath": `+stored+`}}}`))
		if err != nil {
			t.Fatalf("%s: %v", stored, err)
		}
		row := r.Row("Jobs")
		if row.ConstructPath != want {
			t.Errorf("%s: read the path %q, want %q", stored, row.ConstructPath, want)
		}
		for _, saved := range []string{stored, `"Shop/Tasks"`} {
			body, err := r.Marshal()
			if err != nil || !strings.Contains(string(body), `"constructPath": `+saved) {
				t.Errorf("%s: want the path %s, got error %v and\n%s", stored, saved, err, body)
			}
			row.ConstructPath = "Shop/Tasks"
		}
	}
}
