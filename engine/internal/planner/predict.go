package planner

import (
	"cmp"
	"strings"

	"github.com/org/cdkd-action/engine/internal/run"
)

// PredictRefusal returns an error that lists the refused changes and how to resolve each, or nil if
// a deploy of the plan can start. It ignores refusals for an omitted NoEcho parameter, because the
// real deploy may be given that parameter.
func (p *Plan) PredictRefusal() error {
	var first error
	var names, remedies []string
	for _, owner := range p.Tree() {
		for _, c := range owner.refused() {
			err, name := owner.refusals[c.LogicalID], owner.target.Name+"."+c.LogicalID
			if run.Is[*NotGivenError](err) {
				continue
			}
			first, names = cmp.Or(first, err), append(names, name)
			if remedy := run.Remedy(err); remedy != "" {
				remedies = append(remedies, name+": "+remedy)
			}
		}
	}
	if first == nil {
		return nil
	}
	return &run.InputError{
		What: "a deploy would refuse to change " + strings.Join(names, ", "),
		Next: strings.Join(remedies, "\n"),
		Page: p.stack.Run.Env.Page(first),
	}
}
