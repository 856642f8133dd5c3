package plan

import "slices"

// Counts holds the number of changes per action. A change to only DeletionPolicy or
// UpdateReplacePolicy counts as an update.
type Counts map[Action]int

// Counts counts the plan's changes, excluding nested stacks.
func (p *Plan) Counts() Counts {
	n := Counts{}
	for _, c := range p.AllChanges() {
		n[c.Action]++
	}
	return n
}

// OutputCounts counts the plan's output changes, excluding nested stacks.
func (p *Plan) OutputCounts() Counts {
	n := Counts{}
	for _, o := range p.Outputs {
		n[o.Action]++
	}
	return n
}

// Add adds m to n, for a total over stacks.
func (n Counts) Add(m Counts) {
	for a, rows := range m {
		n[a] += rows
	}
}

// Changed reports whether the plan or a nested stack's plan has anything to do: a change to a
// resource or an output, a move, or an entry in Cleanup.
func (p *Plan) Changed() bool { return len(p.Cleanup) > 0 || p.Approvable() }

// Approvable reports whether the plan has changes for a reviewer to approve. Unlike [Plan.Changed],
// it ignores p.Cleanup, which only finishes the work of earlier runs.
func (p *Plan) Approvable() bool {
	return len(p.Outputs)+len(p.Moves) > 0 || slices.ContainsFunc(p.Children, (*Plan).Changed) ||
		slices.ContainsFunc(p.Changes, func(c *Change) bool { return c.Action != NoChange })
}

// Destructive reports whether the plan or a nested plan deletes, replaces or may replace a
// resource.
func (p *Plan) Destructive() bool {
	n := p.Counts()
	return n[Replace]+n[MayReplace]+n[Delete] > 0 || slices.ContainsFunc(p.Children, (*Plan).Destructive)
}
