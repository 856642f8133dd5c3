package smoke_test

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigateway/types"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

const (
	usersRole = "arn:aws:iam::" + account + ":role/production"
	// ownRole is in the requests that set the smoke test's role.
	ownRole  = "LoggingRole"
	clearRow = "Clear the API Gateway logging role, if the test set it"
)

func (r *rehearsal) setUsersRole() {
	r.t.Helper()
	in := &apigateway.UpdateAccountInput{PatchOperations: []types.PatchOperation{{Op: types.OpReplace, Path: new("/cloudwatchRoleArn"), Value: new(usersRole)}}}
	if _, err := apigateway.NewFromConfig(r.cloud.LenientConfig()).UpdateAccount(r.t.Context(), in); err != nil {
		r.t.Error(err)
	}
}

func (r *rehearsal) wantLoggingRole(want string) {
	r.t.Helper()
	out, err := apigateway.NewFromConfig(r.cloud.LenientConfig()).GetAccount(r.t.Context(), &apigateway.GetAccountInput{})
	if err != nil {
		r.t.Fatal(err)
	}
	if got := aws.ToString(out.CloudwatchRoleArn); got != want {
		r.t.Errorf("got logging role %q, want %q", got, want)
	}
}

// The strict sandbox rejects the first request, because the role is new.
func TestInterruptWhileTheLoggingRoleIsSetClearsIt(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	r.confirmAssumptions()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r.during(ctx, sandbox.Fault{Action: "UpdateAccount", Mentions: ownRole, Nth: 2}, cancel)
	r.wantLoggingRole("")
	if n := r.succeeded("UpdateAccount"); n != 2 {
		t.Errorf("the logging role was written %d times, want it set and cleared", n)
	}
}

func TestLoggingRoleThatTheUserSetsDuringTheRunStays(t *testing.T) {
	tier.Require(t, tier.Full)
	for name, moment := range map[string]sandbox.Fault{
		"between two attempts to set one": {Action: "UpdateAccount", Mentions: ownRole, Status: 429, Code: "TooManyRequestsException"},
		"before it is cleared":            {Action: "CreateLogGroup", Mentions: "AccessLogs"},
	} {
		t.Run(name, func(t *testing.T) {
			r := start(t, sandbox.Moto)
			r.confirmAssumptions()
			r.during(t.Context(), moment, r.setUsersRole)
			r.wantLoggingRole(usersRole)
		})
	}
}

func TestLoggingRoleThatCannotBeClearedIsReportedWithItsRemedy(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	r.confirmAssumptions()
	denial := r.cloud.AddFault(sandbox.Fault{Action: "UpdateAccount", Mentions: `"value":""`, Status: 403, Code: "AccessDeniedException"})
	if report := r.run(t.Context(), clearRow, "No resources are left"); !strings.Contains(report, "\n  API Gateway logging role ") {
		t.Error("the report does not list the logging role")
	}
	r.cloud.RemoveFault(denial)
	_, advice, _ := strings.Cut(r.log.String(), "The cleanup may be incomplete")
	follow := func(pattern string) string {
		command := regexp.MustCompile(pattern).FindString(advice)
		if command == "" {
			t.Fatalf("the advice lacks %s", pattern)
		}
		cmd := exec.CommandContext(t.Context(), "sh", "-c", command+" --endpoint-url "+r.cloud.URL)
		cmd.Env = append(r.cloud.Env(), "PATH="+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		return string(out)
	}
	name := regexp.MustCompile(`smoke\w{8}`).FindString(advice)
	if out := follow("aws apigateway get-account[^`]*"); !strings.Contains(out, ":role/"+name) {
		t.Errorf("got %s, want a role that is named after %s", out, name)
	}
	follow("aws apigateway update-account.*")
	r.wantLoggingRole("")
}
