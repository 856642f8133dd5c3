package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	stillDeclared = "the app still declares"
	notThisJob    = "was deployed as .* not among the stacks that this job may change"
	unrecorded    = "may belong to another environment"
	notInState    = "was not found in state"
)

// Both environments have the stacks Api and Tools. First only dev drops Tools, and then prod does too.
func TestManualDestroyStaysInItsEnvironment(t *testing.T) {
	for _, tt := range []struct {
		name, layout string
		dev, prod    string // the display name and name of each Tools
		// prodsStack is how dev's form would name prod's stack, and refusal is the answer once prod has dropped it.
		prodsStack, refusal string
		// withoutRecord is the answer if no deploy recorded the owner, and ownWithoutRecord that for dev's own stack.
		withoutRecord, ownWithoutRecord string
	}{
		{"two accounts", "environments dev=A/us-east-1 prod=B/us-east-1", "dev/Tools~Tools", "prod/Tools~Tools", "Tools", notInState, notInState, ""},
		{"two regions", "environments dev=A/us-east-1 prod=A/eu-west-1", "dev/Tools~Tools", "prod/Tools~Tools", "Tools eu-west-1", notThisJob, unrecorded, ""},
		{"one region", "environments dev=A/us-east-1 prod=A/us-east-1", "dev/Tools~dev-Tools", "prod/Tools~prod-Tools", "prod-Tools", notThisJob, unrecorded, ""},
		{"one region, no prefix", "environments dev=A/us-east-1 prod=A/us-east-1", "dev/Tools~Scratch", "prod/Tools~DevTools", "DevTools", notThisJob, unrecorded, unrecorded},
		{"Stages in two accounts", "stages Dev=A/us-east-1 Prod=B/us-east-1", "Dev/Tools~Tools", "Prod/Tools~Tools", "Tools", notInState, notInState, ""},
		{"Stages in two regions", "stages Dev=A/us-east-1 Prod=A/eu-west-1", "Dev/Tools~Tools", "Prod/Tools~Tools", "Tools eu-west-1", notThisJob, unrecorded, ""},
		{"Stages in one region", "stages Dev=A/us-east-1 Prod=A/us-east-1", "Dev/Tools~Dev-Tools", "Prod/Tools~Prod-Tools", "Prod-Tools", notThisJob, unrecorded, ""},
		{"Stages, no prefix", "stages Dev=A/us-east-1 Prod=A/us-east-1", "Dev/Tools~Scratch", "Prod/Tools~Tools", "Tools", notThisJob, unrecorded, unrecorded},
	} {
		for _, record := range []string{"recorded", "unrecorded"} {
			t.Run(tt.name+"/"+record, func(t *testing.T) {
				devPath, devName, _ := strings.Cut(tt.dev, "~")
				prodPath, prodName, _ := strings.Cut(tt.prod, "~")
				apis := strings.Replace(devPath, "Tools", "Api~One ", 1) + strings.Replace(prodPath, "Tools", "Api~Two ", 1)
				w := newDestroyWorld(t, tt.layout, apis+tt.dev+" "+tt.prod)
				w.merge(apis + tt.dev + " " + tt.prod)
				refusal, ownRefusal := tt.refusal, ""
				if record == "unrecorded" {
					w.forgetOwners()
					refusal, ownRefusal = tt.withoutRecord, tt.ownWithoutRecord
				}
				w.wantRefusal("dev "+devName, "", stillDeclared)

				w.declare(apis + tt.prod)
				w.wantRefusal("prod "+prodName, "", stillDeclared)
				if ownRefusal != "" {
					w.wantRefusal("dev "+devName, "", ownRefusal+".*restore the stack in the app")
					w.merge(apis + tt.dev + " " + tt.prod)
					w.declare(apis + tt.prod)
				}
				w.wantDestroyed("dev "+devName, strings.ReplaceAll(devPath, "/", "."))

				w.declare(apis)
				if record == "unrecorded" {
					w.forgetOwners()
				}
				w.wantRefusal("dev "+tt.prodsStack, "", refusal)
				if ownRefusal == "" {
					w.wantDestroyed("prod "+prodName, strings.ReplaceAll(prodPath, "/", "."))
				}
			})
		}
	}
}

// removedTools returns a world whose app has neither environments nor Stages, and has dropped Tools.
func removedTools(t *testing.T, beforeDeploy func(*destroyWorld)) *destroyWorld {
	w := newDestroyWorld(t, "", "Api Tools")
	if beforeDeploy != nil {
		beforeDeploy(w)
	}
	w.merge("Api Tools")
	w.declare("Api")
	return w
}

func TestManualDestroyShowsItsPlanAndNeedsItsDigest(t *testing.T) {
	w := removedTools(t, func(w *destroyWorld) {
		w.additions["Tools"] = `, "Audit": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain"}`
	})
	w.write("outputs", "")
	w.env = append(w.env, "GITHUB_OUTPUT="+filepath.Join(w.dir, "outputs"))
	digest := w.plan("aws Tools")
	summary := w.summary()
	t.Log(summary)
	for _, want := range []string{"Destroy of `Tools` needs approval", "Orders", "Audit", "Retain", digest} {
		if !strings.Contains(summary, want) {
			t.Errorf("the summary lacks %q", want)
		}
	}
	outputs, err := os.ReadFile(filepath.Join(w.dir, "outputs"))
	w.must(err)
	if got := strings.Fields(string(outputs)); !slices.Contains(got, digest) && !slices.Contains(got, "plan-digest="+digest) {
		t.Errorf("the outputs lack the digest:\n%s", outputs)
	}
	w.wantRefusal("aws Tools", strings.Repeat("0", 32), "not the approved one")
	w.inputs["yes"] = "true"
	w.wantRefusal("aws Tools", "", "needs approval")
	clear(w.inputs)

	// Deploys of other stacks keep the digest. A return to the app does not, even without changes.
	w.merge("Api")
	if again := w.plan("aws Tools"); again != digest {
		t.Errorf("the digest changed from %s to %s", digest, again)
	}
	w.merge("Api Tools")
	w.declare("Api")
	w.wantRefusal("aws Tools", digest, "not the approved one")

	log, passed := w.destroy("aws Tools", " "+strings.ToUpper(w.plan("aws Tools")))
	if !passed || !strings.Contains(log, "Destroyed Tools: 1 deleted, 1 retained") || !slices.Equal(w.tables(), []string{"Api"}) {
		t.Errorf("got the tables %q:\n%s", w.tables(), log)
	}
}

func TestManualDestroyChecksAgainUnderTheLock(t *testing.T) {
	for name, tt := range map[string]struct{ object, old, new, want string }{
		"retention":  {"Tools/us-east-1/state.json", `"Retain"`, `"Delete"`, "changed by another run"},
		"new deploy": {"Tools/us-east-1/deployed.json", `"runId": "2`, `"runId": "3`, "changed by another run"},
		"new owner":  {"Tools/us-east-1/deployed.json", `"appDirectory": "."`, `"appDirectory": "web"`, "deployed by the app in"},
	} {
		t.Run(name, func(t *testing.T) {
			w := removedTools(t, func(w *destroyWorld) {
				w.additions["Tools"] = `, "Audit": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain"}`
			})
			digest, account := w.plan("aws Tools"), w.accounts[0]
			hold := account.AddFault(sandbox.Fault{Service: "s3", Action: "PutObject", Mentions: "lock.json", Hold: true, Count: 1})
			var running routine.Group
			running.Go(func() {
				if log, passed := w.destroy("aws Tools", digest); passed || !strings.Contains(log, tt.want) {
					t.Errorf("passed: %t; want a failure with %q:\n%s", passed, tt.want, log)
				}
			})
			_, err := account.Await(t.Context(), 1, func(r sandbox.Request) bool { return r.State == sandbox.Held })
			w.must(err)
			w.editObjects(tt.object, func(text string) string { return strings.ReplaceAll(text, tt.old, tt.new) })
			account.Release(hold)
			running.Wait()
			if got := w.tables(); !slices.Contains(got, "Tools") {
				t.Errorf("got the tables %q", got)
			}
		})
	}
}

// A revert's deploy waits for the destroy's job, so state does not show that the stack has returned.
func TestManualDestroyNeedsTheLatestCommit(t *testing.T) {
	w := removedTools(t, nil)
	digest, later := w.plan("aws Tools"), strings.Repeat("a", 40)
	w.hub.Push("main", later, merged)
	w.wantRefusal("aws Tools", digest, "main has changed since this run started.*a new run with the same approved-plan")

	w.env = append(w.env, "GITHUB_SHA="+later)
	w.inputs["github-token"] = ""
	w.wantRefusal("aws Tools", digest, "could not compare the commits")
	clear(w.inputs)
	w.hub.Push("cleanup", later, merged)
	for _, ref := range []string{"refs/heads/cleanup", "refs/tags/v1", "refs/pull/7/merge"} {
		w.env = append(w.env, "GITHUB_REF="+ref)
		w.wantRefusal("aws Tools", digest, "did not deploy stack Tools")
	}

	w.env = append(w.env, "GITHUB_REF=refs/heads/main")
	if log, passed := w.destroy("aws Tools", digest); !passed || !slices.Equal(w.tables(), []string{"Api"}) {
		t.Errorf("got the tables %q:\n%s", w.tables(), log)
	}
}

func TestManualDestroyPredictsRejectedDeletes(t *testing.T) {
	const resources = `, "Files": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "files"}%s}, "Empty": {"Type": "AWS::S3::Bucket"},
		"Audit": {"Type": "AWS::DynamoDB::Table", "Properties": {"TableName": "Audit", "DeletionProtectionEnabled": %t, "BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}}`
	w := removedTools(t, func(w *destroyWorld) { w.additions["Tools"] = fmt.Sprintf(resources, "", true) })
	client := s3.NewFromConfig(w.accounts[0].Config(), func(o *s3.Options) { o.UsePathStyle = true })
	_, err := client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("files"), Key: aws.String("report"), Body: strings.NewReader("text")})
	w.must(err)
	w.plan("aws Tools")
	summary := w.summary()
	t.Log(summary)
	for text, want := range map[string]int{"cannot be deleted while": 2, "DeletionProtectionEnabled is on": 1, "files cannot be deleted": 1, "then remove the stack again": 2} {
		if got := strings.Count(summary, text); got != want {
			t.Errorf("the summary has %q %d times, want %d", text, got, want)
		}
	}

	w.additions["Tools"] = fmt.Sprintf(resources, `, "DeletionPolicy": "Retain"`, false)
	w.merge("Api Tools")
	w.declare("Api")
	digest := w.plan("aws Tools")
	if summary := w.summary(); strings.Contains(summary, "Likely to fail") {
		t.Errorf("the summary still warns:\n%s", summary)
	}
	if log, passed := w.destroy("aws Tools", digest); !passed || !slices.Equal(w.tables(), []string{"Api"}) {
		t.Errorf("got the tables %q:\n%s", w.tables(), log)
	}
}

func TestManualDestroyContinuesAfterAFailedDelete(t *testing.T) {
	w := removedTools(t, func(w *destroyWorld) { w.additions["Tools"] = `, "Jobs": {"Type": "AWS::SQS::Queue"}` })
	digest := w.plan("aws Tools")
	fault := w.accounts[0].AddFault(sandbox.Fault{Service: "dynamodb", Action: "DeleteTable", Status: 400, Code: "ValidationException"})
	if log, passed := w.destroy("aws Tools", digest); passed || !strings.Contains(log, "1 resource remains") {
		t.Fatalf("passed: %t; want an incomplete destroy:\n%s", passed, log)
	}
	w.accounts[0].RemoveFault(fault)
	w.wantRefusal("aws Tools", digest, "not the approved one")
	w.wantDestroyed("aws Tools", "Tools")
}

func TestManualDestroyTakesOneExactName(t *testing.T) {
	w := removedTools(t, nil)
	for _, name := range []string{"*", "Tool?", "Tools,Api", "!Api", "{Tools,Api}", "Dev/Tools", "Tools~Nested"} {
		w.wantRefusal("aws "+name, "", "expected the name of one top-level stack")
	}
	w.wantRefusal("aws Tool", "", notInState)
	for input, want := range map[string]string{"remove-protection": "not allowed", "skip-final-snapshot": "not allowed", "all": "not both"} {
		w.inputs = map[string]string{input: "true"}
		w.wantRefusal("aws Tools", "", want)
	}
	// Without the limit, the step must not become an ordinary state destroy.
	w.inputs = map[string]string{"allowed-stacks": ""}
	w.wantRefusal("aws Tools", "", "needs confirmation")
	w.wantRefusal("aws Tools", "d1", "only with allowed-stacks")
}

func TestManualDestroyRefusesAProtectedStack(t *testing.T) {
	w := removedTools(t, func(w *destroyWorld) { w.protected = []string{"Tools"} })
	w.wantRefusal("aws Tools", "", "termination protection.*restore the stack in the app with terminationProtection: false")
	w.protected = nil
	w.merge("Api Tools")
	w.declare("Api")
	w.wantDestroyed("aws Tools", "Tools")
}

func TestManualDestroyRefusesExportsInUse(t *testing.T) {
	w := removedTools(t, func(w *destroyWorld) {
		w.additions["Tools"] = `}, "Outputs": {"Table": {"Value": {"Ref": "Orders"}, "Export": {"Name": "tools"}}`
	})
	w.additions["Api"] = `}, "Outputs": {"Read": {"Value": {"Fn::ImportValue": "tools"}}`
	w.merge("Api")
	w.wantRefusal("aws Tools", "", "exports that other stacks import: Api.*deploy those stacks without the imports")
	delete(w.additions, "Api")
	w.merge("Api")
	w.wantDestroyed("aws Tools", "Tools")
}

func TestManualDestroyWaitsForMoves(t *testing.T) {
	const queue = `, "Jobs": {"Type": "AWS::SQS::Queue"}`
	w := removedTools(t, func(w *destroyWorld) { w.additions["Tools"] = queue })
	mapping := func(members string) { w.write("cdkd-moves.json", `{"environments": [{`+members+`}]}`) }
	for _, harmless := range []string{
		`"region": "eu-west-1", "resources": {"Tools.Jobs": "Api.Jobs"}`,
		`"account": "222222222222", "resources": {"Tools.Jobs": "Api.Jobs"}`,
		`"resources": {"Tools.Jobs": "Tools.Tasks"}`,
		`"resources": {"Api.Jobs": "Tools.Jobs"}`,
	} {
		mapping(harmless)
		w.plan("aws Tools")
	}
	mapping(`"resources": {"Tools.Jobs": "Tools.Tasks", "Tools.Tasks": "Api.Jobs"}`)
	w.wantRefusal("aws Tools", "", "moves Tools.Jobs to Api.Jobs")
	mapping(`"resources": {"Tools.Jobs": "Api.Jobs"}`)
	w.wantRefusal("aws Tools", "", "moves Tools.Jobs to Api.Jobs.*deploy Api first")
	w.must(os.Rename(filepath.Join(w.dir, "cdkd-moves.json"), filepath.Join(w.dir, "moves.json")))
	w.inputs["override-file"] = "moves.json"
	w.wantRefusal("aws Tools", "", "moves Tools.Jobs to Api.Jobs")
	w.additions["Api"] = queue
	w.merge("Api")
	w.wantDestroyed("aws Tools", "Tools")
}

func TestManualDestroyAdvisesARenameFirst(t *testing.T) {
	w := removedTools(t, func(w *destroyWorld) { w.protected = []string{"Tools"} })
	w.write("cdkd-moves.json", `{"environments": [{"stacks": {"Tools": "Admin"}}]}`)
	w.declare("Api Tools~Admin")
	w.wantRefusal("aws Tools", "", "renames stack Tools to Admin.*deploy Admin first")
}

func TestManualDestroyWaitsForARename(t *testing.T) {
	w := newDestroyWorld(t, "", "Api Tools")
	w.merge("Api Tools")
	w.write("cdkd-moves.json", `{"environments": [{"stacks": {"Tools": "Admin"}}]}`)
	w.declare("Api Tools~Admin")
	w.wantRefusal("aws Tools", "", "renames stack Tools to Admin.*deploy Admin first")
	w.merge("Api Tools~Admin")
	if log, passed := w.destroy("aws Tools", w.plan("aws Tools")); !passed || !slices.Equal(w.tables(), []string{"Api", "Tools"}) {
		t.Errorf("got the tables %q; want the renamed stack to keep its own:\n%s", w.tables(), log)
	}
}

func TestManualDestroyRefusesStacksOfOtherOwners(t *testing.T) {
	const ownID = "GITHUB_REPOSITORY_ID=1"
	for name, tt := range map[string]struct {
		env    []string
		inputs map[string]string
		want   string // "" if the stack is the run's own
	}{
		"another repository":           {env: []string{"GITHUB_REPOSITORY=acme/web", "GITHUB_REPOSITORY_ID=2"}, want: "deployed by the repository acme/web"},
		"another repository, no ID":    {env: []string{"GITHUB_REPOSITORY=acme/web"}, want: "deployed by the repository acme/web"},
		"an earlier name":              {env: []string{"GITHUB_REPOSITORY=acme/web", ownID}},
		"a pull request":               {env: []string{"GITHUB_REF=refs/pull/7/merge"}, want: "deployed from pull request"},
		"another directory":            {inputs: map[string]string{"working-directory": "web"}, want: `the app in the directory "web"`},
		"another directory's assembly": {inputs: map[string]string{"app": "web/cdk.out"}, want: `the app in the directory "web"`},
		"the same directory":           {inputs: map[string]string{"working-directory": "./web/../"}},
		"a terminal":                   {env: []string{"GITHUB_SHA="}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDestroyWorld(t, "", "Api Tools")
			w.write("web/cdk.json", "{}")
			w.must(os.CopyFS(filepath.Join(w.dir, "web/cdk.out"), os.DirFS(filepath.Join(w.dir, "cdk.out"))))
			own := slices.Clone(w.env)
			w.env, w.inputs = append(w.env, tt.env...), map[string]string{"comment": "off", "github-token": ""}
			for input, text := range tt.inputs {
				w.inputs[input] = text
			}
			w.merge("Api Tools")
			w.env, w.inputs = append(own, ownID), nil
			w.declare("Api")
			if tt.want == "" {
				w.wantDestroyed("aws Tools", "Tools")
			} else {
				w.wantRefusal("aws Tools", "", tt.want)
			}
		})
	}
}

func TestManualDestroyOfAStackOutsideStages(t *testing.T) {
	w := newDestroyWorld(t, "stages Dev=A/us-east-1", "Dns Tools Dev/Api")
	w.merge("Dns Tools Dev/Api")
	w.declare("Dev/Api")
	w.wantRefusal("dev Tools", "", notThisJob)
	w.wantDestroyed("aws Tools", "Tools")
	w.declare("")
	w.wantRefusal("aws Dev-Api", "", notThisJob)
	w.wantDestroyed("dev Dev-Api", "Dev.Api")
}

func TestPrintedDeployPolicyAllowsAManualDestroy(t *testing.T) {
	w := newDestroyWorld(t, "", "Api Tools")
	w.merge("Api Tools")
	cmd := w.command(map[string]string{"command": "permissions", "app": "cdk.out", "json": "true", "role-arn": roleIn("A")}, "push", false, nil)
	out, err := cmd.Output()
	w.must(err)
	_, text, _ := strings.Cut("\n"+string(out), "\n{")
	text, _, _ = strings.Cut(text, "\n}")
	printed, err := value.ParseObject([]byte("{" + text + "}"))
	w.must(err)
	var documents []*value.Object
	for _, d := range printed.Value("policies").([]any) {
		documents = append(documents, d.(*value.Object))
	}
	account := w.accounts[0]
	role, err := account.RoleConfig(documents).Credentials.Retrieve(t.Context())
	w.must(err)
	w.env, w.inputs["role-arn"] = slices.Concat(w.env, account.Env(), []string{"AWS_ACCESS_KEY_ID=" + role.AccessKeyID}), ""
	w.declare("Api")
	w.wantDestroyed("aws Tools", "Tools")
	// Every command looks for a state bucket with the older, regional name, and accepts a denial.
	isOlderBucket := func(denial string) bool { return strings.HasSuffix(denial, accountIDs["A"]+"-us-east-1") }
	if denied := slices.DeleteFunc(account.Denials(), isOlderBucket); len(denied) > 0 {
		t.Errorf("denied: %q", denied)
	}
}

func TestCheckSaysHowToDestroyARemovedStack(t *testing.T) {
	const base, head = "dev@A:Api=Orders dev@A:Tools=Jobs prod@B:Api=Orders", "dev@A:Api=Orders prod@B:Api=Orders"
	w := newPullWorld(t)
	w.deployed(base, "")
	w.propose(base, head)
	w.want(true, "### `Tools` leaves the app, but stays deployed", "!No changes", "deploying.md#destroying", "!manual workflow")
	w.hub.AddFile(".github/workflows/cdkd-manual.yml")
	const form = `\[manual workflow\]\(https://github.com/acme/shop/actions/workflows/cdkd-manual.yml\).*` + "command `destroy`.*`dev/Tools`: stack `Tools` in `us-east-1` of account `111111111111`"
	w.want(true, form)
	w.propose(base, withJobs(head))
	w.want(true, "to create", "stays deployed", form)
	w.wantComments(1)
}

func TestCheckAdvisesNoDestroyOfARenamedStack(t *testing.T) {
	w := newPullWorld(t)
	w.deployed("prod@B:Api=Orders", "")
	w.propose("prod@B:Api=Orders", "prod@B:Api~Shop=Orders")
	w.write("cdkd-moves.json", `{"environments": [{"stacks": {"Api": "Shop"}}]}`)
	w.want(true, "1 to move", "!To delete a removed stack")
}
