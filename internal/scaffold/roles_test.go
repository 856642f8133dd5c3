package scaffold

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/internal/testutil/oidctest"
)

const defaultBucket = "arn:aws:s3:::cdkd-state-123456789012"

// rolesFile runs init for an app whose cdk.json names the given state bucket, or none.
func rolesFile(t *testing.T, stateBucket string) string {
	root := checkout(t, "cdk.json", "package.json")
	initPipeline(t, Options{Dir: root, App: "node app.js", Region: "us-east-1", StateBucket: stateBucket})
	return filepath.Join(root, ".github/cdkd-roles.yml")
}

func TestRolesThatAnyBranchCanAssumeReadNoDataOrSecrets(t *testing.T) {
	root := checkout(t, "cdk.json", "package.json")
	initComments(t, Options{Dir: root, App: "node app.js", Region: "us-east-1"}, devAccount)
	commentsFiles, _ := filepath.Glob(filepath.Join(root, ".github/*role.yml"))
	if len(commentsFiles) != 1 {
		t.Fatalf("got the role templates %v, want one", commentsFiles)
	}
	for role, file := range map[string]string{"PlanRole": rolesFile(t, ""), "CommentsRole": commentsFiles[0]} {
		permissions := oidctest.ReadPermissions(t, file, role, nil)
		if permissions.Decide("cloudformation:DescribeStacks", "*", nil) != "Allow" {
			t.Errorf("%s cannot describe stacks", role)
		}
		for resource, actions := range map[string]string{
			"*": `appsync:ListApiKeys athena:GetQueryResults cloudfront:GetDistribution cloudfront:ListDistributions codebuild:BatchGetProjects
				cognito-idp:AdminGetUser cognito-idp:DescribeUserPoolClient cognito-idp:ListUsers dynamodb:GetItem dynamodb:Query dynamodb:Scan
				ec2:DescribeInstanceAttribute ecr:BatchGetImage ecs:DescribeTaskDefinition es:ESHttpGet kinesis:GetRecords kms:Decrypt
				lambda:GetFunction lambda:GetFunctionConfiguration lambda:ListFunctions lambda:ListVersionsByFunction logs:GetLogEvents
				secretsmanager:GetSecretValue sqs:ReceiveMessage states:DescribeExecution states:GetExecutionHistory`,
			"arn:aws:apigateway:us-east-1::/apikeys":                   "apigateway:GET",
			"arn:aws:apigateway:us-east-1::/apikeys/a":                 "apigateway:GET",
			"arn:aws:apigateway:us-east-1::/usageplans/p/keys":         "apigateway:GET",
			"arn:aws:s3:::uploads/cdkd/a":                              "s3:GetObject s3:GetObjectVersion",
			defaultBucket + "/custom-resource-responses/a.json":        "s3:GetObject s3:GetObjectVersion",
			defaultBucket + "/cdkd-migrate-tmp/cdkd-resource-a/b.json": "s3:GetObject",
			defaultBucket + "/cdkd/Shop/us-east-1/state.json":          "s3:PutObject s3:DeleteObject s3:GetObjectVersion",
		} {
			for action := range strings.FieldsSeq(actions) {
				if permissions.Decide(action, resource, nil) == "Allow" {
					t.Errorf("%s allows %s on %s", role, action, resource)
				}
			}
		}
	}
}

// An explicit denial also holds against ReadOnlyAccess, and against the policies that a user adds.
func TestPlanAndDriftRolesAreDeniedTheSecretsOfCustomResources(t *testing.T) {
	file := rolesFile(t, "")
	for _, role := range []string{"PlanRole", "DriftRole"} {
		permissions := oidctest.ReadPermissions(t, file, role, nil)
		for resource, actions := range map[string]string{
			"*": "states:DescribeExecution states:GetExecutionHistory logs:GetLogEvents",
			defaultBucket + "/custom-resource-responses/a.json":    "s3:GetObject s3:GetObjectVersion",
			"arn:aws:s3:::other/custom-resource-responses/a.json":  "s3:GetObject s3:GetObjectVersion",
			defaultBucket + "/cdkd-password-hashes/Shop/hash.json": "s3:GetObject s3:GetObjectVersion",
		} {
			for action := range strings.FieldsSeq(actions) {
				if permissions.Decide(action, resource, nil) != "Deny" {
					t.Errorf("%s does not deny %s on %s", role, action, resource)
				}
			}
		}
		if permissions.Decide("kms:Decrypt", "*", map[string]string{"kms:ViaService": "ssm.us-east-1.amazonaws.com"}) != "Deny" {
			t.Errorf("%s does not deny the values of SecureString parameters", role)
		}
		if permissions.Decide("states:DescribeStateMachine", "*", nil) == "Deny" {
			t.Errorf("%s denies reading a state machine", role)
		}
	}
}

func TestPlanAndDriftRolesReadAndDecryptOnlyTheStateBucket(t *testing.T) {
	for name, tt := range map[string]struct {
		inProject      string
		parameters     map[string]string
		bucket, prefix string
	}{
		"the default bucket":   {"", nil, defaultBucket, "cdkd"},
		"its legacy name":      {"", nil, defaultBucket + "-eu-west-1", "cdkd"},
		"a bucket in cdk.json": {"ours", nil, "arn:aws:s3:::ours", "cdkd"},
		"workflow inputs":      {"ours", map[string]string{"StateBucket": "team", "StatePrefix": "apps/shop"}, "arn:aws:s3:::team", "apps/shop"},
	} {
		file := rolesFile(t, tt.inProject)
		for _, role := range []string{"PlanRole", "DriftRole"} {
			permissions := oidctest.ReadPermissions(t, file, role, tt.parameters)
			for bucket, want := range map[string]string{tt.bucket: "Allow", "arn:aws:s3:::ours-uploads": ""} {
				for _, key := range []string{tt.prefix + "/Shop/us-east-1/state.json", "_cdkd-registry/us-east-1/Shop.json", "cdkd-bootstrap/us-east-1.json"} {
					object := bucket + "/" + key
					if got := permissions.Decide("s3:GetObject", object, nil); got != want {
						t.Errorf("%s: %s reads %s: got %q, want %q", name, role, object, got, want)
					}
					// The encryption context is the bucket's ARN with an S3 Bucket Key, and the object's without.
					for _, arn := range []string{bucket, object} {
						context := map[string]string{"kms:ViaService": "s3.us-east-1.amazonaws.com", "kms:EncryptionContext:aws:s3:arn": arn}
						if got := permissions.Decide("kms:Decrypt", "*", context); got != want {
							t.Errorf("%s: %s decrypts %s: got %q, want %q", name, role, arn, got, want)
						}
					}
				}
			}
		}
	}
}

func TestOnlyTheDefaultBranchAssumesTheDriftRole(t *testing.T) {
	const role = "arn:aws:iam::123456789012:role/cdkd-acme-shop-"
	roles := oidctest.ReadRoles(t, rolesFile(t, ""), "acme/shop")
	for subject, want := range map[string]struct{ plan, drift bool }{
		"ref:refs/heads/main": {true, true},
		"pull_request":        {true, false},
		"ref:refs/heads/gh-readonly-queue/main/pr-7": {true, false},
		"ref:refs/heads/main-2":                      {},
		"ref:refs/tags/main":                         {},
		"environment:prod":                           {},
	} {
		for _, prefix := range []string{"repo:acme/shop:", "repo:acme@" + oidctest.OwnerID + "/shop@" + oidctest.RepositoryID + ":"} {
			token := oidctest.Claims{"aud": "sts.amazonaws.com", "repository_id": oidctest.RepositoryID, "sub": prefix + subject}
			plan, drift := roles.Trust(role+"plan", token), roles.Trust(role+"drift", token)
			if plan != want.plan || drift != want.drift {
				t.Errorf("%s: trusted for plans: %t, for drift: %t; want %+v", token["sub"], plan, drift, want)
			}
		}
	}
}

// An update of the stack keeps the value of each parameter, so the former PlanPolicyArns would keep
// ReadOnlyAccess attached.
func TestPlanRoleHasNoManagedPolicyAfterAnUpdate(t *testing.T) {
	var template struct {
		Parameters map[string]struct {
			Default string `yaml:"Default"`
		} `yaml:"Parameters"`
	}
	text := readText(t, rolesFile(t, ""))
	check(t, yaml.Unmarshal([]byte(text), &template))
	if _, kept := template.Parameters["PlanPolicyArns"]; kept || template.Parameters["ExtraPlanPolicyArns"].Default != "" {
		t.Errorf("got the parameters %v", template.Parameters)
	}
	wantText(t, text, "-plan\n      ManagedPolicyArns: !If [HasExtraPlanPolicies, !Ref ExtraPlanPolicyArns, !Ref AWS::NoValue]\n", true)
}

// IAM allows a role 10,240 characters of inline policies, without white space. CloudFormation accepts
// a template of 51,200 bytes without a bucket.
func TestRolesFitTheLimitsOfIAMAndCloudFormation(t *testing.T) {
	file := rolesFile(t, strings.Repeat("b", 63))
	if size := len(readText(t, file)); size > 51200 {
		t.Errorf("the template has %d bytes", size)
	}
	// This encoding is longer than IAM's, which leaves room for the policies' headers.
	permissions := oidctest.ReadPermissions(t, file, "PlanRole", map[string]string{"AWS::Partition": "aws-us-gov", "StatePrefix": strings.Repeat("p", 100)})
	text, err := json.Marshal(permissions)
	check(t, err)
	t.Logf("%d characters", len(text))
	if len(text) > 10240-200 {
		t.Errorf("the plan role's policies have about %d characters", len(text))
	}
}
