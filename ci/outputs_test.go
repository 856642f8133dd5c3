package ci

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

func TestExitCodeDependsOnOutcomeAndInputs(t *testing.T) {
	run := func(o result.Outcome) *result.Run { return &result.Run{Outcome: o} }
	tests := []struct {
		name string
		run  *result.Run
		in   Inputs
		want Ending
	}{
		{"nothing to do", run(""), Inputs{}, Ending{Outcome: result.NoChange, ExitCode: 0, StepCode: 0}},
		{"success", run(result.Success), Inputs{}, Ending{Outcome: result.Success, ExitCode: 0, StepCode: 0}},
		{"failed", run(result.Failed), Inputs{}, Ending{Outcome: result.Failed, ExitCode: 1, StepCode: 1}},
		{"partial is 2", run(result.Partial), Inputs{OnPartial: PartialFail}, Ending{Outcome: result.Partial, ExitCode: 2, StepCode: 2}},
		{"on-partial warn succeeds and outputs exit code 2", run(result.Partial), Inputs{OnPartial: PartialWarn}, Ending{Outcome: result.Partial, ExitCode: 2, StepCode: 0}},
		{"allow-unaddressed changes the code and not the outcome", run(result.Partial), Inputs{AllowUnaddressed: true}, Ending{Outcome: result.Partial, ExitCode: 0, StepCode: 0}},
		{"allow-unaddressed hides no failure", run(result.Failed), Inputs{AllowUnaddressed: true, OnPartial: PartialWarn}, Ending{Outcome: result.Failed, ExitCode: 1, StepCode: 1}},
		{"interrupted is 130", run(result.Cancelled), Inputs{OnPartial: PartialWarn}, Ending{Outcome: result.Cancelled, ExitCode: 130, StepCode: 130}},
		{"a diff with changes succeeds", run(result.Success), Inputs{Command: Diff}, Ending{Outcome: result.Success, ExitCode: 0, StepCode: 0}},
		{"with fail, a diff with changes fails", run(result.Success), Inputs{Command: Diff, Fail: true}, Ending{Outcome: result.Failed, Reason: result.ReasonInput, ExitCode: 1, StepCode: 1}},
		{"with fail, a diff without changes succeeds", run(result.NoChange), Inputs{Command: Diff, Fail: true}, Ending{Outcome: result.NoChange, ExitCode: 0, StepCode: 0}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := End(tt.run, &tt.in); got != tt.want {
				t.Errorf("want %+v, got %+v", tt.want, got)
			}
		})
	}
}

func TestRunResultIsWrittenAsStepOutputs(t *testing.T) {
	r := &result.Run{Command: "deploy", RunID: "r1", PlanDigest: "d1"}
	r.Add(&result.Stack{Name: "Shop", Region: "eu-west-1", Outcome: result.Success, Changed: true,
		Counts: result.Counts{Created: 2, Updated: 1}, Outputs: value.NewObject("Url", "https://x/?a=1&b=2", "Ids", []any{"a", "b"})})
	r.Add(&result.Stack{Name: "Shop", Region: "us-east-1", Outcome: result.NoChange, Counts: result.Counts{Unchanged: 3}, Outputs: value.NewObject("Url", "u")})
	r.Add(&result.Stack{Name: "Data", Region: "eu-west-1", Outcome: result.Partial, Changed: true, Counts: result.Counts{Deleted: 1, Skipped: 1},
		Pending:     []result.Pending{{Stack: "Data", LogicalID: "G", Type: "T", Change: "create", Stage: "accepted", StartedAt: 7}},
		Unaddressed: []result.Unaddressed{{Stack: "Data", LogicalID: "B", Type: "AWS::S3::Bucket", PhysicalID: "b", Reason: "not empty", Remedy: "empty it"}}})
	r.Add(&result.Stack{Name: "Net", Region: "eu-west-1", Outcome: result.Locked, Reason: result.ReasonLock,
		Lock: &result.Lock{Owner: "o", Operation: "deploy", Stack: "Net", Region: "eu-west-1", ExpiresAt: 5}})
	s := newStep(t)
	s.SetRun(r, End(r, &Inputs{}))
	want := map[string]string{
		"outcome": "locked", "exit-code": "1", "changed": "true",
		"created": "2", "updated": "1", "deleted": "1", "skipped": "1", "failed": "0", "unchanged": "3",
		"failure-reason": "lock", "run-id": "r1", "plan-digest": "d1", "plan-rejected": "false",
		"planned-create": "0", "planned-update": "0", "planned-replace": "0", "planned-delete": "0", "planned-destructive": "0",
		"lock":              `{"owner":"o","operation":"deploy","stack":"Net","region":"eu-west-1","expiresAt":5}`,
		"pending":           `[{"stack":"Data","logicalId":"G","type":"T","change":"create","stage":"accepted","startedAt":7}]`,
		"unaddressed":       `[{"stack":"Data","logicalId":"B","type":"AWS::S3::Bucket","physicalId":"b","reason":"not empty","remedy":"empty it"}]`,
		"Shop_3add1adc.Url": "https://x/?a=1&b=2", "Shop_3add1adc.Ids": `["a","b"]`, "Shop_027ae47d.Url": "u",
		"outputs": `{"Shop (eu-west-1)":{"Url":"https://x/?a=1&b=2","Ids":["a","b"]},"Shop (us-east-1)":{"Url":"u"}}`,
	}
	got := readEntries(t, s.file(t, "GITHUB_OUTPUT"))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	others := []string{"comment-url", "plan-file", "stacks", "waves", "matrix", "assembly", "drifted"} // outputs that SetRun does not write
	others = append(others, "released", "next", "commit", "approved-plan")                             // those of the manual workflow
	for _, o := range Outputs() {
		if _, written := got[o.Name]; !written && !slices.Contains(others, o.Name) {
			t.Errorf("%s is documented and not written", o.Name)
		}
	}

	empty := newStep(t)
	empty.SetRun(&result.Run{}, End(&result.Run{}, &Inputs{}))
	got = readEntries(t, empty.file(t, "GITHUB_OUTPUT"))
	if got["unaddressed"] != "[]" || got["outputs"] != "{}" || got["lock"] != "" {
		t.Errorf("empty values: %q; want [] for unaddressed, {} for outputs and no lock", got)
	}
}

func TestStackOutputsAreWrittenAsStepOutputs(t *testing.T) {
	s := newStep(t)
	names := NewOutputNames([]StackID{{Name: "Shop", Region: "eu-west-1"}})
	s.SetStack(names, &result.Stack{Name: "Shop", Region: "eu-west-1", Plan: &plan.Plan{},
		Outputs: value.NewObject("Url", "u", "Port", value.Int(80), "Ids", []any{"a"}, "On", true)})
	want := map[string]string{"Shop.Url": "u", "Shop.Port": "80", "Shop.Ids": `["a"]`, "Shop.On": "true"}
	if diff := cmp.Diff(want, readEntries(t, s.file(t, "GITHUB_OUTPUT"))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestStepOutputNamesAreValidAndUnique(t *testing.T) {
	tests := []struct {
		name   string
		stacks []StackID
		of     StackID
		output []string
		want   map[string]string
	}{
		{"valid characters are kept", []StackID{{Name: "My-Shop", Region: "r"}}, StackID{Name: "My-Shop", Region: "r"}, []string{"ApiUrl1"},
			map[string]string{"ApiUrl1": "My-Shop.ApiUrl1"}},
		{"invalid characters become _", []StackID{{Name: "A~B", Region: "r"}}, StackID{Name: "A~B", Region: "r"}, []string{"ü.x\n<<E", "ok"},
			map[string]string{"ü.x\n<<E": "A_B.__x___E", "ok": "A_B.ok"}},
		{"outputs that differ in case", []StackID{{Name: "S", Region: "r"}}, StackID{Name: "S", Region: "r"}, []string{"url", "Url", "x"},
			map[string]string{"url": "S.url_28e5ebab", "Url": "S.Url_157ce98b", "x": "S.x"}},
		{"one stack in two regions", []StackID{{Name: "S", Region: "eu-west-1"}, {Name: "S", Region: "us-east-1"}}, StackID{Name: "S", Region: "us-east-1"}, []string{"x"}, nil},
		{"a stack that was not registered", nil, StackID{Name: "S", Region: "r"}, []string{"x"}, map[string]string{"x": "S.x"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := NewOutputNames(tt.stacks).Of(tt.of, tt.output)
			if tt.want != nil {
				if diff := cmp.Diff(tt.want, got); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			}
			seen := map[string]bool{}
			for _, n := range got {
				if seen[strings.ToLower(n)] || strings.Count(n, ".") != 1 {
					t.Errorf("%q must be unique and have exactly one dot", n)
				}
				seen[strings.ToLower(n)] = true
			}
		})
	}
	two := NewOutputNames([]StackID{{Name: "S", Region: "eu-west-1"}, {Name: "S", Region: "us-east-1"}, {Name: "s", Region: "eu-west-1"}, {Name: "S", Region: "eu-west-1", Account: "222222222222"}})
	seen := map[string]bool{}
	for _, id := range []StackID{{Name: "S", Region: "eu-west-1"}, {Name: "S", Region: "us-east-1"}, {Name: "s", Region: "eu-west-1"}, {Name: "S", Region: "eu-west-1", Account: "222222222222"}} {
		seen[strings.ToLower(two.Of(id, []string{"x"})["x"])] = true
	}
	if len(seen) != 4 {
		t.Errorf("stacks share names: %v", seen)
	}
}

func TestLargeStepOutputsAreWritten(t *testing.T) {
	s := newStep(t)
	r := &result.Run{Command: "deploy"}
	long := strings.Repeat("x", 600_000)
	r.Add(&result.Stack{Name: "Shop", Region: "eu-west-1", Outcome: result.Success, Outputs: value.NewObject("Long", long)})
	r.Add(&result.Stack{Name: "Web", Region: "eu-west-1", Outcome: result.Success, Outputs: value.NewObject("Url", "https://x")})
	s.SetRun(r, End(r, &Inputs{}))
	got := readEntries(t, s.file(t, "GITHUB_OUTPUT"))
	if got["Shop.Long"] != long || got["Web.Url"] != "https://x" || !strings.Contains(got["outputs"], long) {
		t.Errorf("got outputs %q; want all of them in full", slices.Sorted(maps.Keys(got)))
	}
}

// A deploy can stop with the outcome plan-changed after it has already deployed other stacks. The
// output "changed" must then say whether any resource was actually changed.
func TestDeployStoppedByPlanMismatchReportsWhetherResourcesChanged(t *testing.T) {
	for created, want := range []string{"false", "true"} {
		r := &result.Run{Command: "deploy", Outcome: result.PlanChanged, Stacks: []*result.Stack{{Changed: true, Counts: result.Counts{Created: created}}}}
		s := newStep(t)
		s.SetRun(r, End(r, &Inputs{}))
		if got := readEntries(t, s.file(t, "GITHUB_OUTPUT"))["changed"]; got != want {
			t.Errorf("%d created: changed is %s; want true only if a resource was created", created, got)
		}
	}
}
