package layering

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// longConditions holds the highest allowed number of conditions with at least so many terms.
var longConditions = map[int]int{4: 598, 6: 7}

const (
	headerFix = "put the statement on its own line:\n\ts.takeBack(ctx)\n\tif s.Await {"
	mixFix    = "put parentheses around && inside ||:\n\ta || (b && c)"
	termsFix  = "name a part, or return early:\n\trejected := !run.Cancelled(err) && !provider.Ambiguous(err)\n\treturn isAttachment && rejected && first"
)

// A finding is a line that holds more than one thought.
type finding struct {
	place, line string
	fix         string // "" for a condition, which only counts toward longConditions
	terms       int
}

func (f finding) String() string { return f.place + ": " + f.line }

func TestEachLineHoldsOneThought(t *testing.T) {
	found := findInSource(t)
	for _, f := range found {
		if f.fix != "" {
			t.Errorf("%s\n%s", f, f.fix)
		}
	}
	for terms, ceiling := range longConditions {
		long := slices.DeleteFunc(slices.Clone(found), func(f finding) bool { return f.terms < terms })
		if len(long) <= ceiling {
			continue
		}
		t.Errorf("%d conditions have %d or more terms, want at most %d. Run with -v to list them, and look for the files that you changed.\n%s",
			len(long), terms, ceiling, termsFix)
		if testing.Verbose() {
			for _, f := range long {
				t.Log(f)
			}
		}
	}
}

func TestLinesWithSeveralThoughtsAreRecognized(t *testing.T) {
	for statement, want := range map[string]finding{
		"if f(); a {}":                       {fix: headerFix},
		"if a {} else if n++; n > 1 {}":      {fix: headerFix},
		"switch f(); {}":                     {fix: headerFix},
		"switch f(); v.(type) {}":            {fix: headerFix},
		"if s.a = f(); s.b {}":               {fix: headerFix},
		"switch a = f(); { case b: }":        {fix: headerFix},
		"if s.a = f(); s.a.b {}":             {},
		"if _, err = f(); err != nil {}":     {},
		"switch a = f(); { case a: }":        {},
		"if v := f(); a {}":                  {},
		"_ = a || b && c":                    {fix: mixFix},
		"_ = a && b || c":                    {fix: mixFix},
		"_ = a || (b && c)":                  {},
		"_ = a && (b || c) && d":             {terms: 4},
		"_ = a && f(b || c || d || e || !g)": {terms: 5},
	} {
		var got finding
		for _, f := range findIn(t, "example.go", "package p; func _() { "+statement+" }") {
			got = finding{fix: f.fix, terms: f.terms}
		}
		if got != want {
			t.Errorf("%s: got %#v, want %#v", statement, got, want)
		}
	}
}

// findInSource returns the findings in the repository's files other than tests.
func findInSource(t *testing.T) (all []finding) {
	const root = "../../.."
	var files []string
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && (entry.Name() == "node_modules" || entry.Name() == ".git") {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		files = append(files, path)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range files {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, findIn(t, strings.TrimPrefix(path, root+"/"), string(source))...)
	}
	return all
}

func findIn(t *testing.T, name, source string) (all []finding) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	add := func(n ast.Node, f finding) {
		at := positions.Position(n.Pos())
		line, _, _ := strings.Cut(source[at.Offset-at.Column+1:], "\n")
		f.place, f.line = fmt.Sprint(name, ":", at.Line), strings.TrimSpace(line)
		all = append(all, f)
	}
	counted := map[ast.Expr]bool{}
	for n := range ast.Preorder(file) {
		if hidesStatement(n) {
			add(n, finding{fix: headerFix})
		}
		e, ok := n.(*ast.BinaryExpr)
		if !ok {
			continue
		}
		if e.Op == token.LOR && (isAnd(e.X) || isAnd(e.Y)) {
			add(n, finding{fix: mixFix})
		}
		if terms := countTerms(e, counted); terms >= 4 {
			add(n, finding{terms: terms})
		}
	}
	return all
}

// hidesStatement reports whether n is an if or switch whose header has a statement other than a
// declaration, or an assignment that its conditions read.
func hidesStatement(n ast.Node) bool {
	var first ast.Stmt
	var conditions []ast.Node
	switch s := n.(type) {
	case *ast.IfStmt:
		first, conditions = s.Init, []ast.Node{s.Cond}
	case *ast.TypeSwitchStmt:
		first, conditions = s.Init, []ast.Node{s.Assign}
	case *ast.SwitchStmt:
		first, conditions = s.Init, conditionsOf(s)
	}
	assignment, assigns := first.(*ast.AssignStmt)
	if !assigns {
		return first != nil
	}
	isRead := func(target ast.Expr) bool { return reads(conditions, target) }
	return assignment.Tok != token.DEFINE && !slices.ContainsFunc(assignment.Lhs, isRead)
}

func conditionsOf(s *ast.SwitchStmt) (all []ast.Node) {
	if s.Tag != nil {
		all = append(all, s.Tag)
	}
	for _, clause := range s.Body.List {
		for _, e := range clause.(*ast.CaseClause).List {
			all = append(all, e)
		}
	}
	return all
}

func reads(conditions []ast.Node, target ast.Expr) bool {
	name := types.ExprString(target)
	for _, condition := range conditions {
		for n := range ast.Preorder(condition) {
			if e, ok := n.(ast.Expr); ok && types.ExprString(e) == name {
				return true
			}
		}
	}
	return false
}

func isAnd(e ast.Expr) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}

// countTerms returns the number of operands that && and || join in e. It adds their operators to
// counted, so that a part of a condition does not count as another one.
func countTerms(e ast.Expr, counted map[ast.Expr]bool) int {
	binary, ok := ast.Unparen(e).(*ast.BinaryExpr)
	joins := ok && (binary.Op == token.LAND || binary.Op == token.LOR)
	if !joins || counted[binary] {
		return 1
	}
	counted[binary] = true
	return countTerms(binary.X, counted) + countTerms(binary.Y, counted)
}
