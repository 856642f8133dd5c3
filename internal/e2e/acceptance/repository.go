package acceptance

import (
	"cmp"
	"embed"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/txtar"
)

//go:embed repositories
var repositories embed.FS

// A Repository has an app that was written to exist once, and the edits with which its owner follows
// the advice of init. The fields are read from the comment of a file in repositories.
type Repository struct {
	Root, Dir string // the checkout, and the app's directory
	Main      string // the app's source file, with the comments "// imports" and "// lines"
	Oldest    bool   // the app uses the oldest supported CDK
	Stacks    string // replaces the example stack in the printed lines; PROPS is that stack's last argument
	Ignored   string // a further line of .gitignore

	Build, Variable, Context, Parameters string // from its own workflow

	Edits     []Edit
	Generated []string // text that the app needs in the workflow or the role's template
	Drained   int      // the number of target groups that need shorter draining

	t testing.TB
}

// An Edit is a change to the app.
type Edit struct {
	Listed       string // the text of init that calls for the edit
	Omit, Extend string // a name to replace with the printed expression
	Leave        string // identifies a line to wrap in the printed condition
	Old, New     string
}

// WriteRepository writes a repository's files to root.
func WriteRepository(t testing.TB, name, root string) *Repository {
	t.Helper()
	text, err := repositories.ReadFile("repositories/" + name + ".txtar")
	check(t, err)
	archive, r := txtar.Parse(text), &Repository{Root: root, t: t}
	check(t, yaml.Unmarshal(archive.Comment, r))
	archive.Files = append(archive.Files, txtar.File{Name: ".gitignore", Data: []byte("cdk.out\ndist\nnode_modules\n" + r.Ignored)})
	files, err := txtar.FS(archive)
	check(t, err)
	check(t, os.CopyFS(root, files))
	r.Dir = filepath.Join(root, r.Dir)
	return r
}

// OldestModules returns a node_modules directory with TypeScript and the oldest supported CDK.
func OldestModules(t testing.TB) string {
	t.Helper()
	project, err := fs.Sub(repositories, "repositories/oldest")
	check(t, err)
	lock, err := fs.ReadFile(project, "package-lock.json")
	check(t, err)
	return filepath.Join(cached(t, lock, func(dir string) {
		check(t, os.CopyFS(dir, project))
		execute(t, dir, os.Environ(), "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
	}), "node_modules")
}

// Find returns the first group of a pattern that must match text.
func (r *Repository) Find(pattern, text string) string {
	r.t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		r.t.Fatalf("found no %s in:\n%s", pattern, text)
	}
	return m[1]
}

// Rewrite edits a file.
func (r *Repository) Rewrite(file string, edit func(text string) string) {
	r.t.Helper()
	text, err := os.ReadFile(file)
	check(r.t, err)
	check(r.t, os.WriteFile(file, []byte(edit(string(text))), 0o644))
}

// EditApp pastes the code that init --previews printed into the app.
func (r *Repository) EditApp(printed string) {
	r.t.Helper()
	r.Rewrite(filepath.Join(r.Dir, r.Main), func(code string) string {
		for _, e := range r.Edits {
			r.Find("("+regexp.QuoteMeta(e.Listed)+")", printed)
			switch old := cmp.Or(e.Omit, e.Extend); {
			case old != "":
				form := `in previews only:\s+(.*)`
				if e.Extend != "" {
					form = `every occurrence:\s+(.*)`
				}
				e.Old, e.New = old, strings.Replace(r.Find(form, printed), "NAME", r.Find(`['"](.*)['"]`, old), 1)
			case e.Leave != "":
				e.Old = r.Find("(.*"+regexp.QuoteMeta(e.Leave)+".*)", code)
				e.New = strings.Replace(r.Find(`(?s)exist more than once.*?\n +(if [^\n]*\{ \.\.\. })`, printed), "...", e.Old, 1)
			}
			code = strings.ReplaceAll(code, e.Old, e.New)
		}
		imports, lines, _ := strings.Cut(r.Find(`(?s)\n\n( {5}(?:import|const) .*?\n {5}}\n)`, printed), "\n\n")
		for line := range strings.Lines(imports) {
			if imported := r.Find(`(?:import|const) (.*? from|.*? =|".*")`, line); !strings.Contains(code, imported) {
				code = strings.Replace(code, "// imports", line+"\n// imports", 1)
			}
		}
		stacks := strings.Replace(r.Stacks, "PROPS", r.Find(`MyStack\(.*, (.*)\)`, lines), 1)
		return strings.Replace(code, "// lines", strings.Replace(lines, r.Find(`(.*MyStack.*)`, lines), stacks, 1), 1)
	})
}

// EditWorkflow fills in the marked places of the workflow that init named, and returns its path.
// value is the value of the app's variable.
func (r *Repository) EditWorkflow(printed, value string) string {
	r.t.Helper()
	r.Find(`(Start from .*\.github/workflows/release\.yml)`, printed)
	file := filepath.Join(r.Root, r.Find(`marked EDIT in\s+(\S+\.yml)`, printed))
	r.Rewrite(file, func(text string) string {
		fill := func(needed, place, with string) {
			if needed != "" {
				text = strings.Replace(text, r.Find(place, text), with, 1)
			}
		}
		fill(r.Variable, `(# env:.*)`, "env: {"+r.Variable+": "+value+"}")
		fill(r.Build, `(# build: COMMAND)`, "build: "+r.Build)
		fill(r.Context, `(# context: KEY=VALUE)`, "context: "+r.Context)
		return strings.Replace(text, "# parameters: Name=value", "parameters: "+r.Parameters, 1)
	})
	return file
}
