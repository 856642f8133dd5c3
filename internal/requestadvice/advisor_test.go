package requestadvice

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/request"
)

const (
	devAccount, prodAccount = "111111111111", "222222222222"
	commit                  = "0123456789abcdef0123456789abcdef01234567"
	toProd                  = "gh workflow run cdkd-manual.yml -f environment=prod -f command="
)

// shop has the stack Api in both environments. Dev follows the branch develop.
func shop() Advisor {
	stack := func(environment, account string) *assembly.Stack {
		return &assembly.Stack{ID: environment + "/Api", Name: "Api", DisplayName: environment + "/Api", AccountID: account, Region: "eu-west-1"}
	}
	return Advisor{
		Workflow: "cdkd-manual.yml", Settings: []string{"app", "state-bucket", "no-rollback"}, Deploy: &Deploy{Commit: commit},
		Targets: []environments.Environment{{Name: "dev", Branch: "develop"}, {Name: "prod", Deploy: environments.Manual}},
		Stacks:  []*assembly.Stack{stack("dev", devAccount), stack("prod", prodAccount)},
	}
}

func prodResult(remedy string) *result.Stack {
	return &result.Stack{Name: "Api", DisplayName: "prod/Api", Account: prodAccount, Region: "eu-west-1", Remedy: remedy}
}

// pasted returns the request that a shell gives the workflow for a command, as the workflow reads it.
func pasted(t *testing.T, command string) string {
	t.Helper()
	const gh = `gh() { for last; do :; done; printf %s "${last#command=}"; }; `
	out, err := exec.CommandContext(t.Context(), "sh", "-c", gh+command).Output()
	if err != nil {
		t.Fatalf("%s: %v", command, err)
	}
	r, err := request.Parse(string(out))
	if err != nil {
		t.Errorf("the workflow refuses %s: %v", command, err)
	}
	return r.String()
}

// requestsIn returns the requests of a remedy.
func requestsIn(t *testing.T, remedy string) (all []string) {
	t.Helper()
	for _, part := range advice.Split(remedy) {
		if startsWith("gh ")(part) {
			all = append(all, pasted(t, part.Text))
		}
	}
	return all
}

// translations has each form of command that errors advise, with its request, or "" if it needs a terminal.
var translations = map[string]string{
	"force-unlock prod/Api --stack-region eu-west-1 --state-bucket b": "force-unlock Api --stack-region eu-west-1",
	"force-unlock Api Api~Jobs --stack-region eu-west-1":              "force-unlock Api Api~Jobs --stack-region eu-west-1",
	"force-unlock Api --stack-region us-east-1":                       "",
	"force-unlock STACK": "",
	"rollback prod/Api --stack-region eu-west-1 --revert-failed":       "rollback Api --stack-region eu-west-1 --revert-failed --yes",
	"rollback Api --orphan Queue":                                      "rollback Api --stack-region eu-west-1 --orphan Queue --yes",
	"rollback Api --stack-region eu-west-1 --drop-failed Queue":        "",
	"state orphan prod/Api~Jobs --resource Queue --yes":                "state orphan Api~Jobs --stack-region eu-west-1 --resource Queue --yes",
	"state orphan Api --pending Queue --yes":                           "state orphan Api --stack-region eu-west-1 --pending Queue --yes",
	"state orphan Other --stack-region eu-west-1 --resource Queue":     "",
	"state orphan dev/Api --resource Queue":                            "",
	"state destroy Api --stack-region eu-west-1":                       "",
	"import prod/Api --resource Queue=https://q --app cdk.out":         "import prod/Api --resource Queue=https://q --yes",
	`import prod/Api --resource 'Route=a|$(id) "b" '\''c'\'''`:         `import prod/Api --resource "Route=a|$(id) \"b\" 'c'" --yes`,
	"import prod/Api --resource Queue=***":                             "",
	"import prod/Api --resource Queue=q --force":                       "",
	"import prod/Api --migrate-from-cloudformation":                    "import prod/Api --migrate-from-cloudformation --yes",
	"import prod/Api --migrate-from-cloudformation --cfn-stack-name A": "",
	"import Api --migrate-from-cloudformation && cdkd-action import B": "",
	"drift prod/Api --revert --declared-only --resource Queue":         "drift prod/Api --revert --declared-only --resource Queue --yes",
	"drift prod/Api --revert":                                          "",
	"drift prod/Api --exclusively":                                     "",
	"events Api --stack-region eu-west-1":                              "events Api --stack-region eu-west-1",
	"deploy prod/Api --exclusively":                                    "",

	"deploy prod/Api --exclusively --force-stateful-recreation Api:A,Api:B --replace --no-rollback": "deploy --force-stateful-recreation Api:A,Api:B --replace --commit " + commit,
	"deploy --all --force-stateful-recreation Api:A --approved-plan 0123":                           "deploy --force-stateful-recreation Api:A --commit " + commit,

	"bootstrap --region eu-west-1":      "",
	"diff Api --against cloudformation": "",
	"export Api --cfn-stack-name Api":   "",
	"init --update":                     "",
	"permissions --check":               "",
	"refactor Api":                      "",
	"scrub Api":                         "",
	"state migrate --region eu-west-1":  "",
}

func TestEachAdvisedCommandHasAValidRequestOrNone(t *testing.T) {
	for command, want := range translations {
		for _, remedy := range []string{"run `cdkd-action " + command + "` first", "run:\n  cdkd-action " + command} {
			run := &result.Run{Stacks: []*result.Stack{prodResult(remedy)}}
			shop().AddTo(run, devAccount)
			shop().AddTo(run, devAccount)
			got := run.Stacks[0].Remedy
			if requests := strings.Join(requestsIn(t, got), "; "); requests != want || (want != "" && !strings.Contains(got, toProd)) {
				t.Errorf("got the request %q, want %q for prod, in:\n%s", requests, want, got)
			}
		}
	}
}

// eachFile calls visit with the text of the repository's files that have an extension, apart from tests.
func eachFile(t *testing.T, dir, extension string, visit func(name, text string)) {
	t.Helper()
	err := filepath.WalkDir(filepath.Join("../..", dir), func(name string, entry fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(name) != extension || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := os.ReadFile(name)
		visit(name, string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheTableHasEveryAdvisedCommand(t *testing.T) {
	call := regexp.MustCompile(`advice\.Command\("([a-z -]+)"`)
	for _, dir := range []string{"ci", "engine", "internal/cli", "internal/provider", "internal/selection"} {
		eachFile(t, dir, ".go", func(name, text string) {
			for _, m := range call.FindAllStringSubmatch(text, -1) {
				isListed := false
				for command := range translations {
					isListed = isListed || strings.HasPrefix(command, m[1]+" ")
				}
				if !isListed {
					t.Errorf("%s advises %s; add it to translations", name, m[1])
				}
			}
		})
	}
}

func TestTheManualHasOnlyValidRequests(t *testing.T) {
	variables := "GOOD=" + commit + " COMMIT=$GOOD GITHUB_SHA=$GOOD DIGEST=" + commit[:32] + " RESOURCE=Queue=q TABLE=t; "
	command := regexp.MustCompile(`(?m)gh workflow run cdkd-manual.*command=[^` + "`" + `\n]*`)
	eachFile(t, "docs/guides", ".md", func(_, text string) {
		for _, line := range command.FindAllString(text, -1) {
			pasted(t, variables+line)
		}
	})
}

func TestARequestFollowsItsCommand(t *testing.T) {
	const (
		unlock   = "`" + toProd + "'force-unlock Api --stack-region eu-west-1'`"
		imported = "`" + toProd + "'import Api --resource A=b --yes'`"
	)
	for remedy, want := range map[string]string{
		"run:\n  cdkd-action force-unlock Api\nor:\n  cdkd force-unlock Api":   "run:\n  cdkd-action force-unlock Api\nor:\n  cdkd force-unlock Api\nor, with the manual workflow: " + unlock,
		"run `cdkd-action force-unlock Api`, then deploy":                      "run `cdkd-action force-unlock Api` (with the manual workflow, " + unlock + "), then deploy",
		"repeat your command as `import Api --resource A=b`":                   "repeat your command as `import Api --resource A=b` (with the manual workflow, " + imported + ")",
		"`cdkd-action import Api --resource A=b` (or `command: import, a: b`)": "`cdkd-action import Api --resource A=b` (or " + imported + ")",
	} {
		run := &result.Run{Stacks: []*result.Stack{prodResult(remedy)}}
		shop().AddTo(run, devAccount)
		if got := run.Stacks[0].Remedy; got != want {
			t.Errorf("got:\n%s\nwant:\n%s", got, want)
		}
	}
}

func TestARequestNamesItsBranchAndAccount(t *testing.T) {
	a := shop()
	a.Stacks = append(a.Stacks, &assembly.Stack{Name: "Dns", DisplayName: "dev/Dns", AccountID: "333333333333"})
	removed := &result.Stack{Name: "Tools", DisplayName: "dev/Tools", Region: "eu-west-1", Removed: true}
	foreign := &result.Stack{Name: "Tools", DisplayName: "qa/Tools", Region: "us-east-1", Removed: true}
	a.AddTo(&result.Run{Stacks: []*result.Stack{removed, foreign}}, devAccount)
	want := "gh workflow run cdkd-manual.yml --ref develop -f environment=dev -f command='state destroy Tools --stack-region eu-west-1 --account " + devAccount + "'"
	if removed.Request != want || foreign.Request != "" {
		t.Errorf("got %q and %q, want %q and none", removed.Request, foreign.Request, want)
	}
	pasted(t, removed.Request)
}

func TestARequestStaysOnTheBranchOfItsJob(t *testing.T) {
	a, s := shop(), prodResult("run `cdkd-action force-unlock Api`")
	a.Branch = "trunk"
	a.AddTo(&result.Run{Stacks: []*result.Stack{s}}, devAccount)
	if !strings.Contains(s.Remedy, "--ref trunk -f environment=prod") {
		t.Errorf("the request would run on the default branch: %s", s.Remedy)
	}
}

func TestEachDriftRemedyHasValidRequests(t *testing.T) {
	const deploy, resource = "deploy prod/Api ", " --resource Api~Jobs:Queue --yes"
	want := map[result.DriftAction][]string{
		result.RevertDeclared:   {"drift prod/Api --revert --declared-only" + resource},
		result.RevertUndeclared: {"drift prod/Api --revert" + resource},
		result.AcceptDrift:      {"drift prod/Api --accept" + resource},
		result.RecreateDeleted:  {"state orphan Api~Jobs --stack-region eu-west-1 --resource Queue --yes", deploy + "--commit " + commit},
		result.FinishRecreating: {deploy + "--commit " + commit},
		result.RedeployDeleted:  {deploy + "--recreate Api~Jobs:Queue --commit " + commit},
	}
	requests := func(action result.DriftAction, deploys ...state.Deployment) (all []string) {
		effect := &result.DriftEffect{Action: action, Resources: []string{"Queue"}}
		s := &result.DriftedStack{Name: "Api~Jobs", Region: "eu-west-1", Account: prodAccount, Remedies: []result.DriftRemedy{{Effect: effect}}}
		s.Deployments.Entries = deploys
		shop().AddToDrift(&result.DriftRun{Stacks: []*result.DriftedStack{s}}, devAccount)
		for _, command := range effect.Requests {
			all = append(all, pasted(t, command))
		}
		return all
	}
	rolledBack := state.Deployment{Origin: state.Origin{Commit: strings.Repeat("f", 40)}, Outcome: state.DeploymentRolledBack}
	live := state.Deployment{Origin: state.Origin{Commit: commit}, Outcome: state.DeploymentSucceeded}
	for action := result.RevertDeclared; action <= result.RedeployDeleted; action++ {
		if got := requests(action, rolledBack, live); !slices.Equal(got, want[action]) {
			t.Errorf("got %q, want %q", got, want[action])
		}
	}
	if got := requests(result.RecreateDeleted); got != nil {
		t.Errorf("without a deployed commit, %q would release the latest one", got)
	}
}
