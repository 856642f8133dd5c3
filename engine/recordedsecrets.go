package engine

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// resolveRecorded resolves the references in recorded properties that are to be sent. It
// refuses one that may have come from a stack in another region: here its name is another secret's.
func (d *deployment) resolveRecorded(ctx context.Context, properties *value.Object) (template.Resolved, error) {
	named := slices.DeleteFunc(recordedReference.FindAllStringSubmatch(value.JSON(properties), -1),
		func(m []string) bool { return strings.HasPrefix(m[2], "arn:") })
	d.world.mu.Lock()
	reads := slices.Clone(d.world.record.OutputReads)
	d.world.mu.Unlock()
	for _, read := range reads {
		if len(named) == 0 || read.SourceRegion == d.t.Region {
			continue
		}
		producer, _, err := d.store.Stack(read.SourceStack, read.SourceRegion).Read(ctx)
		if err != nil {
			return template.Resolved{}, err
		}
		if producer == nil || !producer.Outputs.Has(read.OutputName) || refersToSecret(value.JSON(producer.Outputs.Value(read.OutputName))) {
			return template.Resolved{}, &skip{reason: fmt.Sprintf("%s names no region, and may have come from stack %s in %s", named[0][0], read.SourceStack, read.SourceRegion)}
		}
	}
	return d.scope.ResolveRecorded(ctx, properties)
}
