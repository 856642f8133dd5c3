package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
)

// record adds v to the top-level stack's list of values read.
func (ev *Evaluator) record(v state.ValueRead) {
	top := ev.top()
	top.mu.Lock()
	defer top.mu.Unlock()
	top.values = run.AppendUnique(top.values, v)
}

// recordValue records the value of another stack's output or export. source is zero if the value
// came from a CloudFormation stack.
func (ev *Evaluator) recordValue(source state.StackAddress, v any) {
	for _, text := range refmatch.Strings(v) {
		ev.record(state.ValueRead{Source: source, Value: text})
		ev.cloud.Stack().ValuesRead.Add(text)
	}
}

// recordParameter records the SSM parameter of a dynamic reference, which is a name or an ARN with
// an optional version.
func (ev *Evaluator) recordParameter(reference string) {
	if _, path, isARN := strings.Cut(reference, ":parameter/"); isARN {
		reference = "/" + path
	}
	name, _, _ := strings.Cut(reference, ":")
	ev.record(state.ValueRead{Parameter: name})
}

// Plain implements template.PlainWorld.
func (ev *Evaluator) Plain(ctx context.Context, region, name string) (text string, plain bool, err error) {
	if region == ev.target.Region {
		ev.recordParameter(name)
	}
	text, plain, err = ev.Resolver.Plain(ctx, region, name)
	if plain {
		ev.cloud.Stack().ValuesRead.Add(text)
	}
	return text, plain, err
}

// Dynamic implements template.World.
func (ev *Evaluator) Dynamic(ctx context.Context, service, reference string) (text string, secret bool, err error) {
	if service == "ssm" {
		ev.recordParameter(reference)
	}
	text, secret, err = ev.Resolver.Dynamic(ctx, service, reference)
	if service == "ssm" && !secret {
		ev.cloud.Stack().ValuesRead.Add(text)
	}
	return text, secret, err
}

// ValuesRead returns the values that a top-level stack and its nested stacks have so far read from
// other stacks and SSM parameters. Secrets, SSM values and values from CloudFormation are masked.
// Entries may repeat.
func (p *Plan) ValuesRead() []state.ValueRead {
	p.evaluator.mu.Lock()
	all := slices.Clone(p.evaluator.values)
	p.evaluator.mu.Unlock()
	secret := func(text string) bool {
		return staterow.StandsForSecret(text) || p.stack.Run.Env.MaskName(text) != text
	}
	for i, v := range all {
		if v.Source.Name == "" || secret(v.Value) {
			all[i].Value = state.Masked
		}
	}
	return slices.DeleteFunc(all, func(v state.ValueRead) bool { return secret(v.Parameter) })
}
