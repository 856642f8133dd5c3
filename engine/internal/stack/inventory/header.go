package inventory

import (
	"cmp"
	"slices"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// Loaded replaces the in-memory state file with a copy of Record, or with empty state if Record is
// nil. Everything else in the inventory is kept.
type Loaded struct{ Record *state.Record }

func (t Loaded) apply(v *Inventory) {
	old := v.current.record
	v.current = indexRows(cmp.Or(t.Record.Clone(), state.NewRecord(old.StackName, old.Region)))
}

// Described sets the stack's own attributes. A zero Version or an empty StackID or
// ParentStack keeps the recorded values.
type Described struct {
	Version                                    int
	Protected                                  bool
	StackID                                    string
	ParentStack, ParentLogicalID, ParentRegion string
}

func (t Described) apply(v *Inventory) {
	r := v.current.record
	r.Version, r.TerminationProtection = cmp.Or(t.Version, r.Version), t.Protected
	r.StackID = cmp.Or(t.StackID, r.StackID)
	if t.ParentStack != "" {
		r.ParentStack, r.ParentLogicalID, r.ParentRegion = t.ParentStack, t.ParentLogicalID, t.ParentRegion
	}
}

// OutputsSet replaces the outputs and export names.
type OutputsSet struct {
	Values      *value.Object
	ExportNames []string
	Origins     *value.Object // see [state.Record.OutputOrigins]
}

// OutputsOf returns the transition that restores the outputs of r.
func OutputsOf(r *state.Record) OutputsSet {
	return OutputsSet{Values: r.Outputs, ExportNames: r.ExportNames, Origins: r.OutputOrigins}
}

func (t OutputsSet) apply(v *Inventory) {
	r := v.current.record
	r.Outputs, r.ExportNames, r.OutputOrigins = t.Values, t.ExportNames, t.Origins
}

// OutputsRestored restores the outputs and cross-stack references that were saved in Segment, one
// run's part of the rollback journal.
type OutputsRestored struct{ Segment *state.Segment }

func (t OutputsRestored) apply(v *Inventory) { t.Segment.Restore(v.current.record) }

// SkippedOutputsDropped applies [state.Record.DropSkippedOutputs].
type SkippedOutputsDropped struct{}

func (SkippedOutputsDropped) apply(v *Inventory) { v.current.record.DropSkippedOutputs() }

// ReferencesSet replaces the references to other stacks.
type ReferencesSet struct {
	Imports []state.Import
	Reads   []state.OutputRead
}

func (t ReferencesSet) apply(v *Inventory) {
	v.current.record.Imports, v.current.record.OutputReads = slices.Clone(t.Imports), slices.Clone(t.Reads)
}

// ReferencesAdded adds references to other stacks.
type ReferencesAdded ReferencesSet

func (t ReferencesAdded) apply(v *Inventory) {
	r := v.current.record
	r.Imports, r.OutputReads = run.AppendUnique(r.Imports, t.Imports...), run.AppendUnique(r.OutputReads, t.Reads...)
}

// ValuesReadSet replaces the values read from other stacks.
type ValuesReadSet struct{ Values []state.ValueRead }

func (t ValuesReadSet) apply(v *Inventory) { v.current.record.ValuesRead = t.Values }

// CleanupHeld replaces the list of other stacks that still use resources which this stack is
// waiting to delete, and the list of those resources that other regions import.
type CleanupHeld struct {
	For      []state.StackAddress
	Imported []state.KeptForImport
}

func (t CleanupHeld) apply(v *Inventory) {
	v.current.record.CleanupAwaits, v.current.record.KeptForImports = t.For, t.Imported
}

// TeardownStarted begins the deletion of all resources. Outputs are removed now, because they may
// soon refer to deleted resources. References to other stacks stay until the state file is deleted,
// because the remaining resources may use them.
type TeardownStarted struct{}

func (TeardownStarted) apply(v *Inventory) {
	r := v.current.record
	r.Outputs, r.ExportNames, r.OutputOrigins = &value.Object{}, []string{}, nil
	v.emptying = true
}

// Emptying reports whether the deletion of all the stack's resources has begun.
func (v *Inventory) Emptying() bool {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.emptying
}

// MovedTo returns the destination of the last resource that moved away from a logical ID, or "".
func (v *Inventory) MovedTo(logicalID string) string {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.current.record.MovedTo.String(logicalID)
}
