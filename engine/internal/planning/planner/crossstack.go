package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/reference"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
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
func (w world) Import(ctx context.Context, name string) (any, error) {
	return w.importInto(ctx, w.target.Name, name)
}

func (w world) importInto(ctx context.Context, importer, name string) (any, error) {
	if o := w.upstream.newExport(w.cloud.Account(), w.target.Region, name); o != nil {
		return plannedValue(o)
	}
	index := w.stack.Run.Store.Exports(w.target.Region)
	export, found, err := index.Find(ctx, importer, name, &w.top().sources.scan, !w.stack.Run.Options.DryRun)
	switch {
	case err != nil:
		return nil, err
	case !found:
		return w.importUnindexed(ctx, importer, name)
	case w.needsMaskedValue(export.Value):
		return nil, &run.MaskedError{What: fmt.Sprintf("export %s of stack %s is secret and masked in state, so it cannot be imported", name, export.ProducerStack)}
	}
	i := state.Import{SourceStack: export.ProducerStack, SourceRegion: export.ProducerRegion, ExportName: name}
	w.mu.Lock()
	w.imports, w.imported[i] = run.AppendUnique(w.imports, i), export.Value
	w.mu.Unlock()
	w.recordValue(state.StackAddress{Account: w.cloud.Account(), Region: i.SourceRegion, Name: i.SourceStack}, export.Value)
	if o := w.UpstreamChange(export.ProducerStack, export.ProducerRegion, name); o != nil && o.Action == plan.Update {
		return plannedValue(o)
	}
	return export.Value, nil
}

// importUnindexed resolves a name that no stack in state exports.
func (ev *Evaluator) importUnindexed(ctx context.Context, importer, name string) (any, error) {
	options := ev.stack.Run.Options
	missing := &ImportError{Name: name, Region: ev.target.Region}
	if !options.NoCloudFormationExports {
		text, err := ev.cloudFormationExport(ctx, name)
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

func (ev *Evaluator) cloudFormationExport(ctx context.Context, name string) (string, error) {
	from, err := ev.readOnce(ctx, sourceKey{}, func() (source, error) {
		_, err := ev.Export(ctx, name)
		return cloudFormationSource(ev.Resolver, err)
	})
	if err != nil {
		return "", err
	}
	return from.cloudFormation.Export(ctx, name)
}

// needsMaskedValue reports whether the deploy needs the real value of v, an output of another
// stack, but v is a secret that state stores only as a mask.
func (w world) needsMaskedValue(v any) bool {
	return w.applying && w.masks != masksAllowed && staterow.Masked(v)
}

// StackOutput implements template.World.
func (w world) StackOutput(ctx context.Context, ref template.StackOutput) (any, error) {
	ref.Region = cmp.Or(ref.Region, w.target.Region)
	account := w.cloud.Account()
	if role, err := arn.Parse(ref.RoleARN); err == nil {
		account = role.AccountID
	}
	if o := w.upstream.outputChange(account, ref.StackName, ref.Region, ref.OutputName); o != nil {
		return plannedValue(o)
	}
	if ref.RoleARN != "" {
		v, err := w.deployedOutput(ctx, account, ref, w.readForeignStack)
		if err != nil && w.upstream.renames(account, ref.StackName, ref.Region) {
			return nil, template.ErrUnknown // its state still has the old name
		}
		if err != nil {
			return nil, fmt.Errorf("read output %s of stack %s in %s of account %s: %w", ref.OutputName, ref.StackName, ref.Region, account, err)
		}
		return v, nil
	}
	if ref.StackName == w.target.Name && ref.Region == w.target.Region {
		return nil, fmt.Errorf("Fn::GetStackOutput: stack %s refers to its own output %s", ref.StackName, ref.OutputName)
	}
	return w.deployedOutput(ctx, account, ref, w.readStack)
}

// deployedOutput returns an output of the stack that read finds, and records that it was used.
func (w world) deployedOutput(ctx context.Context, account string, ref template.StackOutput, read func(context.Context, template.StackOutput) (source, error)) (any, error) {
	from, err := w.readOnce(ctx, sourceKey{ref.StackName, ref.Region, ref.RoleARN}, func() (source, error) { return read(ctx, ref) })
	if err != nil {
		return nil, err
	}
	if from.record == nil {
		text, err := from.cloudFormation.StackOutput(ctx, ref.StackName, ref.OutputName, ref.Region)
		w.recordValue(state.StackAddress{}, text)
		return text, err
	}
	v, err := run.OutputOf(from.record, ref.OutputName)
	switch isSecret := staterow.Masked(v) || strings.Contains(value.JSON(v), "{{resolve:"); {
	case err != nil:
		return nil, err
	case isSecret && ref.RoleARN != "":
		return nil, &run.MaskedError{What: fmt.Sprintf("its value is a secret in account %s and is not read across accounts", account)}
	case w.needsMaskedValue(v):
		return nil, &run.MaskedError{What: fmt.Sprintf("output %s of stack %s is secret and masked in state, so it cannot be read", ref.OutputName, ref.StackName)}
	}
	w.recordRead(account, ref, v)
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
	ev.outputUses[read] = outputUse{ref, v}
}

// readStack reads the outputs of a stack in this account from its state. Without state it asks
// CloudFormation, unless this run is about to create the stack.
func (ev *Evaluator) readStack(ctx context.Context, ref template.StackOutput) (source, error) {
	if edit := ev.stacks.MoveEdit(ref.Region); ev.stack.Top().Run.Options.DryRun && edit != nil && edit.After[ref.StackName] != nil {
		return stateSource(edit.After[ref.StackName]), nil // a renamed stack has no state until the deploy
	}
	record, err := ev.stack.Run.Store.Stack(ref.StackName, ref.Region).View(ctx)
	if err != nil {
		return source{}, err
	}
	if record != nil {
		return stateSource(record), nil
	}
	options := ev.stack.Run.Options
	if !ev.applying && ev.inRun(func(t *app.Target) bool { return t.Name == ref.StackName && t.Region == ref.Region }) {
		return source{}, template.ErrUnknown
	}
	if options.NoCloudFormationExports {
		return source{}, fmt.Errorf("the stack has no state in %s", ref.Region)
	}
	_, err = ev.Resolver.StackOutput(ctx, ref.StackName, ref.OutputName, ref.Region)
	// A dry run may use a read-only role that cannot read CloudFormation stacks, so treat the value
	// as unknown.
	if err != nil && options.DryRun && provider.AccessDenied(err) {
		err = errors.Join(template.ErrUnknown, err)
	}
	return cloudFormationSource(ev.Resolver, err)
}

func (ev *Evaluator) inRun(match func(*app.Target) bool) bool {
	return ev.stacks != nil && slices.ContainsFunc(ev.stacks.Targets, match)
}

// Imports returns the exports that were imported so far, sorted.
func (ev *Evaluator) Imports() []state.Import {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	return slices.SortedFunc(slices.Values(ev.imports), func(a, b state.Import) int {
		return cmp.Or(cmp.Compare(a.SourceStack, b.SourceStack), cmp.Compare(a.SourceRegion, b.SourceRegion), cmp.Compare(a.ExportName, b.ExportName))
	})
}

// ImportedValue returns the value to which this evaluator resolved the Fn::ImportValue i.
func (ev *Evaluator) ImportedValue(i state.Import) any {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	return ev.imported[i]
}

// OutputReads returns the outputs of other stacks that were read so far, sorted.
func (ev *Evaluator) OutputReads() []state.OutputRead {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	return slices.SortedFunc(maps.Keys(ev.outputUses), func(a, b state.OutputRead) int {
		return cmp.Or(cmp.Compare(a.SourceAccount, b.SourceAccount), cmp.Compare(a.SourceStack, b.SourceStack), cmp.Compare(a.SourceRegion, b.SourceRegion), cmp.Compare(a.OutputName, b.OutputName))
	})
}
