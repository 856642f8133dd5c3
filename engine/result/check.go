package result

// A Check holds what the check of a pull request finds besides plans.
type Check struct {
	// WithState is false if the run only compared the app with the base branch, as it does for a fork.
	WithState bool
	// Gaps are the errors that kept stacks from being planned against state. [Run.Own] compares those
	// stacks with the base branch instead. No plan of a run with gaps counts as reviewed.
	Gaps []Gap
	// Unassigned has the display names of the stacks that the pull request adds and no job deploys.
	Unassigned []string
	// HasTargets says that the jobs are those of named environments. The engine does not set it.
	HasTargets bool
	// Jobs has the display names of each deploy job's stacks.
	Jobs [][]string
}

// A Gap is an error that the pull request did not cause, such as a role that cannot be assumed.
type Gap struct {
	Stacks                []string // display names
	Reason                Reason
	Message, Remedy, Page string
}

// Gaps returns [Check.Gaps], or nil if the run is no check.
func (r *Run) Gaps() []Gap {
	if r.Check == nil {
		return nil
	}
	return r.Check.Gaps
}

// Unassigned returns [Check.Unassigned], or nil if the run is no check.
func (r *Run) Unassigned() []string {
	if r.Check == nil {
		return nil
	}
	return r.Check.Unassigned
}

// A Label is the pull request label that accepts what fails a check.
type Label struct {
	Name  string // "" if the run needs no label, or none can accept its failure
	State LabelState
}

// Accepts reports whether the label lets the check pass.
func (l Label) Accepts() bool { return l.State == LabelCurrent }

// A LabelState says whether a pull request has a label for its latest commit.
type LabelState int

// The states of a label.
const (
	LabelAbsent   LabelState = iota
	LabelOutdated            // it was added before the latest push
	LabelCurrent
)
