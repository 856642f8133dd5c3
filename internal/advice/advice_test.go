package advice_test

import (
	"context"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/testutil/productsource"
)

func TestSuggestedCommandsGetTheFlagsOfTheCurrentRun(t *testing.T) {
	wantCompleted(t, advice.Inputs{Flags: [][2]string{{"--app", "node it's.js"}, {"--state-prefix", "team"}}}, map[string]string{
		"run:\n  " + advice.Command("import", "Prod/*", "A~B"):  "run:\n  " + `cdkd-action import 'Prod/*' A~B --app 'node it'\''s.js' --state-prefix team`,
		"`cdkd-action state list`, or `cdkd rollback A`; wait":  "`cdkd-action state list --state-prefix team`, or `cdkd rollback A --state-prefix team`; wait",
		"cdkd-action rollback 'a && b' && cdkd-action events A": "cdkd-action rollback 'a && b' --state-prefix team && cdkd-action events A --state-prefix team",
		"cdkd-action state orphan A --state-bucket b":           "cdkd-action state orphan A --state-bucket b",
		"the cdkd-action deploy failed":                         "the cdkd-action deploy failed",
	})
}

func TestCommandThatNeedsASecretIsOnlyDescribed(t *testing.T) {
	mask := strings.NewReplacer("hunter2", "***").Replace
	for _, flag := range [][2]string{{"--context", "a=b"}, {"--parameters", "A=b"}, {"--app", "node app.js hunter2"}, {"--app", "PASSWORD=Xq7Zr41b9 node app.js"}} {
		same := " (with the same " + flag[0] + ")"
		afterRepair := strings.Replace(same, "--context", "--context for the deploy", 1)
		wantCompleted(t, advice.Inputs{Flags: [][2]string{flag}, Mask: mask}, map[string]string{
			"cdkd-action deploy A":                           "repeat your command as `deploy A`" + same,
			"run `cdkd-action import A --resource B=c`":      "run your command as `import A --resource B=c`" + same,
			"cdkd-action rollback A && cdkd-action deploy A": "repeat your command as `rollback A` and then as `deploy A`" + afterRepair,
			"cdkd-action rollback A":                         "cdkd-action rollback A",
			"aws ssm get-parameter --name hunter2":           "run the AWS CLI as `ssm get-parameter --name ***` (with the hidden value filled in)",
		})
	}
}

func TestImportedReadsOnlyImportCommands(t *testing.T) {
	remedy := "set Stage=prod, or import it:\n  " + advice.Command("import", "Shop", "--resource", "Orders=orders") +
		"\nor run " + advice.Code(advice.Command("import", "Shop", "--resource", "Route=rtb-1|0.0.0.0/0", "--force")) +
		", or " + advice.Code(advice.Command("state orphan", "Shop", "--resource", "Jobs"))
	if got, want := advice.Imported(remedy), []string{"Orders", "Route"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func wantCompleted(t *testing.T, in advice.Inputs, cases map[string]string) {
	t.Helper()
	for text, want := range cases {
		if got := in.Complete(in.Complete(text)); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// The test evaluates each string expression in the source code that has a command inside a sentence.
func TestCommandsInMessagesAreDelimited(t *testing.T) {
	end := map[string]token.Pos{}
	inspectSource(t, func(path string, node ast.Node) {
		expr, ok := node.(ast.Expr)
		if !ok || node.Pos() < end[path] || !strings.Contains(sample(expr), "cdkd-action ") {
			return
		}
		end[path] = node.End()
		for _, part := range advice.Split(strings.TrimPrefix(sample(expr), "X && ")) {
			if part.Kind == advice.Prose && commandsIn(&ast.BasicLit{Value: strconv.Quote(part.Text)}) != nil {
				t.Errorf("%s: %s", path, part.Text)
			}
		}
	})
}

// The test finds every suggested cdkd-action command in the source code. Each must parse after
// Inputs.Complete has added all possible flags.
func TestCommandsSuggestedInMessagesAreValid(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "") // --profile rejects it
	t.Setenv("AWS_PROFILE", "")       // --profile sets it
	in := advice.Inputs{
		Flags: [][2]string{{"--app", "cdk.out"}, {"--working-directory", "infra"}, {"--region", "eu-west-1"}, {"--override-file", "moves.json"}, {"--profile", "dev"},
			{"--role-arn", "arn:aws:iam::111122223333:role/deploy"}, {"--state-bucket", "b"}, {"--state-prefix", "p"}},
	}
	found := 0
	inspectSource(t, func(path string, node ast.Node) {
		for _, command := range commandsIn(node) {
			found++
			if acceptsProfile := parse(command+" --profile dev") == nil; acceptsProfile && !strings.Contains(in.Complete(command), "--profile dev") {
				t.Errorf("%s: %s gets no --profile", path, command)
			}
			if err := parse(in.Complete(command)); err != nil {
				t.Errorf("%s: %s: %v", path, command, err)
			}
		}
	})
	if found < 30 {
		t.Errorf("found only %d commands", found)
	}
}

// The test finds every suggested AWS CLI command in the source code.
func TestSuggestedAWSCommandsGetTheProfileAndRegion(t *testing.T) {
	in := advice.Inputs{Flags: [][2]string{{"--app", "cdk.out"}, {"--profile", "dev"}}, Region: "eu-west-1"}
	suggestion := regexp.MustCompile("\\baws [a-z0-9-]+ [a-z][^\n`]*")
	found, end := 0, map[string]token.Pos{}
	inspectSource(t, func(path string, node ast.Node) {
		expr, ok := node.(ast.Expr)
		if !ok || node.Pos() < end[path] || !suggestion.MatchString(sample(expr)) {
			return
		}
		found++
		end[path] = node.End()
		text, flags := sample(expr), " --profile dev"
		command := suggestion.FindString(text)
		if !strings.Contains(command, "--region") && !strings.HasPrefix(command, "aws s3api") {
			flags = " --region eu-west-1" + flags
		}
		if strings.Contains(command, "--profile") || strings.HasPrefix(command, "aws configure") {
			flags = ""
		}
		want := strings.Replace(text, command, strings.TrimSpace(command)+flags, 1)
		if got := in.Complete(in.Complete(text)); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", path, got, want)
		}
	})
	if found < 20 {
		t.Errorf("found only %d commands", found)
	}
	for _, text := range []string{"RUN aws ssm get-parameter --name a", "create one with `aws configure sso`"} {
		if got := in.Complete(text); got != text {
			t.Errorf("changed %s to %s", text, got)
		}
	}
}

// inspectSource visits every node of the code that prints advice.
func inspectSource(t *testing.T, visit func(path string, node ast.Node)) {
	for path, file := range productsource.Files(t, "engine", "ci/report", "internal") {
		if strings.HasPrefix(path, "internal/scaffold/") {
			continue // its text does not get the flags of a run
		}
		for node := range ast.Preorder(file) {
			visit(path, node)
		}
	}
}

var (
	mention = regexp.MustCompile(`cdkd-action ([a-z][\w =-]*)`)
	verb    = regexp.MustCompile(`%(\[\d\])?[svqd]`)
)

// commandsIn returns the cdkd-action commands that a string literal mentions, or that a call of
// advice.Command builds.
func commandsIn(node ast.Node) (all []string) {
	switch node := node.(type) {
	case *ast.BasicLit:
		for _, m := range mention.FindAllStringSubmatch(verb.ReplaceAllString(sample(node), "X"), -1) {
			if slices.ContainsFunc(ci.Commands(), func(c ci.Command) bool { return strings.HasPrefix(m[1]+" ", string(c.Name)+" ") }) {
				all = append(all, m[0])
			}
		}
	case *ast.CallExpr:
		if types.ExprString(node.Fun) == "advice.Command" && sample(node.Args[0]) != "X" {
			all = append(all, "cdkd-action "+samples(node.Args))
		}
	}
	return all
}

// sample evaluates a string expression, with X for each variable.
func sample(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // a number literal gives ""
		return text
	case *ast.BinaryExpr:
		return sample(e.X) + sample(e.Y)
	case *ast.CallExpr:
		switch types.ExprString(e.Fun) {
		case "append":
			return samples(e.Args)
		case "advice.Words":
			return " " + samples(e.Args)
		case "advice.Command":
			return "cdkd-action " + samples(e.Args)
		case "advice.Code":
			return advice.Code(samples(e.Args))
		case "fmt.Sprintf":
			text := sample(e.Args[0])
			for _, arg := range e.Args[1:] {
				if at := verb.FindStringIndex(text); at != nil {
					text = text[:at[0]] + sample(arg) + text[at[1]:]
				}
			}
			return text
		}
	}
	return "X"
}

func samples(args []ast.Expr) string {
	var words []string
	for _, arg := range args {
		words = append(words, sample(arg))
	}
	return strings.Join(words, " ")
}

func parse(line string) error {
	command := ci.Program{Surface: ci.New(nil, io.Discard, io.Discard), Run: func(context.Context, *ci.Inputs) error { return nil }}.Command()
	command.SetArgs(strings.Fields(line)[1:])
	err := command.Execute()
	// Missing confirmation is not a parse error: on a terminal, the command prompts for it.
	if in, ok := err.(*ci.InputError); ok && in.Page() == guide.Consent {
		return nil
	}
	return err
}

func TestOptionsTakesACommandApart(t *testing.T) {
	line := advice.Command("state orphan", "A", "B", "--resource", "Q", "--force", "--resource", "R")
	const want = "[A B] [{resource [Q]} {force []} {resource [R]}] true"
	if got := fmt.Sprint(advice.Options("state orphan", line)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if _, _, ok := advice.Options("import", line); ok {
		t.Error("the options of another command were returned")
	}
}
