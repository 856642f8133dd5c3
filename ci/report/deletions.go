package report

import (
	"slices"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// deletionAdvice returns paragraphs that tell the user how to confirm the deletion of data stores
// that were removed from the app. Reports show them after [moveAdvice], which explains how to keep
// a resource that was only renamed or moved.
func deletionAdvice(run *result.Run, quote, block func(string) string) []string {
	var entries []string
	condition := "the data should be deleted"
	for _, s := range run.Stacks {
		eachPlan(s.Plan, func(p *plan.Plan) {
			for _, c := range p.AllChanges() {
				entry := plan.Location{Stack: p.Stack, LogicalID: state.Subject(c.LogicalID)}.String()
				if c.Needs == plan.ConsentToDelete && !slices.Contains(entries, entry) {
					entries = append(entries, entry)
					if c.Action == plan.Retain {
						condition = "the app no longer needs the data (retained stores stay in AWS, others are deleted)"
					}
				}
			}
		})
	}
	if entries == nil {
		return nil
	}
	environment := value.NewObject("delete", list(entries, func(entry string) string { return entry }))
	json, _ := value.MarshalIndent(value.NewObject("environments", []any{environment})) // encoding strings cannot fail
	return []string{
		amount.Of(len(entries), "data store") + " left the app. Only if " + condition + ", add this to the mapping file (" + quote(MappingFile) + " by default):",
		block(string(json)),
	}
}

func (p *page) deletions() {
	for _, block := range deletionAdvice(p.run, code, func(json string) string { return fence("json", json) }) {
		p.line(block)
	}
}

func deletionsText(run *result.Run) (text string) {
	for _, block := range deletionAdvice(run, oneLine, Clean) {
		text += "\n" + block + "\n"
	}
	return text
}
