package result

import "github.com/org/cdkd-action/engine/plan"

// A Stop says that a stack failed because a check refused its plan, before anything changed.
type Stop string

// The checks that stop a stack.
const (
	StopRefusals Stop = "refusals" // the stack's Message and Remedy only repeat its Refusals
	StopExports  Stop = "exports"  // the plan affects exports that are in use
)

// A Refusal has the advice for a planned change that a deploy would refuse. The change has the cause.
type Refusal struct {
	plan.Location
	Remedy string
	// WithoutDeploy is Remedy without the deploy command that ends it. It is "" if Remedy has none.
	WithoutDeploy string
	// Orphan is the command in Remedy that leaves a removed data store in AWS, in backticks, or "".
	Orphan string
	// Omitted lists the NoEcho parameters that the change needs. Such a refusal does not fail a diff,
	// because the deploy may be given them.
	Omitted []string
	Warning string // the entry of the stack's Warnings that says the same, if there is one
	// Override holds the inputs with which a deploy makes the change. It is nil if no input lifts the refusal.
	Override *Override
	// Outdated is set if the change may only undo a later commit, such as that in [Stack.Lacks]. The engine does not set it.
	Outdated bool
}

// An Override holds the inputs of a deploy that lift refusals.
type Override struct {
	LoseData, Recreate []string // entries of the form Stack:LogicalID
	DeleteFirst        bool
	// Avoidable is set if an entry in the mapping file can take the place of some of them.
	Avoidable bool
}

// Remedies returns the stack's remedies, for a caller that completes them.
func (s *Stack) Remedies() []*string {
	all := []*string{&s.Remedy}
	for i := range s.Failures {
		all = append(all, &s.Failures[i].Remedy)
	}
	for i := range s.Unaddressed {
		all = append(all, &s.Unaddressed[i].Remedy)
	}
	for i := range s.Refusals {
		all = append(all, &s.Refusals[i].Remedy, &s.Refusals[i].WithoutDeploy)
	}
	for i := range s.Risks {
		all = append(all, &s.Risks[i].Remedy)
	}
	return all
}
