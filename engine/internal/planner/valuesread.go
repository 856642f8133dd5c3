package planner

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/state"
)

// recordValue adds the value of another stack's output or export to the top-level stack's list of
// values read. source is zero if the value came from a CloudFormation stack.
func (ev *Evaluator) recordValue(source state.StackAddress, v any) {
	for ev.parent != nil {
		ev = ev.parent
	}
	ev.mu.Lock()
	defer ev.mu.Unlock()
	for _, text := range staterow.Strings(v) {
		ev.values = run.AppendUnique(ev.values, state.ValueRead{Source: source, Value: text})
	}
}

var parameterReference = regexp.MustCompile(`\{\{resolve:ssm:([\w./-]+)`)

// ValuesRead returns the values that a top-level stack and its nested stacks have so far read from
// other stacks and SSM parameters. Secrets, SSM values and values from CloudFormation are masked.
// Entries may repeat.
func (p *Plan) ValuesRead() []state.ValueRead {
	p.evaluator.mu.Lock()
	all := slices.Clone(p.evaluator.values)
	p.evaluator.mu.Unlock()
	secret := func(text string) bool { return staterow.StandsForSecret(text) || p.stack.Run.Env.Mask(text) != text }
	for i, v := range all {
		if v.Source.Name == "" || secret(v.Value) {
			all[i].Value = state.Masked
		}
	}
	for _, planned := range p.Tree() {
		names := run.SortedKeys(planned.evaluator.parametersRead())
		if t := planned.target.Template; t != nil {
			for _, m := range parameterReference.FindAllStringSubmatch(strings.Join(staterow.Strings(t.Body), "\n"), -1) {
				names = append(names, m[1])
			}
		}
		for _, name := range slices.DeleteFunc(names, secret) {
			all = append(all, state.ValueRead{Parameter: name, Value: state.Masked})
		}
	}
	return all
}
