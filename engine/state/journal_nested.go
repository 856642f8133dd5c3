package state

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// A nested stack that deployed successfully keeps its changes in its rollback journal until the
// top-level stack finishes, because they must be rolled back if the top-level stack fails. The
// journal also holds the nested stack's previous outputs and cross-stack references.

// Segment returns a run's part of the journal, nil when there is none; j may be
// nil.
func (j *Journal) Segment(runID string) *Segment {
	if j == nil {
		return nil
	}
	if i := j.find(runID); i >= 0 {
		return j.Segments[i]
	}
	return nil
}

// Remember saves the outputs and cross-stack references from before the run. before is nil for a
// new stack.
func (g *Segment) Remember(before *Record) {
	if before == nil {
		before = &Record{ExportNames: []string{}}
	}
	outputs := before.Outputs
	if outputs == nil {
		outputs = &value.Object{}
	}
	g.PreviousOutputs, g.PreviousReads = value.NewObject("outputs", outputs), &value.Object{}
	if before.ExportNames != nil {
		g.PreviousOutputs.Set("exportNames", value.FromStrings(before.ExportNames))
	}
	if before.OutputOrigins.Len() > 0 {
		g.PreviousOutputs.Set("outputOrigins", before.OutputOrigins)
	}
	w := writer{g.PreviousReads}
	w.list("imports", importObjects(before.Imports))
	w.outputReads(before.OutputReads)
}

// Restore copies the values that Remember saved, if any, back into r.
func (g *Segment) Restore(r *Record) {
	if g.PreviousOutputs != nil {
		r.Outputs, _ = g.PreviousOutputs.Value("outputs").(*value.Object)
		r.ExportNames, r.OutputOrigins = parseExportNames(g.PreviousOutputs), g.PreviousOutputs.Object("outputOrigins")
	}
	if g.PreviousReads != nil {
		in := reader{g.PreviousReads, "", new([]string)}
		r.Imports, r.OutputReads = parseImports(in), parseOutputReads(in)
	}
}

// NestedJournals returns the stacks nested in k, at any depth, that have a
// journal.
func (k *Stack) NestedJournals(ctx context.Context) ([]string, error) {
	var names []string
	root, suffix := k.prefix+"/", "/"+k.Region+"/"+journalName
	err := k.store.list(ctx, root+stackname.ChildPrefix(k.Name), "", func(key string) bool {
		if name, ok := strings.CutSuffix(strings.TrimPrefix(key, root), suffix); ok && !strings.Contains(name, "/") {
			names = append(names, name)
		}
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("list the nested rollback journals of stack %s in %s: %w", k.Name, k.Region, err)
	}
	slices.Sort(names)
	return names, nil
}
