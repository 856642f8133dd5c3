package engine

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/command/account"
	"github.com/org/cdkd-action/engine/internal/command/alarm"
	"github.com/org/cdkd-action/engine/internal/command/deploy"
	"github.com/org/cdkd-action/engine/internal/command/records"
	"github.com/org/cdkd-action/engine/internal/command/transfer"
	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/aws/asset"
	"github.com/org/cdkd-action/internal/aws/cloudformation"
	"github.com/org/cdkd-action/internal/aws/lookup"
	"github.com/org/cdkd-action/internal/aws/macro"
	"github.com/org/cdkd-action/internal/aws/reference"
	"github.com/org/cdkd-action/internal/awserror"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	"github.com/org/cdkd-action/internal/provider/customresource"
	"github.com/org/cdkd-action/internal/routine"
)

var update = flag.Bool("update", false, "write testdata/error-messages.txt")

// fromAWS wraps a service error as the SDK does.
func fromAWS(service, operation string, status int, code, message string) error {
	return &smithy.OperationError{ServiceID: service, OperationName: operation, Err: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}},
		Err:      &smithy.GenericAPIError{Code: code, Message: message},
	}}
}

// Each error type maps to a page in docs/errors. The pages omit what the messages say, so review the
// page when its message in testdata/error-messages.txt changes.
func TestEachErrorHasItsPageAndMessage(t *testing.T) {
	noon := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	unreached := &smithy.OperationError{ServiceID: "STS", OperationName: "GetCallerIdentity",
		Err: &smithyhttp.RequestSendError{Err: errors.New(`Post "https://sts.eu-wst-1.amazonaws.com/": dial tcp: lookup sts.eu-wst-1.amazonaws.com: no such host`)}}
	expired := fromAWS("S3", "PutObject", 400, "ExpiredToken", "The provided token has expired.")
	examples := map[guide.Page]error{
		guide.Credentials: &CredentialsError{Err: fromAWS("STS", "GetCallerIdentity", 403, "ExpiredToken", "The security token included in the request is expired")},
		guide.Network:     &CredentialsError{Err: unreached},
		guide.WrongRegion: &provider.RegionError{LogicalID: "Orders", Client: "us-east-1", Recorded: "eu-west-1"},

		guide.StackSelection: &assembly.SelectionError{Reason: "no stack matches Shopp", Available: []string{"ShopStorage", "ShopOrders"}},
		guide.StackName:      app.ValidateStackName("Shop_1"),
		guide.SecretInName:   &app.SecretNameError{Name: "Shop-***"},
		guide.SeveralRegions: run.SeveralRegions("stack Shop has state", []string{"eu-west-1", "us-east-1"}),

		guide.NoProgram:  &synth.NoProgramError{Program: "sh", Command: "npx ts-node bin/app.ts"},
		guide.AppFailed:  &synth.AppError{Command: "npx ts-node bin/app.ts", Dir: "/github/workspace", Code: 1, Status: "exit status 1", Stderr: "Error: Cannot find module 'aws-cdk-lib'"},
		guide.AppTimeout: &synth.TimeoutError{Command: "npx ts-node bin/app.ts", Dir: "/github/workspace", After: time.Hour},
		guide.AppErrors: &app.SynthError{What: "the app reports errors: [Error at /Shop/Orders] queues need a dead letter queue",
			Next: "fix the reported problems and synthesize the app again"},
		guide.NoAssembly:         &synth.NoAssemblyError{Command: "npm run build", Dir: "/github/workspace", Output: "cdk.out"},
		guide.AssemblyUnreadable: &assembly.Faults{Dir: "cdk.out", List: []assembly.Fault{{File: "manifest.json", Text: "file not found"}}},
		guide.LookupFailed: &synth.LookupError{Dir: "/github/workspace", Answers: []lookup.Answer{{
			Missing: assembly.Missing{Key: "vpc-provider:account=111122223333:filter.tag:Name=main:region=eu-west-1"}, Err: &lookup.NotFoundError{What: "VPC with tag Name main"}}}},
		guide.MissingContext: &assembly.MissingError{Dir: "cdk.out", Missing: []assembly.Missing{{Key: "vpc-provider:account=111122223333:filter.tag:Name=main:region=eu-west-1"}}},

		guide.Template: &template.Faults{Template: "Shop.template.json", List: []template.Fault{{Path: "Resources.Fn.Properties.Role",
			Text: `undefined resource, parameter or pseudo parameter "Rol"`}}},
		guide.Reference:          &reference.Error{Doing: "resolve {{resolve:secretsmanager:shop/db:SecretString:password}}", Err: errors.New("the secret has no key password")},
		guide.MaskedValue:        &run.MaskedError{What: "attribute Value of Token (AWS::SSM::Parameter) is secret and masked in state: it becomes available after the resource is updated"},
		guide.Macro:              &template.MacroError{Template: "Shop.template.json", Macros: []string{"AWS::Serverless-2016-10-31"}},
		guide.CircularDependency: &graph.CycleError{Cycles: [][]string{{"Orders", "OrdersPolicy"}}},
		guide.UnsupportedType: &provider.PreflightError{Faults: []error{&provider.Unroutable{LogicalID: "Signal", Type: "AWS::CloudFormation::WaitCondition",
			Reason: "Cloud Control cannot manage it"}}},
		guide.UnknownProperty: &provider.PreflightError{Faults: []error{&provider.UnknownPropertyError{LogicalID: "Orders", Type: "AWS::SQS::Queue", Properties: []string{"VisibilityTimout"}}}},
		guide.PropertyValue:   &provider.BindError{Stack: "Shop", LogicalID: "Orders", Type: "AWS::SQS::Queue", Path: "DelaySeconds", Want: "a whole number", Got: "a list"},
		guide.ImportMissing:   &planner.ImportError{Name: "shop-table", Region: "eu-west-1"},
		guide.ImportWithdrawn: &deploy.WithdrawnError{Stack: "ShopOrders", Region: "eu-west-1", Producer: "ShopStorage", Export: "shop-table"},
		guide.ExportInUse: &deploy.ExportInUseError{Stack: "ShopStorage", Region: "eu-west-1", Gone: []string{"shop-table"},
			Consumers: []state.Consumer{{Stack: "ShopOrders", Region: "eu-west-1", Exports: []string{"shop-table"}}}},
		guide.ExportTaken:       &app.ExportTakenError{Stack: "Shop", Region: "eu-west-1", Name: "shop-table", Holder: "Legacy"},
		guide.OutputsIncomplete: &deploy.OutputsError{Stack: "Shop", Errs: []error{&planner.NoAttributeError{LogicalID: "Orders", Type: "AWS::SQS::Queue", Attribute: "Url"}}},

		guide.AssetSource: &asset.SourcesError{Faults: []error{errors.New("asset Code (a601f04b) of stack Shop: its source asset.a601f04b does not exist")}},
		guide.AssetBucket: &asset.BucketError{Bucket: "cdk-hnb659fds-assets-111122223333-eu-west-1", Region: "eu-west-1",
			Reason: "does not exist; bootstrap the account and region", Err: fromAWS("S3", "HeadBucket", 404, "NotFound", "Not Found")},
		guide.AssetStorage:       &app.StorageError{Region: "eu-west-1", What: "bucket cdkd-assets-111122223333-eu-west-1 does not exist (ASSET_STORAGE_MISSING)", Next: "recreate it with `cdkd-action bootstrap`"},
		guide.ImageBuild:         &asset.ContainerError{Did: "build image api of stack Shop", Status: "exit status 1", Tail: "ERROR: failed to solve: process \"/bin/sh -c npm ci\" did not complete successfully"},
		guide.NoContainerBuilder: &asset.BuilderError{Program: "docker", Err: errors.New("executable file not found in $PATH")},

		guide.NoStateBucket:     &state.NoBucketError{Bucket: "my-cdk-state"},
		guide.StateBucketDenied: &state.AccessError{Bucket: "my-cdk-state", Key: "cdkd/Shop/eu-west-1/state.json", Permission: "s3:GetObject", Err: fromAWS("S3", "GetObject", 403, "AccessDenied", "Access Denied")},
		guide.StateBucketFailed: &state.RequestError{Bucket: "my-cdk-state", Key: "cdkd/Shop/eu-west-1/state.json", Doing: "write", Err: errors.New("no response within 30s")},
		guide.StateBucketForeign: &state.ForeignBucketError{Bucket: "cdk-state", AccountID: "111122223333",
			Err: fromAWS("S3", "HeadBucket", 403, "AccessDenied", "Access Denied")},
		guide.StateBucketSettings: &state.UnconfiguredError{Bucket: "my-cdk-state", Err: fromAWS("S3", "PutBucketPolicy", 403, "AccessDenied", "Access Denied")},
		guide.BucketsDiffer:       &state.DifferingError{From: "cdkd-state-111122223333-eu-west-1", To: "cdkd-state-111122223333", Keys: []string{"cdkd/Shop/eu-west-1/state.json"}},
		guide.InUse:               &account.UsedError{What: "the asset storage of eu-west-1", By: []string{"cdkd/Shop/eu-west-1/state.json"}},
		guide.LockHeld: &state.HeldError{Subject: "stack", Stack: "Shop", Region: "eu-west-1", Readable: true, Owner: "runner@gha-4711-1-0badcafe:1", Operation: "deploy",
			ExpiresAt: noon.Add(28 * time.Minute), Seen: noon, Attempts: 6},
		guide.LocksInTheWay:       &account.LockedError{Keys: []string{"cdkd/Shop/eu-west-1/lock.json"}},
		guide.LockLost:            fmt.Errorf("deploy stack Shop in eu-west-1: %w", run.ErrLockLost),
		guide.StateConflict:       &state.ConflictError{Key: "cdkd/Shop/eu-west-1/state.json", ETag: `"9b2cf535f27731c974343645a3985328"`},
		guide.StateMissing:        &state.MissingError{Ref: state.Ref{Stack: "Shop", Region: "eu-west-1"}, Bucket: "state", Prefix: "cdkd", VersionID: "3HL4kq"},
		guide.RegisteredElsewhere: &state.RegisteredError{Stack: "Shop", Region: "eu-west-1", Prefix: "team-b", Ours: "cdkd", Key: "team-b/Shop/eu-west-1/state.json"},
		guide.ResponseKey: &state.ResponseKeyError{Bucket: "cdkd-state-123456789012", Err: &state.AccessError{
			Bucket: "cdkd-state-123456789012", Key: state.ResponseKey, Permission: "s3:GetObject", Err: fromAWS("S3", "GetObject", 403, "AccessDenied", "Access Denied"),
		}},
		guide.RecordMalformed: &state.MalformedError{Key: "cdkd/Shop/eu-west-1/state.json", Problems: []string{"not JSON: line 1: unexpected end of JSON input"}},
		guide.RecordNewer:     &state.VersionError{Key: "cdkd/Shop/eu-west-1/state.json", Found: "12", Understood: "1 to 11"},
		guide.RecordNotSaved:  &checkpoint.RecordError{Err: &state.RequestError{Bucket: "my-cdk-state", Key: "cdkd/Shop/eu-west-1/state.json", Doing: "write", Err: expired}},
		guide.OperationOpen: &InputError{What: "an earlier run left pending operations on Layer of stack Shop in eu-west-1",
			Next: "deploy to reconcile them, then export again", Page: guide.OperationOpen},
		guide.OperationUnresolved: &run.UnresolvedError{Stack: "Shop", LogicalID: "Layer", Type: "AWS::Lambda::LayerVersion", Change: "create", At: noon,
			Because: "its type takes no tag and has no name to look up"},

		guide.ApprovalRequired: &ApprovalError{What: "this needs approval:\nRole (AWS::IAM::Role) in Shop: lambda.amazonaws.com may sts:AssumeRole", Next: "look at what would be done, and deploy again with approved-plan: 5b1f0e2c"},
		guide.OlderCommit: &InputError{What: "deploy refused: commit 1a2b3c4 is older than the latest deploy of stack Shop, commit 5d6e7f8",
			Next: "deploy the latest commit, or merge a revert", Page: guide.OlderCommit},
		guide.PlanChanged: &PlanChangedError{What: "stack Shop in eu-west-1 was changed by another run after its plan was approved; the stack was not deployed",
			Next: "review the new plan and deploy again"},

		guide.AccessDenied: fmt.Errorf("create Orders (AWS::SQS::Queue): %w", fromAWS("SQS", "CreateQueue", 403, "AccessDenied",
			"User: arn:aws:sts::111122223333:assumed-role/deploy/gha is not authorized to perform: sqs:createqueue on resource: arn:aws:sqs:eu-west-1:111122223333:Shop-Orders")),
		guide.AlreadyExists: fmt.Errorf("create Table (AWS::DynamoDB::Table): %w", fromAWS("DynamoDB", "CreateTable", 400, "ResourceInUseException", "Table already exists: orders")),
		guide.AWSRefused:    fmt.Errorf("create Orders (AWS::SQS::Queue): %w", fromAWS("SQS", "CreateQueue", 400, "InvalidAttributeValue", "Invalid value for the parameter VisibilityTimeout.")),
		guide.Throttled:     fmt.Errorf("create Api (AWS::ApiGateway::RestApi): %w", fromAWS("API Gateway", "CreateRestApi", 429, "TooManyRequestsException", "Too Many Requests")),
		guide.Quota:         fmt.Errorf("create Vpc (AWS::EC2::VPC): %w", fromAWS("EC2", "CreateVpc", 400, "VpcLimitExceeded", "The maximum number of VPCs has been reached.")),
		guide.NameHeld: &state.NameHeldError{Stack: "Shop", Region: "eu-west-1", Holder: state.Holder{LogicalID: "Topic", Type: "AWS::SNS::Topic", Name: "Shop-Topic",
			PhysicalID: "arn:aws:sns:eu-west-1:111122223333:Shop-Topic"}},
		guide.NameTaken:             &ownership.NameTakenError{LogicalID: "Orders", Type: "AWS::SQS::Queue", Name: "orders", Stack: "Legacy", HolderID: "Queue", Region: "eu-west-1", OfApp: true},
		guide.NotStable:             fmt.Errorf("create Service (AWS::ECS::Service): %w", &provider.SettleError{What: "service shop", State: "IN_PROGRESS", After: 30 * time.Minute}),
		guide.CustomResource:        &customresource.FailedError{LogicalID: "Seed", Type: "Custom::Seed", Request: "Create", Reason: "relation \"orders\" does not exist"},
		guide.RollbackTrigger:       &alarm.Error{Alarm: "Errors", Reason: "Threshold Crossed: 1 datapoint [12.0] was greater than the threshold (5.0)."},
		guide.CustomResourceTimeout: &customresource.TimeoutError{LogicalID: "Seed", Type: "Custom::Seed", Request: "Create", After: time.Hour},
		guide.ResourceGone: &step.GoneError{Stack: "Shop", LogicalID: "Orders", Type: "AWS::SQS::Queue", PhysicalID: "https://sqs.eu-west-1.amazonaws.com/111122223333/orders",
			Err: errors.New("AWS.SimpleQueueService.NonExistentQueue")},
		guide.ResourceFailed: errors.New("create Site (Custom::CDKBucketDeployment): asset site of stack Shop: node_modules/.bin is a broken symlink"),
		guide.FailedEarlier: &step.RemakeError{LogicalID: "Database", Type: "AWS::RDS::DBInstance", PhysicalID: "shop-database", Because: "its data would be lost",
			Err: &provider.SettleError{What: "instance shop-database", State: "failed"}},
		guide.DeletionRefused: &planner.DeletionError{Location: plan.Location{Stack: "Shop", LogicalID: "Orders"}, Type: "AWS::DynamoDB::Table",
			Orphan: "cdkd-action state orphan Shop --stack-region eu-west-1 --resource Orders"},
		guide.PruningRefused: &ownership.PruningError{Destination: "s3://site/", Modified: noon, Consent: "list Shop:Site in force-stateful-recreation"},
		guide.PreviewLogging: &planner.PreviewLoggingError{LogicalID: "ApiAccount"},
		guide.ReplacementRefused: &planner.ReplacementError{LogicalID: "Orders", Type: "AWS::DynamoDB::Table", PhysicalID: "orders", Properties: []string{"KeySchema"},
			Because: "its data would be lost", Next: "to keep using its data, revert the change; to accept the data loss, list Shop:Orders in force-stateful-recreation"},
		guide.UpdateNotSupported:  &provider.UnsupportedUpdateError{Type: "AWS::ApiGateway::Deployment", LogicalID: "Deployment", Properties: []string{"StageDescription"}},
		guide.FinalSnapshot:       &step.SnapshotError{LogicalID: "Cache", Type: "AWS::ElastiCache::CacheCluster"},
		guide.NoEchoNotGiven:      &planner.NotGivenError{LogicalID: "Database", Type: "AWS::RDS::DBInstance", Action: plan.Update, Parameters: []string{"DatabasePassword"}},
		guide.NoEchoNotComparable: &planner.IncomparableError{LogicalID: "Token", Type: "AWS::SSM::Parameter", Property: "Name", Parameters: []string{"Suffix"}},
		guide.Interrupted:         &run.InterruptedError{Done: 7, Planned: 19},
		guide.Internal:            &routine.PanicError{Value: "runtime error: index out of range [3] with length 3"},

		guide.TerminationProtection: &deploy.ProtectedError{Stack: "Shop"},
		guide.ImportRefused: &transfer.ImportRefusedError{Stack: "Shop", Region: "eu-west-1", Resources: []ImportedResource{{LogicalID: "Topic", Type: "AWS::SNS::Topic",
			PhysicalID: "arn:aws:sns:us-east-1:111122223333:orders", Reason: "it is in us-east-1, but the stack is in eu-west-1"}}, Next: "specify physical IDs that exist in the stack's account and region"},
		guide.ExportRefused:       &transfer.ExportRefusedError{Stack: "Shop", Region: "eu-west-1", Resources: []string{"Seed (Custom::Seed): CloudFormation cannot import the type"}},
		guide.CloudFormationStack: &ownership.FormedError{Stack: "Shop", Region: "eu-west-1", Status: "UPDATE_COMPLETE"},
		guide.CloudFormationFailed: &transfer.RetireError{Stack: "Shop", Region: "eu-west-1", CloudFormation: "Shop",
			Err: &cloudformation.Failed{Stack: "Shop", What: "update", Status: "UPDATE_ROLLBACK_COMPLETE", Reason: "Resource handler returned message: Access denied"}},
		guide.CloudFormationRefused: &cloudformation.NotRetirableError{Stack: "Shop", Reason: "it has termination protection",
			Next: "disable it: `aws cloudformation update-termination-protection --no-enable-termination-protection --stack-name Shop`"},
		guide.MoveRejected: &move.Error{Entry: move.Entry{From: move.Location("Shop.Orders"), To: move.Location("Data.Purchase")},
			Reason: "the app does not declare the destination in this account and region", Next: "correct or remove the entry in the mapping file"},
		guide.MoveIncomplete:     &state.MovingError{Stack: "Shop", Region: "us-east-1", LogicalID: "Orders"},
		guide.HandoverUnfinished: &checkpoint.HandoverError{Stack: "Shop", Region: "eu-west-1", Handover: state.Handover{Direction: state.FromCloudFormation, Step: state.Retaining, Stack: "Shop", Since: noon.UnixMilli()}},
		guide.ReferencesUnread:   &records.ReferencesError{Stack: "Shop", Region: "eu-west-1", References: []string{"Worker properties.Queue: Fn::GetAtt Orders.Arn"}},
		guide.PermissionsUnchecked: &account.SimulationError{Err: fromAWS("IAM", "SimulatePrincipalPolicy", 403, "AccessDenied",
			"User: arn:aws:sts::111122223333:assumed-role/deploy/gha is not authorized to perform: iam:SimulatePrincipalPolicy")},
	}
	var messages []string
	for _, page := range slices.Sorted(maps.Keys(examples)) {
		err := examples[page]
		// An error without a page of its own uses the general page for a failed resource.
		if got := cmp.Or(Page(err), guide.ResourceFailed); got != page {
			t.Errorf("%v has the page %q; want %q", err, got, page)
		}
		if _, reason := Classify(err); page != guide.ResourceFailed && page != guide.Interrupted && (reason == result.ReasonInternal) != (page == guide.Internal) {
			t.Errorf("%v has the reason %q; only bugs may be internal", err, reason)
		}
		message := awserror.Shorten(err.Error()) + "\n"
		if remedy := Remedy(err); remedy != "" {
			message += "Next: " + remedy + "\n"
		}
		messages = append(messages, message+"See: "+page.URL("")+"\n")
	}

	const golden = "testdata/error-messages.txt"
	got := strings.Join(messages, "\n")
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		changed := slices.DeleteFunc(messages, func(m string) bool { return strings.Contains(string(want), m) })
		t.Errorf("%s is out of date (go test ./engine -run %s -update); new messages:\n%s", golden, t.Name(), strings.Join(changed, "\n"))
	}
}

func TestWrappedErrorsKeepTheirDocumentationPage(t *testing.T) {
	denied := fromAWS("SQS", "CreateQueue", 403, "AccessDenied", "no")
	for _, tt := range []struct {
		name string
		err  error
		want guide.Page
	}{
		{"a resource that failed", &run.ResourcesError{Failed: 1, First: fmt.Errorf("create Q: %w", denied)}, guide.AccessDenied},
		{"a resource that failed in a nested stack", &run.NestedError{Stack: "S~N", Err: &run.ResourcesError{Failed: 1, First: &step.GoneError{Err: denied}}}, guide.ResourceGone},
		{"a step that failed after the create", &provider.PartialError{Err: denied}, guide.AccessDenied},
		{"through Cloud Control", &cloudcontrol.FailedError{Code: types.HandlerErrorCodeAccessDenied}, guide.AccessDenied},
		{"a quota, through Cloud Control", &cloudcontrol.FailedError{Code: types.HandlerErrorCodeServiceLimitExceeded}, guide.Quota},
		{"not stable, through Cloud Control", &cloudcontrol.FailedError{Code: types.HandlerErrorCodeNotStabilized}, guide.NotStable},
		{"a type that Cloud Control does not support", &cloudcontrol.UnsupportedTypeError{Err: denied}, guide.UnsupportedType},
		{"access denied while expanding a macro", &macro.Error{Err: denied}, guide.Macro},
		{"a held lock during an export", &transfer.ExportError{Err: &state.HeldError{}}, guide.LockHeld},
		{"credentials that expired before the state was saved", &checkpoint.RecordError{Err: fromAWS("S3", "PutObject", 400, "ExpiredToken", "")}, guide.RecordNotSaved},
		{"a signal", fmt.Errorf("x: %w", context.Canceled), guide.Interrupted},
		{"an input", fmt.Errorf("x: %w", &InputError{}), guide.Inputs},
		{"an input with a page of its own", fmt.Errorf("x: %w", &InputError{Page: guide.AppDiffers}), guide.AppDiffers},
		{"no app", &synth.NoAppError{}, guide.NoApp},
		{"a cycle between stacks", &assembly.CycleError{}, guide.CircularDependency},
		{"an unknown error", errors.New("x"), ""},
	} {
		if got := Page(tt.err); got != tt.want {
			t.Errorf("%s: %q; want %q", tt.name, got, tt.want)
		}
	}
}
