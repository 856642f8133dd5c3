package ci

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/org/cdkd-action/internal/cfn/cdksupport"
)

// foreignNames maps the input names of other AWS actions and the commands of Terraform, in lower case
// and without separators, to this action's.
var foreignNames = map[string]string{
	"awsregion": "region", "roletoassume": "role-arn", "stackname": "stacks", "cdkstack": "stacks",
	"parameteroverrides": "parameters", "params": "parameters", "cdksubcommand": "command",
	"workingdir": "working-directory", "workdir": "working-directory",
	"plan": "diff", "apply": "deploy", "output": string(StateShow), "outputs": string(StateShow),
}

var separators = strings.NewReplacer("-", "", "_", "", " ", "")

func fold(name string) string { return separators.Replace(strings.ToLower(name)) }

// suggest returns the known name that was probably meant, or "".
func suggest(name string, known []string) (meant string) {
	name = fold(name)
	if slices.Contains(known, foreignNames[name]) {
		return foreignNames[name]
	}
	limit := min(len(name)/3, 2)
	for _, candidate := range known {
		if name == "no"+fold(candidate) {
			return candidate
		}
		if d := levenshtein.ComputeDistance(name, fold(candidate)); d <= limit {
			meant, limit = candidate, d-1
		}
	}
	return meant
}

func inputNames() (names []string) {
	for _, in := range table {
		names = append(names, in.Name)
	}
	return names
}

// flagError adds advice to a flag parsing error: that the flag belongs to the cdk CLI and is
// unsupported, or which flag was probably meant, or else a pointer to --help.
func flagError(c *cobra.Command, err error) error {
	message := fmt.Sprintf("%v; see %s --help", err, c.CommandPath())
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		var names []string
		c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		name := unknown.GetSpecifiedName()
		if _, advice := cdksupport.Of(cdksupport.Flag, c.Name(), strings.TrimPrefix(name, "no-")); advice != "" {
			message = fmt.Sprintf("cdk's --%s is not supported: %s", name, advice)
		} else if meant := suggest(name, names); meant != "" {
			message = fmt.Sprintf("%v; did you mean --%s?", err, meant)
		}
	}
	return &InputError{[]Fault{{Want: message}}}
}
