package commands_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

const readURL = `{"Fn::GetStackOutput": {"StackName": "Data", "OutputName": "Url"}}`

// sharedQueue declares a queue, and a stack output named Url that holds the queue's URL.
func sharedQueue(logicalID, name string) string {
	return fmt.Sprintf(`%[1]q: {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": %[2]q}}}, "Outputs": {"Url": {"Value": {"Ref": %[1]q}}`, logicalID, name)
}

// readURLOf returns the expression that the CDK generates to read the output Url of a stack in
// another account.
func readURLOf(account, stack string) string {
	return `{"Fn::GetStackOutput": {"StackName": "` + stack + `", "OutputName": "Url", "Region": "us-east-1",
		"RoleArn": {"Fn::Join": ["", ["arn:", {"Ref": "AWS::Partition"}, ":iam::` + account + `:role/generated"]]}}}`
}

func wantRun(t *testing.T, run *result.Run, want result.Outcome) {
	t.Helper()
	if run.Outcome != want {
		for _, s := range run.Stacks {
			t.Log(s.Name, s.Outcome, s.Message, s.Unaddressed, s.Warnings)
		}
		t.Fatalf("got %s, want %s: %s", run.Outcome, want, run.Message)
	}
}

func destroyOptions(dir string, stacks ...string) engine.DestroyOptions {
	return engine.DestroyOptions{
		Selection:       engine.Selection{Assembly: dir, Selection: assembly.Selection{Patterns: stacks}},
		ResourceTimeout: time.Minute, StackConcurrency: 1,
	}
}

func TestCrossAccountReferenceUsesCredentialsGivenToTheRun(t *testing.T) {
	t.Parallel()
	for producer, consumer := range map[string]string{ours: theirs, theirs: ours} {
		e, o := newOrganization(t)
		for _, cloud := range []*sandbox.Sandbox{o.ours, o.theirs} {
			cloud.AddFault(sandbox.Fault{Action: "AssumeRole", Status: 403, Code: "AccessDenied", Optional: true})
		}
		opt := enginetest.DeployAll(t, appOf(t,
			accountStack{id: "Api", name: "Api", account: consumer, resources: enginetest.UserOf(readURLOf(producer, "Data"))},
			accountStack{id: "Data", name: "Data", account: producer, resources: sharedQueue("Q", "jobs")},
		))
		// With one stack at a time, Api would be deployed first and fail, unless the engine orders
		// it after Data.
		opt.StackConcurrency = 1
		wantRun(t, enginetest.Must(e.Deploy(t.Context(), opt)), result.Success)
		wantRun(t, enginetest.Must(e.Deploy(t.Context(), opt)), result.NoChange)

		run := enginetest.Must(e.Destroy(t.Context(), destroyOptions(opt.Assembly, "Data")))
		if got := fmt.Sprint(run.Stacks[0].Warnings); !strings.Contains(got, "Api in us-east-1 of account "+consumer) {
			t.Errorf("the destroy's warnings do not name the consumer stack: %s", got)
		}
	}
}

func TestCrossAccountReferenceWithoutARoleAdvisesAddingOne(t *testing.T) {
	t.Parallel()
	e, o := newOrganization(t)
	o.ours.AddFault(sandbox.Fault{Action: "AssumeRole", Status: 403, Code: "AccessDenied"})
	dir := appOf(t,
		accountStack{id: "Api", name: "Api", account: ours, resources: enginetest.UserOf(readURLOf(theirs, "Data"))},
		accountStack{id: "Data", name: "Data", account: theirs, resources: sharedQueue("Q", "jobs")},
	)
	enginetest.DeployOne(t, e, dir, "Data")
	alone := o.config(t)
	alone.Others = nil
	s := enginetest.DeployOne(t, engine.New(alone), dir, "Api")
	if !strings.Contains(s.Remedy, "add a role of account "+theirs+" to role-arn") || !strings.Contains(s.Remedy, "trust") {
		t.Errorf("%s; remedy: %s", s.Message, s.Remedy)
	}
	if s := enginetest.DeployOne(t, engine.New(o.config(t)), dir, "Api"); s.Outcome != result.Success {
		t.Errorf("after the remedy: %s", s.Message)
	}
}

func TestMutualCrossAccountReferencesAreNotADependencyCycle(t *testing.T) {
	t.Parallel()
	a := enginetest.Must(assembly.Read(appOf(t,
		accountStack{id: "Api", name: "Api", account: ours, resources: enginetest.UserOf(readURLOf(theirs, "Data"))},
		accountStack{id: "Data", name: "Data", account: theirs, resources: enginetest.UserOf(readURLOf(ours, "Api"))},
	)))
	if after, err := a.Order(a.Stacks); err != nil || len(after) != 1 {
		t.Errorf("got %v %v; want one dependent stack", after, err)
	}
}

func TestDestroyWarnsOfConsumerStacksBeforeItPrompts(t *testing.T) {
	t.Parallel()
	const warning = "stack Web in us-east-1 is not being destroyed and reads outputs of stack Data: Url"
	v := enginetest.NewMultiStack(t)
	wantRun(t, v.Deploy(enginetest.Stacks{"Data": sharedQueue("Q", "jobs"), "Web": enginetest.UserOf(readURL)}), result.Success)
	var seen []int
	ask := func(answer bool) bool {
		seen = append(seen, v.CountEvents(warning))
		return answer
	}
	opt := destroyOptions(v.Dir, "Data")
	enginetest.Must(v.Engine().StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Data"}, Agree: func([]state.Ref) bool { return ask(false) }}, opt))
	opt.Consent = func(string, *plan.Plan) bool { return ask(true) }
	wantRun(t, enginetest.Must(v.Engine().Destroy(t.Context(), opt)), result.Success)
	if !slices.Equal(seen, []int{1, 2}) || v.CountEvents(warning) != 2 {
		t.Errorf("warning counts at each prompt: %v, total %d; want [1 2] and 2", seen, v.CountEvents(warning))
	}
}

func TestDestroyOrdersStacksByReferencesRecordedInState(t *testing.T) {
	t.Parallel()
	v := enginetest.NewMultiStack(t)
	wantRun(t, v.Deploy(enginetest.Stacks{"Data": sharedQueue("Q", "jobs"), "Web": enginetest.UserOf(readURL)}), result.Success)
	v.Write(enginetest.Stacks{"Data": sharedQueue("Q", "jobs"), "Web": enginetest.UserOf(`"no reference"`)})
	v.AWS.AddFault(sandbox.Fault{Action: "DeleteParameter", Code: "ValidationException", Count: 2})
	opt := destroyOptions(v.Dir, "*")
	sweep := func() *result.Run {
		return enginetest.Must(v.Engine().StateDestroy(t.Context(), engine.RecordSelection{All: true}, opt))
	}
	enginetest.Must(v.Engine().Destroy(t.Context(), opt))
	sweep()
	if slices.ContainsFunc(v.AWS.Log(), func(r sandbox.Request) bool { return r.Action == "DeleteQueue" }) {
		t.Error("the queue was deleted before the resource that refers to it")
	}
	wantRun(t, sweep(), result.Success)
}

func TestDestroyOrdersStacksByReferencesThatAMoveSplit(t *testing.T) {
	t.Parallel()
	for stack, entry := range map[string]string{"Web": `"Web.Q": "Data.Q"`, "Data": `"Data.User": "Web.User"`} {
		t.Run("moved from "+stack, func(t *testing.T) {
			t.Parallel()
			v := enginetest.NewMultiStack(t)
			wantRun(t, v.Deploy(enginetest.Stacks{stack: enginetest.UserOf(`{"Ref": "Q"}`) + "," + sharedQueue("Q", "jobs")}), result.Success)
			v.Write(appSharingQueue("jobs"))
			opt := engine.RefactorOptions{Moves: enginetest.Must(engine.ParseMoves([]byte(`{"environments": [{"resources": {` + entry + `}}]}`)))}
			opt.Assembly, opt.All = v.Dir, true
			wantRun(t, enginetest.Must(v.Engine().Refactor(t.Context(), opt)), result.Success)
			destroy := func() *result.Run {
				return enginetest.Must(v.Engine().StateDestroy(t.Context(), engine.RecordSelection{All: true}, destroyOptions(v.Dir, "*")))
			}
			v.AWS.AddFault(sandbox.Fault{Action: "DeleteParameter", Code: "ValidationException", Count: 1})
			destroy()
			wantQueues(t, v.AWS, "jobs")
			wantRun(t, destroy(), result.Success)
			wantQueues(t, v.AWS, "")
		})
	}
}

func TestDeployWarnsIfAStackOutsideTheAppReadsAChangedOutput(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	const warning = "stack Web in us-east-1 is deployed but is not in this app, and keeps the old values of outputs that this deploy removes or changes: Url"
	for name, data := range map[string]string{"removed": queueNamed("other"), "replaced": sharedQueue("Shared", "new")} {
		v := enginetest.NewMultiStack(t)
		wantRun(t, v.Deploy(enginetest.Stacks{"Data": sharedQueue("Shared", "jobs"), "Web": enginetest.UserOf(readURL)}), result.Success)
		v.Write(enginetest.Stacks{"Data": data})
		diff := enginetest.Must(v.Engine().Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, v.Dir).Selection}))
		run := v.Deploy(enginetest.Stacks{"Data": data})
		wantRun(t, run, result.Success)
		for _, r := range []*result.Run{diff, run} {
			if got := fmt.Sprint(r.Stacks[0].Warnings); !strings.Contains(got, warning) {
				t.Errorf("%s: %s warns %s", name, r.Command, got)
			}
		}
	}
}
