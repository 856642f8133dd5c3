package result

import (
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/state"
)

// A DriftMode selects how drift is handled.
type DriftMode int

// The drift modes.
const (
	DriftDetect DriftMode = iota // only report
	DriftAccept                  // update state to match AWS
	DriftRevert                  // update AWS to match state
)

// A Drift is the result of comparing a resource in AWS with its state.
type Drift string

// The results of a drift comparison.
const (
	InSync           Drift = "in-sync"
	DriftFound       Drift = "drifted"
	DriftDeleted     Drift = "deleted"
	DriftUnsupported Drift = "unsupported" // no provider can read the type, or only with access to its data
	DriftRefused     Drift = "refused"     // drift detection is disabled in the resource's state entry
	DriftOpen        Drift = "open"        // an earlier run's operation is still pending
	DriftFailed      Drift = "failed"      // the resource could not be read
)

// A DriftRun is the result of the drift command.
type DriftRun struct {
	Mode     DriftMode
	DryRun   bool
	Outcome  Outcome
	Reason   Reason
	Stacks   []*DriftedStack
	Duration time.Duration
	// Message, Remedy and Page explain a failure that is not specific to a stack.
	Message, Remedy, Page string
	ShowValues            []string // as in [Run]
	Omissions             []string // as in [Run]
	// ManualWorkflowURL, if set, is the page of the generated workflow that can run the remedies.
	ManualWorkflowURL string
	TakesRequests     bool // as in [Run]
}

// Add appends a stack and updates the run's outcome.
func (r *DriftRun) Add(s *DriftedStack) {
	r.Stacks = append(r.Stacks, s)
	if Worse(r.Outcome, s.Outcome) == s.Outcome {
		r.Outcome, r.Reason = s.Outcome, s.Reason
	}
}

// Count returns the number of resources, in all stacks, with any of the given results.
func (r *DriftRun) Count(is ...Drift) (n int) {
	for _, s := range r.Stacks {
		n += s.Count(is...)
	}
	return n
}

// Drifted reports whether any stack has drift, including drift that the run accepted or reverted.
func (r *DriftRun) Drifted() bool {
	return slices.ContainsFunc(r.Stacks, func(s *DriftedStack) bool { return s.Drifted() })
}

// Changed reports whether any drift was accepted or reverted or, in a dry run, would be.
func (r *DriftRun) Changed() bool {
	return slices.ContainsFunc(r.Stacks, func(s *DriftedStack) bool { return s.Changed() })
}

// A DriftedStack is the drift result of one stack.
type DriftedStack struct {
	Name, Region string
	Account      string // "" for the caller's account
	Path         string // a nested stack's construct path, if the caller knows it
	Outcome      Outcome
	Reason       Reason
	// Message and Remedy explain why the stack was not compared or not changed. Page is the URL of
	// the documentation for that error, or for drift.
	Message, Remedy, Page string
	Declined              bool // the user declined to confirm accepting or reverting the drift
	Resources             []DriftedResource
	Deployments           state.Deployments // the stack's deployment history; set only if the stack has drifted
	Remedies              []DriftRemedy     // the commands that resolve the remaining drift
	Pending               []Pending         // the updates of a revert that may still be in progress
	LockReleased          *bool             // as in [Stack]
}

// A DriftRemedy is a command that resolves drift, without flags for the role, the state or the app.
type DriftRemedy struct {
	Purpose, Command string
	Effect           *DriftEffect // nil for a command of the AWS CLI
}

// A DriftEffect says what a [DriftRemedy] does.
type DriftEffect struct {
	Action    DriftAction
	Resources []string // logical IDs
	Risks     []DriftRisk
	// Withheld lists the flags of the run that the command needs but lacks, because their values may be secret.
	Withheld []string
	// Requests are the commands that start the manual workflow to do the same, in order. The engine does not set them.
	Requests []string
}

// A DriftAction is a way to resolve drift.
type DriftAction int

// The ways to resolve drift.
const (
	RevertDeclared   DriftAction = iota + 1
	RevertUndeclared             // reverts declared values too
	AcceptDrift
	RecreateDeleted
	FinishRecreating // deploys deleted resources that are no longer in state
	RedeployDeleted  // recreates deleted resources that hold no data, in one deploy
)

// A DriftRisk is something that a remedy can cost for a resource.
type DriftRisk struct{ LogicalID, Message string }

// Changed reports whether any drift was accepted or reverted, even in part.
func (s *DriftedStack) Changed() bool {
	return slices.ContainsFunc(s.Resources, func(r DriftedResource) bool { return r.Settled || r.Partly })
}

// Count returns the number of resources with any of the given results.
func (s *DriftedStack) Count(is ...Drift) (n int) {
	for _, r := range s.Resources {
		if slices.Contains(is, r.Drift) {
			n++
		}
	}
	return n
}

// Settled returns the number of resources whose drift was accepted or reverted.
func (s *DriftedStack) Settled() (n int) {
	for _, r := range s.Resources {
		if r.Settled {
			n++
		}
	}
	return n
}

// Drifted reports whether any resource differs from state or has been deleted.
func (s *DriftedStack) Drifted() bool { return s.Count(DriftFound, DriftDeleted) > 0 }

// Incomparable reports whether the stack, or a resource of a supported type, could not be compared.
func (s *DriftedStack) Incomparable() bool {
	return s.Message != "" || s.Count(DriftRefused, DriftOpen, DriftFailed) > 0
}

// A DriftedResource is the drift result of one resource. The compared values are safe to store and
// display, with one exception: the caller must hide a value whose property name suggests a secret,
// such as a password.
type DriftedResource struct {
	LogicalID, Type, PhysicalID string
	Path                        string // the construct path, if the caller knows it
	// StoredPath is the construct path in state, or "". It may be outdated. A caller that copies it to Path
	// sets PathIsStored, so that [DriftRun.ShowValues] does not match it.
	StoredPath   string
	PathIsStored bool

	Drift  Drift
	Reason string // why it was not compared
	// Observed is set if the resource was compared with its drift baseline, the properties that
	// were read from AWS earlier. If it is false, the template's properties were used.
	Observed bool
	drift.Comparison
	// Unverified names the differences that a stack whose state is unreadable may own.
	Unverified string
	// Advice says how to resolve the differences that an optional check found.
	Advice     string
	NotChecked *SkippedCheck // nil unless an optional check was requested and could not run

	Settled bool   // the drift was accepted or reverted or, in a dry run, would be
	Partly  bool   // like Settled, for only some of the differences
	Left    string // why the drift was not accepted or reverted, and what to do
	// Risks are the possible losses and the changes of access that a revert causes.
	Risks []string
}

// A SkippedCheck is an optional check that could not run. It does not affect the outcome.
type SkippedCheck struct{ Check, Reason string }

// Drifted reports whether the resource differs from state or has been deleted.
func (r *DriftedResource) Drifted() bool { return r.Drift == DriftFound || r.Drift == DriftDeleted }

// Place describes the stack's location, as [Stack.Place] does.
func (s *DriftedStack) Place() string { return place(s.Region, s.Account) }
