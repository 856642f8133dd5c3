package smoke

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/sfn"
)

// checkAssumptions tests assumptions about AWS that no emulator can confirm, such as whether
// removing a property turns its setting off. The stack also has two difficult Cloud Control
// resources: an IoT rule that uses a newly created role, and a WAF IP set whose live properties
// violate its own schema.
func (s *run) checkAssumptions(ctx context.Context, ready bool) {
	updated := s.sequence(ctx, ready,
		s.commands("Create an IoT rule with a new role", deploy+" --app questions"),
		s.commands("Patch an IP set, and switch settings off", deploy+" --app questions --parameters Step=second"))
	isOff := func(name, output string, enabled func(id string) (bool, error)) {
		s.sequence(ctx, updated, check{name, func(ctx context.Context) error {
			id, err := s.output("Questions", output)
			if err != nil {
				return err
			}
			return expect(ctx, false, func() (bool, error) { return enabled(id) })
		}})
	}
	isOff("ECR scan on push is off", "Repository", func(id string) (bool, error) {
		out, err := ecr.NewFromConfig(s.AWS).DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{id}})
		if err != nil {
			return false, err
		}
		scanning := out.Repositories[0].ImageScanningConfiguration
		return scanning != nil && scanning.ScanOnPush, nil
	})
	isOff("State machine tracing is off", "Machine", func(id string) (bool, error) {
		out, err := sfn.NewFromConfig(s.AWS).DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &id})
		return err == nil && out.TracingConfiguration != nil && out.TracingConfiguration.Enabled, err
	})
	isOff("AppSync's additional authentication is off", "API", func(id string) (bool, error) {
		out, err := appsync.NewFromConfig(s.AWS).GetGraphqlApi(ctx, &appsync.GetGraphqlApiInput{ApiId: &id})
		return err == nil && len(out.GraphqlApi.AdditionalAuthenticationProviders) > 0, err
	})
	isOff("AppSync's query depth limit is off", "API", func(id string) (bool, error) {
		out, err := appsync.NewFromConfig(s.AWS).GetGraphqlApi(ctx, &appsync.GetGraphqlApiInput{ApiId: &id})
		return err == nil && out.GraphqlApi.QueryDepthLimit != 0, err
	})
}
