package awssdk

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/service/sfn"
	"github.com/aws/aws-sdk-go-v2/service/sfn/types"

	"github.com/org/cdkd-action/internal/provider"
)

// deleteMachine waits for a machine's running executions, so that its role and the resources that they use
// outlast them. A deleted machine stays DELETING until they end (cdkd issue 7420). The delete has succeeded
// however the wait ends.
func deleteMachine(ctx context.Context, r *provider.Request) error {
	running := r.Wait.Includes(provider.WaitDefault) && mayHaveRunningExecution(ctx, r)
	_, err := sfnClient(r.Session).DeleteStateMachine(ctx, &sfn.DeleteStateMachineInput{StateMachineArn: &r.PhysicalID})
	if err != nil || !running {
		return err
	}
	err = executionsEnded.Wait(ctx, r)
	stopping := errors.Is(err, provider.ErrDraining) || errors.Is(err, context.Canceled)
	if err != nil && !stopping && r.Warn != nil {
		r.Warn(fmt.Sprintf("its executions may still be running, and fail if their role or resources are deleted: %v", err))
	}
	return nil
}

// mayHaveRunningExecution is true after an outage. It is false if Step Functions refuses to tell, as for an
// express machine or a role that may not list executions.
func mayHaveRunningExecution(ctx context.Context, r *provider.Request) bool {
	in := &sfn.ListExecutionsInput{StateMachineArn: &r.PhysicalID, StatusFilter: types.ExecutionStatusRunning, MaxResults: 1}
	out, err := sfnClient(r.Session).ListExecutions(ctx, in)
	if err != nil {
		return provider.Outage(err)
	}
	return len(out.Executions) > 0
}

var executionsEnded = &provider.Waiter{
	What: "the state machine's executions to end", OK: []string{"gone"},
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		out, err := sfnClient(r.Session).DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &r.PhysicalID})
		switch {
		case provider.HasCode(err, "StateMachineDoesNotExist"):
			return "gone", "", nil
		case err != nil:
			return "", "", err
		}
		return string(out.Status), "", nil
	},
}
