package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/guide"
)

// A problem is an error or risk that concerns one resource.
type problem struct {
	subject         string // marked up
	message, remedy string // not marked up
	at              result.Source
}

// A refusal is a planned change that a deploy would refuse. Its message is the cause.
type refusal struct {
	problem
	change  *plan.Change
	omitted []string // the NoEcho parameters that it lacks, as Stack:Name
}

// A failure is an operation that failed or was refused.
type failure struct {
	problem
	verb       string // "failed" or "refused"
	action     plan.Action
	physicalID string
	settings   []detail // what the rejected request set
}

// A leftover is a resource that needs the user's attention. One without a subject is the whole stack.
type leftover struct {
	problem
	physicalID string
}

// A trouble holds everything about one stack that needs attention.
type trouble struct {
	stack           *result.Stack
	message, remedy string
	failures        []failure
	stopped         []string // the resources whose operations the failures ended, marked up
	left            []leftover
	remaining       []remainder // what a destroy has not deleted
	leftRemedy      string      // the remedy that several of left share, which they then lack
	pending         []leftover  // the message says how far the operation got
	unreached       []remainder // what a cancelled rollback has yet to undo
	next            string      // the step that ends the report, which the remedies then lack
}

func predictsRefusal(s *result.Stack) bool { return s.Stop == result.StopRefusals }

func refusesExports(s *result.Stack) bool { return s.Stop == result.StopExports }

func (o *outline) findRefusals() {
	for _, in := range o.scopes {
		for _, c := range in.plan.AllChanges() {
			switch {
			case c.Refused == "":
			case o.seemsRenamed(in, c):
				o.renamed++
			default:
				o.refusals = append(o.refusals, o.refusal(in, c))
			}
		}
	}
}

func (o *outline) refusal(in *scope, c *plan.Change) refusal {
	facts := refusalAt(in.stack, in.plan.Stack, c.LogicalID)
	r := refusal{problem: problem{subject: o.withLocation(in, c), message: in.reason(c.Refused), remedy: withStackEntry(in.stack, facts.Remedy)}, change: c}
	for _, risk := range in.stack.Risks {
		if explains(risk, facts) {
			r.subject, r.message = r.subject+o.sourceLine(risk), in.message(risk.Message)
		}
	}
	if facts.WithoutDeploy != "" && advisesManualRun(o.run) { // the command would deploy the unmerged branch
		r.remedy = facts.WithoutDeploy
	}
	for _, name := range facts.Omitted {
		r.omitted = append(r.omitted, in.stack.Name+":"+name)
	}
	if r.omitted != nil {
		r.remedy = "pass " + strings.Join(r.omitted, " and ") + " in the parameters of the deploy, with the deployed value or explicitly with the Default"
		o.omitted = distinct(append(o.omitted, r.omitted...))
	}
	return r
}

// refusalAt returns the refusal of a resource in s or one of its nested stacks, or the zero value.
func refusalAt(s *result.Stack, stack, logicalID string) result.Refusal {
	if i := slices.IndexFunc(s.Refusals, func(r result.Refusal) bool { return r.Stack == stack && r.LogicalID == logicalID }); i >= 0 {
		return s.Refusals[i]
	}
	return result.Refusal{}
}

// explains reports whether a risk is the cause of a refusal, with which it is then printed.
func explains(risk result.Risk, r result.Refusal) bool {
	return risk.Stack == r.Stack && risk.LogicalID == r.LogicalID && risk.Remedy == r.Remedy
}

// needsEdit reports whether a change is refused for more than an omitted parameter.
func (r refusal) needsEdit() bool { return r.omitted == nil }

// withLocation names a refused resource with its location, which the remedy may ask for.
func (o *outline) withLocation(in *scope, c *plan.Change) string {
	at, apart := o.quote(plan.Location{Stack: in.plan.Stack, LogicalID: c.LogicalID}.String()), o.prose(o.run.Apart(in.stack))
	if name := in.name(c.LogicalID); name != c.LogicalID {
		return strings.TrimSpace(o.quote(name) + " (" + at + ", " + o.typeName(c.Type) + ") " + apart)
	}
	return strings.TrimSpace(at + " (" + o.typeName(c.Type) + ") " + apart)
}

// seemsRenamed reports whether a data store only seems to have left the app. The advice on renames
// then explains the refusal.
func (o *outline) seemsRenamed(in *scope, c *plan.Change) bool {
	at := plan.Location{Stack: in.plan.Stack, LogicalID: c.LogicalID}
	return c.Needs == plan.ConsentToDelete && mayHaveMoved(o.run, at)
}

// refusesRename is like [outline.seemsRenamed] for a failure. in is nil if the stack has no plan.
func (o *outline) refusesRename(in *scope, f result.Failure) bool {
	if in == nil || !f.Refused {
		return false
	}
	owner, logicalID := in.child(f.LogicalID)
	c := owner.changes[logicalID]
	return c != nil && o.seemsRenamed(owner, c)
}

// onlyRenamesRefused reports whether the advice on renames covers all the errors of a run.
func (o *outline) onlyRenamesRefused() bool {
	others := len(o.refusals) > 0 || len(o.troubles) > 0 || o.run.Message != ""
	return o.renamed > 0 && !others
}

// followsRename reports whether a stack is refused for its exports, while one of its resources seems renamed.
func (o *outline) followsRename(t trouble) bool {
	inStack := func(l plan.Location) bool { return l.TopStack() == t.stack.Name }
	return refusesExports(t.stack) && slices.ContainsFunc(o.run.PossibleMoves, func(m plan.PossibleMove) bool { return slices.ContainsFunc(m.From, inStack) })
}

// renameCausesErrors reports whether recording a possible move may resolve a refusal.
func (o *outline) renameCausesErrors() bool {
	return o.renamed > 0 || slices.ContainsFunc(o.troubles, o.followsRename)
}

func (o *outline) findTroubles() {
	for i, s := range o.run.Stacks {
		in, t := o.scopeOf(s), trouble{stack: s}
		// After a cancelled rollback, the stack's message only counts the changes of the deploy.
		explained := rollbackCancelled(s) && len(s.Failures) > 0 && len(s.Unaddressed) > 0
		if !predictsRefusal(s) && !onlySkipped(s) && !explained {
			t.message, t.remedy = in.message(s.Message), withStackEntry(s, s.Remedy)
		}
		t.next = s.NextStep
		if t.remedy == t.next {
			t.remedy = ""
		}
		unlessGiven := func(remedy string) string {
			if remedy == t.remedy || remedy == s.NextStep {
				return ""
			}
			return remedy
		}
		for _, f := range s.FailuresBesideLeft() {
			if o.refusesRename(in, f) {
				o.renamed++
				continue
			}
			f.Remedy = withStackEntry(s, unlessGiven(f.Remedy))
			t.failures = append(t.failures, o.failure(in, o.source.Stacks[i].Plan, f))
		}
		for _, f := range stoppedOperations(o.source.Stacks[i]) {
			t.stopped = append(t.stopped, o.quote(cmp.Or(ConstructName(f.Path), in.nameBelow(f.LogicalID))))
		}
		for _, r := range s.Remaining {
			t.remaining = append(t.remaining, remainder{name: remainingName(in, s, r), typ: r.Type, detail: r.PhysicalID})
		}
		if refused(o.run) { // the headline says that nothing was changed
			t.remaining = nil
		}
		for _, u := range s.Unaddressed {
			if unreached(s, u) {
				r := remainder{name: in.nameBelow(u.PathIn(s.Name)), typ: u.Type, detail: u.PhysicalID}
				if !slices.Contains(t.unreached, r) { // several runs may have changed it
					t.unreached = append(t.unreached, r)
				}
				continue
			}
			remedy, blocks := beforeNextStep(s, u)
			if blocks {
				t.next = advice.Then("resolve what stopped the rollback", s.NextStep)
			}
			l := leftover{problem{message: in.nested(cmp.Or(u.Stack, s.Name)).message(u.Reason), remedy: unlessGiven(remedy)}, u.PhysicalID}
			if u.LogicalID != "" {
				l.subject = o.quote(in.nameBelow(u.PathIn(s.Name))) + " (" + o.typeName(u.Type) + ")"
			}
			t.left = append(t.left, l)
		}
		if s.NotStarted && t.message == "" && len(t.left) == 1 { // another stack needs the attention
			t.message, t.remedy, t.left = t.left[0].message, t.left[0].remedy, nil
		}
		t.shareRemedy()
		for _, op := range s.Pending {
			id := result.Unaddressed{Stack: op.Stack, LogicalID: op.LogicalID}.PathIn(s.Name)
			t.pending = append(t.pending, leftover{problem{subject: o.quote(in.nameBelow(id)) + " (" + o.typeName(op.Type) + ")", message: pendingStatus(op)}, op.PhysicalID})
		}
		if t.message+t.remedy+t.next != "" || s.Lock != nil || len(t.failures)+len(t.left)+len(t.pending) > 0 {
			o.troubles = append(o.troubles, t)
		}
	}
	// A cause comes before the stacks that it has blocked.
	blocked := slices.DeleteFunc(slices.Clone(o.troubles), func(t trouble) bool { return !t.stack.NotStarted })
	o.troubles = append(slices.DeleteFunc(o.troubles, func(t trouble) bool { return t.stack.NotStarted }), blocked...)
}

// unreached reports whether a resource is left only because its rollback was cancelled.
func unreached(s *result.Stack, u result.Unaddressed) bool {
	onlyWaits := u.Remedy == s.NextStep || u.Remedy == advice.AfterLaterRuns
	return s.Outcome == result.Cancelled && s.NextStep != "" && onlyWaits
}

// beforeNextStep returns a resource's remedy without the stack's next step, and whether that step has to wait for it.
func beforeNextStep(s *result.Stack, u result.Unaddressed) (remedy string, blocks bool) {
	if s.NextStep == "" {
		return u.Remedy, false
	}
	return advice.Without(u.Remedy, s.NextStep)
}

// remainingName names a resource that a destroy has left. in is nil if the destroy skipped the stack.
func remainingName(in *scope, s *result.Stack, r result.Remaining) string {
	in = cmp.Or(in, &scope{stack: s, plan: &plan.Plan{Stack: s.Name}, prefix: cmp.Or(s.DisplayName, s.Name)})
	if name := in.nested(r.Stack).name(r.LogicalID); name != r.LogicalID {
		return name
	}
	return result.Unaddressed{Stack: r.Stack, LogicalID: r.LogicalID}.PathIn(s.Name)
}

// stoppedOperations returns the operations that another error has ended, without their nested stacks.
func stoppedOperations(s *result.Stack) []result.Failure {
	causes := s.RootFailures()
	return slices.DeleteFunc(slices.Clone(s.Failures), func(f result.Failure) bool {
		inside := func(other result.Failure) bool { return strings.HasPrefix(other.LogicalID, f.LogicalID+"/") }
		return slices.Contains(causes, f) || slices.ContainsFunc(s.Failures, inside)
	})
}

// shareRemedy gives advice once, after the last of the consecutive failures or leftovers that share it.
// Advice for all the leftovers follows their list.
func (t *trouble) shareRemedy() {
	for i := 1; i < len(t.failures); i++ {
		if t.failures[i-1].remedy == t.failures[i].remedy {
			t.failures[i-1].remedy = ""
		}
	}
	differs := func(l leftover) bool { return l.remedy != t.left[0].remedy }
	shared := len(t.left) > 1 && !slices.ContainsFunc(t.left, differs)
	if shared {
		t.leftRemedy = t.left[0].remedy
	}
	for i := range t.left {
		repeated := i+1 < len(t.left) && t.left[i+1].remedy == t.left[i].remedy
		if shared || (repeated && t.next != "") {
			t.left[i].remedy = ""
		}
	}
}

// onlySkipped reports whether a stack's message only says why it was not started. The notes have it.
func onlySkipped(s *result.Stack) bool {
	return s.NotStarted && s.Remedy == "" && s.Message != ""
}

// failure describes a failed operation. in is nil if the stack has no plan. source is that plan before
// redaction.
func (o *outline) failure(in *scope, source *plan.Plan, f result.Failure) failure {
	subject := o.quote(cmp.Or(ConstructName(f.Path), in.nameBelow(f.LogicalID))) + " (" + o.typeName(f.Type) + ")"
	// The subject already says what was tried.
	message := strings.TrimPrefix(f.Message, string(f.Action)+" "+f.LogicalID+" ("+f.Type+"): ")
	out := failure{problem: problem{subject: subject, message: in.message(message), remedy: f.Remedy}, verb: f.Verb(), action: f.Action, physicalID: f.PhysicalID}
	if in == nil {
		return out
	}
	owner, logicalID := in.child(f.LogicalID)
	out.message = owner.message(message)
	switch c := owner.changes[logicalID]; {
	case c == nil:
	case f.Refused && owner.name(logicalID) != logicalID:
		out.subject = o.withLocation(owner, c)
	case !f.Refused && f.Kind == guide.AWSRefused:
		for p := range plan.All(source) {
			if p.Stack == owner.plan.Stack {
				out.settings = o.settings(owner, c, p.Change(logicalID))
			}
		}
	}
	return out
}

// nameBelow names a resource that is given as Resource or Nested/Resource.
func (in *scope) nameBelow(id string) string {
	if in == nil {
		return id
	}
	owner, logicalID := in.child(id)
	if name := owner.name(logicalID); name != logicalID {
		return name
	}
	return id
}

// settings returns the properties that a change sets. source is c before redaction.
func (o *outline) settings(in *scope, c, source *plan.Change) (all []detail) {
	if c.Action != plan.Create {
		return o.details(in, c, source)
	}
	for _, d := range viewOf(o.run).declared(source) {
		all = append(all, in.named(d))
	}
	return all
}

// pendingStatus describes how far a pending operation got.
func pendingStatus(o result.Pending) string {
	switch o.Stage {
	case "planned":
		return o.Change + " planned, may have been sent"
	case "sent":
		return o.Change + " sent, outcome unknown"
	case "settling":
		return o.Change + " accepted by AWS, not yet complete"
	}
	return o.Change + " " + o.Stage
}

// A warning is given once, even if several stacks have it.
type warning struct {
	text   string // not marked up
	stacks []*result.Stack
}

func (o *outline) findWarnings() {
	position := map[string]int{}
	for _, s := range o.run.Stacks {
		for _, text := range o.warningsOf(s) {
			if _, seen := position[text]; !seen {
				position[text], o.warnings = len(o.warnings), append(o.warnings, warning{text: text})
			}
			same := &o.warnings[position[text]]
			same.stacks = append(same.stacks, s)
		}
	}
}

// warningsOf returns a stack's warnings, each with the names that the stack that gave it means.
func (o *outline) warningsOf(s *result.Stack) (all []string) {
	origins := map[string][]string{}
	for _, w := range s.WarningOrigins {
		origins[w.Text] = append(origins[w.Text], w.Stack)
	}
	for _, w := range distinct(s.Warnings) {
		if planned(o.run) && slices.ContainsFunc(s.Refusals, func(r result.Refusal) bool { return r.Warning == w }) {
			continue
		}
		if origins[w] == nil {
			origins[w] = []string{s.Name}
		}
		for _, stack := range origins[w] {
			in := o.scopeOf(s).nested(stack)
			text := in.message(w)
			if name := in.stackName(stack); stack != s.Name && !strings.Contains(text, name) {
				text = name + ": " + text
			}
			all = append(all, text)
		}
	}
	return distinct(all)
}

// remedies returns the distinct remedies of the run's errors.
func (o *outline) remedies() []string {
	all := []string{o.run.Remedy}
	for _, t := range o.troubles {
		all = append(all, t.remedy, t.leftRemedy)
		for _, f := range t.failures {
			all = append(all, f.remedy)
		}
		for _, l := range t.left {
			all = append(all, l.remedy)
		}
	}
	return distinct(all)
}
