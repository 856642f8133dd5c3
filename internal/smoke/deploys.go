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

func (s *run) workerChecks() []check {
	const app = " --app cdk.out/worker"
	return []check{
		s.commands("Deploy a CDK app of two stacks", deploy+app),
		s.commands("It has no changes and no drift", "diff --fail"+app, "drift --all"),
	}
}

// servicesAt selects a stack of the types that production apps use most, as far as they cost almost
// nothing and can be deleted at once.
const servicesAt = " --app services --parameters Step="

func (s *run) serviceChecks() []check {
	return []check{
		s.commands("Create common resource types", deploy+servicesAt+"first"),
		s.commands("Update them", deploy+servicesAt+"second"),
		{"A custom resource returns its new value", s.expectSecondStep},
		{"A failed deploy rolls back", s.rollBack},
		{"Update a topic in place with via-cc-api", s.reroute},
		s.commands("They have no changes and no drift", "diff --fail"+servicesAt+"rerouted", "drift "+s.name+"Services"),
	}
}

// expectSecondStep reads the parameter that stores the custom resource's attribute.
func (s *run) expectSecondStep(ctx context.Context) error {
	return expect(ctx, "second", func() (string, error) {
		out, err := ssm.NewFromConfig(s.AWS).GetParameter(ctx, &ssm.GetParameterInput{Name: new(s.name + "Services")})
		if err != nil {
			return "", err
		}
		return aws.ToString(out.Parameter.Value), nil
	})
}

// rollBack updates the custom resource and its parameter, and then creates an invalid queue.
func (s *run) rollBack(ctx context.Context) error {
	fmt.Fprintln(s.Out, "The next deploy is meant to fail.")
	log, err := s.cdkd(ctx, deploy+servicesAt+"broken")
	if err == nil {
		return errors.New("SQS accepted an invalid queue")
	}
	if !strings.Contains(log, "Invalid (AWS::SQS::Queue) create failed") {
		return err
	}
	return errors.Join(s.expectSecondStep(ctx), s.each(ctx, "diff --fail"+servicesAt+"second"))
}

func (s *run) reroute(ctx context.Context) error {
	arn, err := s.output("Services", "Topic")
	if err != nil {
		return err
	}
	if err := s.each(ctx, deploy+servicesAt+"rerouted --via-cc-api Topic"); err != nil {
		return err
	}
	return expect(ctx, "rerouted", func() (string, error) {
		out, err := cloudcontrol.NewFromConfig(s.AWS).GetResource(ctx, &cloudcontrol.GetResourceInput{TypeName: new("AWS::SNS::Topic"), Identifier: &arn})
		if err != nil {
			return "", err
		}
		var topic struct{ DisplayName string }
		err = json.Unmarshal([]byte(aws.ToString(out.ResourceDescription.Properties)), &topic)
		return topic.DisplayName, err
	})
}
