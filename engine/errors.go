package engine

import (
	"github.com/org/cdkd-action/engine/internal/account"
	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/internal/checkpoint"
	"github.com/org/cdkd-action/engine/internal/cloud"
	"github.com/org/cdkd-action/engine/internal/deploy"
	"github.com/org/cdkd-action/engine/internal/ownership"
	"github.com/org/cdkd-action/engine/internal/planner"
	"github.com/org/cdkd-action/engine/internal/records"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/step"
	"github.com/org/cdkd-action/engine/internal/transfer"
)

// An ApprovalError reports that a deploy requires approval. Nothing was changed.
type ApprovalError = deploy.ApprovalError

// A CredentialsError reports that the caller could not be identified.
type CredentialsError = run.CredentialsError

// An ElsewhereError reports that a resource was not deleted because another stack now
// manages it.
type ElsewhereError = ownership.ElsewhereError

// An ExistsError reports that AWS rejected a create because a resource with its name
// exists, and nothing shows that resource to belong to the stack.
type ExistsError = ownership.ExistsError

// An ExportError reports that the migration of a stack to CloudFormation started but did not
// finish.
type ExportError = transfer.ExportError

// An ExportInUseError reports that a deploy would remove or change exports that other stacks
// import.
type ExportInUseError = deploy.ExportInUseError

// An ExportRefusedError reports that nothing was exported because CloudFormation cannot
// import some resources.
type ExportRefusedError = transfer.ExportRefusedError

// An ExportTakenError reports that another stack in the region already exports a name. If both
// stacks exported it, importing stacks could silently receive the wrong value.
type ExportTakenError = app.ExportTakenError

// A FormedError reports that a first deploy was refused because CloudFormation has a
// stack with the same name. Nothing was changed.
type FormedError = ownership.FormedError

// A GoneError reports that a resource was not updated because it no longer exists.
type GoneError = step.GoneError

// A HandoverError reports an unfinished migration from or to CloudFormation. Until it is finished,
// either CloudFormation or this engine may own the resources.
type HandoverError = checkpoint.HandoverError

// An IllegibleError reports that a stack's state was not removed because it is unreadable. Removing
// it would lose the only list of the stack's resources.
type IllegibleError = records.IllegibleError

// An ImportError reports that no stack exports an imported name.
type ImportError = planner.ImportError

// An ImportRefusedError reports that some of the requested resources cannot be imported, and that
// none was imported as a result.
type ImportRefusedError = transfer.ImportRefusedError

// An InUseError reports that other stacks import a stack's exports.
type InUseError = deploy.InUseError

// An IncomparableError reports that the engine cannot tell whether a resource requires replacement,
// because a property such as its name comes from a NoEcho value, which state does not store. The
// resource was not changed, because an update with a new name could modify another resource that
// has that name.
type IncomparableError = planner.IncomparableError

// An InputError reports a request that cannot be met, such as an unknown stack or the wrong account.
type InputError = run.InputError

// An InterruptedError reports that a signal stopped work on a stack.
type InterruptedError = run.InterruptedError

// A LockedError reports that GC refused to run because stacks are locked.
type LockedError = account.LockedError

// A MaskedError reports that a required value is a secret that state does not store.
type MaskedError = run.MaskedError

// A NameTakenError reports that a resource was not created because another stack manages a resource
// with the same name. Nothing was changed.
type NameTakenError = ownership.NameTakenError

// A NestedError reports that a nested stack did not complete. The top-level
// stack's result lists its failures.
type NestedError = run.NestedError

// A NoAttributeError reports that a resource does not have an attribute, or not yet.
type NoAttributeError = planner.NoAttributeError

// A NotGivenError reports that a change needs the values of NoEcho parameters that an earlier
// deploy was given but this run omits. State does not store such values. The resource was not
// changed.
type NotGivenError = planner.NotGivenError

// A NotReadableError reports that a resource's properties cannot be read from AWS.
type NotReadableError = cloud.NotReadableError

// An OutputsError reports stack outputs that could not be resolved, which the strict-getatt input
// makes an error. The stack's resources are deployed and in state.
type OutputsError = deploy.OutputsError

// A PlanChangedError reports that the plan differs from the approved one.
type PlanChangedError = run.PlanChangedError

// A ProtectedError reports that a stack has termination protection.
type ProtectedError = deploy.ProtectedError

// A RecordError reports that a stack was changed but its state could not be
// saved. The result lists the unsaved changes.
type RecordError = checkpoint.RecordError

// A ReferencesError reports that [Engine.OrphanPaths] could not read some values of the resources
// being removed from state. It needs the values to replace the stack's references to those
// resources.
type ReferencesError = records.ReferencesError

// A RemakeError reports that a resource created by an earlier run has since entered a failed state,
// and says why this run did not recreate it.
type RemakeError = step.RemakeError

// A DeletionError reports that a data store, such as a table, was removed from the app, but the
// user has not allowed its deletion.
type DeletionError = planner.DeletionError

// An ExchangeError reports that a deploy would switch the app to a new, empty data store while the
// old store is retained or snapshotted, and that the user has not allowed the switch.
type ExchangeError = planner.ExchangeError

// A ReplacementError reports why a resource was not replaced. It was not changed.
type ReplacementError = planner.ReplacementError

// A ResourcesError reports that operations on resources failed. The result lists each failure.
type ResourcesError = run.ResourcesError

// A RetireError reports that a stack was imported but still exists in CloudFormation.
type RetireError = transfer.RetireError

// A RoleError reports that STS refused to assume a role.
type RoleError = run.RoleError

// A SecretNameError reports a stack name that contains a secret. Names cannot be
// masked because they appear in S3 keys, resource names and outputs.
type SecretNameError = app.SecretNameError

// A SimulationError reports that the caller's permissions could not be checked.
type SimulationError = account.SimulationError

// A SnapshotError reports that a resource was not deleted because it lacks the final
// snapshot that its policy requires.
type SnapshotError = step.SnapshotError

// A StorageError reports that a region's asset storage is unusable. The engine does not fall back
// to other storage, because the next run would look for the assets in this storage.
type StorageError = app.StorageError

// A SynthError reports that the app did not produce a usable assembly.
type SynthError = app.SynthError

// A TimeoutError reports that an operation on a resource exceeded its time limit.
type TimeoutError = run.TimeoutError

// An UnreadError reports that an attribute is not in state and could not be read. Its
// message has only AWS's error code; the verbose log has the full text, which can be long.
type UnreadError = planner.UnreadError

// An UnresolvedError reports that the outcome of an earlier run's pending operation cannot be determined.
type UnresolvedError = run.UnresolvedError

// An UnseenError reports that the engine could not verify that a resource belongs to the stack,
// because a lookup failed. A later run may succeed.
type UnseenError = ownership.UnseenError

// A UsedError reports that storage created by [Engine.Bootstrap] was not deleted because it is
// still in use.
type UsedError = account.UsedError

// A WithdrawnError reports that an export was removed or changed while another stack
// started to import it.
type WithdrawnError = deploy.WithdrawnError
