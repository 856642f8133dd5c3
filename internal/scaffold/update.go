package scaffold

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// update rewrites the unedited files, writes a new version beside each other one, and prints the next steps.
func (p project) update(root *os.Root, files []generatedFile, out io.Writer) error {
	newEnvironments, obsolete, versions := p.newEnvironments(), p.obsoleteFiles(files), p.stampedTexts()
	bootstrap := p.bootstrapNewAccounts()
	// A new file of environments needs the whole setup, as do workflows that no commit has yet.
	isSetup := p.unstampedDeploy() == "" && (!p.hasFile || !p.isCommitted)
	nextSteps := "update.txt"
	if isSetup {
		nextSteps = p.setupTemplate()
	}
	if isSetup && !p.isCommitted {
		newEnvironments = nil // all are new, and the steps name them
	}
	p.facts = maps.Clone(p.facts)
	p.facts["new-accounts"] = bootstrap != ""
	p.facts["new-environments"], p.facts["obsolete"] = newEnvironments != nil, obsolete != nil
	for _, f := range files {
		existing := p.textOf(f.name)
		_, earlierBody, _ := cutStamp(existing)
		if f.name == p.file("roles") {
			_, body, _ := cutStamp(f.text)
			p.facts["new-roles"] = earlierBody != body || bootstrap != "" // a new account has none yet
		}
		target, text := f.name, withVersions(f.text, versions[f.name]+versions[""])
		report := "Updated " + f.name
		isSynth := f.name == p.file("synth")
		// The check treats any change to the synth workflow as one to the app, so a new stamp is no reason for it.
		_, newBody, _ := cutStamp(text)
		isCurrent := existing == text || (isSynth && earlierBody == newBody)
		switch {
		case !exists(root.FS(), ".", f.name):
			report = "Created " + f.name
		case isCurrent:
			fmt.Fprintf(out, "Skipped %s (up to date)\n", f.name)
			continue
		case isSynth && !isUnedited(existing):
			fmt.Fprintf(out, "Skipped %s (it is edited, or from an earlier release)\n", f.name)
			continue
		case !isUnedited(existing):
			target, p.facts["unmerged"] = f.name+".new", true
			report = "Wrote " + target + " (the existing file is edited, or from an earlier release)"
			if pending := p.textOf(target); pending != "" && !isUnedited(pending) {
				fmt.Fprintf(out, "Skipped %s (it has your edits; move it over the file beside it, and run this command again)\n", target)
				continue
			}
		}
		if err := replace(root, target, text); err != nil {
			return err
		}
		fmt.Fprintln(out, report)
	}
	next, err := p.render(nextSteps)
	fmt.Fprint(out, strings.NewReplacer(
		"[[NewEnvironments]]", strings.Join(newEnvironments, ", "), "[[ObsoleteFiles]]", printable(strings.Join(obsolete, " and ")),
		"[[SynthWarning]]", p.synthWarning()+p.pinWarning(), "[[BootstrapNewAccounts]]", bootstrap,
	).Replace(next))
	return err
}

// replace writes a file so that a failure leaves its earlier text.
func replace(root *os.Root, name, text string) error {
	temporary := name + ".tmp"
	if err := create(root, temporary, text); err != nil {
		return err
	}
	if err := root.Rename(temporary, name); err != nil {
		return errors.Join(err, root.Remove(temporary))
	}
	return nil
}

// stampedTexts returns the files whose versions of actions an update keeps, by name, and all of them under "".
// A file without a stamp may name a release that lacks the inputs of the new workflows.
func (p project) stampedTexts() map[string]string {
	texts := map[string]string{}
	for _, file := range append(p.earlierFiles(), p.file("synth")) {
		if _, body, isStamped := cutStamp(p.textOf(file)); isStamped {
			texts[file] = body
			texts[""] += body
		}
	}
	return texts
}

// obsoleteFiles returns the generated workflows of branches that no environment follows any more.
func (p project) obsoleteFiles(files []generatedFile) (names []string) {
	for _, name := range p.earlierFiles() {
		_, _, isStamped := cutStamp(p.textOf(name))
		isOfBranch := isStamped && strings.HasPrefix(name, ".github/workflows/cdkd-diff-")
		isOurs := isOfBranch || name == p.file("diff") || name == p.file("drift")
		if isOurs && !slices.ContainsFunc(files, func(f generatedFile) bool { return f.name == name }) {
			names = append(names, name)
		}
	}
	return names
}

// synthWarning lists the variables that the synth workflow needs and lacks, or returns "".
func (p project) synthWarning() string {
	text := p.textOf(p.file("synth"))
	var missing []string
	if region := submatches(workflowRegion, text); !slices.Contains(region, p.opt.Region) {
		missing = append(missing, "AWS_REGION: "+p.opt.Region)
	}
	if account := defaultAccountVariable + `: "` + p.accounts()[0] + `"`; !strings.Contains(text, account) {
		missing = append(missing, account)
	}
	for _, name := range p.referencedVariables() {
		if !strings.Contains(text, name+":") {
			missing = append(missing, name+": ${{ vars."+name+" }}")
		}
	}
	if missing == nil {
		return ""
	}
	return "\nWarning: init did not change " + p.file("synth") + ". Set these under its env:\n\n" + indent(strings.Join(missing, "\n"), 5) + "\n"
}

// pinWarning returns a warning if the synth workflow may name a release from before stamps, or else "".
func (p project) pinWarning() string {
	action, _, _ := strings.Cut(synthAction, "@")
	text := p.textOf(p.file("synth"))
	isPinned := strings.Contains(text, action+"@") && !slices.Contains(strings.Fields(text), synthAction)
	if !isPinned || p.unstampedDeploy() == "" {
		return ""
	}
	return "\nWarning: " + p.file("synth") + " pins " + action + ". Pin the current release in every workflow,\n" +
		`because earlier ones reject "deploy" and "stacks" in ` + p.environmentsFile() + ".\n"
}
