package appdiff

import "github.com/org/cdkd-action/internal/analysis/stackdiff"

// followRenamedExports compares again each stack that switches to the new name of a moved resource's
// export or of a stack, as if it had always used that name. This engine's deploy allows such a rename.
func (c *comparison) followRenamedExports() {
	if c.moves == nil {
		return
	}
	changes, order := changedExports(compared(c.stacks)), c.order()
	for _, s := range compared(c.stacks) {
		old, new := s.reads()
		renamed := map[string]string{}
		for _, change := range changes {
			read := stackdiff.Read{Export: change.Export}
			releases := change.ExportRemoved && old[read] && !new[read]
			if !releases || s.environment() != change.producer.environment() || !order.dependencies.Reaches(s.Key(), change.producer.Key()) {
				continue
			}
			for _, name := range change.in.NewExportNames(change.Name) {
				if new[stackdiff.Read{Export: name}] {
					renamed[change.Export] = name
				}
			}
		}
		s.update.RenamedExports, s.update.RenamedStacks = renamed, c.renamedProducers(old, new)
		if len(renamed)+len(s.update.RenamedStacks) > 0 {
			if err := c.compare(s); err != nil {
				c.fail(s, err)
			}
		}
	}
}
