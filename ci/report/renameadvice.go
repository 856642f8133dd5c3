package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
)

// MoveAdvice tells the user how to keep the resources that seem renamed or moved, and how to confirm the
// deletion of data. It returns "" if there is nothing to advise.
func MoveAdvice(run *result.Run) string { return renameAdviceText(run) }

// MovesText describes possible moves by construct path, for a prompt. It ends with a line break.
func MovesText(run *result.Run, moves []plan.PossibleMove) string {
	return newRenameAdvice(run, textAdvice).describe(moves, len(moves)) + "\n"
}

func renameAdviceText(run *result.Run) string {
	if paragraphs := newRenameAdvice(run, textAdvice).paragraphs(); paragraphs != nil {
		return strings.Join(paragraphs, "\n") + "\n"
	}
	return ""
}

func renameAdviceMarkdown(run *result.Run) string {
	var p page
	for _, paragraph := range newRenameAdvice(run, markdownAdvice).paragraphs() {
		p.line(paragraph)
	}
	return p.b.String()
}

// renameCommand returns the command that records a run's possible moves, or "" if it has none.
func renameCommand(run *result.Run) string {
	if len(run.PossibleMoves) == 0 {
		return ""
	}
	return oneLine(cmp.Or(run.Mapping.Command, "cdkd-action refactor --write"))
}

// refusedRenames says in one sentence which refused resources seem renamed or moved, or returns "".
func refusedRenames(run *result.Run) string {
	a := newRenameAdvice(run, textAdvice)
	var refused []plan.Location
	for _, in := range a.scopes {
		for _, c := range in.plan.AllChanges() {
			at := plan.Location{Stack: in.plan.Stack, LogicalID: c.LogicalID}
			isSource := func(m plan.PossibleMove) bool { return slices.Contains(m.From, at) }
			if c.Refused != "" && slices.ContainsFunc(run.PossibleMoves, isSource) && !slices.Contains(refused, at) {
				refused = append(refused, at)
			}
		}
	}
	if refused == nil {
		return ""
	}
	var names []string
	for _, at := range refused {
		names = append(names, a.quote(a.name(at)))
	}
	return abridged(names) + " may only have been renamed or moved; to keep " + amount.Form(len(names), "it", "them") + ", record that."
}

// An adviceStyle lays advice out as text or Markdown.
type adviceStyle struct {
	quote  func(string) string
	bullet string
	width  int                                // of a sentence's lines
	block  func(language, text string) string // continues the sentence before it
	// manualEdit wraps the edit that works without the command. It is nil where the reader has the CLI.
	manualEdit func(string) string
}

var (
	textAdvice = adviceStyle{
		quote: oneLine, bullet: "  ", width: 100,
		block: func(_, text string) string { return "\n" + indented(Clean(text)) },
	}
	markdownAdvice = adviceStyle{
		quote: code, bullet: "- ", width: math.MaxInt,
		block: func(language, text string) string { return "\n\n" + fence(language, Clean(text)) },
		manualEdit: func(edit string) string {
			return "<details><summary>Or edit the file by hand</summary>\n\n" + edit + "\n</details>"
		},
	}
)

// renameAdvice is the advice on one run's removed resources. The entries that it suggests name no account
// or region, so that they also apply to environments that this run did not plan.
type renameAdvice struct {
	adviceStyle
	run    *result.Run
	file   string
	scopes []*scope

	certain, guesses, ties []plan.PossibleMove
	needConsent            []plan.Location
	retains                bool // one of needConsent would stay in AWS
	deleted                []plan.Location
}

func newRenameAdvice(run *result.Run, style adviceStyle) *renameAdvice {
	a := &renameAdvice{adviceStyle: style, run: run, file: style.quote(cmp.Or(run.Mapping.File, MappingFile))}
	sources, matched := map[string]bool{}, map[plan.Location]bool{}
	for _, m := range run.PossibleMoves {
		switch {
		case matched[m.From[0]]: // another environment has the same move
		case m.Ambiguous():
			a.ties = append(a.ties, m)
		case m.Guess:
			a.guesses = append(a.guesses, m)
		default:
			a.certain = append(a.certain, m)
		}
		for _, l := range m.From {
			sources[l.TopStack()], matched[l] = true, true
		}
	}
	a.scopes = scopesOf(run)
	for _, in := range a.scopes {
		for _, c := range in.plan.AllChanges() {
			l := plan.Location{Stack: in.plan.Stack, LogicalID: state.Subject(c.LogicalID)}
			if c.Needs == plan.ConsentToDelete && !slices.Contains(a.needConsent, l) {
				a.needConsent, a.retains = append(a.needConsent, l), a.retains || c.Action == plan.Retain
			}
			// Old Lambda versions and API Gateway deployments are deleted on each release.
			routine := plan.HasHashedLogicalID(c.Type) || c.Pending != ""
			if c.Action == plan.Delete && sources[in.stack.Name] && !matched[l] && !routine {
				matched[l], a.deleted = true, append(a.deleted, l)
			}
		}
	}
	return a
}

// maxListedMoves limits the detected moves that advice lists. The command lists them all.
const maxListedMoves = 4

func (a *renameAdvice) paragraphs() []string {
	all := a.emptyStores()
	command := a.block("sh", renameCommand(a.run))
	if a.certain != nil {
		all = append(all, a.describe(a.certain, maxListedMoves),
			"To keep "+amount.Form(len(a.certain), "it", "them")+", record that in "+a.file+". This changes nothing in AWS:"+command)
	}
	var flags []string
	for _, m := range a.guesses {
		all = append(all, a.describe([]plan.PossibleMove{m}, 1))
		flags = append(flags, "--resource"+advice.Words(m.From[0].String()+"="+m.To[0].String()))
	}
	for _, m := range a.ties {
		all = append(all, "These "+a.quote(m.Type)+" resources may have been renamed or moved, but the match is ambiguous:\n"+
			a.bullet+"from "+a.locations(m.From, plan.Location.String)+"\n"+a.bullet+"to "+a.locations(m.To, plan.Location.String))
	}
	if a.ties != nil {
		flags = append(flags, "--resource FROM=TO")
	}
	if flags != nil {
		all = append(all, "To keep a resource, name its pair. Leave out any pair of different resources:"+
			a.block("sh", renameCommand(a.run)+" \\\n  "+strings.Join(flags, " \\\n  ")))
	}
	if a.manualEdit != nil && len(a.run.PossibleMoves) > 0 {
		all = append(all, a.manualEdit(a.entriesByHand()))
	}
	if a.deleted != nil {
		all = append(all, wrap("Without a match, and deleted either way: "+a.locations(a.deleted, a.name)+".", a.width))
	}
	if a.needConsent != nil {
		all = append(all, a.deletion())
	}
	return all
}

func (a *renameAdvice) name(l plan.Location) string {
	if i := slices.IndexFunc(a.scopes, func(in *scope) bool { return in.plan.Stack == l.Stack }); i >= 0 {
		return a.scopes[i].at(l)
	}
	return l.String()
}

func (a *renameAdvice) locations(all []plan.Location, name func(plan.Location) string) string {
	var names []string
	for _, l := range all {
		names = append(names, a.quote(name(l)))
	}
	return strings.Join(names, ", ")
}

// describe lists about limit moves, data stores first, and counts the rest.
func (a *renameAdvice) describe(moves []plan.PossibleMove, limit int) string {
	pair := func(m plan.PossibleMove) (from, to string) {
		from, to = a.name(m.From[0]), a.name(m.To[0])
		if strings.ReplaceAll(from, "/", ".") == strings.ReplaceAll(to, "/", ".") { // they would read as one name
			from, to = m.From[0].String(), m.To[0].String()
		}
		return a.quote(from), a.quote(to)
	}
	if m := moves[0]; len(moves) == 1 {
		from, to := pair(m)
		verb := "renamed"
		if m.From[0].Stack != m.To[0].Stack {
			verb = "moved"
		}
		if m.Guess {
			return from + " may have been " + verb + " to " + to + ". This is a guess."
		}
		return from + " looks " + verb + " to " + to + "."
	}
	holdsData := func(m plan.PossibleMove) bool { return plan.HoldsData(m.Type) }
	others := slices.DeleteFunc(slices.Clone(moves), holdsData)
	stores := slices.DeleteFunc(slices.Clone(moves), func(m plan.PossibleMove) bool { return !holdsData(m) })
	text := "Detected " + amount.Of(len(moves), "renamed or moved resource") + ":"
	for i, m := range append(stores, others...) {
		if left := len(moves) - i; i >= limit && left > 1 {
			return text + fmt.Sprintf("\n%sand %d more", a.bullet, left)
		}
		from, to := pair(m)
		text += "\n" + a.bullet + from + " -> " + to
	}
	return text
}

// entriesByHand describes the edit that has the same result as the command.
func (a *renameAdvice) entriesByHand() string {
	var entries []string
	for _, m := range slices.Concat(a.certain, a.guesses) {
		entries = append(entries, "  "+value.JSON(m.From[0].String())+": "+value.JSON(m.To[0].String()))
	}
	where, json := a.edit(`{"resources": {` + "\n" + strings.Join(entries, ",\n") + "\n}}")
	text := sentence(where) + ":" + a.block("json", json)
	if a.run.Mapping.HasEntries {
		text += "\nRemove any earlier entry that has the same key."
	}
	if a.guesses != nil {
		text += "\nLeave out any guess that is wrong."
	}
	if a.ties != nil {
		text += "\nAdd each correct pair of the ambiguous ones as " + a.quote(`"FROM": "TO"`) + "."
	}
	return text + "\n"
}

// edit says how to add an element to the mapping file's list of environments, and what to paste.
func (a *renameAdvice) edit(environment string) (where, json string) {
	if a.run.Mapping.HasEntries {
		return "insert this at the start of the " + a.quote(`"environments"`) + " list in " + a.file, environment + ","
	}
	return "save this as " + a.file, `{"environments": [` + environment + `]}`
}

// deletion says how to confirm the deletion of the data stores that left the app.
func (a *renameAdvice) deletion() string {
	var entries []string
	for _, l := range a.needConsent {
		entries = append(entries, value.JSON(l.String()))
	}
	where, json := a.edit(`{"delete": [` + strings.Join(entries, ", ") + `]}`)
	stores := a.locations(a.needConsent, a.name)
	goal := "To delete " + stores + " with the data"
	if a.retains {
		goal = "To go on without the data in " + stores + " (retained stores stay in AWS, others are deleted)"
	}
	if len(a.run.PossibleMoves) > 0 {
		goal += " instead"
	}
	return wrap(goal+", "+where+":", a.width) + a.block("json", json)
}
