package main

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/sfn"

	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/retry"
)

//go:embed questions
var questionsApp embed.FS

// readLag is how long to wait after an update, so that eventually consistent reads show it.
const readLag = 10 * time.Second

func (s smokeTest) questionsStack() string { return s.name + "Questions" }

// checkAssumptions tests assumptions about AWS that no emulator can confirm, such as whether
// removing a property turns its setting off. It deploys such updates and prints the results. The
// stack also has two difficult Cloud Control resources: an IoT rule that uses a newly created role,
// and a WAF IP set whose live properties violate its own schema.
func (s smokeTest) checkAssumptions(ctx context.Context) error {
	const deploy = "deploy --app questions --yes --behavior-version 4"
	if err := s.each(ctx, deploy, deploy+" --parameters Step=second --outputs-file outputs.json"); err != nil {
		return err
	}
	var outputs map[string]struct{ Repository, Machine, API string }
	body, err := os.ReadFile(filepath.Join(s.dir, "outputs.json"))
	if err := errors.Join(err, json.Unmarshal(body, &outputs), provider.Sleep(ctx, nil, readLag)); err != nil {
		return err
	}
	ids := outputs[s.questionsStack()]
	registry, registryErr := ecr.NewFromConfig(s.aws).DescribeRepositories(ctx, &ecr.DescribeRepositoriesInput{RepositoryNames: []string{ids.Repository}})
	var machine *sfn.DescribeStateMachineOutput
	notFound := func(err error) bool { return provider.HasCode(err, "StateMachineDoesNotExist") }
	machineErr := retry.UntilVisible(retry.InSteps(ctx, retry.Task{}), notFound, func(ctx context.Context) (err error) {
		machine, err = sfn.NewFromConfig(s.aws).DescribeStateMachine(ctx, &sfn.DescribeStateMachineInput{StateMachineArn: &ids.Machine})
		return err
	})
	api, err := appsync.NewFromConfig(s.aws).GetGraphqlApi(ctx, &appsync.GetGraphqlApiInput{ApiId: &ids.API})
	if err := errors.Join(registryErr, machineErr, err); err != nil {
		return fmt.Errorf("read the updated resources: %w", err)
	}
	scanning, tracing := registry.Repositories[0].ImageScanningConfiguration, machine.TracingConfiguration
	fmt.Fprintln(s.out, "\nAssumptions from docs/unconfirmed.md. Please report any that are false:")
	fmt.Fprintln(s.out, "  Scan on push is off:", scanning == nil || !scanning.ScanOnPush)
	fmt.Fprintln(s.out, "  Tracing is off:", tracing == nil || !tracing.Enabled)
	fmt.Fprintln(s.out, "  The additional authentication provider is gone:", len(api.GraphqlApi.AdditionalAuthenticationProviders) == 0)
	fmt.Fprintln(s.out, "  The query depth limit is gone:", api.GraphqlApi.QueryDepthLimit == 0)
	return nil
}
