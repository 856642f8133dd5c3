package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/org/cdkd-action/ci"
)

// checkFlagValues rejects a flag that the parser would take as the value of the previous one,
// such as --dry-run after --force-stateful-recreation.
func checkFlagValues(root *cobra.Command, args []string) error {
	command, args, err := root.Find(args)
	if err != nil {
		return err
	}
	command.InitDefaultHelpFlag()
	for i := 0; i+1 < len(args) && args[i] != "--"; i++ {
		flag, needsValue := lookUpFlag(command.Flags(), args[i])
		if !needsValue {
			continue
		}
		i++
		next, _ := lookUpFlag(command.Flags(), args[i])
		// Users may mistake --force-stateful-recreation for a boolean flag. It takes logical IDs,
		// which never start with a hyphen, so reject even an unknown flag after it.
		mistyped := flag.Name == "force-stateful-recreation" && strings.HasPrefix(args[i], "-")
		if next != nil || mistyped {
			return &ci.InputError{Faults: []ci.Fault{{Want: fmt.Sprintf(
				"--%s needs a value, but is followed by another flag; write --%[1]s=VALUE, and see %s --help", flag.Name, command.CommandPath())}}}
		}
	}
	return nil
}

// lookUpFlag returns the last flag that an argument sets, or nil, and whether the next argument is its value.
func lookUpFlag(flags *pflag.FlagSet, arg string) (flag *pflag.Flag, needsValue bool) {
	name, _, hasValue := strings.Cut(arg, "=")
	if long, ok := strings.CutPrefix(name, "--"); ok {
		flag = flags.Lookup(long)
	} else if letters, ok := strings.CutPrefix(name, "-"); ok {
		for letters != "" {
			if flag, letters = flags.ShorthandLookup(letters[:1]), letters[1:]; flag == nil || flag.NoOptDefVal == "" {
				break
			}
		}
		hasValue = hasValue || letters != ""
	}
	return flag, flag != nil && flag.NoOptDefVal == "" && !hasValue
}
