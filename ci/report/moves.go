package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

// MappingFile is the default name of the file in which users list renamed and moved resources.
const MappingFile = "cdkd-moves.json"

// movesOf returns the moves of a run. A move between two stacks is in both plans, and counts once.
func movesOf(run *result.Run) (moves []plan.Move) {
	type placed struct {
		plan.Move
		place string
	}
	seen := map[placed]bool{}
	for _, s := range run.Stacks {
		eachPlan(s.Plan, func(p *plan.Plan) {
			for _, m := range p.Moves {
				if key := (placed{m, s.Place()}); !seen[key] {
					seen[key], moves = true, append(moves, m)
				}
			}
		})
	}
	return moves
}

func (p *page) moves() {
	var rows [][]string
	for _, m := range movesOf(p.run) {
		rows = append(rows, []string{code(m.From.String()), code(m.To.String()), code(m.Type)})
	}
	summary := "<b>Moved in state:</b> "
	if planned(p.run) {
		summary = "<b>To move in state:</b> "
	}
	if len(rows) > 0 {
		p.folded(summary+amount.Of(len(rows), "resource"), len(rows) <= maxExpandedLines, func() {
			p.line(table([]string{"From", "To", "Type"}, rows))
		})
	}
}

func (p *page) possibleMoves() {
	for _, block := range moveAdvice(p.run, code, func(json string) string { return fence("json", json) }) {
		p.line(block)
	}
}

func possibleMovesText(run *result.Run) (text string) {
	for _, block := range moveAdvice(run, oneLine, Clean) {
		text += "\n" + block + "\n"
	}
	return text
}

// moveAdvice returns paragraphs that tell the user how to keep resources that appear to have been
// renamed or moved. The suggested entry for the mapping file names no account or region, so that it
// also applies to environments that this run did not plan.
func moveAdvice(run *result.Run, quote, block func(string) string) (paragraphs []string) {
	join := func(locations []plan.Location) string {
		var names []string
		for _, l := range locations {
			names = append(names, quote(l.String()))
		}
		return strings.Join(names, ", ")
	}
	paragraphs = emptyStores(run, quote)
	entries := value.NewObject()
	var guessed, ambiguous []string
	for _, m := range run.PossibleMoves {
		line := "- " + quote(m.Type) + ": from " + join(m.From) + " to " + join(m.To)
		switch {
		case m.Ambiguous():
			if !slices.Contains(ambiguous, line) {
				ambiguous = append(ambiguous, line)
			}
		case !entries.Has(m.From[0].String()):
			entries.Set(m.From[0].String(), m.To[0].String())
			if m.Guess {
				guessed = append(guessed, line)
			}
		}
	}
	file := "the mapping file (" + quote(MappingFile) + " by default)"
	if entries.Len() > 0 {
		json, _ := value.MarshalIndent(value.NewObject("environments", []any{value.NewObject("resources", entries)})) // encoding strings cannot fail
		paragraphs = append(paragraphs, "Detected "+amount.Of(entries.Len(), "renamed or moved resource")+
			". To keep the existing resources instead of creating new ones, add this to "+file+":", block(string(json)))
	}
	if guessed != nil {
		paragraphs = append(paragraphs, "These entries are guesses. Leave out any that pairs two different resources:", strings.Join(guessed, "\n"))
	}
	if ambiguous != nil {
		paragraphs = append(paragraphs, "These resources may have been renamed or moved, but the match is ambiguous. To keep them, add the correct pairs to "+file+":",
			strings.Join(ambiguous, "\n"))
	}
	if left := stillDeleted(run, quote); left != nil && entries.Len() > 0 {
		paragraphs = append(paragraphs, "These resources have no match, and are deleted even with the entries above:", strings.Join(left, "\n"))
	}
	return paragraphs
}

// stillDeleted lists the resources that the plan deletes even if the user accepts all suggested
// moves. It covers only the stacks that resources would move out of. It omits old Lambda versions
// and API Gateway deployments, which are routinely deleted on each release.
func stillDeleted(run *result.Run, quote func(string) string) (lines []string) {
	sources, covered := map[string]bool{}, map[plan.Location]bool{}
	for _, m := range run.PossibleMoves {
		for _, l := range m.From {
			sources[l.TopStack()], covered[l] = true, true
		}
	}
	for _, s := range run.Stacks {
		eachPlan(s.Plan, func(p *plan.Plan) {
			for _, c := range p.Changes {
				if l := (plan.Location{Stack: p.Stack, LogicalID: c.LogicalID}); c.Action == plan.Delete && sources[s.Name] && !covered[l] && !plan.HasHashedLogicalID(c.Type) {
					covered[l], lines = true, append(lines, "- "+quote(c.Type)+": "+quote(l.String()))
				}
			}
		})
	}
	return lines
}

func moveNode(m plan.Move) *value.Object {
	return value.NewObject("from", m.From.String(), "to", m.To.String(), "resourceType", m.Type)
}

func possibleMoveNode(m plan.PossibleMove) *value.Object {
	return value.NewObject("from", list(m.From, plan.Location.String), "to", list(m.To, plan.Location.String), "resourceType", m.Type, "ambiguous", m.Ambiguous(), "guess", m.Guess)
}

// setMoves adds three lists to a stack's JSON object: the resources that move, the data stores that
// start empty, and the resources that appear to have been renamed or moved.
func setMoves(node *value.Object, run *result.Run, s *result.Stack) *value.Object {
	if s.Plan != nil && len(s.Plan.Moves) > 0 {
		node.Set("moves", list(s.Plan.Moves, moveNode))
	}
	if s.Plan != nil && len(s.Plan.EmptyStores) > 0 {
		node.Set("emptyStores", list(s.Plan.EmptyStores, plan.Location.String))
	}
	possible := slices.DeleteFunc(slices.Clone(run.PossibleMoves), func(m plan.PossibleMove) bool {
		return !slices.ContainsFunc(m.From, func(l plan.Location) bool { return l.TopStack() == s.Name })
	})
	if len(possible) > 0 {
		node.Set("possibleMoves", list(possible, possibleMoveNode))
	}
	return node
}
