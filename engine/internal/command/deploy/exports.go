package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/move"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/analysis/refgraph"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/stackname"
)

// An ExportInUseError reports that a deploy would remove or change imported exports.
type ExportInUseError struct {
	Stack, Region string
	Gone, Changed []string
	Consumers     []state.Consumer // the importing stacks, each with the affected exports it imports
	Late          bool             // detected after resources were changed, but before any was deleted

	renamed []string // importing stacks whose resources have all moved to other stacks
	// withImporters is the command that succeeds, if the exports are only renamed and the run lacks their importers.
	withImporters string
}

func (e *ExportInUseError) Error() string {
	text := fmt.Sprintf("stack %s in %s cannot remove or change exports that are in use: %s", e.Stack, e.Region, e.describeConflicts())
	if e.Late {
		text += "; this was detected after its resources were deployed, and replaced resources were not deleted"
	}
	return text
}

// Remedy suggests how to resolve the error.
func (e *ExportInUseError) Remedy() string {
	for _, c := range e.Consumers {
		if slices.Contains(e.renamed, c.Stack) {
			return fmt.Sprintf("stack %s is empty because its resources moved to another stack. If that move is deployed and will not be reverted, remove its state and outputs, then try again: %s",
				c.Stack, advice.Code(advice.Command("state destroy", c.Stack, "--stack-region", c.Region)))
		}
	}
	if e.withImporters != "" {
		return "the rename changes the names of these exports, so select the importing stacks too: " + advice.Code(e.withImporters)
	}
	if len(e.Gone) == 0 {
		return "deploy all these stacks in one run with " + advice.AllowExportChanges + ", so that the importing stacks get the new values"
	}
	return "after renaming a construct, record the rename and select the importing stacks too. " +
		"If the app imports them under new names for another reason, such as a move between stacks, or not at all, deploy all these stacks in one run " +
		"with " + advice.AllowExportChanges + "; otherwise remove the imports first, while the CDK's exportValue keeps the export"
}

// describeConflicts describes the change to each export and lists its importers.
func (e *ExportInUseError) describeConflicts() string {
	var parts []string
	for _, part := range []struct {
		names []string
		what  string
	}{{e.Gone, "removed"}, {e.Changed, "changed"}} {
		for _, name := range part.names {
			var users []string
			for _, c := range e.Consumers {
				if slices.Contains(c.Exports, name) {
					users = append(users, fmt.Sprintf("%s in %s", c.Stack, c.Region))
				}
			}
			parts = append(parts, fmt.Sprintf("export %s would be %s, but is imported by %s", name, part.what, strings.Join(users, ", ")))
		}
	}
	return strings.Join(parts, "; ")
}

// narrow restricts the error to the exports that consumers import.
func (e *ExportInUseError) narrow(consumers []state.Consumer) {
	var left []state.Consumer
	used := map[string]bool{}
	for _, c := range consumers {
		c.Exports = slices.DeleteFunc(slices.Clone(c.Exports), func(name string) bool {
			return !slices.Contains(e.Gone, name) && !slices.Contains(e.Changed, name)
		})
		for _, name := range c.Exports {
			used[name] = true
		}
		if len(c.Exports) > 0 {
			left = append(left, c)
		}
	}
	unused := func(name string) bool { return !used[name] }
	e.Consumers, e.Gone, e.Changed = left, slices.DeleteFunc(e.Gone, unused), slices.DeleteFunc(e.Changed, unused)
}

// checkNewExports rejects a new export whose name another stack exports. The exports
// index may be stale, so a conflict is confirmed against that stack's state.
func checkNewExports(ctx context.Context, p *planner.Plan) error {
	t, store := p.Stack().Target, p.Stack().Run.Store
	releasedUpstream := func(stack, name string) bool {
		o := p.Evaluator().UpstreamChange(stack, t.Region, name)
		return o != nil && o.Action == plan.Delete
	}
	var names []string
	for _, o := range p.Plan.Outputs {
		if o.Export && o.Action == plan.Create {
			names = append(names, o.Name)
		}
	}
	if names == nil {
		return nil
	}
	taken, err := store.Exports(t.Region).Others(ctx, t.Name, names)
	if err != nil {
		return err
	}
	for _, name := range names {
		other, ok := taken[name]
		// The plan is refused if it reverts a move from that stack, and another name is not the remedy.
		reverts := slices.ContainsFunc(p.RequiredMoves(), func(m plan.Move) bool { return m.From.TopStack() == stackname.Top(other) })
		if !ok || releasedUpstream(other, name) || reverts {
			continue
		}
		record, err := store.Stack(other, t.Region).View(ctx)
		if err != nil {
			return err
		}
		if record != nil && slices.Contains(record.Exports(), name) {
			return &app.ExportTakenError{Stack: t.Name, Region: t.Region, Name: name, Holder: other}
		}
	}
	return nil
}

// An exportGuard keeps a plan from removing or changing exports that are in use.
type exportGuard struct {
	plan     *planner.Plan
	selected *app.AccountStacks
}

// checkPlanned checks the plan and its nested plans. If mayDefer is set and this run is
// about to remove all conflicting imports, it returns run.ErrDeferred.
func (g exportGuard) checkPlanned(ctx context.Context, mayDefer bool) error {
	gone, changed := g.atRisk()
	inUse, err := g.findImporters(ctx, gone, changed, g.plannedExport)
	if err != nil {
		return err
	}
	if inUse != nil {
		importers := slices.Clone(inUse.Consumers)
		if mayDefer {
			inUse.narrow(slices.DeleteFunc(inUse.Consumers, g.dropsImportFirst))
		}
		if len(inUse.Consumers) > 0 {
			if err := g.refuse(inUse); err != nil {
				return err
			}
		} else if !g.plan.Stack().Run.Options.DryRun {
			for _, c := range importers {
				if t, dependent := g.importer(c); dependent {
					g.selected.Reverse(t, g.plan.Stack().Target)
				}
			}
			return run.ErrDeferred
		}
	}
	for _, nested := range g.plan.Nested() {
		if err := (exportGuard{nested, g.selected}).checkPlanned(ctx, false); err != nil {
			return err
		}
	}
	return nil
}

// atRisk returns the stored exports that the plan removes and changes.
func (g exportGuard) atRisk() (gone, changed []string) {
	exports := g.plan.Compared().Exports()
	for _, o := range g.plan.Plan.Outputs {
		switch {
		case !o.HasOld || !slices.Contains(exports, o.Name):
		case o.Action == plan.Delete:
			gone = append(gone, o.Name)
		// Older state may hold a secret in plaintext. Storing it in another form does not count as
		// a change of the export.
		case o.OldRedacted:
		case !o.Unresolved, g.replacesSource(o.Name):
			changed = append(changed, o.Name)
		}
	}
	return gone, changed
}

// checkResolved repeats the check for exports in use with the values that were unknown during
// planning. It runs after all creates and updates and before any delete, so a rollback loses
// nothing.
func (g exportGuard) checkResolved(ctx context.Context) error {
	old := g.plan.Stack().Inventory.Header()
	exports := old.Exports()
	if len(exports) == 0 {
		return nil
	}
	var gone, changed []string
	// Older state has no list of export names, so every output counts as an export and removed
	// exports cannot be identified.
	if old.ExportNames != nil {
		gone = slices.Clone(exports)
	}
	for _, o := range g.plan.Scope.Outputs() {
		if o.ExportName == nil {
			continue
		}
		v, name, exported, err := g.plan.Output(ctx, o.Name)
		if err != nil && !run.Is[*template.ExportError](err) {
			// An output that cannot be resolved is not a conflict, because it keeps its value in
			// state.
			return nil
		}
		if !exported || !slices.Contains(exports, name) {
			continue
		}
		gone = slices.DeleteFunc(gone, func(other string) bool { return other == name })
		if was, ok := old.Outputs.Get(name); ok && !value.Equal(was, v) && !staterow.HasSecret(was) && !staterow.HasSecret(v) {
			changed = append(changed, name)
		}
	}
	inUse, err := g.findImporters(ctx, gone, changed, g.plan.Output)
	if inUse == nil || err != nil {
		return err
	}
	inUse.Late = g.plan.ChangesResources()
	return g.refuse(inUse)
}

// findImporters returns an ExportInUseError that lists the stacks which import the given exports,
// or nil if there are none. It omits those that follow a renamed export, whose value evaluate gives.
// It first notes in the stack's lock that exports are changing, so that a
// stack which starts to import them concurrently can detect the conflict. See [importWatch].
func (g exportGuard) findImporters(ctx context.Context, gone, changed []string, evaluate OutputFunc) (*ExportInUseError, error) {
	if len(gone)+len(changed) == 0 {
		return nil, nil
	}
	cp := g.plan.Stack()
	if holder := cp.LockHolder(); !cp.Run.Options.DryRun && holder.Lock.Taken() && !holder.Lock.Announced() {
		if err := holder.Lock.Announce(ctx, state.Withdrawing); err != nil {
			return nil, fmt.Errorf("mark export changes in the lock of stack %s in %s: %w", holder.Target.Name, holder.Target.Region, err)
		}
	}
	self := cp.Target.Node(cp.Run.Env)
	formerNames := cp.Inventory.Header().FormerNames
	references, err := app.ReferencesOfConsumers(ctx, cp.Run.Env, func(s refgraph.Stack) bool { return s != self }, app.WithFormerNames(self, formerNames)...)
	if err == nil {
		references, err = app.FollowFormerNames(ctx, cp.Run.Env, g.selected.AfterRenames(references), self, formerNames)
	}
	if err != nil {
		return nil, fmt.Errorf("find stacks that import from stack %s in %s: %w", self.Name, self.Region, err)
	}
	all := g.withCurrentNames(references.Where(func(r refgraph.Reference) bool { return r.Producer == self })).Importers()
	importers := slices.Clone(all)
	for i, c := range all {
		all[i].Exports = slices.DeleteFunc(slices.Clone(c.Exports), func(name string) bool {
			return slices.Contains(gone, name) && g.followsRename(ctx, c, name, evaluate)
		})
	}
	e := &ExportInUseError{Stack: cp.Target.Name, Region: cp.Target.Region, Gone: slices.Clone(gone), Changed: changed}
	e.narrow(all)
	if len(e.Consumers) == 0 {
		return nil, nil
	}
	if len(e.Changed) == 0 {
		e.withImporters = g.commandWithImporters(ctx, importers, gone, evaluate)
	}
	for _, r := range references.Where(g.fromRenamedStack) {
		e.renamed = append(e.renamed, r.Consumer.Name)
	}
	return e, nil
}

// fromRenamedStack reports whether the consumer in r was left over when a stack was renamed: it is
// an empty top-level stack in this region, the app no longer has it, and its resources were moved
// to a stack of the app.
func (g exportGuard) fromRenamedStack(r refgraph.Reference) bool {
	s := r.State
	return r.Consumer.Region == g.plan.Stack().Target.Region && len(s.Resources) == 0 && s.ParentStack == "" && !g.selected.InApp(r.Consumer.Name) &&
		slices.ContainsFunc(s.MovedTo.Keys(), func(id string) bool { return g.selected.InApp(move.Location(s.MovedTo.String(id)).TopStack()) })
}

// refuse returns inUse, or only warns if the user allows such changes.
func (g exportGuard) refuse(inUse *ExportInUseError) error {
	cp := g.plan.Stack()
	if !cp.Run.Options.GiveUpExports {
		return inUse
	}
	cp.Report.Top().Edit(func(s *result.Stack) { s.AffectsExports = true })
	text := "exports in use are affected: "
	if slices.ContainsFunc(inUse.Consumers, func(c state.Consumer) bool { return !g.deployedLater(c) }) {
		text += inUse.describeConflicts() + "; deploy the importing stacks next. Set exports-in-use: refuse to fail such deploys"
	} else {
		var importers []string
		for _, c := range inUse.Consumers {
			importers = append(importers, c.Stack)
		}
		text += "this run also deploys their importers (" + strings.Join(importers, ", ") + ")"
		cp.Report.Detail("%s", inUse.describeConflicts())
	}
	if !slices.Contains(cp.Report.ResultSoFar().Warnings, text) { // the checks before and after the updates may both find the conflict
		cp.Report.Warn("%s", text)
	}
	return nil
}

// importer returns the selected top-level stack that is or contains c, and whether it depends on
// this stack. It returns nil if c is not selected or belongs to this stack.
func (g exportGuard) importer(c state.Consumer) (_ *app.Target, dependent bool) {
	own := g.plan.Stack().Top().Target
	if t := enclosing(g.selected.Targets, c); t != nil && t.Key() != own.Key() {
		return t, slices.Contains(g.selected.Prerequisites(t), own.Key())
	}
	return nil, false
}

// enclosing returns the top-level stack among targets that is or contains c, or nil.
func enclosing(targets []*app.Target, c state.Consumer) *app.Target {
	name := stackname.Top(c.Stack)
	for _, t := range targets {
		if t.Name == name && t.Region == c.Region {
			return t
		}
	}
	return nil
}

func (g exportGuard) deployedLater(c state.Consumer) bool {
	_, dependent := g.importer(c)
	return dependent
}

// dropsImportFirst reports whether deploying the importing stack c first may free the exports. That
// requires that c is selected, needs nothing from this deploy of the stack, and has no unconditional
// import of the exports in its new template.
func (g exportGuard) dropsImportFirst(c state.Consumer) bool {
	t, dependent := g.importer(c)
	if t == nil || (dependent && !g.mayGoFirst(t)) {
		return false
	}
	return !slices.ContainsFunc(importsOf(templateOf(t, c)), func(name string) bool { return slices.Contains(c.Exports, name) })
}

// templateOf returns the new template of c, which is top or nested in it. It is nil if the run deletes c.
func templateOf(top *app.Target, c state.Consumer) *template.Template {
	declared := top.InApp()
	for _, id := range stackname.Split(c.Stack)[1:] {
		if declared = declared.Nested[id]; declared == nil {
			return nil
		}
	}
	return declared.Template
}

// mayGoFirst reports whether t follows this stack only for parameters or secrets that the plan
// leaves as they are.
func (g exportGuard) mayGoFirst(t *app.Target) bool {
	own := g.plan.Stack().Target
	return g.selected.FollowsOnlyByName(t, own) && len(rewritten(g.plan.Plan, g.selected.NameReaders(own))) == 0
}

// importsOf returns the names that a template imports unconditionally.
func importsOf(t *template.Template) (names []string) {
	if t == nil {
		return nil
	}
	for _, r := range t.Resources {
		if r.Condition == "" {
			names = run.AppendUnique(names, app.LiteralImports(r.Properties)...)
		}
	}
	for _, o := range t.Outputs {
		if o.Condition == "" {
			names = run.AppendUnique(names, app.LiteralImports(o.Value)...)
		}
	}
	return names
}
