package engine

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// undecided lists the error types that have no documentation page of their own, with the reason.
var undecided = map[string]string{
	"run.ResourcesError": "each resource has its own", "run.NestedError": "what failed in it has",
	"run.InterruptedError": "it is told before any other, as what stopped the run", "retry.InterruptedError": "so is it",
	"provider.PreflightError": "what it lists has", "provider.PartialError": "what failed afterwards has", "provider.SettlingError": "it is let go, and no failure",
	"cloudcontrol.FailedError": "it goes by AWS's code", "cloudcontrol.OpenError": "it is let go, and no failure",
	"planner.UnreadError": "it goes by AWS's code", "records.IllegibleError": "the record that it wraps has", "cloud.NotReadableError": "drift and refresh have a page of their own for what is not read",
	"value.SyntaxError": "whatever was read has", "child.ExitError": "whatever ran it has",
	"lookup.NotFoundError": "synth.LookupError has", "lookup.UnknownError": "synth.LookupError has",
	"template.ExportError":    "it is a warning",
	"ownership.UnseenError":   "what it wraps has one",
	"run.RemedyError":         "the wrapped error has one",
	"run.SkipError":           "it is reported as an unaddressed resource",
	"ownership.UnprovenError": "it is reported as an unresolved operation or an unaddressed resource",
}

// Every error type must have a documentation page, or a listed reason why it has none.
func TestEveryErrorTypeHasAPageOrAnExemption(t *testing.T) {
	table, err := os.ReadFile("kinds.go")
	if err != nil {
		t.Fatal(err)
	}
	there := map[string]bool{}
	err = filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			return err
		}
		for _, decl := range f.Decls {
			method, ok := decl.(*ast.FuncDecl)
			if !ok || method.Recv == nil || method.Name.Name != "Error" {
				continue
			}
			pointer, ok := method.Recv.List[0].Type.(*ast.StarExpr)
			if !ok {
				continue
			}
			name := pointer.X.(*ast.Ident).Name
			if !ast.IsExported(name) {
				continue
			}
			name = f.Name.Name + "." + name
			there[name] = true
			if decided := strings.Contains(string(table), "run.Is[*"+name+"]") && !strings.Contains(string(table), `{"", result.ReasonTemplate, run.Is[*`+name+`]}`) &&
				!strings.Contains(string(table), `{"", result.ReasonResource, run.Is[*`+name+`]}`); decided == (undecided[name] != "") {
				t.Errorf("%s (%s): has a page in docs/errors: %t; want either a page in kinds.go or an exemption here", name, path, decided)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for name := range undecided {
		if !there[name] {
			t.Errorf("the exempted type %s does not exist", name)
		}
	}
}
