package account

import (
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/command/appdiff"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/internal/analysis/permission"
	"github.com/org/cdkd-action/internal/aws/asset"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/remote"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/provider/cfnstack"
)

// addMigration adds the permissions to import a stack from CloudFormation or export it.
func (b *policyBuilder) addMigration(t *app.Target) error {
	stacks := b.place(t).ARN("cloudformation", "stack/*") // the CloudFormation stack may have another name
	both := []string{
		"cloudformation:DescribeStacks", "cloudformation:ListStackResources",
		"cloudformation:CreateChangeSet", "cloudformation:DescribeChangeSet", "cloudformation:ExecuteChangeSet", "cloudformation:DeleteChangeSet",
		"cloudformation:UpdateStack", "cloudformation:CancelUpdateStack", // CloudFormation calls these for nested stacks
	}
	switch b.opt.For {
	case permission.Import:
		b.policy.Allow("CloudFormation", append(both, "cloudformation:GetTemplate", "cloudformation:GetStackPolicy", "cloudformation:DeleteStack"), stacks)
		b.policy.Allow("", []string{"cloudformation:DescribeStackResources", "cloudformation:ListImports", "cloudformation:ListStacks", "tag:GetResources"}, permission.Anything)
	case permission.Export:
		// GetTemplate and DeleteStack are needed to cancel an export.
		b.policy.Allow("CloudFormation", append(both, "cloudformation:GetTemplate", "cloudformation:DeleteStack"), stacks)
		b.policy.Allow("", []string{"cloudformation:GetTemplateSummary", "cloudformation:ListExports", "cloudformation:ListImports", "cloudformation:DescribeStackResources"}, permission.Anything)
		b.policy.Allow("BootstrapVersion", []string{"ssm:GetParameters"}, b.place(t).ARN("ssm", "parameter/cdk-bootstrap/*"))
		b.note("CloudFormation uses the caller's permissions to tag resources and invoke custom resource handlers during an export; these are not included")
	default:
		return nil
	}
	if slices.ContainsFunc(withNested(t), mayReadResponses) {
		b.allowDecrypting()
	}
	// Templates too large for a request are stored under this prefix of the state bucket
	// temporarily.
	b.policy.Allow("Templates", []string{"s3:GetObject", "s3:PutObject", "s3:DeleteObject"}, b.bucket+"/cdkd-migrate-tmp/*")
	if b.opt.For == permission.Import || len(t.Nested) == 0 {
		return nil
	}
	files, err := asset.Files(t.Assets, asset.Environment{Stack: t.Name, AccountID: b.account, Region: t.Region})
	for _, f := range files {
		b.policy.Allow("Assets", []string{"s3:GetObject", "s3:PutObject"}, bucketARN(f.Region, f.Bucket)+"/*")
	}
	return err
}

// addHandover adds the permissions to export a resource of the given type to CloudFormation.
// actions are the IAM actions that deploying the type needs. Only the read-only actions are
// allowed, unless the export may have to create the resource again; see [catalog.Handover].
func (b *policyBuilder) addHandover(t *app.Target, typ string, actions []string) {
	switch catalog.Of(typ).Handover {
	case 0, catalog.Irreplaceable, catalog.ImportRejected:
		actions = ReadActions(actions)
	case catalog.CopyFirst:
		b.policy.Allow("PolicyCopies", []string{"iam:CreatePolicy", "iam:DeletePolicy", "iam:GetPolicyVersion"},
			fmt.Sprintf("arn:%s:iam::%s:policy/%s*", b.place(t).Partition, b.account, awssdk.PolicyCopyPrefix))
	}
	b.policy.Allow("", actions, permission.Anything)
}

// addFallback adds the permissions for a resource that is deployed through its own CloudFormation
// stack, for example because Cloud Control does not support its type.
func (b *policyBuilder) addFallback(t *app.Target, typ string) {
	actions := []string{"cloudformation:DescribeStacks", "cloudformation:DescribeStackEvents", "cloudformation:GetTemplate"}
	if b.opt.For == permission.Deploy || b.opt.For == permission.Destroy {
		actions = append(actions, "cloudformation:DeleteStack")
		b.unknown = run.AppendUnique(b.unknown, fmt.Sprintf("service permissions for %s, which CloudFormation provisions with the caller's credentials", typ))
	}
	place := b.place(t)
	if b.opt.For == permission.Deploy {
		actions = append(actions, "cloudformation:CreateStack", "cloudformation:UpdateStack", "cloudformation:CancelUpdateStack", "cloudformation:SetStackPolicy")
		b.policy.Allow("ResourceTemplates", []string{"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion"},
			b.bucket+"/cdkd-migrate-tmp/"+cfnstack.NamePrefix+"*")
		if typ == remote.Application {
			b.policy.Allow("", []string{"serverlessrepo:GetApplication", "serverlessrepo:CreateCloudFormationTemplate", "serverlessrepo:GetCloudFormationTemplate"}, permission.Anything)
			b.policy.Allow("ApplicationFiles", []string{"s3:GetObject"}, bucketARN(t.Region, "awsserverlessrepo-changesets-*")+"/*")
			b.policy.Allow("ServerlessTransform", []string{"cloudformation:CreateChangeSet"},
				fmt.Sprintf("arn:%s:cloudformation:%s:aws:transform/Serverless-2016-10-31", place.Partition, place.Region))
		}
	}
	b.policy.Allow("ResourceStacks", actions, place.ARN("cloudformation", "stack/"+cfnstack.NamePrefix+"*"))
}

// templateReaderPermissions returns the policy for a diff against CloudFormation. It does not depend
// on the app, because a pull request can add a stack, and CloudFormation names nested stacks itself.
func templateReaderPermissions(ctx context.Context, env *run.Env, check bool) (*Permissions, error) {
	var policy permission.Policy
	policy.Allow("ReadTemplates", appdiff.Actions, permission.Anything)
	out := &Permissions{Documents: policy.Documents(), Notes: []string{"the policy allows reading the template, parameters and outputs of every stack in the account"}}
	if !check {
		return out, nil
	}
	return out, out.simulate(ctx, env, env.Region(), policy.Statements())
}
