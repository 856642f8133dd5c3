package scaffold

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/secret"
)

// This file offers a dynamic reference for each value that the app reads and whose name suggests a secret.
// The offers are comments, because the name may be that of a switch, or of a value that the app does not
// copy into a property. Setting it would then change what is deployed.

// likelySecrets returns the names that suggest a secret and can be part of a secret's name. The AWS SDKs
// read the variables that start with AWS_.
func likelySecrets(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !secret.IsSecretVariableName(name) || strings.HasPrefix(name, "AWS_") || strings.Contains(name, ":")
	})
}

// secretID returns the name in Secrets Manager. Previews get their own, in case they share an account.
func (p project) secretID(name string) string {
	if p.opt.Previews {
		name = "preview/" + name
	}
	return slug(p.Name+"-"+p.Dir) + "/" + name
}

func (p project) secretReference(name string) string {
	return "{{resolve:secretsmanager:" + p.secretID(name) + "}}"
}

// variablesComment returns the place for the variables of the job that synthesizes.
func (p project) variablesComment() string {
	const advice = " # EDIT: the app's variables. A GitHub secret here reaches every branch, so give the app a reference."
	names := likelySecrets(p.unsetVariables())
	if len(names) == 0 {
		return `    # env: { NAME: "${{ vars.NAME }}" }` + advice
	}
	text := "    # env:" + advice
	for _, name := range names {
		text += "\n    #   " + name + `: "` + p.secretReference(name) + `"`
	}
	return text
}

// contextComment returns the lines that show the synth action's input context.
func (p project) contextComment() []string {
	const advice = " # EDIT: one on each line. Commit cdk.context.json if the app uses lookups."
	keys := likelySecrets(p.unsetContext())
	if len(keys) == 0 {
		return []string{"# context: KEY=VALUE" + advice}
	}
	lines := []string{"# context: |" + advice}
	for _, key := range keys {
		lines = append(lines, "#   "+key+"="+p.secretReference(key))
	}
	return lines
}

// createSecrets returns the commands that store the offered secrets, or "" if there are none.
func (p project) createSecrets() string {
	regions := []string{p.opt.Region}
	if p.environments != nil {
		regions = nil
		for _, s := range p.stages {
			regions = append(regions, s.region)
		}
		slices.Sort(regions)
	}
	var commands []string
	for _, region := range slices.Compact(regions) {
		for _, name := range likelySecrets(slices.Concat(p.unsetVariables(), p.unsetContext())) {
			variable := strings.ToUpper(strings.ReplaceAll(slug(name), "-", "_"))
			if slices.Contains(p.reads.variables, name) {
				variable = name
			}
			commands = append(commands, "     aws secretsmanager create-secret --region "+region+" --name "+p.secretID(name)+` --secret-string "$`+variable+`"`)
		}
	}
	return strings.Join(commands, "\n")
}
