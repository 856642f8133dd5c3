package scaffold

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/partition"
	"github.com/org/cdkd-action/engine/template"
)

// previewSynth holds the cdk synth arguments for a pull request's preview Stage. Without the
// disableCloudWatchRole feature flag, each REST API in a preview would replace API Gateway's
// logging role for the whole region, and destroying the preview would delete that role.
const previewSynth = `"$PREVIEW/**" --exclusively --context "preview=$PREVIEW" --context @aws-cdk/aws-apigateway:disableCloudWatchRole=true`

// previewName returns the part of a preview Stage's name before the pull request number, such as
// "PreviewApi2" for an app in the directory api-2. It must contain no hyphen. With "PreviewApi-2",
// the sweep command of an app in the directory api could mistake this app's stacks for its own pull
// request 2, and destroy them.
func (p project) previewName() string {
	name := "Preview"
	for _, word := range strings.Fields(strings.ReplaceAll(slug(p.Dir), "-", " ")) {
		name += strings.ToUpper(word[:1]) + word[1:]
	}
	return name
}

// fillPreview fills in the placeholders that only the templates for previews have.
func (p project) fillPreview(text string) string {
	code := "preview-typescript.txt"
	if strings.Contains(p.toolchain.Setup.Action, "python") {
		code = "preview-python.txt"
	}
	role := p.prefixFor("-preview") + "-preview"
	return strings.NewReplacer(
		"[[PreviewName]]", p.previewName(), "[[PreviewEnvironment]]", slug("preview-"+p.Dir),
		"[[PreviewRole]]", role, "[[PreviewRoleFile]]", p.file("preview-role"),
		"[[PreviewRoleArn]]", fmt.Sprintf("arn:%s:iam::%s:role/%s", partition.Of(p.opt.Region), p.accounts()[0], role),
		"[[PreviewCode]]", "[[Include "+code+"]]\n",
	).Replace(text)
}

// previewsDeployElsewhere reports whether the existing previews workflow deploys to a different
// account or region than init was given, or cannot be read.
func (p project) previewsDeployElsewhere(root *os.Root) bool {
	text, err := root.ReadFile(p.file("previews"))
	return err != nil || !strings.Contains(string(text), p.accounts()[0]) || !strings.Contains(string(text), p.opt.Region)
}

// warnOfNeighbors returns warnings about the app's other stacks that a pull request's preview could
// affect, such as stacks in the same account.
func (p project) warnOfNeighbors(app *assembly.Assembly) (text string) {
	if app == nil {
		return "\nTo see which of the app's stacks are in that account, run cdk synth and then this command again.\n"
	}
	warn := func(message string, applies func(*assembly.Stack) bool) {
		var names []string
		for _, s := range app.Stacks {
			if applies(s) && !strings.HasPrefix(s.DisplayName, p.previewName()+"-") {
				names = append(names, s.DisplayName)
			}
		}
		if names != nil {
			text += "\nWarning: " + message + ":\n  " + strings.Join(names, "\n  ") + "\n"
		}
	}
	warn("any branch could change or delete these stacks, which are in the same account",
		func(s *assembly.Stack) bool { return s.AccountID == p.accounts()[0] })
	warn("these stacks name no account. If they are in this one, any branch could change or delete them",
		func(s *assembly.Stack) bool { return s.AccountID == "" })
	warn("these stacks set API Gateway's logging role for the whole region. A preview must not have\ncloudWatchRole: true, or closing it stops the logs of other APIs", setsLoggingRole)
	return text
}

func setsLoggingRole(s *assembly.Stack) bool {
	return s.Template != nil && slices.ContainsFunc(s.Template.Resources, func(r *template.Resource) bool { return r.Type == "AWS::ApiGateway::Account" })
}
