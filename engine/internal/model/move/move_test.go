package move

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/stackname"
)

const queueType = "AWS::SQS::Queue"

func TestMappingFileIsValidatedAndFilteredByEnvironment(t *testing.T) {
	in := func(environments string) string { return `{"environments": [` + environments + `]}` }
	const entry = `"resources": {"A.X": "B~N.Y"}`
	for body, want := range map[string]string{
		in(`{"account": "111111111111", "region": "eu-west-1", ` + entry + `}`): "[{A.X B~N.Y}] <nil>",
		in(`{` + entry + `}, {` + entry + `}`):                                  "[{A.X B~N.Y}] <nil>",
		in(`{"account": "222222222222", ` + entry + `}`):                        "[] <nil>",
		in(`{"region": "us-east-1", ` + entry + `}`):                            "[] <nil>",
		in(`{` + entry + `}, {"resources": {"A.X": "A.Z"}}`):                    "also mapped",
		in(`{"resources": {"A.X": "A.Y", "A.X": "A.Z"}}`):                       "duplicate key",
		in(`{"resources": {"A/X/Resource": "A.Y"}}`):                            "must have the form",
		in(`{"resources": {"A.X": null}}`):                                      "must have the form",
		in(`{"resources": {"A.X": "A.X"}}`):                                     "itself",
		in(`{"account": 111111111111}`):                                         "12 digits",
		in(`{"region": "Ireland"}`):                                             "region name",
		in(`{"resource": {}}`):                                                  "unknown key",
		`{"A.X": "A.Y"}`:                                                        "unknown key",
		"{\n,}":                                                                 "line 2",
		"":                                                                      "invalid JSON",
		"null":                                                                  "expected a JSON object",
	} {
		var mapping Mapping
		file, err := Parse([]byte(body))
		if err == nil {
			mapping, err = file.For("111111111111", "eu-west-1")
		}
		if got := fmt.Sprint(mapping, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", body, got, want)
		}
	}
}

// fixture builds an app and its state from space-separated lists: the locations in state, the
// locations that the app declares, and mapping entries written as From>To. A resource's physical ID
// is its original location.
func fixture(recorded, declared, entries string) (App, Records) {
	typeOf := func(l plan.Location) string {
		if strings.HasPrefix(l.LogicalID, "N") {
			return stackname.NestedType
		}
		if strings.HasPrefix(l.LogicalID, "Table") {
			return "AWS::DynamoDB::Table"
		}
		if strings.HasPrefix(l.LogicalID, "Role") {
			return "AWS::IAM::Role"
		}
		return queueType
	}
	app, records := App{Types: map[plan.Location]string{}, Selected: []string{"A"}}, newEdit("", nil)
	app.NestedID = plan.Location.String
	for _, l := range strings.Fields(recorded) {
		records.set(Location(l), &state.Resource{ResourceType: typeOf(Location(l)), PhysicalID: l, DeletionPolicy: "Snapshot"})
	}
	for _, l := range strings.Fields(declared) {
		app.Types[Location(l)] = typeOf(Location(l))
	}
	for _, entry := range strings.Fields(entries) {
		from, to, _ := strings.Cut(entry, ">")
		app.Mapping = append(app.Mapping, Entry{Location(from), Location(to)})
	}
	return app, records.After
}

func TestOnlyValidResourceMovesAreAppliedToState(t *testing.T) {
	for _, c := range []struct{ name, recorded, declared, entries, want string }{
		{"rename", "A.X", "A.Y", "A.X>A.Y", "[A.Y=A.X]"},
		{"to a new stack", "A.X", "B.Y", "A.X>B.Y", "[B.Y=A.X]"},
		{"to a nested stack", "A.X A.N A~N.Z", "A.N A~N.Y", "A.X>A~N.Y", "[A.N=A.N A~N.Z=A~N.Z A~N.Y=A.X]"},
		{"applied earlier", "A.Y", "A.Y", "A.X>A.Y", "[A.Y=A.Y]"},
		{"old ID reused", "A.X A.Y", "A.X A.Y", "A.X>A.Y", "[A.X=A.X A.Y=A.Y]"},
		{"chain", "A.X", "B.Z", "A.Y>B.Z A.X>A.Y", "[B.Z=A.X]"},
		{"move back", "A.Y", "A.X", "A.X>A.Y A.Y>A.X", "[A.X=A.Y]"},
		{"moved back earlier", "A.X", "A.X", "A.X>A.Y A.Y>A.X", "[A.X=A.X]"},
		{"not selected", "B.X", "B.Y", "B.X>B.Y", "[B.X=B.X]"},
		{"new environment", "", "A.Y", "A.X>A.Y", "created instead of moved"},
		{"swap", "A.X A.Y", "A.X A.Y", "A.X>A.Y A.Y>A.X", "still declares"},
		{"source still declared", "A.X", "A.X A.Y", "A.X>A.Y", "still declares"},
		{"misspelled source", "A.X", "A.Y", "A.Typo>A.Y", "source is not in state"},
		{"misspelled destination", "A.X", "A.Y", "A.X>A.Typo", "does not declare"},
		{"occupied", "A.X A.Y", "A.Y", "A.X>A.Y", "already in state"},
		{"merge", "A.X A.Y", "A.Z", "A.X>A.Z A.Y>A.Z", "same destination"},
		{"other type", "A.X", "A.N", "A.X>A.N", "its type is"},
		{"whole nested stack", "A.N", "A.N2", "A.N>A.N2", "as a whole"},
		{"new nested stack", "A.X", "A.N A~N.X", "A.X>A~N.X", "[A.N=A.N A~N.X=A.X]"},
		{"retained nested stack", "A.X A~N.Z", "A.N A~N.X", "A.X>A~N.X", "not deployed yet"},
		{"moved back, then removed", "A.X", "", "A.X>A.Y A.Y>A.X", "[A.X=A.X]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			e, err := Resolve(fixture(c.recorded, c.declared, c.entries))
			got := fmt.Sprint(err)
			if err == nil {
				var rows []string
				for _, l := range e.After.locations() {
					rows = append(rows, l.String()+"="+e.After.row(l).PhysicalID)
				}
				got = fmt.Sprint(rows, e.Warnings)
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestAdviceToOrphanADestinationSaysThatTheAppLosesItsData(t *testing.T) {
	_, err := Resolve(fixture("A.X A.Y", "A.Y", "A.X>A.Y"))
	const want = "remove the destination with state orphan --resource (it stays in AWS, but the app no longer uses it or its data)"
	if refusal, ok := errors.AsType[*Error](err); !ok || !strings.HasSuffix(refusal.Remedy(), want) {
		t.Errorf("got %#v, want the remedy to end with %q", err, want)
	}
}

// A mapping entry that matches no resource is accepted unless a stateful resource appears to be
// renamed.
func TestMistypedResourceMoveIsRejectedIfDataIsAtRisk(t *testing.T) {
	const keep = `add "A.Table": "A.Table2" to`
	for _, c := range []struct{ name, recorded, declared, entries, want string }{
		{"construct IDs", "A.Table", "A.Table2", "A.Old>A.Other", keep},
		{"reversed", "A.Table", "A.Table2", "A.Table2>A.Table", keep},
		{"misspelled stack", "A.Table", "A.Table2", "Z.Table>Z.Table2", keep},
		{"several candidates", "A.Table", "A.Table2 B.Table", "A.X>A.Y", `"A.Table2" or "A.Table": "B.Table"`},
		{"applied entry", "A.Table A.Y", "A.Table2 A.Y", "A.X>A.Y", "<nil>"},
		{"pending entry of an unselected stack", "A.Table B.X", "A.Table2 B.Y", "B.X>B.Y", "<nil>"},
		{"entry of another region", "A.Table", "A.Table2", "Far.X>Far.Y", "<nil>"},
		{"obsolete entry and a plain delete", "A.Table A.Table2", "A.Table2", "A.X>A.Y", "<nil>"},
		{"obsolete entry and no data", "A.Role", "A.Role2", "A.X>A.Y", "<nil>"},
		{"obsolete entry and an unselected rename", "B.Table", "B.Table2", "A.X>A.Y", "<nil>"},
		{"new environment", "", "A.Table2", "A.Table>A.Table2", "<nil>"},
	} {
		app, records := fixture(c.recorded, c.declared, c.entries)
		app.Elsewhere = []string{"Far"}
		got := "<nil>"
		if err := app.checkUnmatched(records); err != nil {
			got = err.(*Error).Remedy()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestResumedMoveKeepsDeletionPoliciesAndDependencies(t *testing.T) {
	app, records := fixture("A.P A.Q A.R A.S B.T", "B.P2 B.Q2 A.R2 A.S A.T2", "A.P>B.P2 A.Q>B.Q2 A.R>A.R2 B.T>A.T2")
	records["A"].Row("Q").Dependencies = []string{"P", "R"}
	records["A"].Row("S").Dependencies = []string{"P", "R"}
	want := map[string]string{"A.R2": "A.R Snapshot []", "A.S": "A.S Snapshot [R2]", "A.T2": "B.T Snapshot []", "B.P2": "A.P Snapshot []", "B.Q2": "A.Q Snapshot [P2]"}
	whole, err := Resolve(app, maps.Clone(records))
	if err != nil || len(slices.Concat(whole.Writes...)) != 8 {
		t.Fatalf("got %v %v; want 8 writes", whole, err)
	}
	for i, w := range slices.Concat(whole.Writes...) {
		records[w.Stack] = w.Record
		resumed, err := Resolve(app, records)
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, l := range resumed.After.locations() {
			row := resumed.After.row(l)
			got[l.String()] = fmt.Sprintf("%s %s %v%s", row.PhysicalID, row.DeletionPolicy, row.Dependencies, row.MovingTo)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("after write %d (-want +got):\n%s", i, diff)
		}
	}
}

// Older releases did not store a resource's full history. They stored its last move and, for a data
// store, the destination of each move in the source stack's state.
func TestRevertedMoveIsDetectedInStateFromOlderReleases(t *testing.T) {
	app, records := fixture("A.Role B.Table2", "A.Role A.Table", "")
	records["B"].Row("Table2").MovedFrom = "B.Table"
	records["A"].MovedTo, records["B"].MovedTo = with(nil, "Table", "B.Table"), with(nil, "Table", "B.Table2")
	if back, blocked := app.Reverted(records); len(back) != 1 || back[0].To != Location("A.Table") || blocked != nil {
		t.Errorf("got %v and %v, want one move to A.Table", back, blocked)
	}
}
