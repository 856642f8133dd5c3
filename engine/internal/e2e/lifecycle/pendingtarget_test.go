package lifecycle_test

import (
	"testing"
	"time"

	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

const arnOfNewFunction = `{"Fn::GetAtt": ["New", "Arn"]}`

func TestTargetGroupWaitsForAPlainFunction(t *testing.T) {
	const pendingFor = 20 * time.Second
	withTimedNetwork(t, func(a *timedAccount) {
		a.release(result.Success, 0, lambdaRole)
		a.script(func(input any) any {
			pending := a.sent["CreateFunction"] != nil && a.elapsed() < pendingFor
			switch {
			case pending && isCall[lambda.GetFunctionInput](input):
				return &lambda.GetFunctionOutput{Configuration: &types.FunctionConfiguration{FunctionName: new("new"), State: types.StatePending}}
			case pending && isCall[elb.RegisterTargetsInput](input):
				return refuseWith(observed.FunctionNotActive)
			}
			return nil
		})
		a.release(result.Success, 0, lambdaRole, functionNamed("New", "new", "0", ""),
			resource("Permission", "AWS::Lambda::Permission", `"Action": "lambda:InvokeFunction", "Principal": "elasticloadbalancing.amazonaws.com", "FunctionName": `+arnOfNewFunction),
			resource("Targets", "AWS::ElasticLoadBalancingV2::TargetGroup", `"TargetType": "lambda", "Targets": [{"Id": `+arnOfNewFunction+`}]`, "Permission"))
		a.wantSent(0, time.Second, "AddPermission")
		a.wantSent(pendingFor, pendingFor+onePoll, "RegisterTargets")
	})
}
