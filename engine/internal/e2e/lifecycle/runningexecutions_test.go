package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// A deleted machine stays DELETING until its executions end (cdkd issue 7420), and for a while even without any.
func TestRoleOutlastsTheExecutionsOfItsStateMachine(t *testing.T) {
	t.Parallel()
	running := &sfn.ListExecutionsOutput{Executions: []types.ExecutionListItem{{Status: types.ExecutionStatusRunning}}}
	machine := resource("Machine", "AWS::StepFunctions::StateMachine",
		`"RoleArn": {"Fn::GetAtt": ["Role", "Arn"]}, "Definition": {"StartAt": "A", "States": {"A": {"Type": "Succeed"}}}`)
	for name, tt := range map[string]struct {
		listed         any
		deleting, want time.Duration
		mode           provider.WaitMode
		timeout        time.Duration
		retries        time.Duration // of the listing
		warns          bool
	}{
		"a running execution": {listed: running, deleting: 4 * time.Minute, want: 4 * time.Minute},
		"an endless one":      {listed: running, deleting: time.Hour, want: 10 * time.Minute, warns: true},
		"a shorter timeout":   {listed: running, deleting: time.Hour, want: 2 * time.Minute, timeout: 2 * time.Minute, warns: true},
		"an idle machine":     {listed: &sfn.ListExecutionsOutput{}, deleting: time.Minute},
		"an express machine":  {listed: refuseWith(observed.ExpressHasNoExecutions), deleting: time.Minute},
		"a denied list":       {listed: accessDenied, deleting: time.Minute},
		"a throttled list":    {listed: refuseWith(observed.Refusal{Code: "ThrottlingException"}), deleting: time.Minute, want: time.Minute, retries: 30 * time.Second},
		"wait is none":        {listed: running, deleting: time.Minute, mode: provider.WaitNone},
	} {
		t.Run(name, func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				a.release(result.Success, 0, routedAPI, lambdaRole, machine)
				a.script(func(input any) any {
					switch in := input.(type) {
					case *sfn.ListExecutionsInput:
						if in.StatusFilter != types.ExecutionStatusRunning || in.MaxResults != 1 {
							t.Errorf("got %+v; want a request for one running execution", in)
						}
						return tt.listed
					case *sfn.DescribeStateMachineInput:
						if a.sent["DeleteStateMachine"] != nil && a.elapsed() < tt.deleting {
							return &sfn.DescribeStateMachineOutput{Status: types.StateMachineStatusDeleting}
						}
					}
					return nil
				})
				a.options.Wait = tt.mode
				if tt.timeout > 0 {
					a.options.ResourceTimeout = tt.timeout
				}
				st := a.release(result.Success, 0, routedAPI)
				a.wantSent(0, time.Second+tt.retries, "DeleteStateMachine")
				a.wantSent(tt.want, tt.want+onePoll+time.Second, "DeleteRole")
				if strings.Contains(fmt.Sprint(st.Warnings), "executions") != tt.warns {
					t.Errorf("got the warnings %q", st.Warnings)
				}
			})
		})
	}
}
