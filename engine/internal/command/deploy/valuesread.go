package deploy

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/command/converge"
	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refgraph"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
)

// recordValuesRead updates the state's list of values that a top-level stack has read from other
// stacks, and reports whether the list changed.
//
// Until the deploy is complete, the earlier values stay listed, because a rollback or a replaced
// resource may still use them. If a deployed stack has no list yet, the earlier values are unknown,
// so only a complete deploy creates the list. After that, only the values of held resources stay.
func (d *deployer) recordValuesRead(complete bool) (changed bool) {
	inv := d.stack.checkpoint.Inventory
	earlier := inv.Header().ValuesRead
	if d.parent != nil || (earlier == nil && !complete && !d.initial()) {
		return false
	}
	values := append([]state.ValueRead{}, d.plan.ValuesRead()...)
	if earlier == nil && !d.isConsumer(values) {
		return false
	}
	values = append(values, where(earlier, func(v state.ValueRead) bool { return !complete || d.hold.mayUse(v) })...)
	slices.SortFunc(values, func(a, b state.ValueRead) int {
		return slices.Compare([]string{a.Source.Account, a.Source.Region, a.Source.Name, a.Parameter, a.Value}, []string{b.Source.Account, b.Source.Region, b.Source.Name, b.Parameter, b.Value})
	})
	values = slices.Compact(values)
	inv.Apply(inventory.ValuesReadSet{Values: values})
	return earlier == nil || !slices.Equal(earlier, values)
}

// isConsumer reports whether the stack depends on another one, or did until this deploy.
func (d *deployer) isConsumer(values []state.ValueRead) bool {
	self := d.stack.target.Node(d.stack.env)
	return slices.ContainsFunc(values, func(v state.ValueRead) bool { return v.Source.Name != "" }) ||
		len(refgraph.FromState(self, cmp.Or(d.before.Record, &state.Record{}))) > 0 ||
		slices.ContainsFunc(d.job.session.stacks.DeclaredReferences(), func(r refgraph.Reference) bool { return r.Consumer == self })
}

// keepsOldInstances reports whether the stack or a nested stack may still have replaced or removed
// resources that were not deleted.
func (d *deployer) keepsOldInstances() bool {
	return d.hold.consumers != nil || len(d.stack.report.ResultSoFar().Unaddressed) > 0
}

// mayUse reports whether a held resource may have a value in its properties.
func (h hold) mayUse(v state.ValueRead) bool {
	return slices.ContainsFunc(h.deletes, func(in *converge.Leaving) bool {
		return v.Value == state.Masked || refmatch.RefersTo(refmatch.Strings(in.Row.Properties), v.Value)
	})
}

// A tracer decides whether a value in a consumer stack came from the producer stack, or only
// happens to equal one of the producer's values.
type tracer struct {
	producer  *deployer
	rows      []*state.Resource // the state entries of the producer stack
	consumers []*consumer
	outputs   map[refgraph.Stack][]string // cached outputs of the stacks between the producer and a consumer
}

// uses reports whether consumer c refers to a resource that the producer is about to remove. A
// resource that is also in the consumer's own state does not count.
func (t *tracer) uses(ctx context.Context, c *consumer, in *converge.Leaving, identifiers []string) bool {
	if !restype.IsCustom(in.Row.ResourceType) && slices.ContainsFunc(c.rows, in.Row.Is) {
		return false
	}
	// An identifier that appears in one of the consumer's pending operations counts as a use,
	// whatever its source, because the consumer's run may have been killed before it saved where
	// the value came from.
	return refersToAny(c.sent, identifiers) || (c.hasInstances && t.received(ctx, c, t.producer.formerOwners([]*converge.Leaving{in}), identifiers, nil))
}

func refersToAny(texts, identifiers []string) bool {
	return slices.ContainsFunc(identifiers, func(id string) bool { return refmatch.RefersTo(texts, id) })
}

// received reports whether the consumer stack c obtained one of a resource's identifiers from the
// producer stack or from owners, the stacks that the resource was moved from. If c's state does not
// record where its values came from, any equal value counts. downstream lists the consumers already
// visited, to stop at cycles.
func (t *tracer) received(ctx context.Context, c *consumer, owners []refgraph.Stack, identifiers []string, downstream []*consumer) bool {
	hasEqual := refersToAny(c.values, identifiers)
	values, known := c.valuesRead()
	// The list may lack a value that a held resource has only in part, or encoded.
	mayBeUnlisted := slices.Contains(owners, c.Stack) || c.hasHold()
	if (hasEqual && mayBeUnlisted) || !known {
		return hasEqual
	}
	self, downstream := t.producer.stack.target.Node(t.producer.stack.env), append(slices.Clone(downstream), c)
	return slices.ContainsFunc(values, func(v state.ValueRead) bool {
		source := refgraph.Stack(v.Source)
		i := slices.IndexFunc(t.consumers, func(other *consumer) bool { return other.Contains(source) })
		switch {
		case v.Value == state.Masked:
			return hasEqual && t.mayComeFromProducer(v)
		case !refersToAny([]string{v.Value}, identifiers):
			return false
		case self.Contains(source), slices.Contains(owners, source.Top()):
			return true
		case i >= 0 && !slices.Contains(downstream, t.consumers[i]) && t.received(ctx, t.consumers[i], owners, identifiers, downstream):
			return true
		}
		// The consumer read the value from a third stack. If that stack no longer outputs the
		// value, it also no longer records where the value came from, so assume that it came from
		// the producer.
		return !slices.Contains(t.outputsOf(ctx, source), v.Value)
	})
}

// mayComeFromProducer reports whether a value that state stores only as a mask may have come from the
// producer, judging by where it was read.
func (t *tracer) mayComeFromProducer(v state.ValueRead) bool {
	switch {
	// The value came from another stack, directly or through an SSM parameter that the CDK uses for
	// cross-region references.
	case v.Source.Name != "", strings.HasPrefix(v.Parameter, "/cdk/exports/"):
		return true
	// The value came from a CloudFormation stack. That may have been the producer, if the producer
	// was migrated from CloudFormation.
	case v.Parameter == "":
		return t.producer.before.Record.StackID != ""
	}
	return slices.ContainsFunc(t.rows, func(row *state.Resource) bool {
		return row.ResourceType == restype.SSMParameter && strings.TrimPrefix(row.PhysicalID, "/") == strings.TrimPrefix(v.Parameter, "/")
	})
}

// outputsOf returns the values of a stack's outputs, or nil if they cannot be read.
func (t *tracer) outputsOf(ctx context.Context, s refgraph.Stack) []string {
	env := t.producer.stack.env.Root().In(s.Account)
	if values, read := t.outputs[s]; read || env.AccountID() != s.Account {
		return values
	}
	t.outputs[s] = nil
	if store, err := env.Store(ctx); err == nil {
		if record, _ := store.Stack(s.Name, s.Region).View(ctx); record != nil {
			t.outputs[s] = refmatch.Strings(record.Outputs)
		}
	}
	return t.outputs[s]
}
