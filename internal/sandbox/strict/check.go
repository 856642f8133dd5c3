package strict

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/sandbox/observed"
	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// checks lists validation rules that AWS enforces but that its API models do not express, such as a
// field that requires another field.
var checks = []struct {
	calls   operations
	invalid func(in *wire.Node) bool
	with    Rejection
}{
	{"ecs: CreateService", func(in *wire.Node) bool {
		return !in.Has("desiredCount") && in.Value("schedulingStrategy") != "DAEMON" && in.Value("deploymentController.type") != "EXTERNAL"
	}, Rejection{400, "InvalidParameterException", "DesiredCount is missing", "API, CreateService"}},
	{"cognito-idp: SetUserPoolMfaConfig", func(in *wire.Node) bool {
		return in.Value("MfaConfiguration") == "OFF" && (in.Has("SoftwareTokenMfaConfiguration") || in.Has("SmsMfaConfiguration") || in.Has("EmailMfaConfiguration"))
	}, Rejection{400, "InvalidParameterException", "Invalid MFA configuration given, can't turn off MFA and configure an MFA together.", "cdkd issues 1968 and 1977"}},
	{"rds: ModifyDBInstance", func(in *wire.Node) bool { return in.Has("Iops") && !in.Has("AllocatedStorage") },
		Rejection{400, "InvalidParameterCombination", "You must specify both the storage size and iops when modifying the storage size or iops on a DB instance that has iops.", "Terraform issue 37257"}},
	{"elasticloadbalancing: CreateLoadBalancer", func(in *wire.Node) bool { return strings.HasPrefix(in.Value("Name"), "internal-") },
		Rejection{400, "ValidationError", "The load balancer name cannot begin with 'internal-'", "API, CreateLoadBalancer"}},
	{"elasticloadbalancing: CreateLoadBalancer CreateTargetGroup", func(in *wire.Node) bool {
		return len(in.Value("Name")) > 32 || strings.HasSuffix(in.Value("Name"), "-")
	}, Rejection{400, "ValidationError", "The name cannot be longer than '32' characters or end with a hyphen", "API, CreateLoadBalancer and CreateTargetGroup"}},

	{"apigateway: UpdateStage", hasInvalidAccessLogDestination,
		Rejection{400, "BadRequestException", "Access log destination must only contain characters a-z, A-Z, 0-9, '_', '-', '/', '.', '#', and ':'",
			"suite, apigateway-access-logs-custom-format-positive"}},
	{"lambda: CreateEventSourceMapping UpdateEventSourceMapping", func(in *wire.Node) bool {
		return in.Has("DestinationConfig.OnFailure") && !in.Has("DestinationConfig.OnFailure.Destination")
	}, Rejection{400, "InvalidParameterValueException", "The Destination field is required for an OnFailure configuration", "aws-controllers-k8s/community issue 2865"}},
	{"cloudfront: CreateDistribution UpdateDistribution", hasBesideCachePolicy("MinTTL"),
		Rejection{400, "InvalidArgument", "The parameter MinTTL cannot be used when a cache policy is associated to the cache behavior.", "suite, distribution-forwarded-values-with-cache-policy-rejected"}},
	{"cloudfront: CreateDistribution UpdateDistribution", hasBesideCachePolicy("ForwardedValues"),
		Rejection{400, "InvalidArgument", "The parameter ForwardedValues cannot be used when a cache policy is associated to the cache behavior.", "Terraform issue 17626"}},
	{"cloudfront: UpdateDistribution", lacksMember("ViewerCertificate", "MinimumProtocolVersion"), answer(observed.MissingProtocolVersion)},
	{"apigateway: CreateStage", lacksMember("canarySettings", "deploymentId"), answer(observed.CanaryWithoutDeployment)},
	{"s3: PutBucketWebsite", hasEmptyList("RoutingRules"), answer(observed.EmptyRoutingRules)},
	{"dynamodb: CreateTable", hasEmptyList("GlobalSecondaryIndexes"), answer(observed.EmptyGlobalIndexes)},
	{"s3: PutBucketNotificationConfiguration", hasOverlappingNotifications,
		Rejection{400, "InvalidArgument", "Configuration is ambiguously defined. Cannot have overlapping suffixes in two rules if the prefixes are overlapping for the same event type.",
			"awslabs/cdk-serverless-clamscan issue 612"}},

	// DynamoDB's and Systems Manager's API models have no pattern for these names, and no model is
	// loaded with kumo.
	{"dynamodb: CreateTable", hasCharacterOutside("TableName", `a-zA-Z0-9_.-`),
		Rejection{400, "ValidationException", "1 validation error detected: Value at 'tableName' failed to satisfy constraint: Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+", "DynamoDB Developer Guide, naming rules"}},
	{"logs: CreateLogGroup", hasCharacterOutside("logGroupName", `.\-_/#A-Za-z0-9`),
		Rejection{400, "InvalidParameterException", `1 validation error detected: Value at 'logGroupName' failed to satisfy constraint: Member must satisfy regular expression pattern: [\.\-_/#A-Za-z0-9]+`, "API, CreateLogGroup"}},
	{"ssm: PutParameter", hasCharacterOutside("Name", `a-zA-Z0-9_./-`),
		Rejection{400, "ValidationException", "Parameter name: each sub-path can be formed as a mix of letters, numbers and the following 3 symbols .-_", "API, PutParameter"}},
}

// hasCharacterOutside returns a function that reports whether the text at a path has a character
// that is not in a regular expression's character class.
func hasCharacterOutside(path, class string) func(*wire.Node) bool {
	other := regexp.MustCompile("[^" + class + "]")
	return func(in *wire.Node) bool { return other.MatchString(in.Value(path)) }
}

// lacksMember returns a function that reports whether a request has a block whose member is absent or empty.
func lacksMember(block, member string) func(*wire.Node) bool {
	return func(in *wire.Node) bool { return in.Has(block) && in.Value(block+"."+member) == "" }
}

// hasEmptyList returns a function that reports whether a request has a list without elements.
func hasEmptyList(path string) func(*wire.Node) bool {
	return func(in *wire.Node) bool { return in.Has(path) && !in.Has(path+".*") }
}

var isInvalidDestination = hasCharacterOutside("value", `a-zA-Z0-9_/.#:-`)

func hasInvalidAccessLogDestination(in *wire.Node) bool {
	return slices.ContainsFunc(in.Named("patchOperations"), func(list *wire.Node) bool {
		return slices.ContainsFunc(list.Children, func(operation *wire.Node) bool {
			return operation.Value("path") == "/accessLogSettings/destinationArn" && isInvalidDestination(operation)
		})
	})
}

// ModelSource is the Rejection.Source of requests that violate a constraint in the service's API
// model.
const ModelSource = "API model"

// validationCodes maps a service to the error code that it returns for an invalid request, as seen
// in recorded AWS responses. Other services use ValidationException.
var validationCodes = map[string]string{
	"iam":        "ValidationError",
	"logs":       "InvalidParameterException",
	"monitoring": "ValidationError",
	"sns":        "ValidationError",
	"sts":        "ValidationError",
}

func (l *Layer) validate(c Call) *Rejection {
	for _, row := range checks {
		if row.calls.match(c) && row.invalid(c.Body) {
			return &row.with
		}
	}
	if l.models == nil {
		return nil
	}
	violations, err := l.models.Validate(c.Service, c.Action, c.HTTP, c.Body)
	if err != nil {
		return &Rejection{500, "InternalFailure", err.Error(), ModelSource}
	}
	if n := len(violations); n > 0 {
		message := fmt.Sprintf("%d validation %s detected: %s", n, amount.Form(n, "error", "errors"), strings.Join(violations, "; "))
		return &Rejection{400, cmp.Or(validationCodes[c.Service], "ValidationException"), message, ModelSource}
	}
	return nil
}
