package scripts

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

var (
	workflowExpression = regexp.MustCompile(`\$\{\{ .*? }}`)
	workflowOperand    = regexp.MustCompile(`'[^']*'|\w+\.[\w-]+`)
)

// interpolate evaluates the ${{ }} expressions of the workflows that init generates. It parses them
// as Go, which works once their operands are quoted. The full test tier runs the same workflows
// with act, a local runner for GitHub Actions.
func interpolate(ts *testscript.TestScript, text string, contexts map[string]string) string {
	return workflowExpression.ReplaceAllStringFunc(text, func(source string) string {
		e, err := parser.ParseExpr(workflowOperand.ReplaceAllStringFunc(strings.Trim(source, "${} "), func(operand string) string {
			if operand[0] == '\'' {
				return strconv.Quote(strings.Trim(operand, "'"))
			}
			return strconv.Quote(contexts[operand])
		}))
		ts.Check(err)
		return evaluate(ts, e)
	})
}

func truthy(v string) bool { return v != "" && v != "false" }

func evaluate(ts *testscript.TestScript, e ast.Expr) string {
	switch e := ast.Unparen(e).(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		ts.Check(err)
		return text
	case *ast.BinaryExpr:
		switch x, y := evaluate(ts, e.X), evaluate(ts, e.Y); {
		case e.Op == token.EQL || e.Op == token.NEQ:
			return strconv.FormatBool(x == y == (e.Op == token.EQL))
		case truthy(x) == (e.Op == token.LOR):
			return x
		default:
			return y
		}
	case *ast.CallExpr:
		switch x, y := evaluate(ts, e.Args[0]), evaluate(ts, e.Args[1]); types.ExprString(e.Fun) {
		case "startsWith":
			return strconv.FormatBool(strings.HasPrefix(x, y))
		case "format":
			return strings.ReplaceAll(x, "{0}", y)
		}
	}
	ts.Fatalf("unsupported expression %s", types.ExprString(e))
	return ""
}
