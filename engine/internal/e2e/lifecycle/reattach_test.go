package lifecycle_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// attachedTemplate declares named resources, each with something attached that is a resource of its
// own, such as a queue's policy or a topic's subscription.
const attachedTemplate = `
	"Q": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "on-q"}},
	"QueuePolicy": {"Type": "AWS::SQS::QueuePolicy", "Properties": {"Queues": [{"Ref": "Q"}], "PolicyDocument": {"Version": "2012-10-17", "Statement": [
		{"Effect": "Allow", "Principal": "*", "Action": "sqs:SendMessage", "Resource": {"Fn::GetAtt": ["Q", "Arn"]}}]}}},
	"B": {"Type": "AWS::S3::Bucket", "DeletionPolicy": "Delete", "Properties": {"BucketName": "on-b"}},
	"BucketPolicy": {"Type": "AWS::S3::BucketPolicy", "Properties": {"Bucket": {"Ref": "B"}, "PolicyDocument": {"Version": "2012-10-17", "Statement": [
		{"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": {"Fn::GetAtt": ["B", "Arn"]}}]}}},
	"T": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "on-t"}},
	"Subscription": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": {"Ref": "T"}, "Protocol": "sqs", "Endpoint": {"Fn::GetAtt": ["Q", "Arn"]}}},
	"R": {"Type": "AWS::IAM::Role", "Properties": {"RoleName": "on-r", "Path": "/one/", "AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": [
		{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}}},
	"RolePolicy": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "on-p", "Roles": [{"Ref": "R"}], "PolicyDocument": {"Version": "2012-10-17", "Statement": [
		{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]}}},
	"ManagedPolicy": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"ManagedPolicyName": "on-m", "Roles": [{"Ref": "R"}], "PolicyDocument": {"Version": "2012-10-17", "Statement": [
		{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "*"}]}}},
	"F": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "on-f", "Runtime": "python3.13", "Handler": "index.handler",
		"Role": {"Fn::GetAtt": ["R", "Arn"]}, "Code": {"ZipFile": "def handler(e, c): return 1"}}},
	"Permission": {"Type": "AWS::Lambda::Permission", "Properties": {"FunctionName": {"Ref": "F"}, "Action": "lambda:InvokeFunction", "Principal": "sns.amazonaws.com"}}`

// attachedNow reports which attachments of attachedTemplate exist in AWS.
func attachedNow(v *enginetest.MultiStack) map[string]bool {
	v.T.Helper()
	ctx, cfg := v.T.Context(), v.AWS.Config()
	there := map[string]bool{}
	queues := sqs.NewFromConfig(cfg)
	if q, err := queues.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: aws.String("on-q")}); err == nil {
		a, err := queues.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: q.QueueUrl, AttributeNames: []sqstypes.QueueAttributeName{"Policy"}})
		there["QueuePolicy"] = err == nil && strings.Contains(a.Attributes["Policy"], "sqs:SendMessage")
	}
	bucketPolicy, err := s3.NewFromConfig(cfg, func(o *s3.Options) { o.UsePathStyle = true }).GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: aws.String("on-b")})
	there["BucketPolicy"] = err == nil && strings.Contains(*bucketPolicy.Policy, "Deny")
	topics, err := sns.NewFromConfig(cfg).ListSubscriptions(ctx, &sns.ListSubscriptionsInput{})
	there["Subscription"] = err == nil && len(topics.Subscriptions) == 1
	roles := iam.NewFromConfig(cfg)
	inline, err := roles.ListRolePolicies(ctx, &iam.ListRolePoliciesInput{RoleName: aws.String("on-r")})
	there["RolePolicy"] = err == nil && len(inline.PolicyNames) == 1
	managed, err := roles.ListAttachedRolePolicies(ctx, &iam.ListAttachedRolePoliciesInput{RoleName: aws.String("on-r")})
	there["ManagedPolicy"] = err == nil && len(managed.AttachedPolicies) == 1
	permission, err := lambda.NewFromConfig(cfg).GetPolicy(ctx, &lambda.GetPolicyInput{FunctionName: aws.String("on-f")})
	there["Permission"] = err == nil && strings.Contains(*permission.Policy, "sns.amazonaws.com")
	return there
}

func wantAttached(v *enginetest.MultiStack, when string) {
	v.T.Helper()
	want := map[string]bool{"QueuePolicy": true, "BucketPolicy": true, "Subscription": true, "RolePolicy": true, "ManagedPolicy": true, "Permission": true}
	if d := cmp.Diff(want, attachedNow(v)); d != "" {
		v.T.Errorf("%s (-want +got):\n%s", when, d)
	}
}

// redeployWith deploys the current app with changed options.
func redeployWith(v *enginetest.MultiStack, change func(*engine.DeployOptions)) *result.Run {
	v.T.Helper()
	opt := enginetest.DeployAll(v.T, v.Dir)
	change(&opt)
	run, err := v.Engine().Deploy(v.T.Context(), opt)
	if err != nil {
		v.T.Fatal(err)
	}
	return run
}

// When a resource such as a queue is deleted, AWS also removes what is attached to it, such as its
// policy. If the resource is recreated under the same name, the deploy must reapply those
// attachments even though their properties are unchanged.
func TestRecreatedResourceGetsItsPoliciesAndSubscriptionsBack(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	all := []string{"Q", "B", "T", "R", "F"}
	moved := strings.Replace(attachedTemplate, "/one/", "/two/", 1)
	for name, lose := range map[string]func(t *testing.T, v *enginetest.MultiStack) *result.Run{
		"recreate": func(t *testing.T, v *enginetest.MultiStack) *result.Run {
			return redeployWith(v, func(o *engine.DeployOptions) {
				o.Replacements = engine.Replacements{Recreate: all, LoseData: []string{"true"}}
			})
		},
		"a replacement that deletes first": func(t *testing.T, v *enginetest.MultiStack) *result.Run {
			v.Write(enginetest.Stacks{"On": moved})
			return redeployWith(v, func(o *engine.DeployOptions) { o.DeleteFirst = true })
		},
		"the rollback of a replacement": func(t *testing.T, v *enginetest.MultiStack) *result.Run {
			v.Write(enginetest.Stacks{"On": moved + enginetest.FailingResource("RolePolicy")})
			if run := redeployWith(v, func(o *engine.DeployOptions) { o.DeleteFirst = true }); run.Outcome != result.Failed || run.Stacks[0].RollbackIncomplete {
				t.Errorf("%s: %s; want a failure and a complete rollback", run.Outcome, enginetest.Failures(run))
			}
			wantAttached(v, "when it is rolled back")
			v.Write(enginetest.Stacks{"On": attachedTemplate})
			return redeployWith(v, func(*engine.DeployOptions) {})
		},
		"a new logical ID reapplies nothing": func(t *testing.T, v *enginetest.MultiStack) *result.Run {
			v.Write(enginetest.Stacks{"On": strings.NewReplacer(`"Q":`, `"Renamed":`, `"Ref": "Q"`, `"Ref": "Renamed"`, `["Q",`, `["Renamed",`).Replace(attachedTemplate)})
			v.Mu.Lock()
			v.Events = nil
			v.Mu.Unlock()
			run := redeployWith(v, func(*engine.DeployOptions) {})
			if v.CountEvents("reapplied") != 0 {
				t.Error("an attachment was reported as reapplied")
			}
			return run
		},
		"deleted by hand, then orphaned": func(t *testing.T, v *enginetest.MultiStack) *result.Run {
			ctx, cfg := t.Context(), v.AWS.Config()
			queues := sqs.NewFromConfig(cfg)
			if q, err := queues.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: aws.String("on-q")}); err == nil {
				queues.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: q.QueueUrl})
			}
			lambda.NewFromConfig(cfg).DeleteFunction(ctx, &lambda.DeleteFunctionInput{FunctionName: aws.String("on-f")})
			if _, err := v.Engine().StateOrphan(ctx, engine.OrphanOptions{Stacks: []string{"On"}, Region: "us-east-1", Resources: []string{"Q", "F"}}); err != nil {
				t.Fatal(err)
			}
			return redeployWith(v, func(*engine.DeployOptions) {})
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := enginetest.NewMultiStack(t)
			if run := v.Deploy(enginetest.Stacks{"On": attachedTemplate}); run.Outcome != result.Success {
				t.Fatalf("got %s; want success", enginetest.Failures(run))
			}
			wantAttached(v, "at first")
			if run := lose(t, v); run.Outcome.ExitCode() != 0 {
				t.Errorf("%s: %s; want exit code 0", run.Outcome, enginetest.Failures(run))
			}
			wantAttached(v, "in the end")
			if run := redeployWith(v, func(*engine.DeployOptions) {}); run.Outcome != result.NoChange {
				t.Errorf("the next deploy: %s: %s; want no change", run.Outcome, enginetest.Failures(run))
			}
		})
	}
}

func TestDeployFailsIfPolicyOfRecreatedBucketCannotBeReapplied(t *testing.T) {
	t.Parallel()
	v := enginetest.NewMultiStack(t)
	v.Deploy(enginetest.Stacks{"On": attachedTemplate})
	v.AWS.AddFault(sandbox.Fault{Action: "PutBucketPolicy", Status: 403, Code: "AccessDenied"})
	run := redeployWith(v, func(o *engine.DeployOptions) {
		o.Replacements, o.NoRollback = engine.Replacements{Recreate: []string{"B"}, LoseData: []string{"true"}}, true
	})
	if text := enginetest.Failures(run); run.Outcome != result.Failed || !strings.Contains(text, "reapply the resource (it was removed by the deletion of B)") {
		t.Errorf("%s: %s; want a failure to reapply the policy", run.Outcome, text)
	}
}
