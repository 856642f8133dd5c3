package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// fromTemplates reports whether a run compared two sets of templates instead of reading state.
func fromTemplates(run *result.Run) bool {
	if run.Check != nil && run.Check.WithState { // the report says which parts compare templates
		return false
	}
	return slices.ContainsFunc(run.Stacks, func(s *result.Stack) bool { return s.Plan != nil && s.Plan.FromTemplates })
}

func againstCloudFormation(run *result.Run) bool {
	return slices.ContainsFunc(run.Stacks, func(s *result.Stack) bool { return s.Plan != nil && s.Plan.AgainstCloudFormation })
}

// baseline names the source of the old templates.
func baseline(run *result.Run) string {
	if againstCloudFormation(run) {
		return "CloudFormation"
	}
	return "the base branch"
}

// againstBaseApp reports whether a run compared templates without calling AWS.
func againstBaseApp(run *result.Run) bool { return fromTemplates(run) && !againstCloudFormation(run) }

// noneDeployed says where a plan against CloudFormation found none of the stacks.
func noneDeployed(run *result.Run) string {
	var places []string
	for _, s := range run.Stacks {
		places = append(places, "account "+s.Plan.Account+" in "+s.Region)
	}
	return "CloudFormation has none of the selected stacks in " + strings.Join(distinct(places), " or ")
}

// onlyTemplates is the notice for such a run.
const onlyTemplates = "This compares templates, not deployed resources, because the run has no AWS credentials. " +
	"The deployed revision may differ, so this does not count as a reviewed plan."

// conditionDetail describes a change to a resource's condition, which is not evaluated.
func conditionDetail(a plan.AttributeChange) detail {
	d := detail{path: a.Name, replaces: a.MayRemove()}
	switch {
	case a.Old == "":
		d.marks = " [may remove the resource]"
	case a.New == "":
		d.marks = " [may create the resource]"
	default:
		d.marks = " [may create or remove the resource]"
	}
	if a.Old == a.New {
		d.marks = " the value of " + oneLine(a.New) + " may change" + d.marks
	} else {
		d.edits = []edit{{path: a.Name, old: orUnset(a.Old), new: orUnset(a.New)}}
	}
	return d
}
