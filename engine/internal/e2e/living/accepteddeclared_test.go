package living_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	secrettypes "github.com/aws/aws-sdk-go-v2/service/secretsmanager/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

// An adopter is a stack whose resource It is changed by hand, and then declares the accepted change.
type adopter struct {
	*enginetest.Stack
	typ, base string
	others    []string // further resources of the next releases
	options   engine.DeployOptions
}

// newAdopter returns an undeployed stack. It always has the properties in base.
func newAdopter(t *testing.T, upstream sandbox.Upstream, typ, base string) *adopter {
	t.Helper()
	a := &adopter{Stack: enginetest.StartStackOn(t, sandbox.Options{Upstream: upstream}, "{}"), typ: typ, base: base}
	a.TableReady.Store(true)
	a.options = engine.DeployOptions{Baselines: true}
	return a
}

func (a *adopter) it(properties []string) string {
	return resource("It", a.typ, strings.Join(append([]string{a.base}, properties...), ", "))
}

func (a *adopter) deploy(options engine.DeployOptions, resources ...string) *result.Stack {
	a.T.Helper()
	a.Declare(slices.Concat(resources, a.others)...)
	p := a.Process()
	defer p.Engine.CaptureBaselines(a.T.Context())
	return p.DeployWith(options)
}

// try deploys It with further properties, and rolls back if that fails.
func (a *adopter) try(properties ...string) *result.Stack {
	a.T.Helper()
	return a.deploy(a.options, a.it(properties))
}

func (a *adopter) release(properties ...string) {
	a.T.Helper()
	a.Want(a.try(properties...), result.Success)
}

// failAfter deploys It with further properties, and then fails without a rollback.
func (a *adopter) failAfter(properties ...string) {
	a.T.Helper()
	defer a.RemoveFault(a.AddFault(sandbox.Fault{Mentions: "never-created", Service: "ssm", Action: "PutParameter", Code: "ValidationException"}))
	options := a.options
	options.NoRollback = true
	failed := a.deploy(options, a.it(properties),
		`"Last": {"Type": "AWS::SSM::Parameter", "DependsOn": "It", "Properties": {"Type": "String", "Value": "never-created"}}`)
	if len(failed.Failures) != 1 || failed.Failures[0].LogicalID != "Last" {
		a.T.Fatalf("got %s %+v, want only the last resource to fail", failed.Message, failed.Failures)
	}
}

// rollBack checks that the rollback succeeds, and that state declares what it did before.
func (a *adopter) rollBack(declared *value.Object) {
	a.T.Helper()
	a.Want(a.Rollback(), result.Success)
	if row := a.SavedState().Row("It"); !value.Equal(row.Properties, declared) || row.Overwritten != nil {
		a.T.Errorf("state declares %s and keeps %s, want %s alone", value.JSON(row.Properties), value.JSON(row.Overwritten), value.JSON(declared))
	}
}

func (a *adopter) failAndRollBack(properties ...string) {
	a.T.Helper()
	declared := a.SavedState().Row("It").Properties
	a.failAfter(properties...)
	a.rollBack(declared)
}

func (a *adopter) drift(options engine.DriftOptions) *result.DriftRun {
	options.Recorded.Stacks = []string{"Slow"}
	return a.Process().Engine.Drift(retry.Faster(a.T.Context(), 100), options)
}

func (a *adopter) accept() {
	a.T.Helper()
	run := a.drift(accept)
	if run.Outcome.ExitCode() != 0 || a.SavedState().Row("It").Accepted() == nil {
		a.T.Fatalf("nothing was accepted: %s %s", run.Message, reported(run))
	}
}

func (a *adopter) wantNoDrift() {
	a.T.Helper()
	if run := a.drift(detect); run.Outcome.ExitCode() != 0 {
		a.T.Errorf("drift: %s %s", run.Message, reported(run))
	}
}

func (a *adopter) wantInAWS(got, want string) {
	a.T.Helper()
	if got != want {
		a.T.Fatalf("AWS has %q, want %q\n%s", got, want, &a.Output)
	}
}

const (
	defaultRetention = "345600"
	oneWeek          = "604800"
	twoWeeks         = "1209600"
)

func retention(seconds string) string { return `"MessageRetentionPeriod": ` + seconds }

// newRetainingQueue returns a queue whose retention was raised to two weeks by hand.
func newRetainingQueue(t *testing.T) *adopter {
	t.Helper()
	a := newAdopter(t, sandbox.Moto, "SQS::Queue", `"QueueName": "dead-letters"`)
	a.release()
	a.setRetention(twoWeeks)
	return a
}

func (a *adopter) setRetention(seconds string) {
	enginetest.Must(sqs.NewFromConfig(a.Config()).SetQueueAttributes(a.T.Context(), &sqs.SetQueueAttributesInput{
		QueueUrl: a.IDOf("It"), Attributes: map[string]string{"MessageRetentionPeriod": seconds},
	}))
}

func (a *adopter) retention() string {
	return enginetest.Must(sqs.NewFromConfig(a.Config()).GetQueueAttributes(a.T.Context(), &sqs.GetQueueAttributesInput{
		QueueUrl: a.IDOf("It"), AttributeNames: []sqstypes.QueueAttributeName{"All"},
	})).Attributes["MessageRetentionPeriod"]
}

func TestRollbackRestoresAnAcceptedValue(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, declared, later, want string // later is a further manual change, after the accept
		readDenied                  bool
	}{
		{name: "the app declares it", declared: twoWeeks, want: twoWeeks},
		{name: "the app declares another", declared: "60", want: twoWeeks},
		{name: "it comes from AWS", declared: twoWeeks, later: oneWeek, want: oneWeek},
		{name: "or else from the baseline", declared: "60", readDenied: true, want: twoWeeks},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			a := newRetainingQueue(t)
			a.accept()
			a.setRetention(cmp.Or(tt.later, twoWeeks))
			before := a.SavedState().Row("It").Properties
			if tt.readDenied {
				a.AddFault(sandbox.Fault{Action: "GetResource", Code: "AccessDeniedException", Optional: true})
				a.AddFault(sandbox.Fault{Action: "GetQueueAttributes", Code: "AccessDeniedException", Optional: true})
			}
			a.failAfter(retention(tt.declared))
			a.RemoveFault("")
			a.wantInAWS(a.retention(), tt.declared)
			a.rollBack(before)
			a.wantInAWS(a.retention(), tt.want)

			a.release(`"DelaySeconds": 1`) // the reverted app
			a.wantInAWS(a.retention(), tt.want)
		})
	}
}

func TestDryRunOfARollbackShowsTheAcceptedValue(t *testing.T) {
	t.Parallel()
	a := newRetainingQueue(t)
	a.accept()
	a.failAfter(retention("60"))
	run := enginetest.Must(a.Process().Engine.Rollback(t.Context(), engine.RollbackOptions{DryRun: true}))
	shown := run.Stacks[0].Plan.Change("It").Properties
	if len(shown) != 1 || fmt.Sprint(shown[0].Old, " to ", shown[0].New) != "60 to "+twoWeeks {
		t.Errorf("the plan shows %+v, want the retention to return to %s", shown, twoWeeks)
	}
}

func TestAcceptedValueIsNotInThePlanOrItsDigest(t *testing.T) {
	t.Parallel()
	a := newRetainingQueue(t)
	a.Declare(a.it([]string{retention(twoWeeks)}))
	digest := func() string {
		run := enginetest.Must(a.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, a.Dir).Selection}))
		if changes := run.Stacks[0].Plan.Change("It").Properties; len(changes) != 1 || changes[0].HasOld {
			t.Errorf("the plan has %+v, want one added property", changes)
		}
		return run.Stacks[0].Plan.Digest()
	}
	before := digest()
	a.accept()
	if digest() != before {
		t.Error("the accept changed the digest")
	}
}

func TestDeclaringAnAcceptedValueMakesTheAppItsOwner(t *testing.T) {
	t.Parallel()
	a := newRetainingQueue(t)
	a.accept()
	a.setRetention(oneWeek)
	a.release(retention(twoWeeks))
	a.wantInAWS(a.retention(), twoWeeks)
	a.release()
	a.wantInAWS(a.retention(), defaultRetention)
}

func TestOnlyAnUpdateOfAnAcceptedPropertyReadsIt(t *testing.T) {
	t.Parallel()
	a := newRetainingQueue(t)
	a.options.Baselines = false
	requests := func(properties ...string) (n int) {
		a.ClearLog()
		a.release(properties...)
		return len(slices.DeleteFunc(a.Log(), func(r sandbox.Request) bool { return r.Service != "sqs" && r.Service != "cloudcontrolapi" }))
	}
	ordinary := requests(`"DelaySeconds": 1`)
	a.Refresh()
	a.setRetention(oneWeek)
	a.accept()
	for _, step := range []struct {
		name       string
		properties []string
		reads      bool
	}{
		{"another property", []string{`"DelaySeconds": 2`}, false},
		{"the accepted property", []string{`"DelaySeconds": 2`, retention(oneWeek)}, true},
		{"that property again", []string{`"DelaySeconds": 2`, retention(twoWeeks)}, false},
	} {
		if got := requests(step.properties...); (got > ordinary) != step.reads {
			t.Errorf("an update of %s makes %d requests, and an ordinary one %d", step.name, got, ordinary)
		}
	}
}

func TestAcceptedTagsSurviveOtherTagsAndARollback(t *testing.T) {
	t.Parallel()
	a := newAdopter(t, sandbox.Moto, "SQS::Queue", `"QueueName": "jobs"`)
	a.release()
	client := sqs.NewFromConfig(a.Config())
	tags := func() string {
		all := enginetest.Must(client.ListQueueTags(t.Context(), &sqs.ListQueueTagsInput{QueueUrl: a.IDOf("It")})).Tags
		return fmt.Sprint(all["team"], ",", all["cost"], ",", all["app"])
	}
	enginetest.Must(client.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: a.IDOf("It"), Tags: map[string]string{"team": "red", "cost": "7"}}))
	a.accept()
	const declared = `"Tags": [{"Key": "team", "Value": "blue"}, {"Key": "app", "Value": "shop"}]`
	a.failAndRollBack(declared)
	a.wantInAWS(tags(), "red,7,")
	a.release(declared)
	a.wantInAWS(tags(), "blue,7,shop")
}

// Drift would take the accepted rule for the declared one with a default.
func TestDeclaredRuleReplacesAWiderAcceptedOne(t *testing.T) {
	t.Parallel()
	a := newAdopter(t, sandbox.Moto, "S3::Bucket", `"BucketName": "files"`)
	a.release()
	client := s3.NewFromConfig(a.Config())
	enginetest.Must(client.PutBucketLifecycleConfiguration(t.Context(), &s3.PutBucketLifecycleConfigurationInput{
		Bucket: new("files"), LifecycleConfiguration: &s3types.BucketLifecycleConfiguration{Rules: []s3types.LifecycleRule{{
			ID: new("tidy"), Status: "Enabled", Filter: &s3types.LifecycleRuleFilter{Prefix: new("")},
			AbortIncompleteMultipartUpload: &s3types.AbortIncompleteMultipartUpload{DaysAfterInitiation: new(int32(7))},
			Expiration:                     &s3types.LifecycleExpiration{Days: new(int32(30))},
		}}},
	}))
	a.accept()
	expiry := func() string {
		rule := enginetest.Must(client.GetBucketLifecycleConfiguration(t.Context(), &s3.GetBucketLifecycleConfigurationInput{Bucket: new("files")})).Rules[0]
		return fmt.Sprint(aws.ToInt32(cmp.Or(rule.Expiration, &s3types.LifecycleExpiration{}).Days))
	}
	const declared = `"LifecycleConfiguration": {"Rules": [{"Id": "tidy", "Status": "Enabled", "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 7}}]}`
	a.failAndRollBack(declared)
	a.wantInAWS(expiry(), "30")
	a.release(declared)
	a.wantInAWS(expiry(), "0")
}

// A secret's replicas are one of the lists that a provider names in ReadFirst.
func TestAcceptedElementsOfAListAreNeitherAddedTwiceNorRemoved(t *testing.T) {
	t.Parallel()
	a := newAdopter(t, sandbox.Moto, "SecretsManager::Secret", `"Name": "db", "SecretString": "unused"`)
	a.release()
	enginetest.Must(secretsmanager.NewFromConfig(a.Config()).ReplicateSecretToRegions(t.Context(), &secretsmanager.ReplicateSecretToRegionsInput{
		SecretId: new("db"), AddReplicaRegions: []secrettypes.ReplicaRegionType{{Region: new("eu-west-1")}, {Region: new("us-west-2")}},
	}))
	a.accept()
	a.ClearLog()
	const declared = `"ReplicaRegions": [{"Region": "eu-west-1"}]`
	a.failAndRollBack(declared)
	a.release(declared)
	if added, removed := a.CountRequests("ReplicateSecretToRegions"), a.CountRequests("RemoveRegionsFromReplication"); added+removed > 0 {
		t.Errorf("replicas were added %d times and removed %d times, want neither", added, removed)
	}
}

func TestRollbackRestoresNoAcceptedValueThatIsGoneOrSecret(t *testing.T) {
	t.Parallel()
	const password = "correct-horse-battery"
	a := newAdopter(t, sandbox.Moto, "Lambda::Function", strings.Replace(function, `"arn:aws:iam::123456789012:role/r"`, `{"Fn::GetAtt": ["Role", "Arn"]}`, 1))
	a.others = []string{resource("Role", "IAM::Role", trust)}
	a.release(`"Environment": {"Variables": {"STAGE": "one"}}`)
	client := lambda.NewFromConfig(a.Config())
	set := func(variables map[string]string) {
		enginetest.Must(client.UpdateFunctionConfiguration(t.Context(), &lambda.UpdateFunctionConfigurationInput{
			FunctionName: a.IDOf("It"), Environment: &lambdatypes.Environment{Variables: variables},
		}))
	}
	set(map[string]string{"STAGE": "one", "KEPT": "yes", "GONE": "yes", "PASSWORD": password})
	a.accept()
	set(map[string]string{"STAGE": "one", "KEPT": "yes", "PASSWORD": password})
	enginetest.Must(secretsmanager.NewFromConfig(a.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: new("db"), SecretString: new(password)}))

	a.failAfter(`"Environment": {"Variables": {"STAGE": "two", "PASSWORD": "{{resolve:secretsmanager:db}}"}}`)
	a.Want(a.Rollback(), result.Partial) // it names PASSWORD
	got := enginetest.Must(client.GetFunctionConfiguration(t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: a.IDOf("It")}))
	a.wantInAWS(fmt.Sprint(got.Environment.Variables), "map[KEPT:yes STAGE:one]")
}

func TestRollbackThroughCloudControlRestoresOnlyAcceptedElements(t *testing.T) {
	t.Parallel()
	const (
		typ     = "AWS::Lambda::Function"
		monitor = "arn:aws:lambda:us-east-1:123456789012:layer:monitor:1"
		added   = "arn:aws:lambda:us-east-1:123456789012:layer:added-by-a-service:1"
	)
	a := newAdopter(t, sandbox.Kumo, "Lambda::Function", function)
	a.options.Router.ViaCloudControl, a.options.Router.PinCloudControl = []string{typ}, true
	a.release()
	model := func() map[string]any { return a.CloudControl.Resource("us-east-1", typ, *a.IDOf("It")) }
	setLayers := func(layers ...any) {
		changed := model()
		changed["Layers"] = layers
		enginetest.Must(a.CloudControl.Put("us-east-1", typ, changed))
	}
	setLayers(monitor)
	a.accept()
	setLayers(monitor, added)
	a.failAndRollBack(`"Layers": ["arn:aws:lambda:us-east-1:123456789012:layer:own:1"]`)
	a.wantInAWS(fmt.Sprint(model()["Layers"]), "["+monitor+"]")
}
