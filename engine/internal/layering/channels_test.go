package layering

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// contextKeys lists the types that key a context's values, each with the reason why no parameter can
// carry the value.
var contextKeys = map[string]string{
	"internal/graph.slotKey":       "describes the running task, to any wait inside it",
	"internal/provider.effectKey":  "observes an operation's requests, from the SDK's middleware",
	"internal/retry.classifierKey": "describes the running operation, to any retry inside it",
	"internal/retry.taskKey":       "describes the running task, to any retry inside it",
	"internal/requestlog.resource": "names the running operation, to the SDK's middleware",
	"internal/retry.factorKey":     "lets a test shorten every wait of one run",
}

// loadProduct loads the packages of this module that the programs import.
var loadProduct = sync.OnceValues(func() ([]*packages.Package, error) {
	programs, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedImports | packages.NeedDeps}, module+"cmd/...")
	if err != nil {
		return nil, err
	}
	var paths []string
	for p := range packages.Postorder(programs) {
		if strings.HasPrefix(p.PkgPath, module) {
			paths = append(paths, p.PkgPath)
		}
	}
	mode := packages.NeedName | packages.NeedTypes | packages.NeedSyntax | packages.NeedTypesInfo
	return packages.Load(&packages.Config{Mode: mode}, paths...)
})

func TestEachContextKeyHasAReason(t *testing.T) {
	all, err := loadProduct()
	requireLoaded(t, all, err)
	unused := maps.Clone(contextKeys)
	for _, p := range all {
		for call := range nodesOf[*ast.CallExpr](p.Syntax...) {
			callee, _ := call.Fun.(*ast.SelectorExpr)
			if callee == nil {
				continue
			}
			if f, _ := p.TypesInfo.Uses[callee.Sel].(*types.Func); f == nil || f.FullName() != "context.WithValue" {
				continue
			}
			key := strings.TrimPrefix(p.TypesInfo.TypeOf(call.Args[1]).String(), module)
			delete(unused, key)
			if contextKeys[key] == "" {
				t.Errorf("%s: pass the value of %s in a parameter or a field, or give the reason in contextKeys", p.Fset.Position(call.Pos()), key)
			}
		}
	}
	for key := range unused {
		t.Errorf("remove the unused key %s from contextKeys", key)
	}
}

func TestNoInitAssignsAVariableOfAnotherPackage(t *testing.T) {
	all, err := loadProduct()
	requireLoaded(t, all, err)
	for _, p := range all {
		for function := range nodesOf[*ast.FuncDecl](p.Syntax...) {
			if function.Recv != nil || function.Name.Name != "init" {
				continue
			}
			for assignment := range nodesOf[*ast.AssignStmt](function) {
				if v := foreignVariable(p, assignment); v != nil {
					t.Errorf("%s: init assigns %s.%s; pass it in a parameter or a field", p.Fset.Position(assignment.Pos()), v.Pkg().Name(), v.Name())
				}
			}
		}
	}
}

// foreignVariable returns the variable of another package that a statement assigns, in whole or in part, or nil.
func foreignVariable(p *packages.Package, assignment *ast.AssignStmt) *types.Var {
	if assignment.Tok == token.DEFINE {
		return nil
	}
	for _, target := range assignment.Lhs {
		for target != nil {
			switch e := ast.Unparen(target).(type) {
			case *ast.SelectorExpr:
				if v, ok := p.TypesInfo.Uses[e.Sel].(*types.Var); ok && !v.IsField() {
					return v
				}
				target = e.X
			case *ast.IndexExpr:
				target = e.X
			case *ast.StarExpr:
				target = e.X
			default:
				target = nil
			}
		}
	}
	return nil
}

// nodesOf yields the nodes of one type below the roots.
func nodesOf[N, Root ast.Node](roots ...Root) func(func(N) bool) {
	return func(yield func(N) bool) {
		for _, root := range roots {
			for node := range ast.Preorder(root) {
				if n, ok := node.(N); ok && !yield(n) {
					return
				}
			}
		}
	}
}

// A revert ends by reattaching the resources that its own resource had inline. Their requests have no
// revert mode, which is right as long as their providers read none.
func TestRepairsAfterARevertNeedNoRevertMode(t *testing.T) {
	readers := map[string]string{
		"awssdk/ecsrollouts.go": "AWS::ECS::Service", "awssdk/ecsservices.go": "AWS::ECS::Service",
		"awssdk/lambda.go": "AWS::Lambda::Function", "awssdk/lambdapublish.go": "AWS::Lambda::Function",
		"awssdk/s3lock.go": "AWS::S3::Bucket", "awssdk/secretrollback.go": "AWS::SecretsManager::Secret",
	}
	for _, form := range catalog.InlineForms() {
		if slices.Contains(slices.Collect(maps.Values(readers)), form.Type) {
			t.Errorf("%s is repaired after a revert of %s, and reads the revert mode", form.Type, form.Host)
		}
	}
	all, err := loadProduct()
	requireLoaded(t, all, err)
	found := map[string]bool{}
	for _, p := range all {
		for id, object := range p.TypesInfo.Uses {
			if strings.HasPrefix(p.PkgPath, providers) && id.Name == "Revert" && object.Type().String() == providers+".RevertMode" {
				found[p.Name+"/"+filepath.Base(p.Fset.Position(id.Pos()).Filename)] = true
			}
		}
	}
	if got, want := slices.Sorted(maps.Keys(found)), slices.Sorted(maps.Keys(readers)); !slices.Equal(got, want) {
		t.Errorf("Request.Revert is read in %q, want %q; list each file with its resource type", got, want)
	}
}
