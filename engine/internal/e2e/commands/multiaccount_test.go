package commands_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

// Each account has its own sandbox and state bucket.
const ours, theirs = "111111111111", "222222222222"

type organization struct {
	ours, theirs *sandbox.Sandbox

	mu     sync.Mutex
	events []engine.Event
}

// newOrganization returns an engine with credentials for both accounts. The accounts in
// withoutBucket get no state bucket.
func newOrganization(t *testing.T, withoutBucket ...string) (*engine.Engine, *organization) {
	t.Helper()
	o := &organization{}
	open := func(account string) *sandbox.Sandbox {
		aws, err := enginetest.StartSandbox(t, sandbox.Options{AccountID: account, Upstream: sandbox.Kumo})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { aws.Close() })
		if !slices.Contains(withoutBucket, account) {
			aws.S3.AddBucket("cdkd-state-"+account, "us-east-1", "")
		}
		return aws
	}
	o.ours, o.theirs = open(ours), open(theirs)
	return engine.New(o.config(t)), o
}

func (o *organization) config(t *testing.T) engine.Config {
	config := enginetest.ConfigOn(t, o.ours)
	config.Bucket = state.Wanted{}
	config.Others = []engine.Account{{ID: theirs, AWS: o.theirs.Config(), RoleARN: "arn:aws:iam::" + theirs + ":role/deploy"}}
	config.Observe = func(ev engine.Event) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.events = append(o.events, ev)
	}
	return config
}

// order returns the stack name of each recorded event of the given kind, in order. It then discards
// all recorded events.
func (o *organization) order(kind engine.EventKind) (stacks []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, ev := range o.events {
		if ev.Kind == kind {
			stacks = append(stacks, ev.Stack)
		}
	}
	o.events = nil
	return stacks
}

// An accountStack describes a stack and its target account.
type accountStack struct {
	id, name, account string // account is "" for an environment-agnostic stack
	after             string // id of the stack that it depends on
	resources         string
}

// appOf writes an assembly with the given stacks.
func appOf(t *testing.T, stacks ...accountStack) (dir string) {
	t.Helper()
	dir = t.TempDir()
	artifacts := map[string]any{}
	for _, s := range stacks {
		account := "unknown-account"
		if s.account != "" {
			account = s.account
		}
		artifact := map[string]any{
			"type": "aws:cloudformation:stack", "environment": "aws://" + account + "/us-east-1",
			"properties": map[string]any{"templateFile": s.id + ".json", "stackName": s.name},
		}
		if s.after != "" {
			artifact["dependencies"] = []string{s.after}
		}
		artifacts[s.id] = artifact
		if err := os.WriteFile(filepath.Join(dir, s.id+".json"), []byte(`{"Resources": {`+s.resources+`}}`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	text, err := json.Marshal(map[string]any{"version": "48.0.0", "artifacts": artifacts})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "manifest.json"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func queueNamed(name string) string {
	return fmt.Sprintf(`"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "%[1]s"}, "Metadata": {"aws:cdk:path": "%[1]s/Queue/Resource"}}`, name)
}

// alternatingAccountsApp writes a chain of three stacks that alternate between the accounts.
func alternatingAccountsApp(t *testing.T) string {
	return appOf(t,
		accountStack{id: "Network", name: "Network", resources: queueNamed("network")},
		accountStack{id: "Shop", name: "Shop", account: theirs, after: "Network", resources: queueNamed("shop")},
		accountStack{id: "Report", name: "Report", account: ours, after: "Shop", resources: queueNamed("report")},
	)
}

// One run handles stacks of several accounts in dependency order, with each stack's state in its
// own account.
func TestOneRunDeploysAndDestroysStacksOfSeveralAccountsInOrder(t *testing.T) {
	t.Parallel()
	e, o := newOrganization(t)
	dir := alternatingAccountsApp(t)
	run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run)
	}
	if order := o.order(engine.StackFinished); !slices.Equal(order, []string{"Network", "Shop", "Report"}) {
		t.Errorf("deployed in the order %v; want Network, Shop, Report", order)
	}
	for _, tt := range []struct {
		account string
		aws     *sandbox.Sandbox
		queues  []string
		records []string
	}{
		{ours, o.ours, []string{"network", "report"}, []string{"Network", "Report"}},
		{theirs, o.theirs, []string{"shop"}, []string{"Shop"}},
	} {
		if queues := enginetest.NamesOf(tt.aws.Log(), "CreateQueue"); len(queues) != len(tt.queues) {
			t.Errorf("created in %s: %v, want %v", tt.account, queues, tt.queues)
		}
		for _, stack := range []string{"Network", "Shop", "Report"} {
			record, there := tt.aws.S3.Object("cdkd-state-"+tt.account, "cdkd/"+stack+"/us-east-1/state.json")
			if there != slices.Contains(tt.records, stack) {
				t.Errorf("bucket of %s has a state file for %s: %v; want the opposite", tt.account, stack, there)
			}
			if there && !strings.Contains(string(record.Body), tt.account) {
				t.Errorf("the state of %s does not name account %s: %s", stack, tt.account, record.Body)
			}
			if _, held := tt.aws.S3.Object("cdkd-state-"+tt.account, "cdkd/"+stack+"/us-east-1/lock.json"); held {
				t.Errorf("the lock of %s is held", stack)
			}
		}
	}
	e.CaptureBaselines(t.Context())

	diff, err := e.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, dir).Selection, StackConcurrency: 2})
	if err != nil || diff.Outcome != result.NoChange || len(diff.Stacks) != 3 {
		t.Errorf("after the deploy: %v %+v; want three unchanged stacks", err, diff)
	}
	for name, opt := range map[string]engine.DriftOptions{
		"the app":            {App: &engine.Selection{Assembly: dir, Selection: assembly.Selection{All: true}}},
		"all of the buckets": {Recorded: engine.RecordSelection{All: true}},
	} {
		if drift := e.Drift(t.Context(), opt); drift.Outcome != result.NoChange || len(drift.Stacks) != 3 {
			t.Errorf("drift of %s: %+v; want three unchanged stacks", name, drift)
		}
	}

	o.order("")
	run, err = e.Destroy(t.Context(), engine.DestroyOptions{Selection: enginetest.DeployAll(t, dir).Selection, ResourceTimeout: time.Minute, StackConcurrency: 2})
	if err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run)
	}
	if order := o.order(engine.StackFinished); !slices.Equal(order, []string{"Report", "Shop", "Network"}) {
		t.Errorf("destroyed in the order %v; want Report, Shop, Network", order)
	}
	if left, there := o.theirs.S3.Object("cdkd-state-"+theirs, "cdkd/Shop/us-east-1/state.json"); there {
		t.Errorf("Shop still has state: %s", left.Body)
	}
}

func TestSameStackNameInTwoAccountsHasSeparateState(t *testing.T) {
	t.Parallel()
	e, o := newOrganization(t)
	dir := appOf(t,
		accountStack{id: "ShopTest", name: "Shop", account: ours, resources: queueNamed("test")},
		accountStack{id: "ShopProduction", name: "Shop", account: theirs, resources: queueNamed("production")},
	)
	run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
	if err != nil || run.Outcome != result.Success || len(run.Stacks) != 2 {
		t.Fatalf("got %v %+v; want success and 2 stacks", err, run)
	}
	for account, aws := range map[string]*sandbox.Sandbox{ours: o.ours, theirs: o.theirs} {
		kept, _ := aws.S3.Object("cdkd-state-"+account, "cdkd/Shop/us-east-1/state.json")
		record := string(kept.Body)
		if other := map[string]string{ours: "production", theirs: "test"}[account]; !strings.Contains(record, account) || strings.Contains(record, other) {
			t.Errorf("recorded in %s: %s; want only that account's queue", account, record)
		}
	}
}

func TestFailureInOneAccountStopsOnlyDependentStacks(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		prepare func(o *organization)
		without []string
		want    map[string]string // part of each stack's message; "" for success
		refused string            // error that rejects the whole run before any write
	}{
		{"a resource", func(o *organization) {
			o.theirs.AddFault(sandbox.Fault{Service: "sqs", Action: "CreateQueue", Status: 400, Code: "InvalidParameterValue", Message: "no"})
		}, nil, map[string]string{"Network": "", "Shop": "Queue", "Report": "not started: a prerequisite stack did not complete"}, ""},
		{"a lock", func(o *organization) {
			held, _ := json.Marshal(map[string]any{"owner": "somebody@else", "timestamp": time.Now().UnixMilli(), "expiresAt": time.Now().Add(time.Hour).UnixMilli(), "operation": "deploy"})
			o.theirs.S3.PutObject("cdkd-state-"+theirs, "cdkd/Shop/us-east-1/lock.json", held)
		}, nil, map[string]string{"Network": "", "Shop": "somebody@else", "Report": "not started"}, ""},
		{"no bucket", func(o *organization) {}, []string{theirs}, nil, "cdkd-state-" + theirs},
	} {
		t.Run(tt.name, func(t *testing.T) {
			e, o := newOrganization(t, tt.without...)
			tt.prepare(o)
			run, err := e.Deploy(t.Context(), enginetest.DeployAll(t, alternatingAccountsApp(t)))
			if tt.refused != "" {
				if err == nil || !strings.Contains(err.Error(), tt.refused) {
					t.Errorf("got %v %+v; want an error with %q", err, run, tt.refused)
				}
				if all := append(enginetest.NamesOf(o.ours.Log(), "CreateQueue"), enginetest.NamesOf(o.ours.Log(), "PutObject")...); len(all) > 0 {
					t.Errorf("the rejected run wrote %v", all)
				}
				return
			}
			if err != nil || len(run.Stacks) != 3 {
				t.Fatalf("got %v %+v; want 3 stacks", err, run)
			}
			for _, st := range run.Stacks {
				text := st.Message
				for _, f := range st.Failures {
					text += f.LogicalID
				}
				if want := tt.want[st.Name]; want == "" && st.Outcome != result.Success || !strings.Contains(text, want) {
					t.Errorf("%s is %s: %s", st.Name, st.Outcome, text)
				}
			}
		})
	}
}

// An explicitly configured state bucket serves only one account. If the app also has a stack in
// another account, the run fails before it sends that account any request.
func TestMultiAccountDeployFailsWithAnExplicitStateBucket(t *testing.T) {
	t.Parallel()
	_, o := newOrganization(t)
	config := o.config(t)
	config.Bucket = state.Wanted{Environment: "cdkd-state-" + ours}
	run, err := engine.New(config).Deploy(t.Context(), enginetest.DeployAll(t, alternatingAccountsApp(t)))
	if err == nil || !strings.Contains(err.Error(), "stack Shop belongs to another account ("+theirs+")") || !strings.Contains(run.Remedy, "CDKD_STATE_BUCKET") {
		t.Errorf("got %v %+v; want an account error that names CDKD_STATE_BUCKET", err, run)
	}
	if asked := o.theirs.Log(); len(asked) > 0 {
		t.Errorf("unexpected requests to the other account: %v", asked)
	}
}

func TestDeployToAnotherAccountNeedsNoStateBucketInCallerAccount(t *testing.T) {
	t.Parallel()
	e, _ := newOrganization(t, ours)
	opt := enginetest.DeployAll(t, alternatingAccountsApp(t))
	opt.Selection.Selection = assembly.Selection{Patterns: []string{"Shop"}, Exclusively: true}
	run, err := e.Deploy(t.Context(), opt)
	if err != nil || run.Outcome != result.Success {
		t.Fatalf("got %v %+v; want success", err, run)
	}
	forgotten, err := e.OrphanPaths(t.Context(), engine.OrphanPathOptions{Selection: engine.Selection{Assembly: opt.Assembly}, Paths: []string{"shop/Queue"}})
	if err != nil || len(forgotten.Resources) != 1 {
		t.Errorf("orphan in the other account: %v %+v; want one resource", err, forgotten)
	}
}

func TestLocksAreReleasedInEveryAccount(t *testing.T) {
	t.Parallel()
	e, o := newOrganization(t)
	dir := appOf(t,
		accountStack{id: "Here", name: "Here", account: ours, resources: queueNamed("here")},
		accountStack{id: "There", name: "There", account: theirs, resources: queueNamed("there")},
	)
	clouds := []*sandbox.Sandbox{o.ours, o.theirs}
	var held []string
	for _, aws := range clouds {
		held = append(held, aws.AddFault(sandbox.Fault{Service: "sqs", Action: "CreateQueue", Hold: true}))
	}
	done := make(chan *result.Run, 1)
	go func() {
		run, _ := e.Deploy(context.WithoutCancel(t.Context()), enginetest.DeployAll(t, dir))
		done <- run
	}()
	for _, aws := range clouds {
		if _, err := aws.Await(t.Context(), 1, func(r sandbox.Request) bool { return r.Action == "CreateQueue" }); err != nil {
			t.Fatal(err)
		}
	}
	var locked []engine.Locked
	o.mu.Lock()
	events := slices.Clone(o.events)
	o.mu.Unlock()
	for _, ev := range events {
		if ev.Kind == engine.LockRequested {
			locked = append(locked, engine.Locked{Ref: state.Ref{Stack: ev.Stack, Region: ev.Region}, Account: ev.Account})
		}
	}
	slices.SortFunc(locked, func(a, b engine.Locked) int { return strings.Compare(a.Stack, b.Stack) })
	if want := []engine.Locked{{Ref: state.Ref{Stack: "Here", Region: "us-east-1"}}, {Ref: state.Ref{Stack: "There", Region: "us-east-1"}, Account: theirs}}; !slices.Equal(locked, want) {
		t.Errorf("locked: %+v; want Here and There, each in its account", locked)
	}
	left, err := engine.New(o.config(t)).CleanUpAfter(t.Context(), "me@test-"+t.Name(), time.Now(), locked)
	if err != nil || len(left) != 2 || !left[0].Released || !left[1].Released {
		t.Errorf("after a killed run: %v %+v; want both locks released", err, left)
	}
	locks, answered := e.ReleaseLocks(t.Context())
	if len(locks) != 2 {
		t.Errorf("released %v, want two locks", locks)
	}
	<-answered
	for i, aws := range clouds {
		aws.Release(held[i])
	}
	<-done

	config := o.config(t)
	config.Others = nil
	left, err = engine.New(config).CleanUpAfter(t.Context(), "me@test-"+t.Name(), time.Now(), locked)
	if err != nil || len(left) != 2 || left[0].Err != nil || left[1].Err == nil {
		t.Errorf("without credentials for one account: %v %+v; want an error for that account only", err, left)
	}
}

func TestDriftContinuesPastFailedAccount(t *testing.T) {
	t.Parallel()
	e, o := newOrganization(t, theirs)
	if _, err := e.Deploy(t.Context(), enginetest.DeployAll(t, appOf(t, accountStack{id: "Shop", name: "Shop", resources: queueNamed("shop")}))); err != nil {
		t.Fatal(err)
	}
	run := engine.New(o.config(t)).Drift(t.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{All: true}})
	if run.Outcome != result.Failed || !strings.Contains(run.Message, theirs) || run.Count(result.InSync) != 1 {
		t.Errorf("got %+v; want a failure that names the account, and one resource in sync", run)
	}
}

// The stacks' plans have different digests, and the command that a failed destroy suggests names
// the role of the right account.
func TestIdenticalStacksInTwoAccountsAreNotConfused(t *testing.T) {
	t.Parallel()
	_, o := newOrganization(t)
	config := o.config(t)
	config.Prefix = "pr 7"
	e := engine.New(config)
	opt := enginetest.DeployAll(t, appOf(t, accountStack{id: "A", name: "Shop", account: ours, resources: queueNamed("shop")}, accountStack{id: "B", name: "Shop", account: theirs, resources: queueNamed("shop")}))
	run, err := e.Deploy(t.Context(), opt)
	if err != nil || run.Stacks[0].Plan.Digest() == run.Stacks[1].Plan.Digest() {
		t.Fatalf("both accounts have the same plan digest: %v", err)
	}
	o.theirs.AddFault(sandbox.Fault{Service: "sqs", Action: "DeleteQueue", Status: 400, Code: "Refused"})
	run, _ = engine.New(config).Destroy(t.Context(), engine.DestroyOptions{Selection: opt.Selection, ResourceTimeout: time.Minute})
	if got := fmt.Sprint(run.Stacks[1].Unaddressed); !strings.Contains(got, "state orphan Shop --stack-region us-east-1 --resource Queue --yes --role-arn arn:aws:iam::"+theirs+":role/deploy --state-prefix 'pr 7'") {
		t.Errorf("remedy = %s, want the account's role and the prefix in it", got)
	}
}

// The plan must not confuse stacks of the same name in the two accounts.
func TestPlanReadsEachStackOutputFromTheRightAccount(t *testing.T) {
	t.Parallel()
	e, _ := newOrganization(t)
	puts := func(days string) string { return queueNamed("q") + `}, "Outputs": {"Days": {"Value": "` + days + `"}` }
	reads := func(role string) string {
		return `{"Fn::GetStackOutput": {"StackName": "Net", "OutputName": "Days"` + role + `}}`
	}
	opt := enginetest.DeployAll(t, appOf(t,
		accountStack{id: "Ours", name: "Net", account: ours, resources: puts("1")},
		accountStack{id: "Theirs", name: "Net", account: theirs, after: "Ours", resources: puts("365")},
		accountStack{id: "Shop", name: "Shop", account: theirs, after: "Theirs",
			resources: enginetest.UserOf(`{"Fn::Join": [" ", [` + reads(`, "RoleArn": "arn:aws:iam::`+ours+`:role/reader"`) + `, ` + reads("") + `]]}`)},
	))
	opt.DryRun = true
	stacks := enginetest.Must(e.Deploy(t.Context(), opt)).Stacks
	if shop := stacks[slices.IndexFunc(stacks, func(s *result.Stack) bool { return s.Name == "Shop" })]; shop.Plan == nil || shop.Plan.Change("User").Desired.String("Value") != "1 365" {
		t.Errorf("got %+v; want the planned value 1 365", shop)
	}
}

func TestOutdatedOutputKeepsItsValueForAReaderInAnotherAccount(t *testing.T) {
	t.Parallel()
	for producerAccount, want := range map[string]result.Outcome{ours: result.Partial, theirs: result.Success} {
		t.Run("the producer's name in "+producerAccount, func(t *testing.T) {
			t.Parallel()
			_, o := newOrganization(t)
			o.ours.Handle("endpoint", func(ctx context.Context, event map[string]any) (any, error) {
				data := map[string]any{}
				if event["RequestType"] == "Create" {
					data["Id"] = "one"
				}
				return nil, sandbox.Respond(ctx, event, map[string]any{"Data": data})
			})
			enginetest.CreateFunction(t, o.ours, "endpoint")
			deploy := func(version string) *result.Stack {
				dir := appOf(t, accountStack{id: "Net", name: "Net", resources: `"Endpoint": {"Type": "Custom::Endpoint", "Properties": {
					"ServiceToken": "arn:aws:lambda:us-east-1:` + ours + `:function:endpoint", "Version": "` + version + `"}}},
					"Outputs": {"Id": {"Value": {"Fn::GetAtt": ["Endpoint", "Id"]}}`})
				return enginetest.DeployOne(t, engine.New(o.config(t)), dir, "Net")
			}
			deploy("1")
			read := state.OutputRead{SourceStack: "Net", SourceRegion: "us-east-1", OutputName: "Id"}
			if producerAccount == ours {
				read.SourceAccount = ours
			}
			reader := state.NewRecord("Reader", "us-east-1")
			reader.OutputReads = []state.OutputRead{read}
			o.theirs.S3.PutObject("cdkd-state-"+theirs, "cdkd/Reader/us-east-1/state.json", enginetest.Must(reader.Marshal()))
			st := deploy("2")
			saved, _ := o.ours.S3.Object("cdkd-state-"+ours, "cdkd/Net/us-east-1/state.json")
			kept := enginetest.Must(state.ParseRecord("state.json", saved.Body)).Outputs.Has("Id")
			if st.Outcome != want || kept != (want == result.Partial) {
				t.Errorf("got %s (%s), and kept is %t; want %s", st.Outcome, st.Message, kept, want)
			}
		})
	}
}
