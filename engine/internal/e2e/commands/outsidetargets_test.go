package commands_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

const targetTopic = "arn:aws:sns:us-east-1:123456789012:target"

func ruleWithTargets(ids ...string) string {
	var targets []string
	for _, id := range ids {
		targets = append(targets, fmt.Sprintf(`{"Id": %q, "Arn": %q}`, id, targetTopic))
	}
	return `"Rule": {"Type": "AWS::Events::Rule", "Properties": {"Name": "hourly", "ScheduleExpression": "rate(1 hour)", "Targets": [` + strings.Join(targets, ",") + `]}}`
}

func TestOutsideTargetsAreRemovedOnlyByAForcedDelete(t *testing.T) {
	t.Parallel()
	rule := new("hourly")
	client := func(s *enginetest.Stack) *eventbridge.Client { return eventbridge.NewFromConfig(s.Config()) }
	addTarget := func(s *enginetest.Stack) {
		enginetest.Must(client(s).PutTargets(s.T.Context(), &eventbridge.PutTargetsInput{Rule: rule, Targets: []types.Target{{Id: new("theirs"), Arn: new(targetTopic)}}}))
	}
	deployShared := func(s *enginetest.Stack) {
		s.Want(s.Process().Deploy(), result.Success)
		addTarget(s)
	}
	wantTargets := func(s *enginetest.Stack, want ...string) {
		s.T.Helper()
		var got []string
		for _, target := range enginetest.Must(client(s).ListTargetsByRule(s.T.Context(), &eventbridge.ListTargetsByRuleInput{Rule: rule})).Targets {
			got = append(got, *target.Id)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			s.T.Fatalf("got the targets %v; want %v", got, want)
		}
	}
	remove := func(s *enginetest.Stack) *result.Stack {
		s.Declare(enginetest.NoResource)
		return s.Process().Deploy()
	}
	wantKept := func(s *enginetest.Stack) {
		s.T.Helper()
		wantUnaddressed(s, remove(s), "theirs", "stays without this stack's targets", "list Slow:Rule in force-stateful-recreation")
		wantTargets(s, "theirs")
	}
	deploy := func(s *enginetest.Stack) func() *result.Stack { return s.Process().Deploy }
	for name, run := range map[string]func(*enginetest.Stack) *result.Stack{
		"removed, then consent": func(s *enginetest.Stack) *result.Stack {
			deployShared(s)
			wantKept(s)
			return deployAllowingLossOf(s, "Slow:Rule")
		},
		"removed, and then the target too": func(s *enginetest.Stack) *result.Stack {
			deployShared(s)
			wantKept(s)
			enginetest.Must(client(s).RemoveTargets(s.T.Context(), &eventbridge.RemoveTargetsInput{Rule: rule, Ids: []string{"theirs"}}))
			return remove(s)
		},
		"removed, restored and destroyed": func(s *enginetest.Stack) *result.Stack {
			deployShared(s)
			wantKept(s)
			s.Declare(ruleWithTargets("ours"))
			s.Want(s.Process().Deploy(), result.Success)
			wantTargets(s, "ours", "theirs")
			return s.Process().Destroy()
		},
		"a recreation changes nothing": func(s *enginetest.Stack) *result.Stack {
			deployShared(s)
			s.Want(s.Process().Recreate("Rule"), result.Failed)
			if s.CountRequests("RemoveTargets") > 0 {
				s.T.Error("targets were removed")
			}
			return s.Process().Destroy()
		},
		"the rollback of its create": func(s *enginetest.Stack) *result.Stack {
			s.Declare(enginetest.ThenQueue(ruleWithTargets("ours"))...)
			s.FailDeploy()
			addTarget(s)
			return s.Rollback()
		},
		"removed after a killed create": func(s *enginetest.Stack) *result.Stack {
			s.KillAfter("PutTargets", deploy(s))
			return remove(s)
		},
		"removed after a cancelled create": func(s *enginetest.Stack) *result.Stack {
			s.CancelAt("PutTargets", (*enginetest.Process).Deploy)
			return remove(s)
		},
		"removed after a killed update": func(s *enginetest.Stack) *result.Stack {
			s.Want(s.Process().Deploy(), result.Success)
			s.Declare(ruleWithTargets("ours", "new"))
			s.KillAfter("PutTargets", deploy(s))
			return remove(s)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, "{}")
			s.Declare(ruleWithTargets("ours"))
			s.Want(run(s), result.Success)
			if _, err := client(s).DescribeRule(t.Context(), &eventbridge.DescribeRuleInput{Name: rule}); err == nil {
				t.Errorf("the rule still exists\n%s", &s.Output)
			}
		})
	}
}
