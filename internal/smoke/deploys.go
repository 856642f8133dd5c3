package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

func (s *run) checkWorker(ctx context.Context, ready bool) {
	const app = " --app cdk.out/worker"
	deployed := s.sequence(ctx, ready, s.commands("CDK app: deploy two stacks", "deploy --all --yes"+app))
	s.independent(ctx, deployed, s.commands("CDK app: no changes and no drift", "diff --fail"+app, "drift --all"))
}

// These stacks create and edit the types that apps use most. The update of SNS adds a subscription,
// which must not be drift of its topic. The distribution is disabled, so it serves nothing. It comes
// first, because it cannot be deleted until its changes have propagated.
var serviceGroups = []string{"CloudFront", "IAM", "S3", "SQS", "SNS", "CloudWatch", "Logs", "Events", "KMS", taskStack, apiStack, "EC2"}

const (
	apiStack  = "APIGateway"
	taskStack = "ECS"
)

// natStack is billed by the hour, so it is deployed late.
const natStack = "NAT"

// assetStack is the only group that needs asset storage.
const assetStack = "Lambda"

// checkServices reports whether it created the stack.
func (s *run) checkServices(ctx context.Context, ready bool, stack string) bool {
	created := s.sequence(ctx, ready, s.commands(stack+": create", s.deploy(stack, "first")))
	step := "first" // a failed update rolls back
	if s.sequence(ctx, created, s.commands(stack+": update", s.deploy(stack, "second"))) {
		step = "second"
	}
	s.sequence(ctx, created, check{stack + ": no changes and no drift", func(ctx context.Context) error { return s.unchanged(ctx, stack, step) }})
	return created
}

// checkEngine tests the features that do not belong to one service.
func (s *run) checkEngine(ctx context.Context, ready bool) {
	deploy := func(stack, step string) func(context.Context) error {
		return func(ctx context.Context) error {
			if err := s.each(ctx, s.deploy(stack, step)); err != nil {
				return err
			}
			return s.expectStep(ctx, stack, step)
		}
	}
	created := s.sequence(ctx, ready, check{"Custom resource: create", deploy("Custom", "first")})
	s.independent(ctx, created,
		check{"Custom resource: a failed deploy rolls back", func(ctx context.Context) error { return s.rollBack(ctx, "Custom") }},
		check{"Custom resource: an update returns its new value", deploy("Custom", "second")})
	s.independent(ctx, ready,
		check{"A failed deploy rolls back", func(ctx context.Context) error {
			if err := deploy("Rollback", "first")(ctx); err != nil {
				return err
			}
			return s.rollBack(ctx, "Rollback")
		}},
		check{"Update a topic in place with via-cc-api", s.reroute})
}

// expectStep reads the SSM parameter in which a stack stores its step.
func (s *run) expectStep(ctx context.Context, stack, step string) error {
	return expect(ctx, step, func() (string, error) {
		out, err := ssm.NewFromConfig(s.AWS).GetParameter(ctx, &ssm.GetParameterInput{Name: new(s.name + stack)})
		if err != nil {
			return "", err
		}
		return aws.ToString(out.Parameter.Value), nil
	})
}

// rollBack updates a stack that is at its first step, and then creates an invalid queue.
func (s *run) rollBack(ctx context.Context, stack string) error {
	fmt.Fprintln(s.Out, "The next deploy is meant to fail.")
	log, err := s.cdkd(ctx, s.deploy(stack, "broken"))
	if err == nil {
		return errors.New("SQS accepted an invalid queue")
	}
	if !strings.Contains(log, "Invalid (AWS::SQS::Queue) create failed") {
		return err
	}
	return errors.Join(s.expectStep(ctx, stack, "first"), s.unchanged(ctx, stack, "first"))
}

func (s *run) reroute(ctx context.Context) error {
	const stack = "Rerouted"
	arn, err := s.deploySteps(ctx, stack, "first")
	if err != nil {
		return err
	}
	if err := s.each(ctx, s.deploy(stack, "second")+" --via-cc-api Topic"); err != nil {
		return err
	}
	return errors.Join(expect(ctx, "second", func() (string, error) {
		out, err := cloudcontrol.NewFromConfig(s.AWS).GetResource(ctx, &cloudcontrol.GetResourceInput{TypeName: new("AWS::SNS::Topic"), Identifier: &arn})
		if err != nil {
			return "", err
		}
		var topic struct{ DisplayName string }
		err = json.Unmarshal([]byte(aws.ToString(out.ResourceDescription.Properties)), &topic)
		return topic.DisplayName, err
	}), s.unchanged(ctx, stack, "second"))
}
