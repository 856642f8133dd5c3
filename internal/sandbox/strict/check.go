package strict

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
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
