package smoke

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
)

// translations returns the checks of values that CloudFormation changes or generates before it calls
// a service. The templates write these values as the CDK does.
func (s *run) translations() []check {
	return []check{
		{"AppSync accepts a JavaScript pipeline function", s.pipelineFunction},
		{"A function reads its secret by name", s.readSecretByName},
		s.turnsOff("A stream's failure destination is removed", "Stream", s.hasFailureDestination),
		s.turnsOff("An HTTP API's CORS members are removed", "Cors", s.hasOptionalCORSMembers),
	}
}

func (s *run) pipelineFunction(ctx context.Context) error {
	const stack = "Pipeline"
	id, err := s.deploySteps(ctx, stack, "first", "second")
	if err != nil {
		return err
	}
	api, function, _ := strings.Cut(id, "/")
	updateErr := expect(ctx, true, func() (bool, error) {
		out, err := appsync.NewFromConfig(s.AWS).GetFunction(ctx, &appsync.GetFunctionInput{ApiId: &api, FunctionId: &function})
		return err == nil && strings.Contains(aws.ToString(out.FunctionConfiguration.Code), "second"), err
	})
	return errors.Join(updateErr, s.unchanged(ctx, stack, "second"))
}

// readSecretByName invokes a function that is given the CDK's secretName, and returns the length of
// the secret's value. The stack's name has a hyphen, as that of every stack in a Stage does.
func (s *run) readSecretByName(ctx context.Context) error {
	const passwordLength = "20"
	function, err := s.deploySteps(ctx, "Stage-Orders", "first")
	if err != nil {
		return err
	}
	return expect(ctx, passwordLength, func() (string, error) {
		out, err := lambda.NewFromConfig(s.AWS).Invoke(ctx, &lambda.InvokeInput{FunctionName: &function})
		if err != nil {
			return "", err
		}
		if out.FunctionError != nil {
			return "", fmt.Errorf("the function failed: %s", out.Payload)
		}
		return string(out.Payload), nil
	})
}

func (s *run) hasFailureDestination(ctx context.Context, mapping string) (bool, error) {
	out, err := lambda.NewFromConfig(s.AWS).GetEventSourceMapping(ctx, &lambda.GetEventSourceMappingInput{UUID: &mapping})
	if err != nil {
		return false, err
	}
	config := out.DestinationConfig
	return config != nil && config.OnFailure != nil && aws.ToString(config.OnFailure.Destination) != "", nil
}

func (s *run) hasOptionalCORSMembers(ctx context.Context, api string) (bool, error) {
	out, err := apigatewayv2.NewFromConfig(s.AWS).GetApi(ctx, &apigatewayv2.GetApiInput{ApiId: &api})
	if err != nil {
		return false, err
	}
	cors := out.CorsConfiguration
	if cors == nil || len(cors.AllowOrigins) == 0 {
		return false, errors.New("the API lost the origins that it still declares")
	}
	return aws.ToBool(cors.AllowCredentials) || len(cors.AllowHeaders) > 0 || aws.ToInt32(cors.MaxAge) != 0, nil
}

// restTranslations returns the checks that add to the REST API of apiStack. They share that API,
// because AWS deletes only one every 30 seconds.
func (s *run) restTranslations() []check {
	return []check{
		{apiStack + ": add a validator without a name", s.addValidator},
		{apiStack + ": add a stage with access logs", s.addAccessLogs},
	}
}

func (s *run) addValidator(ctx context.Context) error {
	api, err := s.deploySteps(ctx, apiStack, "validator")
	if err != nil {
		return err
	}
	return expect(ctx, 1, func() (int, error) {
		out, err := apigateway.NewFromConfig(s.AWS).GetRequestValidators(ctx, &apigateway.GetRequestValidatorsInput{RestApiId: &api})
		if err != nil {
			return 0, err
		}
		return len(out.Items), nil
	})
}

func (s *run) addAccessLogs(ctx context.Context) error {
	if err := s.ensureLoggingRole(ctx); err != nil {
		return err
	}
	api, err := s.deploySteps(ctx, apiStack, "logs")
	if err != nil {
		return err
	}
	destinationErr := expect(ctx, s.name+"AccessLogs", func() (string, error) {
		out, err := apigateway.NewFromConfig(s.AWS).GetStage(ctx, &apigateway.GetStageInput{RestApiId: &api, StageName: new("logged")})
		if err != nil || out.AccessLogSettings == nil {
			return "no log group", err
		}
		_, group, _ := strings.Cut(aws.ToString(out.AccessLogSettings.DestinationArn), ":log-group:")
		return group, nil
	})
	return errors.Join(destinationErr, s.unchanged(ctx, apiStack, "logs"))
}
