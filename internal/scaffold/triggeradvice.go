package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file names the edits that give the environments the triggers of the repository's own workflows. It
// guesses from names which environment a workflow deploys, so it only advises.

func (p project) triggerNotes() string {
	workflows := p.cdkTriggers()
	text := p.heldBackNote() + p.branchNote(workflows)
	for _, w := range workflows {
		text += p.releaseNote(w)
	}
	return text
}

// heldBackNote says why the sole entry of a new file is manual, if avoidsMerges is the reason.
func (p project) heldBackNote() string {
	isHeldBack := !p.hasFile && len(p.entries) == 1 && p.stages[0].isManual
	if !isHeldBack || !p.avoidsMerges() {
		return ""
	}
	return "\nNo merge deploys " + describe(p.stages) + ", because no workflow runs cdk deploy on a merge into " + p.Branch + ".\n" +
		`To deploy each merge, set "deploy": "push" in ` + p.environmentsFile() + ", and run init --update.\n"
}

// mentionedIn returns the environments whose names, or other words for them, are in a text.
func (p project) mentionedIn(text string) []stage {
	words := wordsOf(text)
	return slices.DeleteFunc(slices.Clone(p.stages), func(s stage) bool {
		meaning := environmentWords[slug(s.target)]
		hasSynonym := meaning != "" && slices.ContainsFunc(words, func(word string) bool { return environmentWords[word] == meaning })
		hasName := strings.Contains("-"+strings.Join(words, "-")+"-", "-"+strings.Join(wordsOf(s.target), "-")+"-")
		return !hasSynonym && !hasName
	})
}

// deployedBy returns the environments that a workflow seems to deploy. It returns none if it has several
// triggers, which may each deploy another.
func (p project) deployedBy(w cdkWorkflow) []stage {
	hasBothKinds := len(w.branches) > 0 && w.releases()
	if len(w.branches) > 1 || hasBothKinds {
		return nil
	}
	if named := p.mentionedIn(w.title); len(named) > 0 {
		return named
	}
	return p.mentionedIn(w.details)
}

// deployedFrom returns the environments that a workflow seems to deploy from one of the repository's branches that deploy.
func (p project) deployedFrom(w cdkWorkflow, branch string, branches []string) []stage {
	if len(p.stages) == 1 && len(branches) == 1 {
		return p.stages
	}
	if named := p.deployedBy(w); len(named) > 0 {
		return named
	}
	switch branch {
	case "main", "master":
		takesProduction := func(other cdkWorkflow) bool {
			environment, _ := cutEnvironment(other.title)
			return other.releases() || (other.file != w.file && environment == "prod")
		}
		if slices.ContainsFunc(p.cdkTriggers(), takesProduction) {
			return nil
		}
		return p.mentionedIn("prod")
	case "develop":
		return p.mentionedIn("develop dev")
	}
	return p.mentionedIn(branch)
}

// branchNote names the edits that make each environment follow its earlier branch. It returns "" if none is
// needed, or if only the default branch deployed.
func (p project) branchNote(workflows []cdkWorkflow) string {
	var branches []string
	for _, w := range workflows {
		branches = append(branches, w.branches...)
	}
	slices.Sort(branches)
	branches = slices.Compact(branches)
	if slices.Equal(branches, []string{p.Branch}) {
		return ""
	}
	var text string
	for _, w := range workflows {
		for _, branch := range w.branches {
			if edits := p.editsFor(p.deployedFrom(w, branch, branches), branch); edits != "" {
				text += printable(w.file) + " runs cdk deploy on each push to " + branch + ".\n" + edits
			}
		}
	}
	if text == "" {
		return ""
	}
	text = "\n" + text + "Make these edits in " + p.environmentsFile() + ", and run init --update before the steps below.\n"
	if len(branches) > 1 {
		text += "Each branch needs its own AWS account.\n"
	}
	return text
}

// editsFor returns a line for each of the environments that does not deploy on each push to a branch.
func (p project) editsFor(stages []stage, branch string) (lines string) {
	if len(stages) == 0 && branch != p.Branch && !slices.Contains(branchesOf(p.stages), branch) {
		if len(p.stages) == 1 { // another branch needs the sole entry
			return fmt.Sprintf("  To keep that, add an entry for what it deploys, with \"branch\": %q.\n", branch)
		}
		return fmt.Sprintf("  To keep that, set \"branch\": %q and \"deploy\": \"push\" in the entry that it deploys.\n", branch)
	}
	for _, s := range stages {
		var members []string
		if s.branch != branch {
			members = append(members, fmt.Sprintf(`"branch": %q`, branch))
		}
		if s.isManual {
			members = append(members, `"deploy": "push"`)
		}
		if members != nil {
			lines += fmt.Sprintf("  If that deploys %s, set %s in its entry.\n", describe([]stage{s}), strings.Join(members, " and "))
		}
	}
	return lines
}

// releasedBy returns the environment that a workflow seems to deploy from a tag or a release.
func (p project) releasedBy(w cdkWorkflow) stage {
	manual := slices.DeleteFunc(slices.Clone(p.stages), func(s stage) bool { return !s.isManual })
	inRisingLikelihood := slices.Concat(p.stages, manual, p.mentionedIn("prod"), p.deployedBy(w))
	return inRisingLikelihood[len(inRisingLikelihood)-1]
}

// releaseNote prints the workflow that replaces one for tags or releases. It returns "" if w is none, or if the
// repository has the replacement.
func (p project) releaseNote(w cdkWorkflow) string {
	if !w.releases() {
		return ""
	}
	s := p.releasedBy(w)
	command := p.manualCommand(s)
	if len(p.otherWorkflows(regexp.MustCompile(regexp.QuoteMeta(command+" ")))) > 0 {
		return ""
	}
	// One release would start both triggers, and so deploy twice.
	event, trigger, condition := "a tag", "push: { tags: "+quotedList(w.tags)+" }", "    if: ${{ !github.event.deleted }}\n"
	if len(w.tags) == 0 {
		event, trigger, condition = "a release", "release: { types: "+quotedList(w.releaseTypes)+" }", ""
	}
	workflow := "name: CDK release " + s.id + "\non:\n  " + trigger + "\npermissions: { actions: write, contents: read }\n" +
		"jobs:\n  release:\n" + condition + "    runs-on: ubuntu-latest\n    steps:\n" +
		"      - run: " + command + ` -f command="deploy --yes --commit $GITHUB_SHA"` + "\n" +
		`        env: { GH_TOKEN: "${{ github.token }}", GH_REPO: "${{ github.repository }}" }` + "\n"
	text := "\n" + printable(w.file) + " runs cdk deploy for " + event + ". If that deploys " + describe([]stage{s}) + ",\n"
	if !s.isManual {
		text += `set "deploy": "manual" in its entry in ` + p.environmentsFile() + ", run init --update, and\n"
	}
	return text + "add this workflow as " + p.file("release-"+s.target) + ". The tagged commit must be merged into " + s.branch + ".\n\n" + indent(workflow, 5)
}

func quotedList(items []string) string {
	var quoted []string
	for _, item := range items {
		quoted = append(quoted, strconv.Quote(item))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
