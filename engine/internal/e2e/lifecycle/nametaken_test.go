package lifecycle_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// diffRefusals runs a diff of the most recently written app. It returns the logical ID and reason
// of each change that a deploy would refuse.
func diffRefusals(v *enginetest.MultiStack, only ...string) (refused []string) {
	v.T.Helper()
	selection := engine.Selection{Assembly: v.Dir, Selection: assembly.Selection{All: true}}
	if only != nil {
		selection.Selection = assembly.Selection{Patterns: only, Exclusively: true}
	}
	run, err := v.Engine().Diff(v.T.Context(), engine.DiffOptions{Selection: selection, StackConcurrency: 1})
	if err != nil {
		v.T.Fatal(err)
	}
	var below func(p *plan.Plan)
	below = func(p *plan.Plan) {
		for _, c := range p.Changes {
			if c.Refused != "" {
				refused = append(refused, c.LogicalID+": "+c.Refused)
			}
		}
		for _, child := range p.Children {
			below(child)
		}
	}
	for _, s := range run.Stacks {
		below(s.Plan)
	}
	return refused
}

// A create fails if any stack in the state bucket manages a resource with that name, even a stack
// of another app. A diff predicts the failure. If the owning stack is not part of the app, the
// error suggests a mapping entry that moves the resource.
func TestCreateFailsIfAnotherStackUsesTheResourceName(t *testing.T) {
	t.Parallel()
	const queue = `"%s": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "van-q"}}`
	mine, yours := fmt.Sprintf(queue, "Mine"), fmt.Sprintf(queue, "Yours")
	const kept = `, and its template still declares it`
	for name, tt := range map[string]struct {
		before, after enginetest.Stacks
		only          []string
		held          string
	}{
		"owner in another app": {
			enginetest.Stacks{"WA": filler("a") + "," + mine}, enginetest.Stacks{"WB": filler("b") + "," + yours}, nil,
			`stack WA in us-east-1 already manages the resource named "van-q" as Mine`},
		"nested owner in another app": {
			enginetest.Stacks{"WA": filler("a") + "," + versionedNestedStack("WA~C", 1), "WA~C": mine}, enginetest.Stacks{"WB": filler("b") + "," + yours}, nil,
			`stack WA~C in us-east-1 already manages the resource named "van-q" as Mine`},
		"a nested stack takes it": {
			enginetest.Stacks{"WA": filler("a") + "," + mine}, enginetest.Stacks{"WB": filler("b") + "," + versionedNestedStack("WB~C", 1), "WB~C": yours}, nil,
			`stack WA in us-east-1 already manages the resource named "van-q" as Mine`},
		"owner not selected": {
			enginetest.Stacks{"WA": filler("a") + "," + mine}, enginetest.Stacks{"WA": filler("a") + "," + mine, "WB": filler("b") + "," + yours}, []string{"WB"},
			`stack WA in us-east-1 already manages the resource named "van-q" as Mine` + kept},
		"nested owner not selected": {
			enginetest.Stacks{"WA": filler("a") + "," + versionedNestedStack("WA~C", 1), "WA~C": mine},
			enginetest.Stacks{"WA": filler("a") + "," + versionedNestedStack("WA~C", 1), "WA~C": mine, "WB": filler("b") + "," + yours}, []string{"WB"},
			`stack WA~C in us-east-1 already manages the resource named "van-q" as Mine` + kept},
	} {
		t.Run(name, func(t *testing.T) {
			v := enginetest.NewMultiStack(t)
			v.Deploy(tt.before)
			v.AWS.ClearLog()
			run := v.Deploy(tt.after, tt.only...)
			if run.Outcome != result.Failed || !strings.Contains(enginetest.Failures(run), "AWS::SQS::Queue Yours was not created: "+tt.held) {
				t.Errorf("%s: %s; want a failure that names the owner", run.Outcome, enginetest.Failures(run))
			}
			if got := logicalIDsByStack(v); strings.Contains(fmt.Sprint(got), "Yours") || deleteCalls(v) != nil {
				t.Errorf("recorded: %v; deleted: %v; want Yours not in state and no deletes", got, deleteCalls(v))
			}
			for _, r := range v.AWS.Log() {
				if r.Action == "CreateQueue" {
					t.Error("the create was sent")
				}
			}
			if got := diffRefusals(v, tt.only...); len(got) != 1 || got[0] != "Yours: "+tt.held {
				t.Errorf("diff refuses %q; want only Yours, with its owner", got)
			}
			if strings.HasSuffix(tt.held, kept) {
				return
			}
			entry := regexp.MustCompile(`add (".*") to the mapping file`).FindStringSubmatch(run.Stacks[0].Failures[0].Remedy)
			opt := enginetest.DeployAll(t, v.Dir)
			opt.Moves = enginetest.Must(engine.ParseMoves([]byte(`{"environments": [{"resources": {` + entry[1] + `}}]}`)))
			if run := enginetest.Must(v.Engine().Deploy(t.Context(), opt)); run.Outcome != result.Success {
				t.Errorf("after following the advice: %s; want success", enginetest.Failures(run))
			}
		})
	}
}
