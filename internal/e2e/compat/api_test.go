package compat

import (
	"bytes"
	"compress/gzip"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

const module = "github.com/org/cdkd-action"

// TestGoAPIStaysCompatible uses apidiff to compare the public packages with the API that was
// recorded for the last release. That release passed this test, so its API contains the earlier ones.
func TestGoAPIStaysCompatible(t *testing.T) {
	t.Parallel()
	files := token.NewFileSet()
	current := publicPackages(t, files)
	forReleases(t, releases[len(releases)-1], func(t *testing.T, r release) { compareAPI(t, r, files, current) })
}

func compareAPI(t *testing.T, with release, files *token.FileSet, current []*types.Package) {
	data := with.baseline(t, "api.gz", func() []byte {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		check(t, gcexportdata.WriteBundle(w, files, current))
		check(t, w.Close())
		return b.Bytes()
	})
	r, err := gzip.NewReader(bytes.NewReader(data))
	check(t, err)
	released, err := gcexportdata.ReadBundle(r, token.NewFileSet(), map[string]*types.Package{})
	check(t, err)

	for _, message := range incompatibilities(released, current) {
		// OutputNameRule is documentation, so its text may change.
		if !strings.HasPrefix(message, "./ci.OutputNameRule: value changed") {
			t.Error(message)
		}
	}
}

func incompatibilities(released, current []*types.Package) (messages []string) {
	for _, p := range slices.Concat(released, current) {
		adoptInternalTypes(p)
	}
	report := apidiff.ModuleChanges(&apidiff.Module{Path: module, Packages: released}, &apidiff.Module{Path: module, Packages: current})
	for _, c := range report.Changes {
		if !c.Compatible {
			messages = append(messages, c.Message)
		}
	}
	return messages
}

// adoptInternalTypes makes each internal type that p exports through an alias look as if p declared
// it, since users know the type only by the alias. Without this, apidiff reports moving a type to
// an internal package as a breaking change, and does not compare the type's fields and methods.
func adoptInternalTypes(p *types.Package) {
	for _, name := range p.Scope().Names() {
		alias, ok := p.Scope().Lookup(name).(*types.TypeName)
		if !ok || !alias.IsAlias() || !alias.Exported() {
			continue
		}
		named, ok := types.Unalias(alias.Type()).(*types.Named)
		if ok && named.Obj().Pkg() != nil && isInternal(named.Obj().Pkg().Path()) {
			*named.Obj() = *types.NewTypeName(alias.Pos(), p, name, named)
		}
	}
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

func TestAPICheckDetectsBreakingChangesBehindTypeAliases(t *testing.T) {
	const original = `type T struct{ A int }; func (*T) M() {}`
	for _, tt := range []struct {
		name, moved string
		breaks      bool
	}{
		{"unchanged", original, false},
		{"field removed", `type T struct{}; func (*T) M() {}`, true},
		{"method removed", `type T struct{ A int }`, true},
		{"no longer comparable", `type T struct{ A int; b []int }; func (*T) M() {}`, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			released := compile(t, "/api", original, nil)
			impl := compile(t, "/internal/impl", tt.moved, nil)
			current := compile(t, "/api", `import impl "`+impl.Path()+`"; type T = impl.T`, impl)
			if got := incompatibilities([]*types.Package{released}, []*types.Package{current}); (got != nil) != tt.breaks {
				t.Errorf("incompatibilities: %q; want any: %t", got, tt.breaks)
			}
		})
	}
}

type soleImport struct{ pkg *types.Package }

func (i soleImport) Import(string) (*types.Package, error) { return i.pkg, nil }

func compile(t *testing.T, path, source string, imported *types.Package) *types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", "package p; "+source, 0)
	check(t, err)
	p, err := (&types.Config{Importer: soleImport{imported}}).Check(module+path, files, []*ast.File{file}, nil)
	check(t, err)
	return p
}

func publicPackages(t *testing.T, files *token.FileSet) (public []*types.Package) {
	t.Helper()
	all, err := packages.Load(&packages.Config{Mode: packages.NeedName, Dir: "../../.."}, "./...")
	check(t, err)
	var paths []string
	for _, p := range all {
		if p.Name != "main" && !isInternal(p.PkgPath) {
			paths = append(paths, p.PkgPath)
		}
	}
	config := &packages.Config{Mode: packages.NeedName | packages.NeedTypes, Fset: files}
	if *record != "" {
		// Keep local paths out of the recorded API, which includes source file names.
		config.BuildFlags = []string{"-trimpath"}
	}
	loaded, err := packages.Load(config, paths...)
	check(t, err)
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			t.Fatal(p.Errors)
		}
		public = append(public, p.Types)
	}
	return public
}
