package lifecycle_test

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	logstypes "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"
	"github.com/aws/aws-sdk-go-v2/service/codebuild"
	buildtypes "github.com/aws/aws-sdk-go-v2/service/codebuild/types"
	"github.com/aws/aws-sdk-go-v2/service/ecr"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// refuseWhile answers the refusal's operation with it while a condition holds, and otherwise with accepted,
// unless that is nil.
func (a *timedAccount) refuseWhile(r observed.Refusal, holds func() bool, accepted any) {
	a.answers = append(a.answers, func(input any) any {
		switch {
		case reflect.TypeOf(input).Elem().Name() != r.Operation+"Input":
			return nil
		case !holds():
			return accepted
		}
		return &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
			Response: &smithyhttp.Response{Response: &http.Response{StatusCode: r.Status}},
			Err:      &smithy.GenericAPIError{Code: r.Code, Message: r.Message},
		}}
	})
}

func (a *timedAccount) within(d time.Duration) func() bool {
	return func() bool { return a.elapsed() < d }
}

// failHandlers makes Cloud Control fail some operations of any type. A failed create leaves its resource.
func (a *timedAccount) failHandlers(r observed.Refusal, times int) {
	operation := strings.ToUpper(strings.TrimSuffix(r.Operation, "Resource"))
	a.CloudControl.Fail(cloudcontrol.Failure{Operation: operation, Code: r.Code, Message: r.Message, Remnant: operation == "CREATE", Times: times})
}

func (a *timedAccount) wantSends(operation string, want int) {
	a.t.Helper()
	if times := a.sent[operation]; len(times) != want {
		a.t.Errorf("%s was sent at %v; want %d times\n%s", operation, times, want, a.log(a.elapsed()))
	}
}

const roleAttribute = `{"Fn::GetAtt": ["Role", "Arn"]}`

var (
	repositoryOfRole = resource("Repository", "AWS::ECR::Repository", `"RepositoryPolicyText": {"Statement": [{"Effect": "Allow", "Action": "ecr:BatchGetImage", "Principal": {"AWS": `+roleAttribute+`}}]}`)
	projectOfRole    = resource("Project", "AWS::CodeBuild::Project", `"Name": "build", "ServiceRole": `+roleAttribute+`, "Source": {"Type": "GITHUB"}, "Artifacts": {"Type": "NO_ARTIFACTS"},
		"Environment": {"Type": "LINUX_CONTAINER", "Image": "image", "ComputeType": "BUILD_GENERAL1_SMALL"}`)
	pipeOfRole = resource("Pipe", "AWS::Pipes::Pipe", `"Name": "pipe", "RoleArn": `+roleAttribute+`, "Source": "arn:aws:sqs:us-east-1:123456789012:in", "Target": "arn:aws:sqs:us-east-1:123456789012:out"`)
	topicRule  = resource("Rule", "AWS::IoT::TopicRule", `"TopicRulePayload": {"Sql": "first", "Actions": []}`)
)

func TestUnlistedRefusalBesideANewRoleIsRetried(t *testing.T) {
	for name, tt := range map[string]struct {
		resource string
		refusal  observed.Refusal
		accepted any
	}{
		"a repository's policy": {repositoryOfRole, observed.RepositoryPolicyPrincipalUnknown, &ecr.SetRepositoryPolicyOutput{}},
		"a build project": {projectOfRole, observed.ProjectCannotUseConnection,
			&codebuild.CreateProjectOutput{Project: &buildtypes.Project{Name: new("build"), Arn: new("arn:aws:codebuild:us-east-1:123456789012:project/build")}}},
	} {
		t.Run(name, func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				a.refuseWhile(tt.refusal, a.within(12*time.Second), tt.accepted)
				a.release(result.Success, 0, lambdaRole, tt.resource)
				a.wantSends(tt.refusal.Operation, 10)
			})
		})
	}
}

func TestLastingRefusalIsRetriedOnlyWhileTheRoleIsNew(t *testing.T) {
	refusal := observed.ProjectCannotUseConnection
	t.Run("a new role", func(t *testing.T) {
		withTimed(t, func(a *timedAccount) {
			a.refuseWhile(refusal, a.within(time.Hour), nil)
			a.release(result.Failed, 0, lambdaRole, projectOfRole)
			a.wantSends(refusal.Operation, 11)
			a.wantText(a.log(time.Minute), "Project: gave up after 10 retries over 15.75s in case a new role or policy had not taken effect - ")
		})
	})
	t.Run("an old role", func(t *testing.T) {
		withTimed(t, func(a *timedAccount) {
			a.refuseWhile(refusal, a.within(time.Hour), nil)
			a.release(result.Success, 0, lambdaRole)
			a.release(result.Failed, 0, lambdaRole, projectOfRole)
			a.wantSends(refusal.Operation, 1)
		})
	})
	t.Run("an update that has changed something", func(t *testing.T) {
		withTimed(t, func(a *timedAccount) {
			app := []string{lambdaRole, policyOf("Role", swapsGrant), changedFunction(variable(`"<a|b>"`), "RolePolicy")}
			a.release(result.Success, 0, app...)
			badCode := observed.Refusal{Operation: "UpdateFunctionCode", Status: 400, Code: "InvalidParameterValueException", Message: "Could not unzip uploaded file."}
			a.refuseWhile(badCode, a.within(time.Hour), nil)
			a.options.NoRollback = true
			a.release(result.Failed, 1, app...)
			a.wantSends("UpdateFunctionConfiguration", 1)
		})
	})
}

func TestCreateThatDoesNotStabilizeBesideANewRoleIsRepeated(t *testing.T) {
	namesRole := resource("Api", "AWS::SSM::Parameter", `"Type": "String", "Value": `+roleAttribute)
	besideAPI := strings.Replace(topicRule, "[]", `["Api"]`, 1)
	for name, tt := range map[string]struct {
		before, app      []string
		refusal          observed.Refusal
		want             result.Outcome
		creates, deletes int
	}{
		"a pipe from a queue":     {nil, []string{pipeOfRole}, observed.PipeCannotReadQueue, result.Success, 2, 1},
		"a pipe from a stream":    {nil, []string{pipeOfRole}, observed.PipeCannotReadStream, result.Success, 2, 1},
		"a dependency's role":     {nil, []string{namesRole, besideAPI}, observed.SourceAPINotMerged, result.Success, 2, 1},
		"an old role":             {[]string{lambdaRole}, []string{pipeOfRole}, observed.PipeCannotReadQueue, result.Failed, 1, 1},
		"another resource's role": {nil, []string{topicRule}, observed.SourceAPINotMerged, result.Failed, 1, 1},
		"a retained remnant": {nil, []string{`"Vault": {"Type": "AWS::Backup::BackupVault", "DependsOn": "Role", "DeletionPolicy": "Retain", "Properties": {"BackupVaultName": "vault"}}`},
			observed.PipeCannotReadQueue, result.Failed, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				if tt.before != nil {
					a.release(result.Success, 0, tt.before...)
				}
				a.failHandlers(tt.refusal, 1)
				a.release(tt.want, 0, append(tt.app, lambdaRole)...)
				a.wantSends("CreateResource", tt.creates)
				a.wantSends("DeleteResource", tt.deletes)
			})
		})
	}
}

func TestCloudControlResourceWaitsForThePoliciesOfItsRole(t *testing.T) {
	t.Run("a late policy", func(t *testing.T) {
		withTimed(t, func(a *timedAccount) {
			a.refuseWhile(observed.RoleWritesOverlap, a.within(20*time.Second), nil)
			a.release(result.Success, 0, lambdaRole, policyOf("Role", `"sqs:ReceiveMessage"`), pipeOfRole)
			a.wantSent(20*time.Second, time.Minute, "CreateResource")
			if slices.Contains(enginetest.RecordOf(a.t, a.Sandbox, enginetest.ShopKey).Row("Pipe").Dependencies, "RolePolicy") {
				a.t.Error("state records the wait as a dependency")
			}
		})
	})
	t.Run("a policy that depends on the resource", func(t *testing.T) {
		withTimed(t, func(a *timedAccount) {
			a.release(result.Success, 0, lambdaRole, strings.Replace(policyOf("Role", `"sqs:ReceiveMessage"`), "[]", `["Pipe"]`, 1), pipeOfRole)
		})
	})
}

func TestRetriedUpdateToleratesWhatItsFirstAttemptRemoved(t *testing.T) {
	withTimed(t, func(a *timedAccount) {
		a.answers = append(a.answers, func(input any) any {
			switch input.(type) {
			case *cloudwatchlogs.PutDataProtectionPolicyInput:
				return &cloudwatchlogs.PutDataProtectionPolicyOutput{}
			case *cloudwatchlogs.DeleteDataProtectionPolicyInput:
				if len(a.sent["DeleteDataProtectionPolicy"]) > 1 {
					return &logstypes.ResourceNotFoundException{}
				}
				return &cloudwatchlogs.DeleteDataProtectionPolicyOutput{}
			}
			return nil
		})
		group := resource("Group", "AWS::Logs::LogGroup", `<"DataProtectionPolicy": {"Name": "p"}|"Tags": [{"Key": "a", "Value": "1"}]>`)
		a.release(result.Success, 0, group)
		conflict := observed.Refusal{Operation: "TagResource", Status: 400, Code: "ConcurrentOperationException"}
		a.refuseWhile(conflict, func() bool { return len(a.sent["TagResource"]) == 1 }, &cloudwatchlogs.TagResourceOutput{})
		a.release(result.Success, 1, group)
		a.wantSends("TagResource", 2)
	})
}

func TestDeleteIsRetriedAfterItsUserChanged(t *testing.T) {
	userOf := func(v string) string { return resource("User", "AWS::SSM::Parameter", `"Type": "String", "Value": `+v) }
	const uses = `{"Ref": "Rule"}`
	failing := added(resource("Queue", "AWS::SQS::Queue", "", "User"))
	denied := observed.Refusal{Operation: "DeleteResource", Code: "AccessDenied", Message: "no"}
	for name, tt := range map[string]struct {
		app      []string
		refusal  observed.Refusal
		refusals int
		want     result.Outcome
		deletes  int
	}{
		"the user is updated":        {[]string{removed(topicRule), userOf(`<` + uses + `|"x">`)}, observed.RuleGroupStillReferenced, 2, result.Success, 3},
		"the user is deleted":        {[]string{removed(topicRule), removed(userOf(uses))}, observed.RuleGroupStillReferenced, 2, result.Success, 3},
		"a rollback reverts it":      {[]string{added(topicRule), userOf(`<"x"|` + uses + `>`), failing}, observed.RuleGroupStillReferenced, 2, result.Failed, 3},
		"a rollback deletes it":      {[]string{added(topicRule), added(userOf(uses)), failing}, observed.RuleGroupStillReferenced, 2, result.Failed, 3},
		"the refusal lasts":          {[]string{removed(topicRule), removed(userOf(uses))}, observed.RuleGroupStillReferenced, 99, result.Partial, 4},
		"another resource's updated": {[]string{removed(topicRule), userOf(`"<x|y>"`)}, observed.RuleGroupStillReferenced, 1, result.Partial, 1},
		"the delete is denied":       {[]string{removed(topicRule), removed(userOf(uses))}, denied, 1, result.Partial, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				app := append(tt.app, lambdaRole)
				a.release(result.Success, 0, app...)
				a.failHandlers(tt.refusal, tt.refusals)
				a.release(tt.want, 1, app...)
				a.wantSends("DeleteResource", tt.deletes)
			})
		})
	}
}

func TestDestroyRetriesAHandlersConflictForTwoMinutes(t *testing.T) {
	withTimed(t, func(a *timedAccount) {
		a.release(result.Success, 0, topicRule)
		a.failHandlers(observed.KubernetesClusterBeingUpdated, 7)
		run, err := a.engine().Destroy(a.t.Context(), engine.DestroyOptions{Selection: a.options.Selection, ResourceTimeout: time.Hour})
		if err != nil || run.Outcome != result.Success || a.elapsed() < 115*time.Second {
			a.t.Errorf("got %s, %v after %s\n%s", run.Outcome, err, a.elapsed(), a.log(time.Hour))
		}
	})
}

func TestRevertDoesNotWaitForAGrantThatIsNotRestoredYet(t *testing.T) {
	refusal := observed.InvokeDestinationLacksGrant
	destination := resource("Config", "AWS::Lambda::EventInvokeConfig", `"FunctionName": {"Ref": "Fn"}, "Qualifier": "$LATEST",
		"DestinationConfig": {"OnFailure": {"Destination": "arn:aws:sqs:us-east-1:123456789012:<old|new>"}}`)
	app := func(functionDependsOn ...string) []string {
		return []string{lambdaRole, policyOf("Role", `"sqs:<old|new>"`), functionNamed("Fn", "handler", "0", "", functionDependsOn...), destination,
			added(resource("Queue", "AWS::SQS::Queue", "", "Config", "RolePolicy"))}
	}
	// start refuses the earlier destination while refuses reports true for the role's policy.
	start := func(a *timedAccount, app []string, refuses func(policy string) bool) {
		var policy, sent string
		a.answers = append(a.answers, func(input any) any {
			switch in := input.(type) {
			case *iam.PutRolePolicyInput:
				policy = *in.PolicyDocument
			case *lambda.PutFunctionEventInvokeConfigInput:
				sent = *in.DestinationConfig.OnFailure.Destination
			}
			return nil
		})
		reverting := func() bool { return len(a.sent[refusal.Operation]) > 1 && strings.HasSuffix(sent, ":old") }
		a.refuseWhile(refusal, func() bool { return reverting() && refuses(policy) }, &lambda.PutFunctionEventInvokeConfigOutput{})
		a.release(result.Success, 0, app...)
		a.release(result.Failed, 1, app...)
		a.release(result.NoChange, 0, app...)
	}
	t.Run("its policy has yet to be reverted", func(t *testing.T) {
		withTimed(t, func(a *timedAccount) {
			refusals := 0
			start(a, app("RolePolicy"), func(policy string) bool {
				lacks := !strings.Contains(policy, "sqs:old")
				if lacks {
					refusals++
				}
				return lacks
			})
			if refusals != 1 {
				a.t.Errorf("refused %d times, want once", refusals)
			}
		})
	})
	t.Run("it does not depend on the policy", func(t *testing.T) {
		withTimed(t, func(a *timedAccount) {
			start(a, app(), func(string) bool { return len(a.sent[refusal.Operation]) < 5 })
		})
	})
}
