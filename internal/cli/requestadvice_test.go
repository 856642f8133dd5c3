package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/internal/testutil/commenttest"
	"github.com/org/cdkd-action/internal/testutil/githubtest"
)

// A behindWorld deploys dev to account A on each merge, and releases prod to account B by hand. Both have the stack Api.
type behindWorld struct {
	*destroyWorld
	app    string // as in [destroyWorld.declare]
	merges int
	head   string
}

// inBothKindsOfApp runs a test with a context value and with Stages. Both environments start with the resources.
func inBothKindsOfApp(t *testing.T, resources string, test func(*behindWorld)) {
	t.Parallel()
	for _, kind := range []string{"context", "stages"} {
		t.Run(kind, func(t *testing.T) {
			w := &behindWorld{destroyWorld: &destroyWorld{pullWorld: newPullWorld(t)}, app: "dev/Api prod/Api"}
			w.places = map[string]string{"dev": accountIDs["A"] + "/us-east-1", "prod": accountIDs["B"] + "/us-east-1"}
			entry := func(name, account string) string {
				return fmt.Sprintf(`"name": %q, "account": %q, "region": "us-east-1", "context": {"env": %[1]q}`, name, accountIDs[account])
			}
			if kind == "stages" {
				w.staged = true
				entry = func(name, _ string) string { return fmt.Sprintf(`"name": %q, "stacks": ["%[1]s/**"]`, name) }
			}
			w.write("cdk.json", `{"app": "node app.js"}`)
			w.write("cdkd-environments.json", `{"environments": [{`+entry("dev", "A")+`}, {`+entry("prod", "B")+`, "deploy": "manual"}]}`)
			w.env = append(w.env, "GITHUB_WORKSPACE="+w.dir)
			w.inputs["target"] = "dev, prod"
			w.mergeResources(resources)
			w.wantPassed(w.deployDev())
			w.wantPassed(w.send("prod", "deploy --yes"))
			test(w)
		})
	}
}

func (w *behindWorld) declareResources(resources string) {
	w.declare(w.app)
	w.declareIn("dev", resources)
	w.declareIn("prod", resources)
}

// declareIn gives an environment's Api a queue, and the resources, each of which follows a comma.
func (w *behindWorld) declareIn(environment, resources string) {
	w.write("cdk.out/"+environment+"/Api.json", strings.TrimSuffix(oneQueue, "}}")+resources+"}}")
}

// mergeResources merges a pull request after which both environments have the resources.
func (w *behindWorld) mergeResources(resources string) {
	w.declareResources(resources)
	base := filepath.Join(w.dir, "base/cdk.out")
	w.must(os.RemoveAll(base))
	w.must(os.CopyFS(base, os.DirFS(filepath.Join(w.dir, "cdk.out"))))
	w.merges++
	commit := fmt.Sprintf("%040x", w.merges)
	w.hub.Push("main", commit, w.head)
	w.hub.Merge(repository, commit, 100+w.merges)
	w.head, w.env = commit, append(w.env, "GITHUB_SHA="+commit)
}

func (w *behindWorld) deployDev() (log string, passed bool) {
	return w.step(map[string]string{"command": "deploy", "target": "dev", "app": "cdk.out", "role-arn": roleIn("A"), "comment": "off"}, "push")
}

// send runs a request in the manual workflow.
func (w *behindWorld) send(environment, request string) (log string, passed bool) {
	role := map[string]string{"dev": roleIn("A"), "prod": roleIn("B")}[environment]
	return w.step(map[string]string{"command": "manual run", "target": environment, "request": request, "app": "cdk.out", "role-arn": role, "comment": "off"}, "workflow_dispatch")
}

func (w *behindWorld) wantPassed(log string, passed bool) {
	w.t.Helper()
	if !passed {
		w.t.Fatal(log)
	}
}

func (w *behindWorld) failedLog(log string, passed bool) string {
	w.t.Helper()
	if passed {
		w.t.Fatalf("want a failure:\n%s", log)
	}
	return log
}

// advised returns the first request for an environment in a report.
func (w *behindWorld) advised(environment, report string) string {
	w.t.Helper()
	m := regexp.MustCompile(`gh workflow run cdkd-manual.yml (?:--ref main )?-f environment=` + environment + ` -f command='([^']+)'`).FindStringSubmatch(report)
	if m == nil {
		w.t.Fatalf("no request for %s in:\n%s", environment, report)
	}
	return m[1]
}

// approve sends a request that shows a plan, and then the one that this advises. It returns the second log.
func (w *behindWorld) approve(environment, request string) string {
	w.t.Helper()
	log, passed := w.send(environment, w.advised(environment, w.failedLog(w.send(environment, request))))
	w.wantPassed(log, passed)
	return log
}

func (w *behindWorld) lastComment() string {
	comments := w.comments()
	return comments[len(comments)-1]
}

func (w *behindWorld) wantIn(text string, parts ...string) {
	w.t.Helper()
	for _, part := range parts {
		part, negated := strings.CutPrefix(part, "!")
		if strings.Contains(text, part) == negated {
			w.t.Errorf("has %q: %t, want %t:\n%s", part, negated, !negated, text)
		}
	}
}

func salesTable(key, more string) string {
	table := strings.ReplaceAll(resourceJSON("Api", "Sales"), `"id"`, `"`+key+`"`)
	return ", " + strings.Replace(table, `"BillingMode"`, more+`"BillingMode"`, 1)
}

func topics(n int) (resources string) {
	for i := range n {
		resources += fmt.Sprintf(`, "Topic%d": {"Type": "AWS::SNS::Topic"}`, i)
	}
	return resources
}

func TestChangesThatAwaitAReleaseFailNoCheck(t *testing.T) {
	logs := func(days int, more string) string {
		return fmt.Sprintf(`, "Log": {"Type": "AWS::Logs::LogGroup", "Properties": {"RetentionInDays": %d%s}}`, days, more)
	}
	inBothKindsOfApp(t, logs(90, ""), func(w *behindWorld) {
		for i := range 30 {
			w.mergeResources(logs(30, "") + topics(i/10))
		}
		w.wantPassed(w.deployDev())

		w.declareResources(logs(30, "") + topics(3))
		w.want(true, "Awaits release to <code>prod</code>, with <b>1 destructive change</b>.*Topic0")
		w.wantIn(commenttest.Unexpanded(w.lastComment()), "Topic2", "!Topic0", "!RetentionInDays", "!Already merged")

		const tags = `, "Tags": [{"Key": "team", "Value": "shop"}]`
		w.declareResources(logs(30, tags) + topics(2))
		w.want(true, "Tags.*Awaits release.*RetentionInDays")

		w.declareResources(logs(30, "") + topics(2))
		w.declareIn("prod", logs(7, tags)+topics(2))
		w.want(false, "The check failed.{0,200}Log")

		w.declareResources(logs(30, "") + topics(2))
		plan := w.failedLog(w.send("prod", "deploy"))
		for _, report := range []string{plan, w.summary()} {
			w.wantIn(report, "This release has 30 pull requests", "pull request 102", "pull request 131")
		}
		w.wantPassed(w.send("prod", w.advised("prod", plan)))
		w.wantIn(w.summary(), "This release has 30 pull requests")
	})
}

func TestTheAdvisedRequestReplacesALabelledTable(t *testing.T) {
	inBothKindsOfApp(t, salesTable("id", ""), func(w *behindWorld) {
		w.declareResources(salesTable("number", ""))
		w.want(false, "Refused")
		w.label()
		w.want(true, "In `prod`, this also releases all other merged changes", "!command `deploy`")
		comment := w.lastComment()
		w.mergeResources(salesTable("number", ""))
		w.wantIn(w.advised("dev", w.failedLog(w.deployDev())), "--force-stateful-recreation", "!--commit")
		w.wantIn(w.approve("dev", w.advised("dev", comment)), "1 replaced")

		// Other pull requests pass meanwhile, unless they replace the table again.
		w.push()
		w.declareResources(salesTable("number", `"Tags": [{"Key": "team", "Value": "shop"}], `) + topics(1))
		w.want(true, "Tags.*Awaits release to <code>prod</code>, with <b>.*1 refused change", "!The label")
		w.declareResources(salesTable("number", ""))
		w.declareIn("prod", salesTable("code", ""))
		w.want(false, "Refused")

		w.declareResources(salesTable("number", ""))
		refused := w.advised("prod", w.failedLog(w.send("prod", "deploy --yes")))
		if want := w.advised("prod", comment) + " --commit " + w.head; refused != want {
			w.t.Errorf("got the request %q, want %q", refused, want)
		}
		w.wantIn(w.approve("prod", refused), "1 replaced")
	})
}

func TestRequestsInADriftIssueReleaseNothingElse(t *testing.T) {
	inBothKindsOfApp(t, "", func(w *behindWorld) {
		deployed := w.head
		w.mergeResources(topics(1))
		drift := map[string]string{"command": "drift", "target": "dev, prod", "app": "cdk.out", "drift-issues": "true", "role-arn": roleIn("A") + ", " + roleIn("B")}
		issue := func() string {
			w.hub.AddFile(".github/workflows/cdkd-manual.yml")
			log, _ := w.command(drift, "schedule", false, githubtest.Permissions{"contents": "read", "issues": "write"}).CombinedOutput()
			issues := w.hub.Issues(repository)
			if len(issues) != 1 {
				w.t.Fatalf("got %d issues:\n%s", len(issues), log)
			}
			w.t.Log(issues[0].Body)
			w.wantIn(issues[0].Body, "!In the workflow:")
			return issues[0].Body
		}
		setVisibilityTimeout(w.t, w.accounts[1], "17")
		w.wantPassed(w.send("prod", w.advised("prod", issue())))
		w.wantPassed(w.scheduled(drift))

		queues := sqs.NewFromConfig(w.accounts[1].Config())
		list, err := queues.ListQueues(w.t.Context(), &sqs.ListQueuesInput{})
		w.must(err)
		_, err = queues.DeleteQueue(w.t.Context(), &sqs.DeleteQueueInput{QueueUrl: &list.QueueUrls[0]})
		w.must(err)
		_, _ = w.scheduled(drift) // it fails for the drift
		first, second, _ := strings.Cut(w.summary(), "When that run has succeeded")
		w.wantPassed(w.send("prod", w.advised("prod", first)))
		request := w.advised("prod", second)
		w.wantIn(request, "--commit "+deployed)

		w.declareResources("") // as the workflow synthesizes that commit
		w.approve("prod", request)
		w.wantPassed(w.scheduled(drift))
	})
}

func TestTheAdvisedRequestDestroysARemovedStack(t *testing.T) {
	inBothKindsOfApp(t, "", func(w *behindWorld) {
		w.app += " dev/Tools"
		w.mergeResources("")
		w.wantPassed(w.deployDev())
		w.app = "dev/Api prod/Api"
		w.declareResources("")
		w.step(map[string]string{"command": "diff", "target": "dev, prod", "app": "cdk.out", "base-app": "base/cdk.out", "only-new-changes": "true", "role-arn": roleIn("A") + ", " + roleIn("B")}, "pull_request")
		request := w.advised("dev", w.lastComment())
		w.mergeResources("")
		w.approve("dev", request)
		if tables := w.tables(); tables != nil {
			w.t.Errorf("the tables %q remain", tables)
		}
	})
}

func TestTheAdvisedRequestApprovesThePlanOfADeployJob(t *testing.T) {
	inBothKindsOfApp(t, "", func(w *behindWorld) {
		w.mergeResources(topics(1))
		unreviewed := map[string]string{"command": "deploy", "target": "dev", "app": "cdk.out", "role-arn": roleIn("A"), "require-reviewed-plan": "true", "comment": "off"}
		request := w.advised("dev", w.failedLog(w.step(unreviewed, "push")))
		w.wantIn(request, "--commit "+w.head)
		log, passed := w.send("dev", request)
		w.wantPassed(log, passed)
		w.wantIn(log, "1 created", "!This release has")
	})
}

func TestAPendingLossHidesNoLossThroughAnotherStack(t *testing.T) {
	inBothKindsOfApp(t, "", func(w *behindWorld) {
		export := func(dir string, days int) {
			outputs := fmt.Sprintf(`, "Outputs": {"Days": {"Value": "%d", "Export": {"Name": "Days"}}}}`, days)
			w.write(dir+"/prod/Api.json", strings.TrimSuffix(oneQueue, "}")+outputs)
		}
		merge := func(days int) {
			w.mergeResources("")
			export("cdk.out", days)
			export("base/cdk.out", days)
		}
		merge(90)
		w.wantPassed(w.send("prod", "deploy --yes"))
		w.app += " prod/Logs"
		w.additions = map[string]string{"prod/Logs": `, "Log": {"Type": "AWS::Logs::LogGroup", "Properties": {"RetentionInDays": {"Fn::ImportValue": "Days"}}}`}
		merge(90)
		w.wantPassed(w.send("prod", "deploy --yes"))
		merge(30)
		w.want(true, "Awaits release")
		export("cdk.out", 7)
		w.want(false, "to 7 days.*Awaits release", "!No new destructive changes")
	})
}
