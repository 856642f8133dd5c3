package ci

import (
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/internal/guide"
)

// BehaviorVersion is the only value that the input behavior-version and its setting in cdk.json accept.
const BehaviorVersion = 4

// RetiredRemedy says what to do about an unsupported value of a retired input or setting.
func RetiredRemedy(version string) string {
	return `read "Upgrade steps" in the changelog (` + guide.UpgradeSteps.URL(version) + `), and then remove the line that sets it`
}

// A retiredSetting is an input, and its environment variable if it had one, whose other values selected
// behavior that this program does not have. To ignore those could change which stacks a run selects, in which
// region, or which tools can read their state.
type retiredSetting struct {
	input, variable string
	field           func(*Inputs) any // only its type matters
	accepts         func(text string) bool
}

var retiredSettings = []retiredSetting{
	{"behavior-version", "CDKD_BEHAVIOR_VERSION", func(*Inputs) any { return new(string) }, func(text string) bool {
		return text == strconv.Itoa(BehaviorVersion)
	}},
	{"cdk-compat", "CDKD_CDK_COMPAT", func(*Inputs) any { return new(bool) }, func(text string) bool {
		on, _ := strconv.ParseBool(strings.ToLower(text))
		return on || strings.EqualFold(text, "on")
	}},
	{"state-schema-version", "", func(*Inputs) any { return new(string) }, func(text string) bool { return text == "11" }},
}

func retiredInputs() (rows []Input) {
	for _, r := range retiredSettings {
		rows = append(rows, Input{Name: r.input, Field: r.field, Retired: true, Description: "Deprecated. Remove this input."})
	}
	return rows
}

func isRetired(input string) bool {
	return slices.ContainsFunc(retiredSettings, func(r retiredSetting) bool { return r.input == input })
}

// checkRetired returns an error for each unsupported value of a retired input or variable.
func (g given) checkRetired(getenv func(string) string, version string) error {
	var faults []Fault
	for _, r := range retiredSettings {
		check := func(source, text string) {
			if text = strings.TrimSpace(text); text != "" && !r.accepts(text) {
				faults = append(faults, Fault{Want: source + " is " + quoteValue(text) + ", which is not supported; " + RetiredRemedy(version)})
			}
		}
		for _, text := range g[r.input] {
			check(r.input, text)
		}
		if r.variable != "" {
			check(r.variable, getenv(r.variable))
		}
	}
	if faults != nil {
		return &InputError{faults}
	}
	return nil
}
