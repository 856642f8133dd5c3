package scripts

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/internal/advice"
)

// changingArguments lists, for each command, arguments with which it changes or plans to change the
// stack Api in the script stack-owner.txt.
var changingArguments = map[ci.Name][]string{
	ci.Deploy:       {"--all", "Api --dry-run"},
	ci.Diff:         {"Api"},
	ci.Check:        {"Api"},
	ci.Drift:        {"Api --accept --yes", "--all --revert --yes", "** --revert --yes"},
	ci.Destroy:      {"Api --yes", "Api --dry-run"},
	ci.Rollback:     {"Api --stack-region us-east-1 --yes"},
	ci.OrphanPaths:  {"Api/Queue --yes"},
	ci.Refactor:     {"--app renamed --override-file moves.json --yes"},
	ci.Import:       {"Api --force --yes"},
	ci.Export:       {"Api --yes"},
	ci.Scrub:        {"Api"},
	ci.StateOrphan:  {"Api --yes", "Api --force", "Api --resource Queue --yes"},
	ci.StateDestroy: {"Api --yes"},
	ci.StateRefresh: {"Api"},
	ci.EventsPrune:  {"Api --all --yes"},
	ci.ForceUnlock:  {"Api"},
	ci.Doctor:       {""},
}

// changeNoStack lists the commands that change no stack, plus sweep, which the script tests
// separately.
var changeNoStack = []ci.Name{
	ci.Synth, ci.List, ci.Publish, ci.Init, ci.Bootstrap, ci.GC, ci.StateInfo, ci.StateList, ci.StateShow, ci.StateRows,
	ci.StateMigrate, ci.Events, ci.Permissions, ci.Demo, ci.SmokeTest, ci.Sweep,
}

// every-command TEXT [EXCEPTION…] runs every command that can change a stack, other than the
// exceptions. It asserts that each fails with TEXT in its output and writes nothing.
func everyCommand(ts *testscript.TestScript, _ bool, args []string) {
	var missed []string
	for _, c := range ci.Commands() {
		if c.ActionOnly || slices.Contains(changeNoStack, c.Name) || slices.Contains(args[1:], string(c.Name)) {
			continue
		}
		if changingArguments[c.Name] == nil {
			ts.Fatalf("add %s to changingArguments or changeNoStack", c.Name)
		}
		for _, arguments := range changingArguments[c.Name] {
			line := string(c.Name) + " " + arguments
			ts.Logf("$ %s", line)
			awsOf(ts).ClearLog()
			if err := ts.Exec("cdkd-action", strings.Fields(line)...); err == nil || !strings.Contains(printed(ts), args[0]) {
				missed = append(missed, line)
			}
			requests(ts, true, nil)
		}
	}
	if missed != nil {
		ts.Fatalf("not refused with %q: %q", args[0], missed)
	}
}

func printed(ts *testscript.TestScript) string { return ts.ReadFile("stdout") + ts.ReadFile("stderr") }

// delete-objects PREFIX deletes from the state bucket.
func deleteObjects(ts *testscript.TestScript, _ bool, args []string) {
	client := s3.NewFromConfig(awsOf(ts).Config())
	for _, o := range awsOf(ts).S3.Objects(stateBucket) {
		if strings.HasPrefix(o.Key, args[0]) {
			_, err := client.DeleteObject(context.Background(), &s3.DeleteObjectInput{Bucket: new(stateBucket), Key: &o.Key})
			ts.Check(err)
		}
	}
}

// run-advice START [ARG…] finds a suggested command that begins with START in the previous
// command's output, and runs it with the extra arguments.
func runAdvice(ts *testscript.TestScript, neg bool, args []string) {
	runShell(ts, neg, advisedCommand(ts, args[0])+" "+strings.Join(args[1:], " "))
}

func advisedCommand(ts *testscript.TestScript, start string) string {
	command := regexp.MustCompile("(?m)(" + start + ".*?)(`|$)").FindStringSubmatch(printed(ts))
	if command == nil {
		ts.Fatalf("no command starts with %q", start)
	}
	return command[1]
}

// repeat-as START ARG… is like run-advice for a command that is only described, because it needs ARGs
// that may be secret.
func repeatAs(ts *testscript.TestScript, neg bool, args []string) {
	command := regexp.MustCompile("\\bas\\s+`(" + args[0] + ".*?)`").FindStringSubmatch(printed(ts))
	if command == nil {
		ts.Fatalf("no described command starts with %q", args[0])
	}
	runShell(ts, neg, "cdkd-action "+command[1]+advice.Words(args[1:]...))
}

func runShell(ts *testscript.TestScript, neg bool, line string) {
	if strings.HasPrefix(line, "aws ") {
		line += " --endpoint-url " + awsOf(ts).URL
	}
	ts.Logf("$ %s", line)
	if err := ts.Exec("sh", "-c", line); (err != nil) != neg {
		ts.Fatalf("%s: %v", line, err)
	}
}
