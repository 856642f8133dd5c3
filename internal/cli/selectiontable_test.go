package cli

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

var updateSelections = flag.Bool("update", false, "rewrite testdata/selections.txt")

const (
	sharedRegion = "dev=Api~Api-dev prod=Api,DevPortal"
	twoRegions   = "dev=Api prod@eu-west-1=Api"
	twoStages    = "Dev=Api Prod=Api~Api"
)

// The table has the stacks that each command reads and writes, for each way to select them. Commands with
// the same effect share a row.
func TestTableOfSelections(t *testing.T) {
	tier.Require(t, tier.Integration)
	golden, err := filepath.Abs("testdata/selections.txt")
	if err != nil {
		t.Fatal(err)
	}
	byName := []string{"Api context=env=dev stack-region=us-east-1", "Api allowed-stacks=dev/**", "DevPortal allowed-stacks=prod/**"}
	w, table := newSelectionWorld(t), &selectionTable{t: t}
	for _, tt := range []struct {
		deployed, declared string
		unrecorded         bool
		selections         []string
		workflows          bool
	}{
		{deployed: sharedRegion, workflows: true, selections: append([]string{
			"", "all=true", "Api", "dev/Api", "prod/**", "*/Api", "dev/DevPortal", "context=env=dev", "Api context=env=dev", "prod/Api context=env=dev",
			"Api stack-region=us-east-1", "allowed-stacks=dev/**", "prod/Api allowed-stacks=dev/**", "Api app=cdk.out allowed-stacks=dev/**",
		}, byName...)},
		{deployed: sharedRegion, unrecorded: true, workflows: true, selections: append([]string{"dev/DevPortal"}, byName...)},
		{deployed: twoRegions, selections: []string{"Api", "prod/Api", "Api context=env=dev stack-region=eu-west-1", "Api allowed-stacks=prod/**"}},
		{deployed: twoRegions, declared: "dev@eu-west-1=Api prod=Api", selections: []string{"dev/Api app=cdk.out"}},
		{deployed: "prod=Api~Api-prod", declared: "qa:prod=Api~Api-prod prod=Api~Api-prod", selections: []string{"qa/**"}},
		{deployed: "prod=Api~Api-prod", declared: "qa:prod=Api~Api-prod prod=Api~Api-prod", unrecorded: true, selections: []string{"qa/**"}},
		{deployed: sharedRegion, declared: "dev=Api~Api-dev production=Api", selections: []string{"production/Api", "Api allowed-stacks=production/**"}},
		{deployed: sharedRegion, declared: "dev=Api~Api-dev", selections: []string{"dev/DevPortal", "Api stack-region=us-east-1", "Api allowed-stacks=dev/**"}},
		{deployed: twoStages, selections: []string{"Api", "Prod/Api", "Api allowed-stacks=*,!Prod-*", "Prod/Api allowed-stacks=Dev/**"}},
	} {
		clear(w.objects)
		w.deploy(tt.deployed)
		w.propose(cmp.Or(tt.declared, tt.deployed))
		if tt.unrecorded {
			w.forgetOwners()
		}
		fmt.Fprintf(&table.text, "\n# deployed: %s; declared: %s; recorded: %t\n", tt.deployed, cmp.Or(tt.declared, "the same"), !tt.unrecorded)
		for _, words := range tt.selections {
			for _, command := range commandsOnStacks() {
				if c, ok := callOf(command, words, ""); ok && command != string(ci.Sweep) {
					table.add(command, w.try(c))
				}
			}
			table.flush(cmp.Or(words, "nothing"))
		}
		if !tt.workflows {
			continue
		}
		for _, form := range [][2]string{{"dev", "Api"}, {"prod", "DevPortal"}} {
			for _, command := range w.manualCommands() {
				table.add(command, w.try(w.manual(form[0], command, form[1])))
			}
			table.flush("the manual workflow for " + form[0] + ", with " + form[1])
		}
		table.add("check", w.try(w.check()))
		table.add("deploy", w.try(w.merge("dev")))
		table.add("drift", w.try(w.job("drift", "drift", "schedule", nil)))
		table.add("verify-commit", w.try(w.job("manual", "verify-commit", "workflow_dispatch", map[string]string{"environment": "dev", "commit": merged})))
		table.flush("the other jobs")
	}
	if *updateSelections {
		w.must(os.WriteFile(golden, []byte(table.text.String()), 0o644))
	}
	want, err := os.ReadFile(golden)
	w.must(err)
	if diff := gocmp.Diff(string(want), table.text.String()); diff != "" {
		t.Errorf("review each changed row, and then run with -update (-want +got):\n%s", diff)
	}
}

// A selectionTable collects the effects of one selection at a time.
type selectionTable struct {
	t        *testing.T
	text     strings.Builder
	effects  []string
	commands map[string][]string // by effect
}

var (
	errorPage   = regexp.MustCompile(`docs/errors/([\w-]+)\.md`)
	listedStack = regexp.MustCompile(`(?m)^(Api|Api-\w+|Dev-Api|DevPortal) `)
)

func (s *selectionTable) add(command string, e effect) {
	if testing.Verbose() {
		s.t.Logf("%s:\n%s", command, e.log)
	}
	text := fmt.Sprint("exit ", e.code)
	if m := errorPage.FindStringSubmatch(e.log); m != nil && e.code != 0 {
		text += " " + m[1]
	}
	var listed []string
	if command == string(ci.StateList) {
		for _, m := range listedStack.FindAllStringSubmatch(e.log, -1) {
			listed = append(listed, m[1])
		}
	}
	onlyRead := slices.DeleteFunc(e.read, func(stack string) bool { return slices.Contains(e.written, stack) })
	for i, names := range [][]string{e.synthesized, onlyRead, e.written, listed} {
		if len(names) > 0 {
			text += ", " + []string{"synthesizes", "reads", "writes", "lists"}[i] + " " + strings.ReplaceAll(strings.Join(names, " "), "/us-east-1", "")
		}
	}
	if s.effects == nil {
		s.commands = map[string][]string{}
	}
	if s.commands[text] == nil {
		s.effects = append(s.effects, text)
	}
	s.commands[text] = append(s.commands[text], command)
}

func (s *selectionTable) flush(selection string) {
	fmt.Fprintf(&s.text, "\n%s\n", selection)
	for _, text := range slices.Sorted(slices.Values(s.effects)) {
		fmt.Fprintf(&s.text, "  %s: %s\n", text, strings.Join(s.commands[text], ", "))
	}
	s.effects = nil
}
