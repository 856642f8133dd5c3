package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/reference"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/template"
)

// An ImportError reports that no stack exports an imported name.
type ImportError struct {
	Name, Region string
	Err          error // the error from looking up the export in CloudFormation, if any
}

func (e *ImportError) Error() string {
	s := fmt.Sprintf("no stack in %s exports %s", e.Region, e.Name)
	if e.Err != nil && !errors.Is(e.Err, reference.ErrNoExport) {
		s += fmt.Sprintf(" (could not list CloudFormation exports: %v)", e.Err)
	}
	return s
}

func (e *ImportError) Unwrap() error { return e.Err }

// Remedy returns the action that resolves the error.
func (e *ImportError) Remedy() string {
	return "deploy the stack that exports it first, or in the same run"
}

// Import implements template.World.
func (ev *Evaluator) Import(ctx context.Context, name string) (any, error) {
	return ev.importInto(ctx, ev.target.Name, name)
}

func (ev *Evaluator) importInto(ctx context.Context, importer, name string) (any, error) {
	index := ev.stack.Run.Store.Exports(ev.target.Region)
	lookup := index.Lookup
	if ev.stack.Run.Options.DryRun {
		lookup = index.Peek
	}
	export, found, err := lookup(ctx, importer, name)
	switch {
	case err != nil:
		return nil, err
	case !found:
		return ev.importUnindexed(ctx, importer, name)
	case ev.needsMaskedValue(ctx, export.Value):
		return nil, &run.MaskedError{What: fmt.Sprintf("export %s of stack %s is secret and masked in state, so it cannot be imported", name, export.ProducerStack)}
	}
	i := state.Import{SourceStack: export.ProducerStack, SourceRegion: export.ProducerRegion, ExportName: name}
	ev.mu.Lock()
	ev.imports, ev.imported[i] = run.AppendUnique(ev.imports, i), export.Value
	ev.mu.Unlock()
	ev.recordValue(state.StackAddress{Account: ev.cloud.Account(), Region: i.SourceRegion, Name: i.SourceStack}, export.Value)
	if o := ev.UpstreamChange(export.ProducerStack, export.ProducerRegion, name); o != nil && o.Action == plan.Update {
		return plannedValue(o)
	}
	return export.Value, nil
}

// importUnindexed resolves a name that no stack in state exports.
func (ev *Evaluator) importUnindexed(ctx context.Context, importer, name string) (any, error) {
	// A stack planned earlier may add this export for a resource that is moved into it. The
	// resource already exists, so that stack's plan has the value.
	for _, p := range ev.upstream {
		if o := ev.UpstreamChange(p.Stack, ev.target.Region, name); o != nil && o.Export && len(p.Moves) > 0 {
			return plannedValue(o)
		}
	}
	options := ev.stack.Run.Options
	missing := &ImportError{Name: name, Region: ev.target.Region}
	if !options.NoCloudFormationExports {
		text, err := ev.Export(ctx, name)
		if err == nil {
			ev.recordValue(state.StackAddress{}, text)
			return text, nil
		}
		missing.Err = err
	}
	// A read-only role may not be allowed to list CloudFormation's exports.
	unlisted := options.DryRun && missing.Err != nil && !errors.Is(missing.Err, reference.ErrNoExport)
	if !ev.applying && (unlisted || ev.stacks.MayExport(name, importer)) {
		return nil, errors.Join(template.ErrUnknown, missing)
	}
	return nil, missing
}

// needsMaskedValue reports whether the deploy needs the real value of v, an output of another
// stack, but v is a secret that state stores only as a mask.
func (ev *Evaluator) needsMaskedValue(ctx context.Context, v any) bool {
	return ev.applying && masksOf(ctx) != masksAllowed && staterow.Masked(v)
}

// StackOutput implements template.World.
func (ev *Evaluator) StackOutput(ctx context.Context, ref template.StackOutput) (any, error) {
	ref.Region = cmp.Or(ref.Region, ev.target.Region)
	account := ev.cloud.Account()
	if role, err := arn.Parse(ref.RoleARN); err == nil {
		account = role.AccountID
	}
	if o := ev.upstream.outputChange(account, ref.StackName, ref.Region, ref.OutputName); o != nil {
		return plannedValue(o)
	}
	if ref.RoleARN != "" {
		v, err := ev.crossAccountOutput(ctx, ref)
		if err != nil {
			return nil, fmt.Errorf("read output %s of stack %s in %s of account %s: %w", ref.OutputName, ref.StackName, ref.Region, account, err)
		}
		return v, nil
	}
	if ref.StackName == ev.target.Name && ref.Region == ev.target.Region {
		return nil, fmt.Errorf("Fn::GetStackOutput: stack %s refers to its own output %s", ref.StackName, ref.OutputName)
	}
	record, _, err := ev.stack.Run.Store.Stack(ref.StackName, ref.Region).Read(ctx)
	if err != nil {
		return nil, err
	}
	if record == nil {
		return ev.cloudFormationOutput(ctx, ref)
	}
	v, err := run.OutputOf(record, ref.OutputName)
	if err != nil {
		return nil, err
	}
	if ev.needsMaskedValue(ctx, v) {
		return nil, &run.MaskedError{What: fmt.Sprintf("output %s of stack %s is secret and masked in state, so it cannot be read", ref.OutputName, ref.StackName)}
	}
	ev.recordRead(account, ref, v)
	return v, nil
}

func (ev *Evaluator) recordRead(account string, ref template.StackOutput, v any) {
	ev.recordValue(state.StackAddress{Account: account, Region: ref.Region, Name: ref.StackName}, v)
	read := state.OutputRead{SourceStack: ref.StackName, SourceRegion: ref.Region, OutputName: ref.OutputName}
	if account != ev.cloud.Account() {
		read.SourceAccount = account
	}
	ev.mu.Lock()
	defer ev.mu.Unlock()
	ev.outputReads = run.AppendUnique(ev.outputReads, read)
}

// cloudFormationOutput reads an output of a stack that has no state, unless this run
// is about to create that stack.
func (ev *Evaluator) cloudFormationOutput(ctx context.Context, ref template.StackOutput) (any, error) {
	options := ev.stack.Run.Options
	if !ev.applying && ev.inRun(func(t *app.Target) bool { return t.Name == ref.StackName && t.Region == ref.Region }) {
		return nil, template.ErrUnknown
	}
	if options.NoCloudFormationExports {
		return nil, fmt.Errorf("the stack has no state in %s", ref.Region)
	}
	text, err := ev.Resolver.StackOutput(ctx, ref.StackName, ref.OutputName, ref.Region)
	// A dry run may use a read-only role that cannot read CloudFormation stacks, so treat the value
	// as unknown.
	if err != nil && options.DryRun && provider.AccessDenied(err) {
		err = errors.Join(template.ErrUnknown, err)
	}
	ev.recordValue(state.StackAddress{}, text)
	return text, err
}

func (ev *Evaluator) inRun(match func(*app.Target) bool) bool {
	return ev.stacks != nil && slices.ContainsFunc(ev.stacks.Targets, match)
}

// Imports returns the exports that were imported so far.
func (ev *Evaluator) Imports() []state.Import {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	return slices.Clone(ev.imports)
}

// ImportedValue returns the value to which this evaluator resolved the Fn::ImportValue i.
func (ev *Evaluator) ImportedValue(i state.Import) any {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	return ev.imported[i]
}

// OutputReads returns the outputs of other stacks that were read so far.
func (ev *Evaluator) OutputReads() []state.OutputRead {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	return slices.Clone(ev.outputReads)
}
