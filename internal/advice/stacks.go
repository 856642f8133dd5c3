package advice

import (
	"regexp"
	"slices"
	"strings"
)

// withStackArguments replaces the stack names among the words of a command; see [Inputs.StackArgument].
// Advised commands have their stacks before any flag.
func (in Inputs) withStackArguments(words []string) []string {
	if in.StackArgument == nil || words[0] != "cdkd-action" {
		return words
	}
	region := in.StackRegion
	if i := slices.Index(words, "--stack-region"); i >= 0 && i+1 < len(words) {
		region = words[i+1]
	}
	first := 2
	if words[1] == "state" {
		first = 3
	}
	for i := first; i < len(words) && !strings.HasPrefix(words[i], "-"); i++ {
		if argument := in.StackArgument(words[i], in.Account, region); argument != words[i] {
			words[i] = strings.TrimSpace(Words(argument))
		}
	}
	return words
}

var stacksInput = regexp.MustCompile(`^((?:command: [a-z -]+, )?stacks: )([\w~-]+)(,.*|)$`)

// withStackInput is like withStackArguments, for code that lists the inputs of a step.
func (in Inputs) withStackInput(part Part) Part {
	m := stacksInput.FindStringSubmatch(part.Text)
	if m == nil || in.StackArgument == nil || part.Kind != Span {
		return part
	}
	return Part{Span, m[1] + in.StackArgument(m[2], in.Account, in.StackRegion) + m[3]}
}
