package ci

import (
	"fmt"
	"slices"
	"strings"
)

// checkUnknown reports the INPUT_* variables that belong to no input. A misspelled input always fails.
// Any other may have been meant to restrict the step, so it fails if the step may change something.
func (p Program) checkUnknown(variables []string, mayChange bool) error {
	var faults []Fault
	for _, variable := range variables {
		name := strings.ToLower(strings.TrimPrefix(variable, "INPUT_"))
		switch meant := suggest(name, inputNames()); {
		case meant != "":
			if fold(name) == "no"+fold(meant) {
				meant += ": false"
			}
			faults = append(faults, Fault{Want: fmt.Sprintf("unknown input %s; did you mean %q?", quoteValue(name), meant)})
		case mayChange && !slices.Contains(deletedInputs, name):
			// The runner passes inputs and the job's own variables alike.
			faults = append(faults, Fault{Want: fmt.Sprintf(`unknown input %s; remove it or, if it is a variable of the job, add %s: "" to this step's env`, quoteValue(name), variable)})
		default:
			p.Surface.Warning(Annotation{Title: "Unknown input", Message: fmt.Sprintf("ignoring unknown input %q", name)})
		}
	}
	if faults != nil {
		return &InputError{faults}
	}
	return nil
}

// deletedInputs restrict nothing, and workflows that an earlier init generated may still have them.
var deletedInputs = []string{"behavior-version", "cdk-compat", "state-schema-version"}

// readOnly lists the commands that change neither resources nor state, whatever their inputs are.
var readOnly = []Name{Diff, Check, Synth, List, Permissions, Doctor, Events, StateInfo, StateList, StateShow, StateRows}

// mayChange reports whether the inputs name a command that can change resources or state.
func (g given) mayChange() bool {
	in := &Inputs{}
	for _, row := range table {
		if slices.Contains([]string{"command", "accept", "revert"}, row.Name) && g[row.Name] != nil {
			_ = row.fill(in, g[row.Name]) // parse reports the fault
		}
	}
	if in.Command == Drift {
		return in.Accept || in.Revert
	}
	return in.Command != "" && !slices.Contains(readOnly, in.Command)
}
