package jobrunner

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var (
	workflowExpression = regexp.MustCompile(`\$\{\{ .*? }}`)
	workflowOperand    = regexp.MustCompile(`'[^']*'|\w+(\.[\w*-]+)+`)
)

// Interpolate evaluates the ${{ }} expressions of our workflows and composite actions. It parses them
// as Go, which works once their operands are quoted.
func Interpolate(t testing.TB, text string, contexts map[string]string) string {
	return workflowExpression.ReplaceAllStringFunc(text, func(source string) string {
		e, err := parser.ParseExpr(workflowOperand.ReplaceAllStringFunc(strings.Trim(source, "${} "), func(operand string) string {
			if operand[0] == '\'' {
				return strconv.Quote(strings.Trim(operand, "'"))
			}
			return strconv.Quote(contexts[operand])
		}))
		if err != nil {
			t.Fatal(err)
		}
		return evaluate(t, e)
	})
}

// Holds evaluates the condition of a step or job, none of whose predecessors has failed.
func Holds(t testing.TB, condition string, contexts map[string]string) bool {
	return condition == "" || holds(t, condition, contexts, "'false'")
}

// HoldsAfterFailure is like [Holds], after a predecessor has failed.
func HoldsAfterFailure(t testing.TB, condition string, contexts map[string]string) bool {
	checksStatus := strings.Contains(condition, "failure()") || strings.Contains(condition, "always()")
	return checksStatus && holds(t, condition, contexts, "'true'")
}

func holds(t testing.TB, condition string, contexts map[string]string, failure string) bool {
	statuses := strings.NewReplacer("failure()", failure, "always()", "'true'", "cancelled()", "'false'", "${{ ", "", " }}", "")
	return truthy(Interpolate(t, "${{ "+statuses.Replace(condition)+" }}", contexts))
}

func truthy(v string) bool { return v != "" && v != "false" }

func evaluate(t testing.TB, e ast.Expr) string {
	switch e := ast.Unparen(e).(type) {
	case *ast.BasicLit:
		if e.Kind == token.INT {
			return e.Value
		}
		text, err := strconv.Unquote(e.Value)
		if err != nil {
			t.Fatal(err)
		}
		return text
	case *ast.UnaryExpr:
		return strconv.FormatBool(!truthy(evaluate(t, e.X)))
	case *ast.BinaryExpr:
		switch x, y := evaluate(t, e.X), evaluate(t, e.Y); {
		case e.Op == token.EQL || e.Op == token.NEQ:
			return strconv.FormatBool(x == y == (e.Op == token.EQL))
		case truthy(x) == (e.Op == token.LOR):
			return x
		default:
			return y
		}
	case *ast.IndexExpr:
		var members map[string]string
		if call, ok := e.X.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "fromJSON" {
			if err := json.Unmarshal([]byte(evaluate(t, call.Args[0])), &members); err != nil {
				t.Fatal(err)
			}
			return members[evaluate(t, e.Index)]
		}
	case *ast.CallExpr:
		switch x, y := evaluate(t, e.Args[0]), evaluate(t, e.Args[1]); types.ExprString(e.Fun) {
		case "startsWith":
			return strconv.FormatBool(strings.HasPrefix(x, y))
		case "contains":
			return strconv.FormatBool(strings.Contains(x, y))
		case "format":
			return strings.ReplaceAll(x, "{0}", y)
		}
	}
	t.Fatalf("unsupported expression %s", types.ExprString(e))
	return ""
}
