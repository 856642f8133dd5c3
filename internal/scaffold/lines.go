package scaffold

import (
	"encoding/json"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/internal/advice"
)

// A syntax is the code that init prints for the apps of one language.
type syntax struct {
	file            string // in templates/lines
	omitName        string // omits a name in previews
	ownName         string // gives each preview a name of its own
	leaveOut        string // skips a construct in previews
	unlessPreview   string // is false in previews only
	outsidePreviews string // like leaveOut, for code beside the App
	untested        bool   // no test runs this code
}

var (
	typeScript = syntax{
		file:            "typescript.txt",
		unlessPreview:   `!this.node.tryGetContext('preview')`,
		omitName:        advice.ConditionalName,
		ownName:         "'NAME' + (this.node.tryGetContext('preview') ?? '').toLowerCase()",
		leaveOut:        "if (!this.node.tryGetContext('preview')) { ... }",
		outsidePreviews: "if (!app.node.tryGetContext('preview')) { ... }",
	}
	golang = syntax{
		file:            "go.txt",
		unlessPreview:   `jsii.Bool(stack.Node().TryGetContext(jsii.String("preview")) == nil)`,
		omitName:        `name := jsii.String("NAME"); if stack.Node().TryGetContext(jsii.String("preview")) != nil { name = nil }`,
		ownName:         `suffix, _ := stack.Node().TryGetContext(jsii.String("preview")).(string); name := jsii.String("NAME" + strings.ToLower(suffix))`,
		leaveOut:        `if stack.Node().TryGetContext(jsii.String("preview")) == nil { ... }`,
		outsidePreviews: `if app.Node().TryGetContext(jsii.String("preview")) == nil { ... }`,
	}
	python = syntax{
		file:            "python.txt",
		unlessPreview:   `not self.node.try_get_context("preview")`,
		omitName:        `None if self.node.try_get_context("preview") else "NAME"`,
		ownName:         `"NAME" + (self.node.try_get_context("preview") or "").lower()`,
		leaveOut:        `if not self.node.try_get_context("preview"): ...`,
		outsidePreviews: `if not app.node.try_get_context("preview"): ...`,
		untested:        true,
	}
	java = syntax{
		file:            "java.txt",
		unlessPreview:   `getNode().tryGetContext("preview") == null`,
		omitName:        `getNode().tryGetContext("preview") != null ? null : "NAME"`,
		ownName:         `"NAME" + java.util.Objects.toString(getNode().tryGetContext("preview"), "").toLowerCase()`,
		leaveOut:        `if (getNode().tryGetContext("preview") == null) { ... }`,
		outsidePreviews: `if (app.getNode().tryGetContext("preview") == null) { ... }`,
		untested:        true,
	}
	cSharp = syntax{
		file:            "csharp.txt",
		unlessPreview:   `Node.TryGetContext("preview") == null`,
		omitName:        `Node.TryGetContext("preview") != null ? null : "NAME"`,
		ownName:         `"NAME" + (Node.TryGetContext("preview") as string)?.ToLower()`,
		leaveOut:        `if (Node.TryGetContext("preview") == null) { ... }`,
		outsidePreviews: `if (app.Node.TryGetContext("preview") == null) { ... }`,
		untested:        true,
	}
)

var (
	javaScriptFile = regexp.MustCompile(`\.js\b`)
	nonEmptyLine   = regexp.MustCompile(`(?m)^.`)
)

// usesRequire reports whether the app is written in CommonJS, which has no import statement.
func usesRequire(repo fs.FS, dir, app string) bool {
	var manifest struct{ Type string }
	text, _ := fs.ReadFile(repo, path.Join(dir, "package.json"))
	_ = json.Unmarshal(text, &manifest) // without a readable manifest, the type is CommonJS
	commonJS := strings.Contains(app, ".cjs") || (javaScriptFile.MatchString(app) && manifest.Type != "module")
	return commonJS && !exists(repo, dir, "tsconfig.json")
}

func indent(text string, depth int) string {
	return nonEmptyLine.ReplaceAllString(text, strings.Repeat(" ", depth)+"$0")
}
