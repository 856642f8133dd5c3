package commands_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ssm"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestNewReaderNeverKeepsAnOutputThatAnotherRunWithdrew(t *testing.T) {
	t.Parallel()
	topic := func(name, output string) string {
		return `"T": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "` + name + `"}}}, "Outputs": {"` + output + `": {"Value": {"Ref": "T"}}`
	}
	const reader = `"Slow": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Delete"},
		"User": {"Type": "AWS::SSM::Parameter", "DependsOn": "Slow", "Properties": {"Type": "String", "Name": "/user", "Value": ` + readURL + `}}`
	for place, web := range map[string]enginetest.Stacks{
		"top-level": {"Web": reader},
		"nested":    {"Web": enginetest.NestedStack("N", "Web~N.json"), "Web~N": reader},
	} {
		for change, c := range map[string]struct{ data, want string }{
			"replaced":  {topic("new", "Url"), "has since changed its value"},
			"removed":   {topic("new", "Other"), "no longer has it"},
			"unrelated": {`"U": {"Type": "AWS::SNS::Topic"}, ` + topic("old", "Url"), ""},
		} {
			t.Run(place+" "+change, func(t *testing.T) {
				t.Parallel()
				v := enginetest.NewMultiStack(t)
				wantRun(t, v.Deploy(enginetest.Stacks{"Data": topic("old", "Url")}), result.Success)
				v.Write(web)
				opt := enginetest.DeployAll(t, v.Dir)
				opt.Selection.Selection = assembly.Selection{Patterns: []string{"Web"}}

				otherRun := sync.OnceFunc(func() { v.Deploy(enginetest.Stacks{"Data": c.data}) })
				config := enginetest.ConfigOn(t, v.AWS)
				config.AWS.HTTPClient = smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
					if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateQueue") {
						otherRun()
					}
					return http.DefaultClient.Do(r)
				})
				run, _ := engine.New(config).Deploy(t.Context(), opt)
				if failed := run.Outcome != result.Success; failed != (c.want != "") || !strings.Contains(messagesOf(run), c.want) {
					t.Fatalf("got %s: %s; want %q", run.Outcome, messagesOf(run), c.want)
				}
				if change != "replaced" {
					return
				}
				wantRun(t, v.Deploy(web), result.Success) // the remedy
				got := enginetest.Must(ssm.NewFromConfig(v.AWS.Config()).GetParameter(t.Context(), &ssm.GetParameterInput{Name: new("/user")}))
				if !strings.HasSuffix(*got.Parameter.Value, ":new") {
					t.Errorf("the reader uses %s, want the new topic", *got.Parameter.Value)
				}
			})
		}
	}
}

// .ci/run repeats this test under the race detector: the data check of each table reads the plans that gain nested ones.
func TestNestedPlansAreAddedWhileOtherStacksCheckTheirData(t *testing.T) {
	t.Parallel()
	app := enginetest.Stacks{}
	var nested []string
	for i := range 30 {
		id, after := fmt.Sprint("N", i), ""
		nested = append(nested, enginetest.NestedStack(id, "App~"+id+".json"))
		app["App~"+id] = `"T": {"Type": "AWS::SNS::Topic"}`
		if i > 9 {
			after = fmt.Sprint("<Data", i-10)
		}
		app[fmt.Sprint("Data", i, after)] = tableCalled(fmt.Sprint("table", i))
	}
	app["App"] = strings.Join(nested, ",")
	run := enginetest.NewMultiStack(t).Deploy(app)
	wantRun(t, run, result.Success)
	if got := len(run.Stacks[0].Plan.Children); got != len(nested) {
		t.Errorf("the plan of %s has %d nested plans, want %d", run.Stacks[0].Name, got, len(nested))
	}
}

// .ci/run repeats this test under the race detector: the data check of each table reads the plans of finishing stacks.
func TestMovesAreReportedWhileOtherStacksCheckTheirData(t *testing.T) {
	before, after, moves := revision{}, revision{}, mapping{}
	for i := range 30 {
		name := fmt.Sprint("Data", i)
		before[name], after[name] = declare("Old"), declare("New", "T")
		moves[name+".Old"] = name + ".New"
	}
	for _, st := range newRefactoring(t, before).deploy(after, moves, 0).Stacks {
		if len(st.Plan.Moves) != 1 {
			t.Errorf("%s reports the moves %v, want one", st.Name, st.Plan.Moves)
		}
	}
}
