package report

import (
	"strings"

	"github.com/org/cdkd-action/engine/result"
)

// This file says how to deploy the refused changes that a label accepts.

// ManualRunAdvice returns that advice as text, or "" if the run needs none.
func ManualRunAdvice(run *result.Run) string { return plainStyle.manualRuns(run) }

func advisesManualRun(run *result.Run) bool { return run.Label.Name != "" && run.ManualRuns() != nil }

func (st style) manualRuns(run *result.Run) string {
	if !advisesManualRun(run) {
		return ""
	}
	workflow := "manual workflow"
	if st.markdown && plainURL.MatchString(run.ManualWorkflowURL) {
		workflow = "[" + workflow + "](" + run.ManualWorkflowURL + ")"
	}
	if run.TakesRequests {
		return st.strong("No deploy reads the label.") + " To deploy the refused changes after the merge, run the " + workflow + ". " +
			"It shows the plan, and prints the command that approves it.\n" + st.manualRequests(run)
	}
	var b strings.Builder
	b.WriteString(st.strong("The merge's deploy refuses this, also with the label.") + " To deploy it after the merge, run the " + workflow + ":\n")
	for _, m := range run.ManualRuns() {
		var stacks []string
		for _, s := range m.Stacks {
			stacks = append(stacks, s.DisplayName)
		}
		b.WriteString("- In the environment of " + abridgedNames(stacks, st.quote) + ": " + st.manualDeploy(m.Override) + "\n")
	}
	return b.String() + "\nThe first run only shows the plan. Repeat it with the plan's digest as " + st.quote("approved-plan") + "."
}

// manualRequests returns the commands that start those deploys.
func (st style) manualRequests(run *result.Run) string {
	var b strings.Builder
	for _, m := range run.ManualRuns() {
		first := m.Stacks[0]
		if first.Request == "" {
			continue
		}
		if first.ReleasedTo != "" {
			b.WriteString("\nIn " + st.quote(first.ReleasedTo) + ", this also releases all other merged changes:\n")
		}
		if st.markdown {
			b.WriteString("\n" + fence("sh", Line(first.Request)))
		} else {
			b.WriteString("  " + Line(first.Request) + "\n")
		}
	}
	return b.String()
}

// manualDeploy says what to enter in a manual workflow that has a field for each input.
func (st style) manualDeploy(o result.Override) string {
	fields := []string{"command " + st.quote("deploy")}
	if o.Recreate != nil {
		fields = append(fields, "recreate "+st.quote(strings.Join(o.Recreate, ",")))
	}
	if o.LoseData != nil {
		fields = append(fields, "force-stateful-recreation "+st.quote(strings.Join(o.LoseData, ",")))
	}
	if o.DeleteFirst {
		fields = append(fields, "replace "+st.quote("true"))
	}
	return strings.Join(fields, ", ")
}
