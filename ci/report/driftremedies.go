package report

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/stackname"
)

// changedBack is the consequence of accepting a value that the app declares.
const changedBack = "Until the app matches, the next deploy changes the declared values back."

// acceptFirst is the reason to accept a change although the app will declare it.
const acceptFirst = "Accept before you update the app, or a failed deploy of that update restores the old values."

// isFirstAccept reports whether a remedy is the first of its stack that accepts drift.
func isFirstAccept(s *result.DriftedStack, remedy result.DriftRemedy) bool {
	first := slices.IndexFunc(s.Remedies, func(r result.DriftRemedy) bool { return r.Effect != nil && r.Effect.Action == result.AcceptDrift })
	return first >= 0 && s.Remedies[first].Command == remedy.Command
}

// hasDeclaredDrift reports whether accepting a resource's drift makes its state differ from the app.
// Replaced code and autoscaled numbers are accepted only into the baseline.
func hasDeclaredDrift(r result.DriftedResource) bool {
	return slices.ContainsFunc(r.Differences, func(d drift.Difference) bool {
		replacedCode := r.Advice != "" && d.Path.Property() == "Code"
		return !d.Undeclared && d.Limit == nil && !replacedCode
	})
}

// acceptedDeclared reports whether a run accepted a declared value or, in a dry run, would.
func acceptedDeclared(run *result.DriftRun) bool {
	accepted := func(r result.DriftedResource) bool { return (r.Settled || r.Partly) && hasDeclaredDrift(r) }
	return run.Mode == result.DriftAccept && slices.ContainsFunc(run.Stacks, func(s *result.DriftedStack) bool {
		return slices.ContainsFunc(s.Resources, accepted)
	})
}

// remedyRisks describes the risks of a remedy to each resource.
func remedyRisks(s *result.DriftedStack, remedy result.DriftRemedy, name, text func(string) string) (all []string) {
	if remedy.Effect == nil {
		return nil
	}
	names := map[string]string{}
	for _, r := range s.Resources {
		names[r.LogicalID] = driftedName(&r)
	}
	for _, risk := range remedy.Effect.Risks {
		all = append(all, "Risk to "+name(names[risk.LogicalID])+": "+text(risk.Message))
	}
	return all
}

// acceptsDeclared reports whether a remedy accepts a value that the app declares.
func acceptsDeclared(s *result.DriftedStack, remedy result.DriftRemedy) bool {
	if remedy.Effect == nil || remedy.Effect.Action != result.AcceptDrift {
		return false
	}
	return slices.ContainsFunc(s.Resources, func(r result.DriftedResource) bool {
		return slices.Contains(remedy.Effect.Resources, r.LogicalID) && hasDeclaredDrift(r)
	})
}

// offeredRemedy returns a remedy's command, or describes it if pasting it would do something else.
func offeredRemedy(remedy result.DriftRemedy) string {
	if remedy.Effect == nil {
		return remedy.Command
	}
	return advice.Offer(remedy.Command, remedy.Effect.Withheld...)
}

// remedyText returns a remedy's purpose and risks, wrapped at width, and then its command.
func remedyText(s *result.DriftedStack, remedy result.DriftRemedy, width int) string {
	text := fill("  ", "  ", oneLine(remedy.Purpose)+":", width)
	if isFirstAccept(s, remedy) {
		text += fill("    ", "    ", acceptFirst, width)
	}
	risks := remedyRisks(s, remedy, oneLine, oneLine)
	if acceptsDeclared(s, remedy) {
		risks = append(risks, changedBack)
	}
	for _, risk := range risks {
		text += fill("    ! ", "      ", risk, width)
	}
	return text + "    " + Line(offeredRemedy(remedy)) + "\n"
}

func (p *page) driftRemedies(run *result.DriftRun, s *result.DriftedStack) {
	if len(s.Remedies) == 0 {
		return
	}
	role := "a role that may deploy"
	if s.Account != "" {
		role += " in account " + code(s.Account)
	}
	p.line("#### What to do")
	if run.ManualWorkflowURL == "" {
		p.line("Run a command with " + role + ".")
	} else {
		p.line("Use the [manual workflow](" + run.ManualWorkflowURL + "), or run a command with " + role + ".")
	}
	for _, remedy := range s.Remedies {
		purpose := "**" + prose(remedy.Purpose) + ".**"
		if isFirstAccept(s, remedy) {
			purpose += " " + acceptFirst
		}
		if acceptsDeclared(s, remedy) {
			purpose += " " + changedBack
		}
		p.line(purpose)
		if risks := remedyRisks(s, remedy, code, prose); risks != nil {
			p.alert("WARNING", "- "+strings.Join(risks, "\n- ")+"\n")
		}
		switch {
		case remedy.Effect == nil:
		case remedy.Effect.Requests != nil:
			p.requests(remedy.Effect.Requests)
		case run.ManualWorkflowURL != "" && !run.TakesRequests:
			p.line("In the workflow: " + manualForm(s, remedy.Effect))
		}
		p.line(adviceBlocks("", offeredRemedy(remedy)))
	}
}

// requests writes the commands that start the manual workflow, before the one for a terminal. Each has its own
// block, because gh does not wait for the run.
func (p *page) requests(commands []string) {
	lead := "With the manual workflow:"
	for _, command := range commands {
		p.line(lead)
		p.line(fence("sh", Line(command)))
		lead = "When that run has succeeded:"
	}
	p.line("Or in a terminal:")
}

// manualCommands has the options of the command field, in a manual workflow that has a field for each input.
var manualCommands = map[result.DriftAction]string{
	result.RevertDeclared:   "drift --revert",
	result.RevertUndeclared: "drift --revert (also undeclared)",
	result.AcceptDrift:      "drift --accept",
	result.RecreateDeleted:  "state orphan --resource",
	result.FinishRecreating: "deploy",
	result.RedeployDeleted:  "deploy",
}

// manualForm says what to enter in the manual workflow. Its drift commands select a top-level stack
// of the app, with all nested ones.
func manualForm(s *result.DriftedStack, effect *result.DriftEffect) string {
	command, top := "command "+code(manualCommands[effect.Action]), code(stackname.Top(s.Name))
	if effect.Action == result.FinishRecreating {
		return command + ", stack " + top
	}
	if effect.Action == result.RecreateDeleted {
		return command + ", stack " + code(s.Name) + ", resource " + code(strings.Join(effect.Resources, ",")) + "; then command `deploy`, stack " + top
	}
	prefix := s.Name + ":"
	resources := code(prefix + strings.Join(effect.Resources, ","+prefix))
	if effect.Action == result.RedeployDeleted {
		return command + ", stack " + top + ", recreate " + resources + "; then the same with the digest as approved-plan"
	}
	return command + ", stack " + top + ", resource " + resources
}
