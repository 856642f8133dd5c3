package smoke

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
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
