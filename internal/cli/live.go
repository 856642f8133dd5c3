package cli

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/analysis/plancount"
	"github.com/org/cdkd-action/internal/progress"
	"github.com/org/cdkd-action/internal/stackname"
)

// showsTable reports whether the inputs allow the live progress table. [ci.Surface.Live] separately
// checks that the output can display it.
func (s *step) showsTable() bool {
	return s.in.Progress == ci.ProgressAuto && !s.in.JSON && !s.in.DryRun
}

// follow updates the progress table from an event.
func (s *step) follow(ev engine.Event) {
	t, k := s.table, s.key(ev)
	stack := progress.Key{Stack: ev.Stack, Region: ev.Region, Account: ev.Account}
	switch ev.Kind {
	case engine.StackStarted:
		t.Begin(stack, "", "plan", ev.Time)
	case engine.LockWaiting:
		t.Note(stack, ev.Text)
	case engine.StackPlanned:
		t.Expect(stack, s.notePlanned(ev))
	case engine.ResourceStarted:
		t.Begin(k, ev.Type, verb(ev), ev.Time)
	case engine.ResourceStatus:
		if ev.Action != "" {
			t.Begin(k, ev.Type, verb(ev), ev.Time)
		}
		t.Note(k, ev.Text)
	case engine.ResourceSucceeded, engine.ResourceRetained:
		_, uncounted := s.uncounted.Load(operationOf(ev))
		if uncounted {
			t.Leave(k)
		} else {
			t.End(k, false)
		}
	case engine.ResourceFailed:
		if ev.Stopped {
			t.Leave(k)
		} else {
			t.End(k, true)
		}
	case engine.ResourceSkipped, engine.ResourceLetGo, engine.ResourceOver:
		t.Leave(k)
	case engine.RollbackStarted, engine.StackFinished:
		t.Close(stack)
	}
}

func resourceKey(ev engine.Event) progress.Key {
	return progress.Key{Stack: ev.Stack, Region: ev.Region, Account: ev.Account, LogicalID: ev.LogicalID}
}

// An operation is a change to a resource. A replacement has two: it also deletes.
type operation struct {
	progress.Key
	deletes bool
}

func operationOf(ev engine.Event) operation {
	return operation{resourceKey(ev), ev.Action == plan.Delete}
}

// plannedPath returns the path by which the log names an event's resource, or "".
func (s *step) plannedPath(ev engine.Event) string {
	stored, _ := s.paths.Load(resourceKey(ev))
	path, _ := stored.(string)
	return path
}

// mention matches a resource in a rollback's warning, as in "Nested/Table (AWS::".
var mention = regexp.MustCompile(` [\w/]+ \((?:AWS|Custom)::`)

// withPaths returns the text of an event, with planned resources named by their paths.
func (s *step) withPaths(ev engine.Event) string {
	return mention.ReplaceAllStringFunc(" "+ev.Text, func(match string) string {
		id, kind, _ := strings.Cut(match[1:], " ")
		resource := ev
		resource.Stack, resource.LogicalID, _ = stackname.Parent(stackname.FromSlash(ev.Stack + "/" + id))
		return " " + cmp.Or(s.plannedPath(resource), id) + " " + kind
	})[1:]
}

// stackLabel returns the name of an event's stack, or the construct path of a nested one if it is known.
func (s *step) stackLabel(ev engine.Event) string {
	name := ev.Stack
	var nested bool
	if ev.Stack, ev.LogicalID, nested = stackname.Parent(name); !nested {
		return name
	}
	return cmp.Or(s.plannedPath(ev), name)
}

// key returns the row of an event's resource in the progress table, which has a column for the
// top-level stack.
func (s *step) key(ev engine.Event) progress.Key {
	k := resourceKey(ev)
	if path := s.plannedPath(ev); path != "" {
		k.LogicalID = strings.TrimPrefix(path, stackname.Top(ev.Stack)+"/")
	} else if stackname.Nested(ev.Stack) && ev.LogicalID != "" {
		k.LogicalID = stackname.Path(ev.Stack) + "/" + ev.LogicalID
	}
	return k
}

// notePlanned remembers the construct paths in a stack's plan. It returns the table's names of
// the changes that its headline counts.
func (s *step) notePlanned(ev engine.Event) (names []string) {
	s.notePaths(ev, ev.Plan)
	recounted := plancount.Recounted(ev.Plan)
	for _, c := range ev.Plan.Changes {
		ev.LogicalID = c.LogicalID
		if !c.Gone() && c.Action != plan.Create {
			s.staying.Store(resourceKey(ev), true)
		}
		if c.Action == plan.Replace || c.Action == plan.MayReplace {
			s.uncounted.Store(operation{resourceKey(ev), true}, true)
		}
		action, found := recounted[c]
		if found && action == plancount.Uncounted {
			s.uncounted.Store(operation{resourceKey(ev), c.Action == plan.Delete}, true)
		} else if c.Action != plan.NoChange {
			names = append(names, s.key(ev).LogicalID)
		}
	}
	return names
}

// notePaths remembers the construct paths of the changes in a plan and its nested plans, which a
// rollback does not announce separately.
func (s *step) notePaths(ev engine.Event, p *plan.Plan) {
	taken := map[string]bool{} // the resources that a macro expands share their path, as do a resource's revisions
	for _, c := range p.AllChanges() {
		path := report.ConstructName(c.DisplayPath())
		if c.Action != plan.NoChange && path != "" && !taken[path] {
			ev.LogicalID = c.LogicalID
			s.paths.LoadOrStore(resourceKey(ev), path)
			taken[path] = true
		}
	}
	for _, child := range p.Children {
		ev.Stack = child.Stack
		s.notePaths(ev, child)
	}
}
