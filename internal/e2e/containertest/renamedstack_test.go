package containertest

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/internal/e2e/acceptance"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// This test renames one stack of a real app and removes another, without editing a generated file. Its two
// environments have equal stack names. With -host-build, it needs no base images.
func TestStacksAreRenamedAndRemovedUnderAct(t *testing.T) {
	tier.Require(t, tier.Full)
	requireSlimImage(t)
	m := newMoviesApp(t)

	m.propose(t, 1)
	m.merge(t, 1, matchesReview)
	urls := map[string]string{}
	for name, aws := range m.accounts {
		urls[name] = aws.Parameter(region, "/movies/url")
		item := map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: name}}
		if _, err := dynamodb.NewFromConfig(aws.Config()).PutItem(t.Context(), &dynamodb.PutItemInput{TableName: new(aws.Parameter(region, "/movies/table")), Item: item}); err != nil {
			t.Fatal(err)
		}
		aws.ClearLog()
	}

	m.rename(t, 2)
	m.removeReports(t, 3)

	for name, aws := range m.accounts {
		items, err := dynamodb.NewFromConfig(aws.Config()).Scan(t.Context(), &dynamodb.ScanInput{TableName: new(aws.Parameter(region, "/movies/table"))})
		if err != nil {
			t.Fatal(err)
		}
		if got := aws.Parameter(region, "/movies/url"); got != urls[name] || items.Count != 1 {
			t.Errorf("%s has %s and %d items, want %s and 1", name, got, items.Count, urls[name])
		}
	}
	for name := range m.accounts {
		log := m.manual(t, m.repo, "", name, "state list")
		if !regexp.MustCompile(`Shop-Movies +`+region+` +succeeded`).MatchString(log) || strings.Contains(log, "Shop-Reports") != (name == "prod") {
			t.Errorf("want %s to list Shop-Movies, and only prod to list Shop-Reports:\n%s", name, log)
		}
	}
	if log := m.manual(t, m.repo, "", "prod", "events Shop-Movies"); !strings.Contains(log, "moved") {
		t.Errorf("the history lacks the rename:\n%s", log)
	}
}

// A moviesApp is a repository with the acceptance tests' renamed-stack.js, and an account for each environment.
type moviesApp struct {
	*workflows
	repo     checkout
	main     string // the last merged commit
	accounts map[string]acceptance.Account
}

func newMoviesApp(t *testing.T) *moviesApp {
	cloud := acceptance.Start(t)
	m := &moviesApp{
		workflows: newWorkflowsIn(t, &awsAccount{Sandbox: cloud.Dev.Sandbox, env: map[string]string{}}),
		accounts:  map[string]acceptance.Account{"dev": cloud.Dev, "prod": cloud.Prod},
	}
	m.joinAccount(t, acceptance.ProdAccount, cloud.Prod.Sandbox)
	m.useCDKIn(t, acceptance.Modules(t))
	m.write(t, "app/app.js", readTrimmed(t, "../acceptance/testdata/renamed-stack.js"))
	m.write(t, "app/package.json", "{}")
	m.write(t, "app/package-lock.json", "{}")
	m.nameStack(t, "Api")
	m.repo = newCheckout(t, filepath.Join(m.home, "app"))
	m.initializeForPushes(t, m.repo, "--context-key", "env", "--environments", "dev,prod="+acceptance.ProdAccount)
	m.repo.commitAll(t, "Add the app")
	m.main = m.repo.commit
	m.write(t, "app/README.md", "")
	m.repo.commitAll(t, "Add a README")
	return m
}

func (m *moviesApp) nameStack(t *testing.T, id string) {
	m.write(t, "app/cdk.json", `{"app": "CDK_VALIDATION=false STAGE=Shop STACK=`+id+` REFERENCES=strong node app.js", "requireApproval": "any-change", "notices": false}`)
}

// propose runs the check of a pull request, which must pass.
func (m *moviesApp) propose(t *testing.T, number int) {
	t.Helper()
	m.run(t, m.repo, "cdkd-diff.yml", "pull_request", m.push(number, repository, m.repo.commit))
}

const matchesReview = "matches the plan reviewed on"

// merge merges a pull request, and requires that dev and then prod deploy and log a text.
func (m *moviesApp) merge(t *testing.T, number int, logs string) {
	t.Helper()
	m.hub.Push("main", m.repo.commit, m.main)
	m.hub.Merge(repository, m.repo.commit, number)
	m.main = m.repo.commit
	log := m.run(t, m.repo, "cdkd-deploy.yml", "push", "{}")
	for name := range m.accounts {
		if !regexp.MustCompile(`/deploy-` + name + `.*` + logs).MatchString(log) {
			t.Errorf("the deploy of %s lacks %q:\n%s", name, logs, log)
		}
	}
	if strings.LastIndex(log, "/deploy-dev") > strings.Index(log, "/deploy-prod") {
		t.Errorf("prod did not wait for dev:\n%s", log)
	}
}

// rename renames Api to Movies with the entry that the comment offers.
func (m *moviesApp) rename(t *testing.T, number int) {
	m.nameStack(t, "Movies")
	m.repo.commitAll(t, "Rename Api")
	log, err := m.act(t, m.repo, "cdkd-diff.yml", "pull_request", m.push(number, repository, m.repo.commit))
	comments := m.hub.Comments(repository, number)
	if err == nil || len(comments) != 1 {
		t.Fatalf("want a failed check and one comment, got %v and %d:\n%s", err, len(comments), log)
	}
	offer := regexp.MustCompile("(?m)^###.*\n\n.*looks renamed.*\n+```json\n(.*\"stacks\".*)\n```").FindStringSubmatch(comments[0].Body)
	if offer == nil {
		t.Fatalf("the comment does not start with the entry:\n%s", comments[0].Body)
	}
	if n := strings.Count(comments[0].Body, "```json"); n != 1 {
		t.Errorf("the comment offers %d edits of the mapping file, want one:\n%s", n, comments[0].Body)
	}
	if !strings.Contains(log, "Next: Stack Shop-Api looks renamed to Shop-Movies.") {
		t.Errorf("no annotation advises the entry first:\n%s", log)
	}
	m.write(t, "app/cdkd-moves.json", offer[1])
	m.repo.commitAll(t, "Record the rename")
	m.propose(t, number)
	m.wantComment(t, number, "to move")
	m.merge(t, number, matchesReview)

	for name, aws := range m.accounts {
		if stateOf(aws, "Shop-Movies") == "" {
			t.Fatalf("%s lacks the renamed stack", name)
		}
		for _, r := range aws.Log() {
			if addsOrRemoves.MatchString(r.Action) && r.Service != "s3" && !strings.HasSuffix(r.Action, "Deployment") {
				t.Errorf("%s got %s:%s; want no new resource but the API's deployment", name, r.Service, r.Action)
			}
		}
	}
}

var addsOrRemoves = regexp.MustCompile(`^(Create|Delete|Add|Remove|Invoke)`)

// removeReports removes the stack Reports from the app, and destroys it in dev.
func (m *moviesApp) removeReports(t *testing.T, number int) {
	app, _, _ := strings.Cut(readTrimmed(t, filepath.Join(m.repo.dir, "app.js")), "const reports")
	// Reports imports these values until it is destroyed.
	m.write(t, "app/app.js", app+"stack.exportValue(table.tableName);\nstack.exportValue(jobs.queueArn);\n")
	m.repo.commitAll(t, "Remove Reports")
	m.hub.AddFile(".github/workflows/cdkd-manual.yml")
	m.propose(t, number)
	m.wantComment(t, number, "2 stacks leave the app, but stay deployed", "environment=dev -f command='state destroy Shop-Reports", "environment=prod -f command='state destroy Shop-Reports")
	m.merge(t, number, "No changes")

	dev, prod := m.accounts["dev"], m.accounts["prod"]
	functions := func() (counts []int) {
		for _, aws := range []acceptance.Account{dev, prod} {
			list, err := lambda.NewFromConfig(aws.Config()).ListFunctions(t.Context(), &lambda.ListFunctionsInput{})
			if err != nil {
				t.Fatal(err)
			}
			counts = append(counts, len(list.Functions))
		}
		return counts
	}
	before, prodState := functions(), stateOf(prod, "Shop-Reports")
	const destroy = "state destroy Shop-Reports"
	log := m.manual(t, m.repo, advisedDigest.String(), "dev", destroy)
	if got := functions(); !strings.Contains(log, "Reader") || !slices.Equal(got, before) {
		t.Fatalf("want the first run only to show Reader; the functions went from %d to %d:\n%s", before, got, log)
	}
	log = m.manual(t, m.repo, "", "dev", destroy+" --approved-plan "+advisedDigest.FindStringSubmatch(log)[1])
	if got := functions(); got[0] != before[0]-1 || stateOf(dev, "Shop-Reports") != "" {
		t.Errorf("want the stack of dev destroyed; its functions went from %d to %d:\n%s", before[0], got[0], log)
	}
	if functions()[1] != before[1] || prodState == "" || stateOf(prod, "Shop-Reports") != prodState {
		t.Errorf("the stack of prod did not stay as it was:\n%s", log)
	}
}

func stateOf(aws acceptance.Account, stack string) string {
	object, _ := aws.S3.Object(aws.StateBucket, "cdkd/"+stack+"/"+region+"/state.json")
	return string(object.Body)
}
