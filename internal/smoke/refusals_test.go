package smoke_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/smoke"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// Each service in turn denies every change. Only the checks that use it may fail or be skipped, and
// the cleanup must be complete. The state bucket's S3 is an exception, because every check needs it.
func TestARefusalHidesOnlyTheChecksThatNeedTheService(t *testing.T) {
	tier.Require(t, tier.Full)
	const withRoles = "CDK app|Lambda|Custom resource|Flat migration|A function reads|A stream"
	for _, tt := range []struct {
		name     string
		fault    sandbox.Fault
		affected string // matches the start of the rows' names
		skipped  int
	}{
		{"apigateway", sandbox.Fault{Service: "apigateway", Mentions: "APIGateway"}, "APIGateway", 4},
		{"appsync", sandbox.Fault{Service: "appsync", Mentions: "smoke"}, "AppSync", 0},
		{"cloudcontrolapi", sandbox.Fault{}, "Create an IoT rule|Patch an IP set|Update a topic", 0},
		{"cloudformation", sandbox.Fault{}, "Flat migration|Nested migration", 14},
		{"cloudfront", sandbox.Fault{}, "CloudFront", 2},
		{"cognito-idp", sandbox.Fault{}, "An existing user pool", 0},
		{"dynamodb", sandbox.Fault{}, "CDK app|A stream", 1},
		{"ec2", sandbox.Fault{}, "EC2|NAT", 4},
		{"ecr", sandbox.Fault{}, "Create asset storage|Lambda|ECR", 3},
		{"ecs", sandbox.Fault{}, "ECS", 2},
		{"elasticloadbalancing", sandbox.Fault{}, "EC2", 2},
		{"events", sandbox.Fault{}, "CDK app|Events", 3},
		{"iam", sandbox.Fault{}, withRoles + "|IAM|Create an IoT rule|State machine|APIGateway: add a stage", 14},
		{"kms", sandbox.Fault{}, "KMS", 2},
		{"lambda", sandbox.Fault{}, withRoles, 12},
		{"logs", sandbox.Fault{}, "CDK app|Logs|APIGateway: add a stage", 3},
		{"monitoring", sandbox.Fault{}, "CloudWatch", 2},
		{"secretsmanager", sandbox.Fault{}, "A function reads", 0},
		{"sns", sandbox.Fault{}, "SNS|Update a topic|Flat migration|Nested migration", 16},
		{"sqs", sandbox.Fault{}, "CDK app|SQS|SNS: update|A stream", 3},
		{"ssm", sandbox.Fault{}, "Custom resource|A failed deploy", 2},
		{"states", sandbox.Fault{}, "State machine", 0},
		{"bucket", sandbox.Fault{Action: "CreateBucket", Mentions: "s3-"}, "S3", 2},
		{"import of an export", sandbox.Fault{Action: "CreateChangeSet", Mentions: "ChangeSetType=IMPORT"}, "(Flat|Nested) migration: (export|import again|still)", 4},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := start(t, sandbox.Moto)
			if tt.fault == (sandbox.Fault{}) {
				tt.fault = sandbox.Fault{Service: tt.name, Changing: true}
			}
			tt.fault.Status, tt.fault.Code = 403, "AccessDenied"
			r.cloud.AddFault(tt.fault)
			// CloudFormation calls services as the user, but faults do not apply to the sandbox's.
			if stack, uses := map[string]string{"iam": "Flat", "lambda": "Flat", "sns": "smoke"}[tt.name]; uses {
				r.cloud.AddFault(sandbox.Fault{Action: "CreateStack", Mentions: stack, Status: 403, Code: "AccessDenied"})
			}
			r.confirmAssumptions()
			if smoke.Run(retry.Faster(t.Context(), 1000), r.Options) == nil {
				t.Error("the run passed")
			}
			rows := regexp.MustCompile(`(?m)^\| (.*?) +\| (FAILED|skipped)`).FindAllStringSubmatch(r.log.String(), -1)
			for _, row := range rows {
				if !regexp.MustCompile("^(" + tt.affected + ")").MatchString(row[1]) {
					t.Errorf("%s: %s", row[1], row[2])
				}
			}
			skipped := len(slices.DeleteFunc(rows, func(row []string) bool { return row[2] != "skipped" }))
			if t.Logf("%d rows were skipped", skipped); skipped > tt.skipped {
				t.Errorf("want at most %d", tt.skipped)
			}
			if strings.Contains(r.log.String(), "The cleanup") {
				t.Error("the cleanup is incomplete")
			}
			r.wantBuckets(0)
		})
	}
}

// The parent's resources are retained by then, and none is in state.
func TestRefusedChangeSetOfANestedStackLeavesNoResource(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	r.cloud.AddFault(sandbox.Fault{Action: "CreateChangeSet", Mentions: "Nested-Nested", Status: 400, Code: "ValidationError"})
	r.confirmAssumptions()
	// The sandbox cannot delete the nested stack, whose topic is not retained, so the report must list it.
	report := r.run(t.Context(), "Nested migration: import", "Delete what failed migrations left", "No resources are left")
	if !regexp.MustCompile(`DeleteStack .*NotImplemented(?s:.*)left over:\n  CloudFormation stack \w+-Nested-\w+\n` + "```").MatchString(report) {
		t.Error("want only the nested stack to be left")
	}
	r.wantBuckets(0)
}
