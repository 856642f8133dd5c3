package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// A listing holds the changes of one stack or nested stack.
type listing struct {
	*scope
	rows      []row
	outputs   []detail
	generated int // the changed outputs that the CDK generated, which are only counted
}

// A row is one change, or several updates or new revisions with the same differences.
type row struct {
	action     plan.Action
	annotation string
	changes    []*plan.Change
	details    []detail
	diff       string // details as the lines of a diff
	inline     []row  // for each change of inline code, a row with only that diff
}

// listings returns the changes of each plan that has any.
func (o *outline) listings() (all []listing) {
	for i, source := range scopesOf(o.source) {
		l := listing{scope: o.scopes[i]}
		l.rows = o.rows(l.scope, source)
		generated := map[string]bool{}
		for _, output := range l.plan.Outputs {
			if name, ok := plan.GeneratedOutput(output.Name); ok {
				generated[name] = true // an export counts with its output
			} else {
				l.outputs = append(l.outputs, l.named(outputDetail(output)))
			}
		}
		if l.generated = len(generated); len(changing(l.plan))+len(l.plan.Outputs)+len(l.plan.Moves) > 0 {
			all = append(all, l)
		}
	}
	return all
}

// rows returns a plan's changes, most destructive first. Updates that only follow from other changes,
// and routine ones, come last. source is the same plan before redaction.
func (o *outline) rows(in, source *scope) (rows []row) {
	dangerous := map[*plan.Change]bool{}
	for _, d := range o.dangers {
		dangerous[d.change] = true
	}
	superseded := map[*plan.Change]bool{}
	for c, previous := range in.revisions {
		superseded[previous] = previous != c
	}
	type look struct {
		action           plan.Action
		annotation, diff string
	}
	type content struct {
		look
		unseen string
	}
	first, position := map[look]*plan.Change{}, map[content]int{}
	changes := changing(in.plan)
	rows = make([]row, 0, len(changes))
	for _, c := range changes {
		repeats := !o.piped && repeatsChild(in.plan, c)
		if repeats || superseded[c] {
			continue
		}
		r, unseen := o.row(in, c, source.changes[c.LogicalID])
		harmlessUpdate := c.Action == plan.Update && r.diff != "" && !dangerous[c]
		if groups := harmlessUpdate || r.action == newRevision; groups && unseen != unknowable {
			key := content{look{r.action, r.annotation, r.diff}, unseen}
			if i, seen := position[key]; seen {
				rows[i].changes, rows[i].inline = append(rows[i].changes, c), append(rows[i].inline, r.inline...)
				continue
			}
			position[key] = len(rows)
			if other := first[key.look]; other != nil {
				last := &r.details[len(r.details)-1]
				last.edits = append(last.edits, edit{lines: []string{"# the hidden values differ from those of " + oneLine(in.name(other.LogicalID))}})
				r.diff = diffText(r.details...)
			} else if unseen != "" {
				first[key.look] = c
			}
		}
		rows = append(rows, r)
	}
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(a.rank(), b.rank()) })
	return rows
}

// row returns the row of a single change, and the differences that it hides or shortens.
func (o *outline) row(in *scope, c, source *plan.Change) (r row, unseen string) {
	r = row{action: c.Action, annotation: annotation(c), changes: []*plan.Change{c}}
	if previous := in.revisions[c]; previous != nil {
		r.action = newRevision
		if previous != c {
			source = comparedWith(previous, source)
			c = view{show: o.run.ShowValues}.change(source)
		}
	}
	r.details = o.details(in, c, source)
	r.diff = diffText(r.details...)
	for i, d := range r.details[:len(c.Properties)] {
		if d.inline != nil {
			r.inline = append(r.inline, row{changes: r.changes, diff: diffLines(d.inline...)})
		}
		if unseen != unknowable && slices.ContainsFunc(d.edits, edit.partial) {
			unseen += exactEdits(source, source.Properties[i])
			if c.Properties[i].Secret {
				unseen = unknowable
			}
		}
	}
	return r, unseen
}

// unknowable stands for the differences in a known secret. Grouping must not reveal that two are equal.
const unknowable = "secret"

func (e edit) contains(text string) bool {
	has := func(part string) bool { return strings.Contains(part, text) }
	return has(e.old) || has(e.new) || slices.ContainsFunc(e.lines, has)
}

func (e edit) partial() bool { return e.contains("(hidden") || e.contains(moreCharacters) }

// exactEdits returns the differences in an unredacted property. They are compared, and never shown.
func exactEdits(c *plan.Change, p plan.PropertyChange) string {
	if p.Partial != nil {
		p.New = p.Partial
	}
	if text := diffLines(detail{edits: compare(nil, p)}.withoutCode(c.Type).edits...); !strings.Contains(text, moreCharacters) {
		return text
	}
	return value.JSON(p.Old) + value.JSON(p.New)
}

// comparedWith returns the create of a revision, with the properties that differ from the previous one.
func comparedWith(previous, create *plan.Change) *plan.Change {
	c := *create
	c.Properties = nil
	for _, name := range distinct(slices.Concat(c.Desired.Keys(), previous.Recorded.Keys())) {
		p := plan.PropertyChange{Path: name}
		p.Old, p.HasOld = previous.Recorded.Get(name)
		p.New, p.HasNew = c.Desired.Get(name)
		if !value.Equal(p.Old, p.New) {
			c.Properties = append(c.Properties, p)
		}
	}
	return &c
}

func (r row) rank() int {
	switch {
	case r.routine():
		return len(actions) + 1
	case r.action == newRevision:
		return slices.Index(actions, plan.Update)
	case r.action == plan.Update && r.causes() != nil:
		return len(actions)
	}
	return slices.Index(actions, r.action)
}

func (r row) routine() bool {
	updates := r.action == plan.Update && r.details != nil
	eligible := updates || r.action == newRevision
	return eligible && !slices.ContainsFunc(r.details, func(d detail) bool { return d.routine == "" || len(d.edits) > 0 })
}

// causes returns the resources from whose changes a row follows, or nil if it has differences of its own.
func (r row) causes() (names []string) {
	for _, d := range r.details {
		if d.follows == nil {
			return nil
		}
		names = append(names, d.follows...)
	}
	return distinct(names)
}
