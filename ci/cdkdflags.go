package ci

import (
	"errors"
	"os"

	"github.com/spf13/pflag"
)

// addCdkdFlags adds flags for compatibility with the cdkd CLI.
func addCdkdFlags(flags *pflag.FlagSet, g given, c Command) {
	if flags.Lookup("wait") != nil {
		for _, wait := range [][2]string{{"no-wait", "none"}, {"full-wait", "full"}} {
			flags.BoolFunc(wait[0], "Same as --wait="+wait[1], func(string) error {
				if len(g["wait"]) > 0 {
					return errors.New("set only one of --wait, --no-wait and --full-wait")
				}
				return flags.Set("wait", wait[1])
			})
		}
	}
	if flags.Lookup("region") != nil {
		flags.Func("profile", "AWS profile `name`", func(name string) error {
			if os.Getenv("AWS_ACCESS_KEY_ID") != "" {
				return errors.New("AWS_ACCESS_KEY_ID is set and would override the profile; unset it")
			}
			g["profile"] = []string{name}
			// Use the environment, so that the CDK app's process inherits the profile.
			return os.Setenv("AWS_PROFILE", name)
		})
		setSection(flags, "profile", sectionOf(flags.Lookup("region")))
	}
	switch c.Name {
	case Destroy:
		flags.BoolFuncP("force", "f", "Same as --yes", func(v string) error { return flags.Set("yes", v) })
	case Init:
		flags.Func("stacks", "Stack `patterns` of one deploy job, such as 'Dev/**' or Api,Data; repeat in deployment order", func(pattern string) error {
			g["stacks"] = append(g["stacks"], pattern)
			return nil
		})
	}
}
