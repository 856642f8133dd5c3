package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
)

// assumptions returns the checks of what no emulator can confirm, such as whether removing a property
// turns its setting off. The IP set's live properties violate its own schema.
func (s *run) assumptions() []check {
	return []check{
		s.commands("Create an IoT rule with a new role", s.deploy("IoT", "first")),
		s.commands("Patch an IP set", s.deploy("IPSet", "first"), s.deploy("IPSet", "second")),
		s.turnsOff("ECR scan on push is off", "Scanning", func(ctx context.Context, id string) (bool, error) {
			out, err := ecr.NewFromConfig(s.AWS).DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{id}})
			if err != nil {
				return false, err
			}
			scanning := out.Repositories[0].ImageScanningConfiguration
			return scanning != nil && scanning.ScanOnPush, nil
		}),
		s.turnsOff("State machine tracing is off", "Tracing", func(ctx context.Context, id string) (bool, error) {
			out, err := sfn.NewFromConfig(s.AWS).DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &id})
			return err == nil && out.TracingConfiguration != nil && out.TracingConfiguration.Enabled, err
		}),
		s.turnsOff("AppSync's additional authentication is off", "Providers", func(ctx context.Context, id string) (bool, error) {
			out, err := appsync.NewFromConfig(s.AWS).GetGraphqlApi(ctx, &appsync.GetGraphqlApiInput{ApiId: &id})
			return err == nil && len(out.GraphqlApi.AdditionalAuthenticationProviders) > 0, err
		}),
		s.turnsOff("AppSync's query depth limit is off", "Limits", func(ctx context.Context, id string) (bool, error) {
			out, err := appsync.NewFromConfig(s.AWS).GetGraphqlApi(ctx, &appsync.GetGraphqlApiInput{ApiId: &id})
			return err == nil && out.GraphqlApi.QueryDepthLimit != 0, err
		}),
		// Nobody can sign up, because the pool has no client.
		s.turnsOff("An existing user pool allows self sign-up", "SignUp", func(ctx context.Context, id string) (bool, error) {
			out, err := cognito.NewFromConfig(s.AWS).DescribeUserPool(ctx, &cognito.DescribeUserPoolInput{UserPoolId: &id})
			return err == nil && out.UserPool.AdminCreateUserConfig != nil && out.UserPool.AdminCreateUserConfig.AllowAdminCreateUserOnly, err
		}),
		{"A stream's new mapping is read as enabled", s.readNewMapping},
	}
}

// turnsOff returns a check that a setting is off after a stack's second step.
func (s *run) turnsOff(name, stack string, enabled func(ctx context.Context, id string) (bool, error)) check {
	return check{name, func(ctx context.Context) error {
		id, err := s.deploySteps(ctx, stack, "first", "second")
		if err != nil {
			return err
		}
		return expect(ctx, false, func() (bool, error) { return enabled(ctx, id) })
	}}
}

// readNewMapping checks what Cloud Control returns for Enabled while Lambda creates a mapping. A deploy
// does not wait for that, so a false would become the drift baseline, and a revert would stop the consumer.
func (s *run) readNewMapping(ctx context.Context) error {
	const stack = "Stream"
	id, err := s.deploySteps(ctx, stack, "first")
	if err != nil {
		return err
	}
	readErr := s.wantEnabledMapping(ctx, id)
	err = expectWithin(ctx, 5*time.Minute, "Enabled", func() (string, error) {
		out, err := lambda.NewFromConfig(s.AWS).GetEventSourceMapping(ctx, &lambda.GetEventSourceMappingInput{UUID: &id})
		if err != nil {
			return "", err
		}
		return aws.ToString(out.State), nil
	})
	if err != nil {
		return errors.Join(readErr, err)
	}
	return errors.Join(readErr, s.unchanged(ctx, stack, "first"))
}

// wantEnabledMapping judges the first answer, because a later one would miss the state Creating.
func (s *run) wantEnabledMapping(ctx context.Context, id string) error {
	var mapping struct{ Enabled *bool }
	err := expect(ctx, true, func() (bool, error) {
		out, err := cloudcontrol.NewFromConfig(s.AWS).GetResource(ctx, &cloudcontrol.GetResourceInput{TypeName: new("AWS::Lambda::EventSourceMapping"), Identifier: &id})
		if err != nil {
			return false, err
		}
		return true, json.Unmarshal([]byte(aws.ToString(out.ResourceDescription.Properties)), &mapping)
	})
	if err == nil && mapping.Enabled != nil && !*mapping.Enabled {
		return errors.New("AWS returns false for Enabled while it creates the mapping")
	}
	return err
}
