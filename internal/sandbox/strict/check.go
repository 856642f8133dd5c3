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
	}, answer(observed.ServiceLacksDesiredCount)},
	{"cognito-idp: SetUserPoolMfaConfig", func(in *wire.Node) bool {
		return in.Value("MfaConfiguration") == "OFF" && (in.Has("SoftwareTokenMfaConfiguration") || in.Has("SmsMfaConfiguration") || in.Has("EmailMfaConfiguration"))
	}, answer(observed.MFAOffButConfigured)},
	{"rds: ModifyDBInstance", func(in *wire.Node) bool { return in.Has("Iops") && !in.Has("AllocatedStorage") },
		answer(observed.IOPSWithoutStorage)},
	{"elasticloadbalancing: CreateLoadBalancer", func(in *wire.Node) bool { return strings.HasPrefix(in.Value("Name"), "internal-") },
		answer(observed.LoadBalancerNameReserved)},
	{"elasticloadbalancing: CreateLoadBalancer CreateTargetGroup", func(in *wire.Node) bool {
		return len(in.Value("Name")) > 32 || strings.HasSuffix(in.Value("Name"), "-")
	}, answer(observed.LoadBalancerNameMalformed)},

	{"apigateway: UpdateStage", hasInvalidAccessLogDestination,
		answer(observed.AccessLogDestinationMalformed)},
	{"lambda: CreateEventSourceMapping UpdateEventSourceMapping", func(in *wire.Node) bool {
		return in.Has("DestinationConfig.OnFailure") && !in.Has("DestinationConfig.OnFailure.Destination")
	}, answer(observed.OnFailureLacksDestination)},
	{"cloudfront: CreateDistribution UpdateDistribution", hasBesideCachePolicy("MinTTL"),
		answer(observed.MinTTLBesideCachePolicy)},
	{"cloudfront: CreateDistribution UpdateDistribution", hasBesideCachePolicy("ForwardedValues"),
		answer(observed.ForwardedValuesBesideCachePolicy)},
	{"cloudfront: UpdateDistribution", lacksMember("ViewerCertificate", "MinimumProtocolVersion"), answer(observed.MissingProtocolVersion)},
	{"apigateway: CreateStage", lacksMember("canarySettings", "deploymentId"), answer(observed.CanaryWithoutDeployment)},
	{"s3: PutBucketWebsite", hasEmptyList("RoutingRules"), answer(observed.EmptyRoutingRules)},
	{"dynamodb: CreateTable", hasEmptyList("GlobalSecondaryIndexes"), answer(observed.EmptyGlobalIndexes)},
	{"s3: PutBucketNotificationConfiguration", hasOverlappingNotifications,
		answer(observed.NotificationsOverlap)},

	// DynamoDB's and Systems Manager's API models have no pattern for these names, and no model is
	// loaded with kumo.
	{"dynamodb: CreateTable", hasCharacterOutside("TableName", `a-zA-Z0-9_.-`),
		answer(observed.TableNameMalformed)},
	{"logs: CreateLogGroup", hasCharacterOutside("logGroupName", `.\-_/#A-Za-z0-9`),
		answer(observed.LogGroupNameMalformed)},
	{"ssm: PutParameter", hasCharacterOutside("Name", `a-zA-Z0-9_./-`),
		answer(observed.ParameterNameMalformed)},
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
