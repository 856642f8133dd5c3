package lifecycle_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// CreateTopic takes effect but returns a server error, and the topic has no ownership tag because
// tagging is denied. Later deploys cannot prove that this stack created the topic, so they fail and
// advise an import. After that import, the deploy succeeds.
func TestUntaggedTopicWhoseCreateResponseWasLostMustBeImported(t *testing.T) {
	t.Parallel()
	e, aws := enginetest.NewEngine(t)
	dir := t.TempDir()
	enginetest.WriteApp(t, dir, map[string]string{"Shop": `"T": {"Type": "AWS::SNS::Topic", "Properties": {}}`})
	denied := aws.AddFault(sandbox.Fault{Service: "sns", Action: "CreateTopic", Mentions: "cdkd-action%3Acreate", Status: 403, Code: "AuthorizationError",
		Message: "not authorized to perform: sns:TagResource"})
	lost := aws.AddFault(sandbox.Fault{Service: "sns", Action: "CreateTopic", After: true, Status: 501, Code: "NotImplemented"})
	if run, _ := e.Deploy(t.Context(), enginetest.DeployAll(t, dir)); run.Outcome != result.Failed {
		t.Fatalf("%s: %+v; want a failure", run.Outcome, run.Stacks[0])
	}
	aws.RemoveFault(lost)
	topics := func() []string {
		t.Helper()
		var arns []string
		out, err := sns.NewFromConfig(aws.Config()).ListTopics(t.Context(), &sns.ListTopicsInput{})
		if err != nil {
			t.Fatal(err)
		}
		for _, topic := range out.Topics {
			arns = append(arns, *topic.TopicArn)
		}
		return arns
	}
	made := topics()
	if len(made) != 1 {
		t.Fatalf("topics: %v; want one", made)
	}
	// Deploy twice, to check that a retry does not adopt the topic either.
	for range 2 {
		run, _ := e.Deploy(t.Context(), enginetest.DeployAll(t, dir))
		failures := run.Stacks[0].Failures
		if run.Outcome != result.Failed || len(failures) != 1 || !strings.Contains(failures[0].Message, made[0]) ||
			!strings.Contains(failures[0].Remedy, "import Shop --resource T="+made[0]) {
			t.Fatalf("%s: %+v; want a failure that names the topic and advises its import", run.Outcome, failures)
		}
	}
	opt := enginetest.DeployAll(t, dir)
	if _, err := e.Import(t.Context(), engine.ImportOptions{Selection: opt.Selection, Resources: map[string]string{"T": made[0]}}); err != nil {
		t.Fatal(err)
	}
	aws.RemoveFault(denied)
	run, err := e.Deploy(t.Context(), opt)
	if err != nil || run.Outcome != result.NoChange && run.Outcome != result.Success || !slices.Equal(topics(), made) {
		t.Errorf("got %v %s %+v, topics %v; want success with the same topic", err, run.Outcome, run.Stacks[0], topics())
	}
}
