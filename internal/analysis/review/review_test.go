package review

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

func run(stacks ...*plan.Plan) *result.Run {
	r := &result.Run{Command: "diff"}
	for _, p := range stacks {
		r.Add(&result.Stack{Name: p.Stack, Region: p.Region, Plan: p})
	}
	return r
}

func queue(delay string) *plan.Plan {
	return &plan.Plan{Stack: "Shop", Region: "eu-west-1", Changes: []*plan.Change{
		{LogicalID: "Queue", Type: "AWS::SQS::Queue", Action: plan.Update, Properties: []plan.PropertyChange{{Path: "DelaySeconds", Old: "1", New: delay, HasOld: true, HasNew: true}}},
		{LogicalID: "Same", Type: "AWS::SQS::Queue", Action: plan.NoChange},
	}}
}

func of(t *testing.T, r *result.Run, scope string) []Plan {
	t.Helper()
	plans, err := Of(r, scope)
	if err != nil {
		t.Fatal(err)
	}
	return plans
}

func TestSamePlanHasADifferentDigestInEachPullRequest(t *testing.T) {
	a, b := of(t, run(queue("2")), "acme/shop#7"), of(t, run(queue("2")), "acme/shop#8")
	if a[0].Digest == b[0].Digest {
		t.Error("two pull requests have the same digest")
	}
	if again := of(t, run(queue("2")), "Acme/Shop#7"); again[0].Digest != a[0].Digest {
		t.Error("the same plan of the same pull request has another digest")
	}
	if raw := queue("2").Digest(); a[0].Digest == raw || len(a[0].Digest) != 32 {
		t.Errorf("digest %q; want 32 salted hexadecimal digits", a[0].Digest)
	}
	if Digest(a) == Digest(b) || len(Digest(nil)) != 32 || Digest(nil) == Digest(a) || Digest(a) != Digest(of(t, run(queue("2")), "acme/shop#7")) {
		t.Error("the run's digest must change exactly when its plans do")
	}
}

func TestMismatchWithReviewedPlanIsExplained(t *testing.T) {
	grown := queue("2")
	grown.Changes[0].Action = plan.Replace
	grown.Changes[1].Action = plan.Delete
	other := queue("2")
	other.Stack = "Other"
	nested := queue("2")
	nested.Children = []*plan.Plan{{Stack: "Shop~Net", Region: "eu-west-1", Changes: []*plan.Change{{LogicalID: "Vpc", Type: "AWS::EC2::VPC", Action: plan.Create}}}}
	none := &plan.Plan{Stack: "Shop", Region: "eu-west-1", Changes: []*plan.Change{{LogicalID: "Same", Action: plan.NoChange}}}
	tests := []struct {
		name          string
		reviewed, now *result.Run
		want          []string
	}{
		{"the same", run(queue("2")), run(queue("2")), nil},
		{"nothing to do any more", run(queue("2")), run(none), nil},
		{"less than was reviewed", run(queue("2"), other), run(queue("2")), nil},
		{"never reviewed", run(), run(queue("2")), []string{
			"Shop in eu-west-1: the reviewed plan has no changes for this stack", "+ Queue (AWS::SQS::Queue): update of DelaySeconds, which was not reviewed"}},
		{"another value", run(queue("2")), run(queue("3")), []string{"Shop in eu-west-1:",
			"  the same changes, with different values in at least one:", "  Queue (AWS::SQS::Queue): update of DelaySeconds"}},
		{"another action, and one more", run(queue("2")), run(grown), []string{"Shop in eu-west-1:",
			"! Queue (AWS::SQS::Queue): reviewed as update of DelaySeconds, now replace of DelaySeconds", "+ Same (AWS::SQS::Queue): delete, which was not reviewed"}},
		{"one less", run(grown), run(queue("2")), []string{"Shop in eu-west-1:",
			"! Queue (AWS::SQS::Queue): reviewed as replace of DelaySeconds, now update of DelaySeconds", "- Same (AWS::SQS::Queue): reviewed as delete, now unchanged"}},
		{"in a nested stack", run(queue("2")), run(nested), []string{"Shop in eu-west-1:", "+ Net/Vpc (AWS::EC2::VPC): create, which was not reviewed"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if d := cmp.Diff(tt.want, Difference(of(t, tt.reviewed, ""), of(t, tt.now, ""))); d != "" {
				t.Errorf("(-want +got):\n%s", d)
			}
		})
	}
}

func TestPlanMadeFromTemplatesAloneCannotBeApproved(t *testing.T) {
	p := queue("2")
	p.FromTemplates = true
	if plans := of(t, run(p), "acme/shop#7"); len(plans) > 0 {
		t.Errorf("got %+v; want no plans", plans)
	}
}

func TestReviewFindsAStackByItsRealAccount(t *testing.T) {
	planned := func(label, account string) []Plan {
		r := run(queue("2"))
		r.Stacks[0].Account, r.Stacks[0].Plan.Account = label, account
		return of(t, r, "acme/shop#7")
	}
	older := func(plans []Plan) []Plan {
		plans[0].AccountID = ""
		return plans
	}
	for _, tt := range []struct {
		name     string
		reviewed []Plan
		accepted bool
	}{
		{"planned with a second role", planned("222222222222", "222222222222"), true},
		{"planned for another caller", planned("", "111111111111"), false},
		{"an older comment of the same caller", older(planned("", "222222222222")), true},
		{"an older comment of a second role", older(planned("222222222222", "222222222222")), true},
		{"an older comment for another account", older(planned("111111111111", "111111111111")), false},
	} {
		if got := Difference(tt.reviewed, planned("", "222222222222")); (got == nil) != tt.accepted {
			t.Errorf("%s: got differences %q, want none: %t", tt.name, got, tt.accepted)
		}
	}
}
