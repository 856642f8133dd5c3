package scripts

import (
	"maps"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestIncidentGuideCommandsWork(t *testing.T) {
	tier.Require(t, tier.Full)
	runGuideCommands(t, "recovery.md", "Incidents", sandbox.Options{Upstream: sandbox.Moto})
}

// runGuideCommands runs the sh blocks in one second-level section of a guide. Its script is in the
// directory of testdata that is named after the section. There, "page HEADING N" runs the Nth command
// under a heading.
func runGuideCommands(t *testing.T, guide, title string, options sandbox.Options) {
	page, err := os.ReadFile("../../../docs/guides/" + guide)
	if err != nil {
		t.Fatal(err)
	}
	_, text, found := strings.Cut(string(page), "\n## "+title+"\n")
	if !found {
		t.Fatalf("%s has no section %q", guide, title)
	}
	text, _, _ = strings.Cut(text, "\n## ")
	lines := map[[2]string]string{}
	for _, section := range regexp.MustCompile(`(?m)^#+ `).Split(title+"\n"+text, -1) {
		heading, _, _ := strings.Cut(section, "\n")
		for i, line := range regexp.MustCompile(`(?m)^(gh|aws|cdkd-action) .*`).FindAllString(section, -1) {
			lines[[2]string{heading, strconv.Itoa(i + 1)}] = line
		}
	}
	unused := maps.Clone(lines)
	t.Cleanup(func() {
		if len(unused) > 0 && !t.Failed() {
			t.Errorf("commands that were not run: %q", unused)
		}
	})
	commands := workflowCommands(t)
	commands["capture"] = capture
	commands["settle"] = func(ts *testscript.TestScript, _ bool, _ []string) { awsOf(ts).Settle() }
	commands["page"] = func(ts *testscript.TestScript, neg bool, args []string) {
		line, found := lines[[2]string(args)]
		if !found {
			ts.Fatalf("the page has no such command")
		}
		delete(unused, [2]string(args))
		if m := manualRun.FindStringSubmatch(line); m != nil {
			command := m[2]
			if m[3] != "" {
				command = os.Expand(m[3], ts.Getenv)
			}
			startManual(t, ts, neg, m[1], command)
			return
		}
		if strings.HasPrefix(line, "gh run rerun ") {
			job(t, ts, neg, []string{"deploy-prod", ts.Getenv("MAIN")})
			return
		}
		ts.Setenv("GITHUB_ACTIONS", "")
		ts.Setenv("GITHUB_REPOSITORY", "")
		runShell(ts, neg, line)
	}
	testscript.Run(t, testscript.Params{Dir: "testdata/" + strings.ToLower(title), Cmds: commands, Setup: func(env *testscript.Env) error { return setUpWith(t, env, options) }})
}

var manualRun = regexp.MustCompile(`^gh workflow run cdkd-manual.yml -f environment=(\w+) -f command=(?:'([^']*)'|"([^"]*)")$`)
