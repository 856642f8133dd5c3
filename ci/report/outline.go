package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/analysis/plancount"
	"github.com/org/cdkd-action/internal/awserror"
)

// A style marks up the parts of a sentence for one format.
type style struct {
	quote, prose, strong func(string) string

	markdown bool // the layout has alerts and a footer, whose facts the verdict leaves out
	piped    bool // the layout is for scripts, and has a line for each resource
	terminal bool
}

// typeName quotes a resource type. A terminal leaves out the usual prefix.
func (st style) typeName(resourceType string) string {
	if st.terminal {
		resourceType = strings.TrimPrefix(resourceType, "AWS::")
	}
	return st.quote(resourceType)
}

var (
	plainStyle = style{
		quote:  oneLine,
		prose:  func(text string) string { return awserror.Shorten(oneLine(text)) },
		strong: func(text string) string { return text },
	}
	markdownStyle = style{quote: code, prose: prose, strong: func(text string) string { return "**" + text + "**" }, markdown: true}
)

// An outline holds everything that a report says about a run. The text and Markdown renderers only
// lay it out. Its sentences are already marked up in its style.
type outline struct {
	style
	run    *result.Run // redacted
	scopes []*scope    // of the redacted plans
	stages stages      // nil if no Stages share rows
	access access

	merged   bool // the run holds the changes that are already merged
	listings []*listing
	common   []string // the Stages that share all rows, or nil

	headline string
	figures  []string // short facts that follow the headline, such as the unchanged stacks
	notes    []string // sentences that follow them, such as the stacks that stay deployed

	refusals []refusal // the changes that a deploy of the plan would refuse
	renamed  int       // counts the refusals that are left to the advice on renames
	omitted  []string  // the NoEcho parameters that some of them lack, as Stack:Name
	troubles []trouble
	warnings []warning
	risks    []problem
	dangers  []danger                  // most serious first
	losses   map[*plan.Change][]string // those of each danger

	hidden   string       // a show-values entry for the first hidden value of the listings, or ""
	hiddenIn *plan.Change // the resource that has that value
	source   *result.Run
}

func outlineOf(run *result.Run, st style) *outline {
	o := risksOf(run, st)
	if planned(run) {
		o.access = sharedAccessOf(run, o.stages)
	}
	if planned(run) || st.markdown {
		o.findListings()
	}
	o.findTroubles()
	o.findHeadline()
	o.sumUp()
	return o
}

// risksOf returns the part of an outline that needs no listings: the refusals, risks, dangers and warnings.
func risksOf(run *result.Run, st style) *outline {
	o := &outline{style: st, source: run, run: shown(run)}
	o.scopes = scopesOf(o.run)
	for _, in := range o.scopes {
		in.revisions = plancount.Revisions(in.plan)
	}
	if planned(run) {
		if !st.piped {
			o.stages = stagesOf(run)
		}
		o.findRefusals()
		o.findRisks()
		o.findDangers()
	}
	o.findWarnings()
	return o
}

// scopeOf returns the scope of a top-level stack, or nil if it has no plan.
func (o *outline) scopeOf(s *result.Stack) *scope {
	if i := slices.IndexFunc(o.scopes, func(in *scope) bool { return in.stack == s }); i >= 0 {
		return o.scopes[i]
	}
	return nil
}

// subject names a resource in a sentence, with its type, and its stack unless the name implies it.
func (o *outline) subject(in *scope, c *plan.Change) string {
	return o.quote(in.name(c.LogicalID)) + " (" + o.typeName(c.Type) + ")" + o.place(in, c)
}

func (o *outline) place(in *scope, c *plan.Change) string {
	apart := o.run.Apart(in.stack)
	alone := len(o.run.Stacks) == 1 && in.plan == in.stack.Plan
	inName := apartBesidePath(o.run, in.stack) == "" && in.name(c.LogicalID) != c.LogicalID
	if alone || inName {
		return ""
	}
	return " in " + o.quote(in.stackName(in.plan.Stack)+apart)
}

// each quotes names and joins them with commas.
func (st style) each(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = st.quote(name)
	}
	return strings.Join(quoted, ", ")
}

// changing returns a plan's changes without the NoChange entries.
func changing(p *plan.Plan) []*plan.Change {
	return slices.DeleteFunc(p.AllChanges(), func(c *plan.Change) bool { return c.Action == plan.NoChange })
}
