package commands_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// In these tests the reader, App, precedes the writer, Base, in the assembly.

func linkedParameter(id, name, value string) string {
	return `"` + id + `": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "` + name + `", "Value": ` + value + `}}`
}

func linkedWriter(topic string) string {
	return `"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "` + topic + `"}}, ` + linkedParameter("Link", "/shop/topic", `{"Ref": "Topic"}`)
}

func linkedReader(reference string) string {
	return linkedParameter("Copy", "/copy", `{"Ref": "Read"}`) + `}, "Parameters": {"Read": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "` + reference + `"}`
}

type linkedApp struct {
	t     *testing.T
	cloud *sandbox.Sandbox
	opt   engine.DeployOptions
}

func startLinkedApp(t *testing.T, reader, writer string) *linkedApp {
	t.Parallel()
	_, cloud := enginetest.NewEngine(t)
	a := &linkedApp{t, cloud, enginetest.DeployAll(t, t.TempDir())}
	a.opt.StackConcurrency = 1
	a.write(reader, writer)
	return a
}

func (a *linkedApp) write(reader, writer string) {
	enginetest.WriteApp(a.t, a.opt.Assembly, map[string]string{"App": reader, "Base": writer})
	a.cloud.ClearLog()
}

func (a *linkedApp) engine() *engine.Engine { return engine.New(enginetest.ConfigOn(a.t, a.cloud)) }

func (a *linkedApp) deploy(want ...result.Outcome) *result.Run {
	a.t.Helper()
	return enginetest.WantOutcomes(a.t, a.cloud, a.opt, want...)
}

func (a *linkedApp) wantReaderPlan(want result.Outcome) {
	a.t.Helper()
	run, err := a.engine().Diff(a.t.Context(), engine.DiffOptions{Selection: a.opt.Selection, StackConcurrency: 1})
	if err != nil || run.Stacks[0].Outcome != want || len(run.Stacks[0].Warnings) > 0 {
		a.t.Fatalf("diff of the reader: got %v, %+v; want %s without warnings", err, run.Stacks[0], want)
	}
}

// wantOrder checks that the last request of each action, given as "Action resource", has this order.
func (a *linkedApp) wantOrder(requests ...string) {
	a.t.Helper()
	last := -1
	for _, want := range requests {
		action, resource, _ := strings.Cut(want, " ")
		at := -1
		for i, r := range a.cloud.Log() {
			if r.Action == action && strings.HasSuffix(r.Resource, resource) {
				at = i
			}
		}
		if at <= last {
			a.t.Fatalf("%s is missing or too early; want the order %q", want, requests)
		}
		last = at
	}
}

func TestReaderOfParameterFollowsItsWriterFromFirstDeployToDestroy(t *testing.T) {
	for name, reader := range map[string]string{
		"template parameter":        linkedReader("/shop/topic"),
		"template parameter by ARN": linkedReader("arn:aws:ssm:us-east-1:123456789012:parameter/shop/topic"),
		"dynamic reference":         linkedParameter("Copy", "/copy", `"{{resolve:ssm:/shop/topic}}"`),
		"part of the value":         linkedParameter("Copy", "/copy", `{"Fn::Select": [5, {"Fn::Split": [":", "{{resolve:ssm:/shop/topic}}"]}]}`),
	} {
		t.Run(name, func(t *testing.T) {
			a := startLinkedApp(t, reader, linkedWriter("old"))
			a.wantReaderPlan(result.Success)
			if strings.Contains(name, "ARN") {
				return // the emulator cannot read a parameter by ARN
			}
			a.deploy(result.Success, result.Success)
			a.wantReaderPlan(result.NoChange)

			a.write(reader, linkedWriter("new"))
			a.wantReaderPlan(result.Success)
			a.deploy(result.Success, result.Success)
			if got := getSSMParameter(t, a.cloud, "/copy"); !strings.HasSuffix(got, "new") {
				t.Errorf("the reader has %s, want the new topic", got)
			}
			a.wantOrder("PutParameter /shop/topic", "PutParameter /copy", "DeleteTopic old")

			if _, err := a.engine().Destroy(t.Context(), engine.DestroyOptions{Selection: a.opt.Selection, ResourceTimeout: time.Minute}); err != nil {
				t.Fatal(err)
			}
			a.wantOrder("DeleteParameter /copy", "DeleteParameter /shop/topic")
		})
	}
}

func TestDestroyFromStateDeletesReadersByNameFirst(t *testing.T) {
	const secret = `"S": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Name": "shop/key", "SecretString": "correct-horse"}}`
	for name, tt := range map[string]struct{ reader, writer, last string }{
		"parameter": {linkedReader("/shop/topic"), linkedWriter("old"), "DeleteParameter /shop/topic"},
		"secret":    {linkedParameter("Copy", "/copy", `"{{resolve:secretsmanager:shop/key}}"`), secret, "DeleteSecret "},
	} {
		t.Run(name, func(t *testing.T) {
			a := startLinkedApp(t, tt.reader, tt.writer)
			a.wantReaderPlan(result.Success)
			a.deploy(result.Success, result.Success)
			stacks := engine.RecordSelection{Stacks: []string{"Base", "App"}}
			if _, err := a.engine().StateDestroy(t.Context(), stacks, engine.DestroyOptions{ResourceTimeout: time.Minute, StackConcurrency: 1}); err != nil {
				t.Fatal(err)
			}
			a.wantOrder("DeleteParameter /copy", tt.last)
		})
	}
}

func TestWriterKeepsReplacedResourceForReaderThatFailed(t *testing.T) {
	a := startLinkedApp(t, linkedReader("/shop/topic"), linkedWriter("old"))
	a.deploy(result.Success, result.Success)
	a.write(linkedReader("/shop/topic"), linkedWriter("new"))
	a.cloud.AddFault(sandbox.Fault{Action: "PutParameter", Mentions: "/copy", Count: 1, Status: 400, Code: "ValidationException"})
	a.deploy(result.Failed, result.Partial)
	if deleted := enginetest.NamesOf(a.cloud.Log(), "DeleteTopic"); deleted != nil {
		t.Fatalf("deleted %v, which the reader still uses", deleted)
	}
	a.deploy(result.Success, result.Success)
	a.wantOrder("PutParameter /copy", "DeleteTopic old")
}

func TestReaderInCycleGetsNewValueBeforeOldResourceIsDeleted(t *testing.T) {
	// App is deployed first, because Base reads its parameter too.
	own, back := linkedParameter("Own", "/app", `"x"`), ", "+linkedParameter("Back", "/back", `"{{resolve:ssm:/app}}"`)
	a := startLinkedApp(t, own, linkedWriter("old")+back)
	a.deploy(result.Success, result.Success)
	reader := own + ", " + linkedReader("/shop/topic")
	a.write(reader, linkedWriter("old")+back)
	a.deploy(result.Success, result.NoChange)

	a.write(reader, linkedWriter("new")+back)
	a.deploy(result.NoChange, result.Partial)
	a.deploy(result.Success, result.Success)
	a.wantOrder("PutParameter /copy", "DeleteTopic old")
}

func TestReaderDoesNotPlanWithValueThatWriterDoesNotSend(t *testing.T) {
	writer := linkedParameter("Link", "/shop/topic", `"fill me in"`)
	a := startLinkedApp(t, linkedReader("/shop/topic"), writer)
	a.deploy(result.Success, result.Success)
	putSSMParameter(t, a.cloud, "/shop/topic", "filled in")
	a.deploy(result.Success, result.NoChange)
	for _, edit := range [][2]string{{`"Name"`, `"Tags": {"team": "shop"}, "Name"`}, {`"Properties"`, `"DeletionPolicy": "Retain", "Properties"`}} {
		a.write(linkedReader("/shop/topic"), strings.Replace(writer, edit[0], edit[1], 1))
		a.wantReaderPlan(result.NoChange)
		a.deploy(result.NoChange, result.Success)
	}
}

func TestReadingByNameDoesNotSelectTheWriter(t *testing.T) {
	a := startLinkedApp(t, linkedReader("/shop/topic"), linkedWriter("old"))
	a.opt.Selection.Selection = assembly.Selection{Patterns: []string{"App"}}
	if got := a.deploy(result.Failed).Stacks[0].Message; !strings.Contains(got, "stack Base declares /shop/topic, and is not in this run") {
		t.Errorf("got %q; want the writer's name", got)
	}
}

func TestImportCanBeReplacedByExistingParameterInOneRun(t *testing.T) {
	exporter := linkedWriter("old") + `}, "Outputs": {"Out": {"Value": {"Ref": "Topic"}, "Export": {"Name": "topic"}}`
	a := startLinkedApp(t, linkedParameter("Copy", "/copy", `{"Fn::ImportValue": "topic"}`), exporter)
	a.deploy(result.Success, result.Success)
	a.write(linkedReader("/shop/topic"), linkedWriter("old"))
	run := a.deploy()
	if slices.ContainsFunc(run.Stacks, func(s *result.Stack) bool { return s.Outcome.ExitCode() != 0 }) || run.Stacks[1].Outputs.Len() > 0 {
		t.Errorf("got %+v, %+v; want the import and then the export removed", run.Stacks[0], run.Stacks[1])
	}
}

func TestWriterKeepsReplacedResourceForReaderOutsideTheRun(t *testing.T) {
	a := startLinkedApp(t, linkedReader("/shop/topic"), linkedWriter("old"))
	a.deploy(result.Success, result.Success)
	a.write(linkedReader("/shop/topic"), linkedWriter("new"))
	all := a.opt.Selection.Selection
	a.opt.Selection.Selection = assembly.Selection{Patterns: []string{"Base"}}
	warnings := strings.Join(a.deploy(result.Success).Stacks[0].Warnings, "\n")
	if !strings.Contains(warnings, "deploy Base together with stack App") {
		t.Errorf("warnings: %s; want advice to deploy the reader", warnings)
	}
	a.opt.Selection.Selection = all
	a.deploy(result.Success, result.Success)
	a.wantOrder("PutParameter /copy", "DeleteTopic old")
}

func TestRenamedSecretIsDeletedAfterItsReaderIsUpdated(t *testing.T) {
	app := func(name string) (reader, writer string) {
		return linkedParameter("Copy", "/copy", `"{{resolve:secretsmanager:`+name+`}}"`),
			`"S": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Name": "` + name + `", "SecretString": "value-of-` + name + `"}}`
	}
	enginetest.ConsentToDataLoss(t)
	reader, writer := app("old")
	a := startLinkedApp(t, reader, writer)
	a.deploy(result.Success, result.Success)
	a.write(app("new"))
	a.deploy(result.Success, result.Success)
	a.wantOrder("PutParameter /copy", "DeleteSecret ")
}

func TestNestedStacksThatAreLinkedByNameDeployAtFirstAttempt(t *testing.T) {
	t.Parallel()
	v := enginetest.NewMultiStack(t)
	withTopic := func(topic string) enginetest.Stacks {
		return enginetest.Stacks{
			"App": enginetest.NestedStack("In", "App~In.json"), "App~In": linkedReader("/shop/topic"),
			"Base": enginetest.NestedStack("In", "Base~In.json"), "Base~In": linkedWriter(topic),
		}
	}
	for _, topic := range []string{"old", "new"} {
		app := withTopic(topic)
		v.Write(app)
		planned := enginetest.Must(v.Engine().Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, v.Dir).Selection, StackConcurrency: 2}))
		for _, run := range []*result.Run{planned, v.Deploy(app)} {
			for _, s := range run.Stacks {
				if s.Outcome != result.Success || len(s.Warnings) > 0 {
					t.Fatalf("%s of %s with the %s topic: %+v", run.Command, s.Name, topic, s)
				}
			}
		}
	}
	a := &linkedApp{t: t, cloud: v.AWS}
	a.wantOrder("PutParameter /copy", "DeleteTopic old")

	v.Deploy(withTopic("third"), "Base")
	v.Deploy(withTopic("third"))
	a.wantOrder("PutParameter /copy", "DeleteTopic new")
}

func TestNamedResourceIsHandedOverToAReader(t *testing.T) {
	enginetest.ConsentToDataLoss(t)
	const topic = `"Moved": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "moved"}}, `
	for name, c := range map[string]struct {
		moved       string
		readerFails bool
	}{
		"topic":                  {moved: topic},
		"computed name":          {moved: strings.Replace(topic, `"moved"`, `{"Fn::Sub": "moved-${AWS::Region}"}`, 1)},
		"queue":                  {moved: `"Moved": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "moved"}}, `},
		"the reader fails first": {moved: topic, readerFails: true},
	} {
		t.Run(name, func(t *testing.T) {
			reader, writer := linkedReader("/shop/topic"), linkedWriter("old")
			a := startLinkedApp(t, reader, c.moved+`"Dropped": {"Type": "AWS::SNS::Topic"}, `+writer)
			a.deploy(result.Success, result.Success)
			a.write(c.moved+reader, writer)
			if c.readerFails {
				a.write(c.moved+enginetest.FailingResource("Moved")[1:]+", "+reader, writer)
				a.cloud.AddFault(sandbox.Fault{Action: "PutParameter", Mentions: "BOOM", Count: 1, Status: 400, Code: "ValidationException"})
				a.deploy(result.Failed, result.Partial)
			}
			run := a.deploy(result.Success, result.Success)
			deleted := append(enginetest.NamesOf(a.cloud.Log(), "DeleteTopic"), enginetest.NamesOf(a.cloud.Log(), "DeleteQueue")...)
			if len(deleted) != 1 || !strings.Contains(deleted[0], "Dropped") || run.Stacks[0].Warnings != nil {
				t.Errorf("deleted %v, with the warnings %q; want only the dropped topic deleted", deleted, run.Stacks[0].Warnings)
			}
			a.deploy(result.NoChange, result.NoChange)
		})
	}
}
