package sim

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
)

// A team simulates the developers who carry out a [history]. They edit the app, run commands, and
// follow the advice in error messages.
type team struct {
	*world
	tree    commit
	commits []commit // the working tree of each deploy so far
	force   []string // the current command's force-stateful-recreation input
	// advised lists the old locations, as Stack.LogicalID, of the resource moves that were added to
	// the mapping file because the engine suggested them.
	advised  []string
	contents map[*resource]*contents
	serving  map[string]served // the stream or queue that holds each data store's data, by store ID
}

func (h history) play(w *world) {
	w.timing = h.timing
	m := &team{world: w, tree: commit{stores: map[string]store{}, moves: map[string]string{}, stacks: map[string]string{}}, contents: map[*resource]*contents{}}
	w.team, m.serving = m, map[string]served{}
	for _, a := range h.actions {
		if w.violation != nil {
			return
		}
		a.arguments = slices.Clone(a.arguments)
		for i, argument := range a.arguments {
			a.arguments[i] = m.tree.named(argument)
		}
		w.tracef("# %s", a)
		if m.force = nil; a.has("--force") {
			m.force = []string{"true"}
		}
		switch a.command {
		case "rename":
			m.tree.rename()
		case "checkout":
			if n, _ := strconv.Atoi(a.arguments[0]); n < len(m.commits) {
				m.tree = m.commits[n].clone()
			}
		case "deploy":
			if p := m.deploy(a); a.option("then") != "" && a.option("broken")+a.option("only") == "" && p.faultedCall == nil {
				m.followRemedies(p, a.option("then") == "keep")
			}
			m.commits = append(m.commits, m.tree.clone())
		case "rollback":
			m.writeItems(w.conclude(w.execute(a.step, func(ctx context.Context, e *engine.Engine) *result.Run {
				run, _ := e.Rollback(ctx, engine.RollbackOptions{Stack: a.arguments[0], Region: region, ResourceTimeout: resourceTimeout})
				return run
			})))
		case "destroy":
			clear(m.serving)
			m.writeItems(w.runWithMoves(a.step, nil))
		default:
			// If a removed data store is added to the app again later, it is not expected to have
			// its old data.
			if m.tree.edit(a); a.command == "remove" {
				delete(m.serving, a.arguments[0])
			}
		}
	}
}

// deploy runs diff and deploy on all stacks of the working tree, or on the stack in the action's
// only= option.
func (m *team) deploy(a action) *process {
	m.writeAssembly(m.tree.templates(a.option("broken")))
	options := engine.DeployOptions{NoRollback: a.noRollback, StackConcurrency: 2, ResourceTimeout: resourceTimeout}
	options.Assembly, options.All, options.LoseData = m.dir, true, m.force
	if only := a.option("only"); only != "" {
		options.All, options.Patterns, options.Exclusively = false, []string{only}, true
	}
	if len(m.tree.moves)+len(m.tree.deletes)+len(m.tree.stacks) > 0 {
		var err error
		m.tracef("  mapping file: %s", m.tree.mappingFile())
		if options.Moves, err = engine.ParseMoves(m.tree.mappingFile()); err != nil {
			m.t.Fatal(err)
		}
	}
	if resources, _ := m.tree.templates(""); len(resources[m.tree.otherStack()]) == 0 && m.bucket.get(stackName, stateFile).Resources == nil {
		// None of the app's stacks has state, so the engine sees a new app and cannot know about
		// the data that earlier deploys' streams and queues held.
		clear(m.serving)
	}
	m.forgetUnreferenced()
	m.forgetRenamedAway()
	m.noteIntent(a)
	p := m.diffAndDeploy(a.step, options)
	m.checkItems(a, p)
	m.writeItems(p)
	return p
}

// followRemedies follows the advice in a failed deploy's errors and deploys again, until a deploy
// succeeds. Fixing one error may reveal another, such as a replacement that needs approval after a
// move, but the same errors must not come back. If keep is set, it prefers advice that keeps the
// data.
func (m *team) followRemedies(p *process, keep bool) {
	for followed := map[string]bool{}; m.violation == nil && p.result.Outcome.ExitCode() != 0; p = m.deploy(action{step: step{command: "deploy"}}) {
		f := p.failure()
		if followed[p.printed()] || len(m.processes) > 50 || !m.follow(p, keep) {
			m.violate(remedyFailed, nil, "%s: %s; %s", kindOf(f), f.Message, f.Remedy)
			return
		}
		followed[p.printed()] = true
		m.counts["remedies followed"]++
	}
}

// follow does what the errors of one run advise, and reports whether it could. It approves data
// loss only for the resources that the errors name, so that checkLoss detects the loss of any
// other.
func (m *team) follow(p *process, keep bool) bool {
	if m.followRenameAdvice(p) {
		return true
	}
	f := p.failure()
	entry := rejectedEntry.FindStringSubmatch(f.Message)
	// Use the plan's suggested moves and requests for approval only if no entry of the mapping file
	// was rejected. A rejected entry makes the plan ignore the whole file.
	if entry == nil {
		var moved []string
		if keep {
			moved = m.addSuggestedMoves(p)
		}
		named := slices.ContainsFunc(moved, func(source string) bool { return strings.Contains(p.printed(), source) })
		if named || m.consent(p) {
			return true
		}
		if moved == nil {
			moved = m.addSuggestedMoves(p)
		}
		if moved != nil && !importsAnother(f.Remedy, m.tree.moves) && !advisedEntry.MatchString(f.Remedy) {
			return true
		}
	}
	switch {
	case advisedRefactor.MatchString(f.Remedy):
		return m.refactor(engine.Moves{})
	case advisedDiscard.MatchString(f.Remedy):
		advised := advisedDiscard.FindStringSubmatch(f.Remedy)
		return m.orphan(engine.OrphanOptions{Stacks: advised[1:2], Pending: advised[2:]})
	case kindOf(f) == guide.LeftOver:
		m.sleep(10 * lateCreate)
	case advisedEntry.MatchString(f.Remedy):
		advised := advisedEntry.FindStringSubmatch(f.Remedy)
		m.tree.moves[advised[1]], m.advised = advised[2], append(m.advised, advised[1])
	case advisedSwitch.MatchString(f.Remedy):
		m.force = append(m.force, advisedSwitch.FindStringSubmatch(f.Remedy)[1])
		// This allows the app to stop using the store that the error names, but not to delete it.
		maps.DeleteFunc(m.serving, func(_ string, s served) bool { return strings.Contains(f.Message, " uses "+s.contents.location()+" (") })
	case advisedOrphan.MatchString(f.Remedy):
		advised := advisedOrphan.FindStringSubmatch(f.Remedy)
		return m.orphan(engine.OrphanOptions{Stacks: advised[1:2], Resources: advised[2:]})
	case advisedImport.MatchString(f.Remedy):
		if first := advisedMoves.FindStringSubmatch(f.Remedy); first != nil {
			if moves, err := engine.ParseMoves(m.tree.mappingFile()); err != nil || !m.refactor(moves, first[1]) {
				return false
			}
		}
		advised := advisedImport.FindStringSubmatch(f.Remedy)
		return m.importStore(advised[1], advised[2], advised[3], advised[4] != "")
	case advisedDestroy.MatchString(f.Remedy):
		return m.editState("destroy", func(ctx context.Context, e *engine.Engine) error {
			_, err := e.StateDestroy(ctx, engine.RecordSelection{Stacks: advisedDestroy.FindStringSubmatch(f.Remedy)[1:], Region: region}, engine.DestroyOptions{})
			return err
		})
	case entry == nil:
		return false
	case strings.Contains(f.Remedy, "deploy the nested stack first"):
		m.tree.nested = true
		m.deployWithoutMove(entry[1], entry[2])
	case strings.Contains(f.Remedy, "deploy the app as it was before the move"):
		m.deployWithoutMove(entry[1], entry[2])
	case meantSource.MatchString(f.Remedy):
		delete(m.tree.moves, entry[1])
		m.tree.moves[meantSource.FindStringSubmatch(f.Remedy)[1]] = entry[2]
	case advisedVacancy.MatchString(f.Remedy) && slices.Contains(m.advised, entry[1]):
		stack, logicalID, _ := strings.Cut(cmp.Or(advisedVacancy.FindStringSubmatch(f.Remedy)[1], entry[2]), ".")
		return m.orphan(engine.OrphanOptions{Stacks: []string{stack}, Resources: []string{logicalID}})
	case strings.Contains(f.Remedy, "remove"):
		delete(m.tree.moves, entry[1])
	default:
		return false
	}
	return true
}

// importsAnother reports whether an error advises importing a resource under a logical ID that is
// not the destination of any of the moves.
func importsAnother(remedy string, moves map[string]string) bool {
	advised := advisedImport.FindStringSubmatch(remedy)
	return advised != nil && !slices.Contains(slices.Collect(maps.Values(moves)), advised[1]+"."+advised[2])
}

var (
	rejectedEntry   = regexp.MustCompile(`cannot move (\S+) to (\S+):`)
	meantSource     = regexp.MustCompile(`if you meant (\S+), correct the entry`)
	advisedSwitch   = regexp.MustCompile(`set force-stateful-recreation: ([^;]+);`)
	advisedEntry    = regexp.MustCompile(`add "(\S+)": "(\S+)" to the mapping file`)
	advisedOrphan   = regexp.MustCompile(`remove it from the state of (\S+): .cdkd-action state orphan .* --resource (\w+)`)
	advisedDiscard  = regexp.MustCompile(`^check its owner, then discard the pending operation: .cdkd-action state orphan (\S+) .*--pending (\w+)`)
	advisedDestroy  = regexp.MustCompile(`try again: .cdkd-action state destroy ([\w~-]+)`)
	advisedRefactor = regexp.MustCompile(`^deploy again with the mapping file, or run .cdkd-action refactor`)
	advisedVacancy  = regexp.MustCompile(`remove (?:the destination|(\S+)) with state orphan`)
	advisedMoves    = regexp.MustCompile(`save the planned moves with .cdkd-action refactor (\w+)`)
	advisedImport   = regexp.MustCompile(`cdkd-action import (\S+) --resource (\w+)=(\S+)( --force)?`)
)

// refactor applies the moves of the given stacks, or of all stacks.
func (m *team) refactor(moves engine.Moves, stacks ...string) bool {
	options := engine.RefactorOptions{Moves: moves}
	options.Assembly, options.Patterns, options.All = m.dir, stacks, stacks == nil
	return m.editState("refactor", func(ctx context.Context, e *engine.Engine) error {
		_, err := e.Refactor(ctx, options)
		return err
	})
}

func (m *team) orphan(options engine.OrphanOptions) bool {
	options.Region = region
	return m.editState("orphan", func(ctx context.Context, e *engine.Engine) error {
		_, err := e.StateOrphan(ctx, options)
		return err
	})
}

func (m *team) importStore(stack, logicalID, physicalID string, force bool) bool {
	options := engine.ImportOptions{Resources: map[string]string{logicalID: physicalID}, Force: force}
	options.Assembly, options.Patterns = m.dir, []string{stack}
	return m.editState("import", func(ctx context.Context, e *engine.Engine) error {
		_, err := e.Import(ctx, options)
		return err
	})
}

// editState runs a command that adds data stores (streams or queues) to state or removes them, and
// reports whether it succeeded.
func (m *team) editState(command string, edit func(context.Context, *engine.Engine) error) bool {
	var err error
	p := m.execute(step{command: command}, func(ctx context.Context, e *engine.Engine) *result.Run {
		err = edit(ctx, e)
		return &result.Run{}
	})
	m.tracef("  => %v", err)
	m.counts["remedies that edit state"]++
	for r, c := range m.contents {
		imported := r.retained && m.bucket.tracks(r)
		if r.retained = !m.bucket.tracks(r); imported {
			c.allow(m.tree.stores[storeOfType[r.typ]])
		}
	}
	maps.DeleteFunc(m.serving, func(_ string, s served) bool { return !m.bucket.tracks(s.resource) })
	m.untracked = nil // the user chose to remove these resources from state
	m.writeItems(p)
	return err == nil
}

func (m *team) deployWithoutMove(from, to string) {
	after, force := m.tree.clone(), m.force
	// Clear force-stateful-recreation, because it may name the move's destination, which is not in
	// this version of the app.
	m.force = nil
	m.sleep(10 * lateCreate)
	for _, location := range after.route(from) {
		delete(m.tree.moves, location)
	}
	if m.tree.named(from) != from {
		m.tree.undoRename()
	}
	for id, s := range m.tree.stores {
		if s.location == m.tree.named(to) {
			s.location = from
			m.tree.stores[id] = s
		}
	}
	m.followRemedies(m.deploy(action{step: step{command: "deploy"}}), true)
	m.tree, m.force = after, force
}

func (m *team) addSuggestedMoves(p *process) (sources []string) {
	for _, move := range p.result.PossibleMoves {
		if !move.Ambiguous() && !slices.Contains(m.tree.route(move.From[0].String()), move.To[0].String()) {
			m.tree.moves[move.From[0].String()] = move.To[0].String()
			sources = append(sources, move.From[0].String())
		}
	}
	m.advised = append(m.advised, sources...)
	return sources
}

// consent approves the data loss that the errors of p name, in the mapping file's delete list or
// with force-stateful-recreation. It reports whether it approved anything.
func (m *team) consent(p *process) (given bool) {
	printed := p.printed()
	for stack, c := range changesOf(p.result) {
		location := stack + "." + state.Subject(c.LogicalID)
		switch {
		case strings.Contains(printed, `add "`+location+`" to "delete"`) && !slices.Contains(m.tree.deletes, location):
			m.tree.deletes, given = append(m.tree.deletes, location), true
		case !strings.Contains(printed, "force-stateful-recreation"):
		// If the plan was to put a replaced resource back into state, but that resource turned out
		// to be gone, the change needs approval like any other replacement.
		case c.Needs == plan.ConsentToReplace, c.Restores != "" && strings.Contains(printed, c.LogicalID+" ("):
			m.force, given = append(m.force, stack+":"+c.LogicalID), true
		}
	}
	return given
}

// printed returns the text of a run's errors, with their advice on how to fix them.
func (p *process) printed() string {
	lines := []string{string(p.result.Outcome), p.result.Message, p.result.Remedy}
	for _, s := range p.result.Stacks {
		lines = append(lines, s.Message, s.Remedy)
		for _, f := range s.Failures {
			lines = append(lines, f.Message, f.Remedy)
		}
		for _, u := range s.Unaddressed {
			lines = append(lines, u.Reason, u.Remedy)
		}
	}
	return strings.Join(lines, "\n")
}
