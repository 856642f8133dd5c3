package engine

import (
	"errors"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// A stack that is only planned reads outputs that the stacks before it have not
// changed yet. It goes by their plans, so that its own shows what follows.

// upstream are the plans of the stacks of a rehearsal that this one depends on.
func (d *deployment) upstream() (plans []*plan.Plan) {
	if d.t.parent != nil {
		return d.t.parent.upstream()
	}
	if d.run == nil || d.custody == nil {
		return nil
	}
	for _, key := range d.run.depends[d.t.key()] {
		if p, ok := d.custody.rehearsed.Load(key); ok {
			plans = append(plans, p.(*plan.Plan))
		}
	}
	return plans
}

// moved is what becomes of an output or export of another stack, nil when it stays.
func (w *world) moved(stack, region, name string) *plan.OutputChange {
	for _, p := range w.upstream {
		if o := p.Moved(stack, region, name); o != nil {
			return o
		}
	}
	return nil
}

// foreseen is the value that it will have.
func foreseen(o *plan.OutputChange) (any, error) {
	switch {
	case o.Action == plan.Delete:
		return nil, errors.New("the same deploy takes it away")
	case o.Unresolved || o.Secret:
		return nil, template.ErrUnknown
	}
	return o.New, nil
}

// readsUpstream tells whether an expression may be one that foreseen answers.
func (w *world) readsUpstream(expression any) bool {
	text := value.JSON(expression)
	return w.upstream != nil && (strings.Contains(text, `"Fn::ImportValue":`) || strings.Contains(text, `"Fn::GetStackOutput":`))
}
