package inventory

import (
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// A Cause is the reason why a stack no longer wants a physical resource.
type Cause int

// The reasons for which [Disposition] is asked about a resource.
const (
	// OnRemoval means that the resource's logical ID was removed from the app.
	OnRemoval Cause = iota
	// OnDestroy means that the resource's stack is being destroyed.
	OnDestroy
	// OnRollback means that the deploy which created the resource is being rolled back.
	OnRollback
	// OnReplace means that the resource is about to be replaced.
	OnReplace
	// OnRecreate means that the resource is to be deleted and created again, although the app did
	// not change it.
	OnRecreate
	// OnCleanup means that the resource has been replaced and its replacement is in place.
	OnCleanup
	// OnRevert means that the resource was replaced but not yet deleted, and the app has gone back
	// to declaring it.
	OnRevert
	// OnRestore means that the resource is a replacement, and the original that it replaced is
	// being put back in state.
	OnRestore
	// OnFailure means that the resource failed to stabilize after an earlier run created it.
	OnFailure
	// OnUnplanned means that the resource blocks another operation, but its deletion was neither
	// planned nor approved.
	OnUnplanned

	// OnEmptySuccessor means that a data store was removed from the app, and a new, empty store
	// with another logical ID takes its place.
	OnEmptySuccessor
	// OnEmptyReplacement means that a data store is about to be replaced by a new, empty store.
	OnEmptyReplacement
	// OnFailedCreate means that a failed Cloud Control create left the resource behind.
	OnFailedCreate
	// OnLiveRollback means that the deploy which created the resource is being rolled back after it
	// has served traffic.
	OnLiveRollback
)

// Consent says which approvals for a loss of data the user has given for one resource.
type Consent struct {
	// Command means that the user ran destroy or rollback, which is enough to delete a
	// [catalog.Replaceable] store.
	Command bool
	// LoseData means that the force-stateful-recreation input lists the resource.
	LoseData bool
	// Delete means that the mapping file, which declares moved and deleted resources, lists the
	// resource for deletion.
	Delete       bool
	SkipSnapshot bool
}

// An Action is what happens to a resource that its stack no longer wants.
type Action int

// The actions.
const (
	Refuse   Action = iota // the resource stays in AWS and in the stack
	Retain                 // the resource stays in AWS and leaves the stack
	Restore                // the replaced resource is put back in state
	Snapshot               // the resource is deleted after a final snapshot
	Delete
)

// A Verdict is the decision of [Disposition] on whether to delete a resource. The zero value
// refuses the deletion.
type Verdict struct {
	// Policy is the declared DeletionPolicy or UpdateReplacePolicy that applies, or "".
	Policy string
	// Lacks names the approval for losing data that the user has not given. If the action is
	// Refuse, that approval would allow the change. With any other action, the change goes ahead
	// without the approval.
	Lacks plan.Consent
	// Exchange is set if the app switches to an empty data store while a Retain or Snapshot policy
	// preserves the old data.
	Exchange bool
	// Force is set if the delete may also remove what no plan shows, such as a topic's archive.
	Force bool

	action   Action
	instance Key
}

// Action returns what happens to the resource.
func (v Verdict) Action() Action { return v.action }

// Deletes reports whether the resource is deleted, with or without a snapshot.
func (v Verdict) Deletes() bool { return v.action == Delete || v.action == Snapshot }

// Permits reports whether the decision is to delete, and was made for the resource that k
// identifies.
func (v Verdict) Permits(k Key) bool { return v.Deletes() && v.instance == k }

// Disposition decides whether a resource that its stack no longer wants is deleted or kept. Every
// rule about deletion policies and loss of data is here. Plans show the result, and no resource is
// deleted without it. Disposition does not check that the resource belongs to the stack.
func Disposition(in Instance, cause Cause, consent Consent) Verdict {
	v := Verdict{Policy: in.policy(cause), instance: in.Key}
	v.Force = cause == OnDestroy || cause == OnRollback || consent.LoseData || consent.Delete
	typ := in.Row.ResourceType
	guarded := in.holdsData() && (!consent.Command || catalog.Of(typ).Data != catalog.Replaceable)
	switch {
	case cause == OnLiveRollback && (!in.holdsData() || !plan.RemovalNeedsConsent(typ)):
		return Disposition(in, OnRollback, consent)
	case cause == OnLiveRollback:
		// This resource is a replacement that the rollback is undoing. The original resource needs
		// the logical ID back, so the replacement leaves the stack but is retained in AWS.
		if in.Role == Deposed {
			v.action, v.Policy = Retain, "Retain"
		}
		return v
	case cause == OnEmptySuccessor:
		return in.decideSwitchToEmptyStore(OnRemoval, plan.ConsentToDelete, consent)
	case cause == OnEmptyReplacement:
		return in.decideSwitchToEmptyStore(OnReplace, plan.ConsentToReplace, consent)
	case cause == OnFailedCreate && (v.Policy != "Retain" || !in.holdsData()):
		// Delete the failed resource, because it would block the next attempt to create it. No
		// snapshot can be taken of such a resource.
		v.action = Delete
		return v
	case cause == OnRevert:
		v.action = Restore
		return v
	case v.Policy == "Retain", plan.Keeps(v.Policy) && cause != OnRollback && cause != OnFailure:
		v.action = Retain
		return v
	case guarded && (cause == OnUnplanned || in.Reason == state.LeftSuperseded):
		return v
	}
	v.Lacks = in.missingConsent(cause, v.Policy, consent)
	switch refused := (v.Lacks == plan.ConsentToReplace && guarded) || v.Lacks == plan.ConsentToDelete; {
	// A missing approval must not prevent the original resource from being restored, so its
	// replacement is retained instead of deleted.
	case refused && cause == OnRestore:
		v.action, v.Policy = Retain, "Retain"
	case refused:
		v.action = Refuse
	case plan.DeletionPolicy(typ, in.Row.Properties, v.Policy) == "Snapshot" && !consent.SkipSnapshot:
		v.action = Snapshot
	case staterow.DeclaresSnapshot(in.Row) && !consent.SkipSnapshot:
		v.action = Snapshot
	default:
		v.action = Delete
	}
	return v
}

// decideSwitchToEmptyStore decides what happens to a data store when the app switches to a new,
// empty store. Even if a policy preserves the old data, the app no longer sees that data, so the
// switch needs the user's approval.
func (in Instance) decideSwitchToEmptyStore(cause Cause, needs plan.Consent, consent Consent) Verdict {
	v := Disposition(in, cause, consent)
	v.Exchange = (v.action == Retain || v.action == Snapshot) && in.holdsData() && plan.RemovalNeedsConsent(in.Row.ResourceType)
	if given := consent.LoseData || (needs == plan.ConsentToDelete && consent.Delete); v.Exchange && !given {
		v.Lacks, v.action = needs, Refuse
	}
	return v
}

func (in Instance) holdsData() bool {
	return plan.HoldsData(in.Row.ResourceType) && !restype.IsClusterMember(in.Row.ResourceType, in.Row.Properties)
}

func (in Instance) missingConsent(cause Cause, policy string, consent Consent) plan.Consent {
	typ, snapshot := in.Row.ResourceType, policy == "Snapshot" && !consent.SkipSnapshot
	switch {
	case consent.LoseData, !in.holdsData(), catalog.Of(typ).Data == catalog.Reproducible:
	case cause == OnFailure, cause == OnRecreate, (cause == OnReplace || cause == OnRestore) && !snapshot:
		return plan.ConsentToReplace
	case cause == OnCleanup && in.Reused && !snapshot:
		return plan.ConsentToReplace
	case cause == OnRemoval && !consent.Delete && plan.RemovalNeedsConsent(typ) && (in.Role != Deposed || in.IsOriginal()):
		return plan.ConsentToDelete
	}
	return ""
}

// policy returns the DeletionPolicy of a resource in state, or the UpdateReplacePolicy of a
// replaced resource. If the logical ID is removed or destroyed before a data store's replacement is
// finished, the safer of the two applies, because the old store still has the data that the
// DeletionPolicy is meant to protect.
func (in Instance) policy(cause Cause) string {
	switch {
	case in.Role != Deposed:
		return in.Row.DeletionPolicy
	case (cause == OnRemoval || cause == OnDestroy) && in.IsOriginal() && plan.HoldsData(in.Row.ResourceType):
		return safest(in.Row.UpdateReplacePolicy, in.Row.DeletionPolicy)
	}
	return in.Row.UpdateReplacePolicy
}

// safest returns the policy that preserves the most data, or the first if none preserves any.
func safest(policies ...string) string {
	switch {
	case slices.ContainsFunc(policies, plan.Keeps):
		return "Retain"
	case slices.Contains(policies, "Snapshot"):
		return "Snapshot"
	}
	return policies[0]
}
