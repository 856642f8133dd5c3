package compat

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/ci"
)

func TestCommandsAndFlagsStayCompatible(t *testing.T) {
	s := surface{}
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		name := c.CommandPath()
		addFlag := func(f *pflag.Flag) {
			value := ""
			if f.NoOptDefVal == "" {
				value = " VALUE"
			}
			s.add(name, "--"+f.Name+value)
			if f.Shorthand != "" {
				s.add(name, "-"+f.Shorthand+" for --"+f.Name)
			}
		}
		c.LocalFlags().VisitAll(addFlag)
		c.InheritedFlags().VisitAll(addFlag)
		for _, sub := range c.Commands() {
			s.add(name, sub.Name())
			s.add(name, sub.Aliases...)
			visit(sub)
		}
	}
	terminal := ci.New(nil, io.Discard, io.Discard)
	defer terminal.Close()
	visit(ci.Program{Surface: terminal}.Command())
	s.wantSuperset(t, firstRelease, "commands.txt")
}

type actionFile struct {
	Inputs, Outputs map[string]struct {
		Default  string
		Required bool
	}
}

func readAction(t *testing.T, file string) (action actionFile) {
	text, err := os.ReadFile(file)
	check(t, err)
	check(t, yaml.Unmarshal(text, &action))
	return action
}

func TestInputsAndOutputsStayCompatible(t *testing.T) {
	action := readAction(t, "../../../action.yml")
	s := surface{}
	for name := range action.Outputs {
		s.add("outputs", name)
	}
	for _, in := range ci.Table() {
		subject := "input " + in.Name
		if declared, ok := action.Inputs[in.Name]; ok && !declared.Required {
			s.add(subject, fmt.Sprintf("optional, default %q", cmp.Or(declared.Default, in.Default)))
		}
		for _, value := range in.Allowed {
			s.add(subject, "accepts "+value)
		}
	}
	s.wantSuperset(t, firstRelease, "action.txt")
}

func TestOtherActionsStayCompatible(t *testing.T) {
	forReleases(t, secondRelease, func(t *testing.T, r release) {
		s := surface{}
		dirs := []string{"setup", "slim"}
		if slices.Contains(releasesSince(eighthRelease), r) {
			dirs = append(dirs, "synth", "assembly")
		}
		for _, dir := range dirs {
			action := readAction(t, "../../../"+dir+"/action.yml")
			for name, in := range action.Inputs {
				s.add(dir, fmt.Sprintf("input %s, required %t, default %q", name, in.Required, in.Default))
				// If slim/action.yml declares no default for an input, the program's built-in
				// default applies, so that value counts as the default too.
				for _, own := range ci.Table() {
					if dir == "slim" && own.Name == name && in.Default == "" {
						s.add(dir, fmt.Sprintf("input %s, required %t, default %q", name, in.Required, own.Default))
					}
				}
			}
			for name := range action.Outputs {
				s.add(dir, "output "+name)
			}
		}
		s.compare(t, r, "other-actions.txt")
	})
}
