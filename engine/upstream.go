package engine

import (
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

// foreseen is what an output or export of another stack will be.
func (w *world) foreseen(stack, region, name string, recorded any) (any, error) {
	for _, p := range w.upstream {
		if o := p.Moved(stack, region, name); o != nil && (o.Unresolved || o.Secret) {
			return nil, template.ErrUnknown
		} else if o != nil {
			return o.New, nil
		}
	}
	return recorded, nil
}

// readsUpstream tells whether an expression may be one that foreseen answers.
func (w *world) readsUpstream(expression any) bool {
	text := value.JSON(expression)
	return w.upstream != nil && (strings.Contains(text, `"Fn::ImportValue":`) || strings.Contains(text, `"Fn::GetStackOutput":`))
}
