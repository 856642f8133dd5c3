package engine

import (
	"errors"
	"slices"
	"strings"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/command/account"
	"github.com/org/cdkd-action/engine/internal/command/alarm"
	"github.com/org/cdkd-action/engine/internal/command/deploy"
	"github.com/org/cdkd-action/engine/internal/command/records"
	"github.com/org/cdkd-action/engine/internal/command/transfer"
	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/operation/settle"
	"github.com/org/cdkd-action/engine/internal/operation/step"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/ownership"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/aws/asset"
	"github.com/org/cdkd-action/internal/aws/cloudformation"
	"github.com/org/cdkd-action/internal/aws/macro"
	"github.com/org/cdkd-action/internal/aws/reference"
	"github.com/org/cdkd-action/internal/awserror"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cfnstack"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	"github.com/org/cdkd-action/internal/provider/customresource"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/routine"
)

// A kind maps a class of errors to a documentation page and a failure reason. An error uses the
// first entry of [kinds] that matches it or an error that it wraps. If that entry's page or reason
// is empty, the next matching entry supplies it.
type kind struct {
	page   guide.Page
	reason result.Reason
	is     func(error) bool
}

// kinds is ordered by importance to the user. Plain AWS and network errors come
// last, because an error that wraps them is more specific.
var kinds = []kind{
	{guide.Internal, "", run.Is[*routine.PanicError]},
	{guide.RecordNotSaved, "", run.Is[*checkpoint.RecordError]},

	{guide.LockHeld, result.ReasonLock, run.Is[*state.HeldError]},
	{guide.LocksInTheWay, result.ReasonLock, run.Is[*state.BucketLockedError]},
	{guide.LocksInTheWay, result.ReasonLock, run.Is[*account.LockedError]},
	{guide.ApprovalRequired, result.ReasonApproval, run.Is[*deploy.ApprovalError]},
	{guide.PlanChanged, result.ReasonPlanChanged, run.Is[*run.PlanChangedError]},
	{guide.LockLost, result.ReasonStateConflict, func(err error) bool { return errors.Is(err, run.ErrLockLost) || errors.Is(err, state.ErrLost) }},
	{guide.StateConflict, result.ReasonStateConflict, run.Is[*state.ConflictError]},
	{guide.BucketsDiffer, result.ReasonStateConflict, run.Is[*state.DifferingError]},
	{guide.BucketsDiffer, result.ReasonStateConflict, run.Is[*state.MigratingError]},
	{guide.Credentials, result.ReasonCredentials, run.CredentialsRefused},
	{guide.Credentials, result.ReasonCredentials, run.Is[*run.RoleError]},
	{guide.Credentials, result.ReasonCredentials, run.Is[*awserror.SourceError]},
	{guide.Network, "", func(err error) bool { return run.Is[*run.CredentialsError](err) && run.Unreachable(err) }},
	{guide.Credentials, result.ReasonCredentials, run.Is[*run.CredentialsError]},
	{guide.RecordNotSaved, result.ReasonStateConflict, run.Is[*checkpoint.RecordError]},
	{guide.StateMissing, result.ReasonRegistry, run.Is[*state.MissingError]},
	{guide.RegisteredElsewhere, result.ReasonRegistry, run.Is[*state.RegisteredError]},
	{guide.StateBucketFailed, result.ReasonRegistry, run.Is[*state.UnansweredError]},
	{guide.CloudFormationStack, result.ReasonRegistry, run.Is[*ownership.FormedError]},
	{guide.NameHeld, result.ReasonNameHeld, run.Is[*state.NameHeldError]},
	{guide.AssetBucket, result.ReasonResource, run.Is[*asset.BucketError]},
	{"", result.ReasonResource, run.Is[*run.ResourcesError]},
	{guide.OutputsIncomplete, result.ReasonOutput, run.Is[*deploy.OutputsError]},

	{guide.RecordNewer, result.ReasonStateConflict, run.Is[*state.VersionError]},
	{guide.RecordMalformed, result.ReasonStateConflict, run.Is[*state.MalformedError]},
	{guide.ResponseKey, result.ReasonInput, run.Is[*state.ResponseKeyError]},
	{guide.MoveRejected, result.ReasonInput, run.Is[*move.Error]},
	{guide.MoveRejected, result.ReasonInput, run.Is[*planner.RevertedMoveError]},
	{guide.MoveIncomplete, result.ReasonStateConflict, run.Is[*state.MovingError]},
	{guide.HandoverUnfinished, result.ReasonStateConflict, run.Is[*checkpoint.HandoverError]},
	{guide.OperationUnresolved, result.ReasonStateConflict, run.Is[*run.UnresolvedError]},
	{guide.OperationOpen, result.ReasonStateConflict, func(err error) bool { return errors.Is(err, settle.ErrPending) }},
	{guide.TerminationProtection, result.ReasonInput, run.Is[*deploy.ProtectedError]},
	{guide.RollbackTrigger, result.ReasonResource, run.Is[*alarm.Error]},
	{guide.ExportInUse, "", run.Is[*deploy.InUseError]},
	{guide.NameTaken, "", run.Is[*ownership.NameTakenError]},
	{guide.NameTaken, "", run.Is[*ownership.ElsewhereError]},
	{guide.ResourceGone, "", run.Is[*step.GoneError]},
	{guide.FailedEarlier, "", run.Is[*step.RemakeError]},
	{guide.FinalSnapshot, "", run.Is[*step.SnapshotError]},
	{guide.NoEchoNotGiven, result.ReasonInput, run.Is[*planner.NotGivenError]},
	{guide.NoEchoNotComparable, "", run.Is[*planner.IncomparableError]},
	{guide.DeletionRefused, "", run.Is[*planner.DeletionError]},
	{guide.DeletionRefused, "", run.Is[*planner.ExchangeError]},
	{guide.ReplacementRefused, "", run.Is[*planner.ReplacementError]},
	{guide.PreviewLogging, result.ReasonTemplate, run.Is[*planner.PreviewLoggingError]},
	{guide.UpdateNotSupported, "", run.Is[*provider.UnsupportedUpdateError]},
	{guide.MaskedValue, "", run.Is[*run.MaskedError]},
	{guide.Reference, result.ReasonTemplate, run.Is[*reference.Error]},
	{guide.CustomResourceTimeout, "", run.Is[*customresource.TimeoutError]},
	{guide.CustomResourceTimeout, "", func(err error) bool { return run.Is[*customresource.OpenError](err) && run.Is[*run.TimeoutError](err) }},
	{guide.CustomResource, "", run.Is[*customresource.FailedError]},
	{guide.CustomResource, "", run.Is[*customresource.FunctionError]},
	{guide.NotStable, "", run.Is[*provider.SettleError]},
	{guide.NotStable, "", run.Is[*cloudcontrol.TimeoutError]},
	{guide.NotStable, "", run.Is[*cloudcontrol.CancelledError]},
	{guide.NotStable, "", run.Is[*cfnstack.FailedError]},
	{guide.NotStable, "", run.Is[*planner.StartingError]},
	{guide.NotStable, "", run.Is[*run.TimeoutError]},
	{guide.PruningRefused, "", run.Is[*ownership.PruningError]},
	{guide.AlreadyExists, "", run.Is[*ownership.ExistsError]},
	{guide.AlreadyExists, "", run.Is[*ownership.OccupiedError]},
	{guide.AlreadyExists, "", run.Is[*provider.ForeignError]},
	{guide.WrongRegion, "", run.Is[*provider.RegionError]},

	{guide.UnsupportedType, result.ReasonTemplate, run.Is[*provider.Unroutable]},
	{guide.UnsupportedType, "", run.Is[*cloudcontrol.UnsupportedTypeError]},
	{guide.UnknownProperty, result.ReasonTemplate, run.Is[*provider.UnknownPropertyError]},
	{guide.PropertyValue, result.ReasonTemplate, run.Is[*provider.ExclusiveError]},
	{guide.PropertyValue, result.ReasonTemplate, run.Is[*provider.BindError]},
	{guide.PropertyValue, result.ReasonTemplate, run.Is[*provider.MistypedError]},
	{"", result.ReasonTemplate, run.Is[*provider.PreflightError]},
	{guide.Macro, result.ReasonTemplate, run.Is[*template.MacroError]},
	{guide.Macro, result.ReasonTemplate, run.Is[*macro.Error]},
	{guide.CircularDependency, result.ReasonTemplate, run.Is[*graph.CycleError]},
	{guide.CircularDependency, "", run.Is[*assembly.CycleError]},
	{guide.ImportMissing, result.ReasonTemplate, run.Is[*planner.ImportError]},
	{guide.ImportWithdrawn, result.ReasonStateConflict, run.Is[*deploy.WithdrawnError]},
	{guide.Template, result.ReasonTemplate, run.Is[*template.Error]},
	{guide.Template, result.ReasonTemplate, run.Is[*template.Faults]},
	{guide.Template, result.ReasonTemplate, run.Is[*template.AssertionError]},
	{guide.Template, result.ReasonTemplate, run.Is[*template.HookError]},
	{guide.AssetSource, result.ReasonTemplate, run.Is[*asset.SourcesError]},
	{guide.ExportInUse, result.ReasonTemplate, run.Is[*deploy.ExportInUseError]},
	{guide.ExportTaken, result.ReasonTemplate, run.Is[*app.ExportTakenError]},
	{guide.AssemblyUnreadable, "", run.Is[*assembly.VersionError]},
	{guide.NoAssembly, "", run.Is[*synth.NoAssemblyError]},
	{guide.AssemblyUnreadable, result.ReasonTemplate, run.Is[*assembly.Faults]},
	{guide.MissingContext, result.ReasonTemplate, run.Is[*assembly.MissingError]},
	{guide.Template, "", run.Is[*planner.NoAttributeError]},

	// This entry must precede the state bucket errors, because a state.UnseenError can wrap such an
	// error from a bucket other than this run's state bucket.
	{guide.InUse, "", run.Is[*state.UnseenError]},
	{guide.StateBucketForeign, result.ReasonInput, run.Is[*state.ForeignBucketError]},
	{guide.StateBucketSettings, result.ReasonInput, run.Is[*state.UnconfiguredError]},
	{guide.NoStateBucket, result.ReasonInput, run.Is[*state.NoBucketError]},
	{guide.StateBucketDenied, result.ReasonInput, run.Is[*state.RegionError]},
	{guide.StateBucketDenied, result.ReasonInput, run.Is[*state.AccessError]},
	{guide.StateBucketFailed, "", run.Is[*state.RequestError]},
	{guide.SecretInName, result.ReasonInput, run.Is[*app.SecretNameError]},
	{guide.Inputs, result.ReasonInput, run.Is[*run.InputError]},
	{guide.ImportRefused, result.ReasonInput, run.Is[*transfer.ImportRefusedError]},
	{guide.ExportRefused, result.ReasonInput, run.Is[*transfer.ExportRefusedError]},
	{guide.ReferencesUnread, result.ReasonInput, run.Is[*records.ReferencesError]},
	{guide.InUse, result.ReasonInput, run.Is[*account.UsedError]},
	{guide.AssetStorage, result.ReasonInput, run.Is[*app.StorageError]},
	{guide.AssetStorage, "", run.Is[*asset.MissedError]},
	{guide.ImageBuild, "", run.Is[*asset.ContainerError]},
	{guide.NoContainerBuilder, "", run.Is[*asset.BuilderError]},

	{guide.AppFailed, result.ReasonSynth, run.Is[*synth.AppError]},
	{guide.AppTimeout, result.ReasonSynth, run.Is[*synth.TimeoutError]},
	{guide.NoAssembly, result.ReasonSynth, run.Is[*synth.NoAssemblyError]},
	{guide.LookupFailed, result.ReasonSynth, run.Is[*synth.LookupError]},
	{guide.NoProgram, result.ReasonSynth, run.Is[*synth.NoProgramError]},
	{guide.AppErrors, result.ReasonSynth, run.Is[*app.SynthError]},
	{guide.NoApp, result.ReasonInput, run.Is[*synth.NoAppError]},
	{guide.Inputs, result.ReasonInput, run.Is[*synth.ContextEntryError]},
	{guide.Inputs, result.ReasonInput, run.Is[*synth.FileError]},
	{guide.StackSelection, result.ReasonInput, run.Is[*assembly.SelectionError]},
	{guide.StackSelection, result.ReasonInput, run.Is[*assembly.ExclusionError]},

	{guide.PermissionsUnchecked, result.ReasonCredentials, run.Is[*account.SimulationError]},
	{guide.CloudFormationRefused, "", run.Is[*cloudformation.NotRetirableError]},
	{guide.CloudFormationRefused, "", run.Is[*cloudformation.UnsafeChangeError]},
	{guide.CloudFormationFailed, "", run.Is[*cloudformation.Failed]},
	{guide.CloudFormationFailed, result.ReasonResource, run.Is[*transfer.ExportError]},
	{guide.CloudFormationFailed, result.ReasonResource, run.Is[*transfer.RetireError]},

	{guide.AccessDenied, result.ReasonCredentials, provider.AccessDenied},
	{guide.NotStable, "", code("NotStabilized")},
	{guide.Throttled, "", func(err error) bool { return retry.Classifier{}.Of(err) == retry.Throttle }},
	{guide.Quota, "", code("LimitExceeded", "QuotaExceeded", "CodeStorageExceeded", "TooManyBuckets")},
	{guide.AlreadyExists, "", retry.NameTaken},
	{guide.AWSRefused, "", run.Is[smithy.APIError]},
	{guide.Network, "", run.Unreachable},
}

// code matches AWS errors whose code contains one of the parts.
func code(parts ...string) func(error) bool {
	return func(err error) bool {
		api, ok := errors.AsType[smithy.APIError](err)
		return ok && slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(api.ErrorCode(), part) })
	}
}
