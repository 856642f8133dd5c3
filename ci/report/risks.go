package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/loss"
)

const likelyToFail = "Likely to fail"

func (o *outline) findRisks() {
	for _, s := range o.run.Stacks {
		for _, r := range s.Risks {
			if !explains(r, refusalAt(s, r.Stack, r.LogicalID)) {
				o.risks = append(o.risks, o.risk(s, r))
			}
		}
	}
}

func (o *outline) risk(s *result.Stack, r result.Risk) problem {
	owner, name, apart := o.scopeOf(s).nested(r.Stack), cmp.Or(ConstructName(r.Path), r.LogicalID), o.run.Apart(s)
	if owner != nil && r.Path == "" {
		name = owner.name(r.LogicalID)
	}
	p := problem{subject: o.quote(name) + " (" + o.quote(r.Type) + ")", message: owner.message(r.Message), at: result.Source{File: r.File, Line: r.Line}}
	if r.LogicalID == "" {
		p.subject, p.remedy = "Stack "+o.quote(owner.stackName(r.Stack)+apart), r.Remedy
		return p
	}
	alone := len(o.run.Stacks) == 1 && r.Stack == s.Name
	inName := apart == "" && name != r.LogicalID
	if !alone && !inName {
		p.subject += " in " + o.quote(owner.stackName(r.Stack)+apart)
	}
	p.subject += o.sourceLine(r)
	if r.Remedy != s.Remedy { // otherwise the stack's error gives this advice
		p.remedy = r.Remedy
	}
	return p
}

func (o *outline) sourceLine(r result.Risk) string {
	if r.File == "" {
		return ""
	}
	return " at " + o.quote(strings.TrimSuffix(fmt.Sprintf("%s:%d", r.File, r.Line), ":0"))
}

// unchecked lists, without duplicates, the checks that could not run for some stack.
func (o *outline) unchecked() string {
	var all []string
	for _, s := range o.run.Stacks {
		all = append(all, s.Unchecked...)
	}
	slices.Sort(all)
	return o.prose(strings.Join(slices.Compact(all), "; "))
}

// A danger is a planned change that can lose data or interrupt service.
type danger struct {
	in     *scope
	change *plan.Change
	losses []string // nil if the action itself is the danger

	losesData bool // it counts for fail-on: data-loss
}

// maxDangers is the number of dangers that the log explains. The listings have the rest.
const maxDangers = 30

func (o *outline) findDangers() {
	o.losses = map[*plan.Change][]string{}
	for i, source := range scopesOf(o.source) {
		in, destructive := o.scopes[i], loss.Destructive(source.plan, loss.Alert)
		redacted, stored := in.plan.AllChanges(), loss.Destructive(source.plan, loss.DataLoss)
		for j, c := range source.plan.AllChanges() {
			if losses, ok := destructive[c]; ok {
				_, losesData := stored[c]
				o.dangers = append(o.dangers, danger{in, redacted[j], losses, losesData})
				o.losses[redacted[j]] = losses
			}
		}
	}
	slices.SortStableFunc(o.dangers, func(a, b danger) int { return cmp.Compare(a.rank(), b.rank()) })
}

// rank puts the changes that concern data first.
func (d danger) rank() int {
	rank := slices.Index(actions, d.change.Action)
	if !d.concernsData() {
		rank += len(actions)
	}
	return rank
}

func (d danger) concernsData() bool { return d.losesData || d.losses != nil || d.change.HoldsData() }

// allowedDangers returns the dangers that are not refused. Each other one is printed with its refusal.
func (o *outline) allowedDangers() []danger {
	return slices.DeleteFunc(slices.Clone(o.dangers), func(d danger) bool { return d.change.Refused != "" })
}

// sharedDangers groups the dangers that are equal in several Stages.
func (o *outline) sharedDangers(dangers []danger) []*sharing[danger] {
	return share(o.stages, dangers, func(d danger) (*scope, string) {
		c := d.change
		return d.in, o.stages.neutral(d.in, strings.Join([]string{d.in.path(c.LogicalID), c.Type, d.label(), o.harm(d)}, "\n"))
	})
}

// explained names the resource of a danger with its Stages, and says what the harm is.
func (o *outline) explained(g *sharing[danger]) (subject, harm string) {
	d := g.items[0]
	if len(g.items) == 1 {
		return o.subject(d.in, d.change), o.harm(d)
	}
	subject = o.quote(o.stages.shared(d.in, d.in.path(d.change.LogicalID))) + " (" + o.quote(d.change.Type) + ") in " + o.series(g.stages)
	if harm = o.harm(d); slices.ContainsFunc(g.items, func(twin danger) bool { return o.harm(twin) != harm }) {
		harm = o.stages.shared(d.in, harm)
	}
	return subject, harm
}

// refusedHarm says that a refused change is destructive, and why, or returns "".
func (o *outline) refusedHarm(r refusal) string {
	if i := slices.IndexFunc(o.dangers, func(d danger) bool { return d.change == r.change }); i >= 0 {
		return strings.TrimSuffix(o.strong("Destructive")+": "+o.harm(o.dangers[i]), ": ")
	}
	return ""
}

// harm explains a danger, with the values that cause it.
func (o *outline) harm(d danger) string {
	c := d.change
	var parts []string
	if d.losses == nil || c.Action == plan.Retain {
		parts = reasons(o.run, d.in.plan, c, o.mayContainData(d), o.style)
	}
	for _, reason := range d.losses {
		text, property := loss.Explain(c, reason)
		parts = append(parts, o.prose(text)+o.values(d, property))
	}
	if c.Facts.Consented {
		parts = append(parts, "the mapping file's "+o.quote("delete")+" list accepts this")
	}
	return strings.Join(parts, "; ")
}

// mayContainData reports whether to say so of a resource. The words must not contradict the check, which
// passes a store that its template can restore.
func (o *outline) mayContainData(d danger) bool {
	if o.failsOn(onDataLoss) && d.change.Refused == "" {
		return d.losesData
	}
	return d.losesData || d.change.HoldsData()
}

// values returns the differences in a property on one line, or "".
func (o *outline) values(d danger, property string) string {
	i := slices.IndexFunc(d.change.Properties, func(p plan.PropertyChange) bool { return p.Path == property })
	if i < 0 {
		return ""
	}
	p := d.change.Properties[i]
	if _, isObject := p.New.(*value.Object); isObject && !p.HasOld && !plan.Intrinsic(p.New) {
		p.Old, p.HasOld = value.NewObject(), true // list the members, since the reason names the property
	}
	var parts []string
	for _, e := range d.in.named(detail{edits: propertyEdits(d.change, p)}).edits {
		e.path = cmp.Or(strings.TrimPrefix(e.path, property+"."), e.path)
		text, ok := e.arrow()
		if !ok {
			text = strings.TrimPrefix(continuation.Replace(strings.TrimSpace(diffLines(e))), "+ ")
		}
		parts = append(parts, oneLine(text))
	}
	if parts == nil {
		return ""
	}
	return ": " + o.quote(shorten(strings.Join(parts, ", "), maxCellLength))
}

// continuation removes the signs from the further lines of a value in a diff.
var continuation = strings.NewReplacer("\n+  ", " ", "\n-  ", " ", "\n+ }", " }", "\n- }", " }", "\n+ ]", " ]", "\n- ]", " ]")

// setRisks adds the warnings about a stack's planned changes, and the checks that could not run, to
// the stack's JSON object.
func setRisks(o *value.Object, s *result.Stack) *value.Object {
	if len(s.Risks) > 0 {
		o.Set("risks", list(s.Risks, func(r result.Risk) *value.Object {
			n := value.NewObject("kind", onLikelyToFail, "stack", r.Stack, "logicalId", r.LogicalID, "resourceType", r.Type, "message", r.Message, "remedy", r.Remedy)
			setText(n, "path", r.Path)
			return n
		}))
	}
	if len(s.Unchecked) > 0 {
		o.Set("unchecked", list(s.Unchecked, func(text string) string { return text }))
	}
	return o
}
