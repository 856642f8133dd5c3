package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// declareChain declares one topic for each character of places. The topics are named a, b, …
// followed by version, and each refers to the previous topic. If its character is 'n', a topic is
// declared in a nested stack of its own.
func declareChain(s *enginetest.Stack, places string, version int) {
	var resources []string
	uses := `"none"`
	for i, place := range places {
		id := string(rune('a' + i))
		topic := func(uses string) string {
			return fmt.Sprintf(`%q: {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "%s%d", "DisplayName": %s}}`, id, id, version, uses)
		}
		ref := `{"Ref": "` + id + `"}`
		if place != 'n' {
			resources, uses = append(resources, topic(uses)), ref
			continue
		}
		s.Write(id+".json", `{"Parameters": {"In": {"Type": "String"}}, "Resources": {`+topic(`{"Ref": "In"}`)+`}, "Outputs": {"Out": {"Value": `+ref+`}}}`)
		resources = append(resources, strings.Replace(enginetest.NestedStack(id, id+".json"), `"Properties": {`, `"Properties": {"Parameters": {"In": `+uses+`}, `, 1))
		uses = `{"Fn::GetAtt": ["` + id + `", "Outputs.Out"]}`
	}
	s.Declare(append(resources, fmt.Sprintf(`"Last%d": {"Type": "AWS::SQS::Queue", "Properties": {"Tags": [{"Key": "uses", "Value": %s}]}}`, version, uses))...)
}

// Two failed deploys leave three generations of each topic in AWS. In every generation, a topic
// must be deleted only after the topic that refers to it.
func TestReplacedResourcesAreDeletedAfterTheirDependents(t *testing.T) {
	t.Parallel()
	enginetest.ConsentToDataLoss(t)
	for _, places := range []string{"----", "-n-n", "n-n-"} {
		for _, next := range []string{"replaced", "dropped", "destroyed"} {
			t.Run(places+" "+next, func(t *testing.T) {
				t.Parallel()
				s := enginetest.StartStack(t, "{}")
				declareChain(s, places, 0)
				s.Want(s.Process().Deploy(), result.Success)
				for version := 1; version <= 2; version++ {
					declareChain(s, places, version)
					s.FailDeploy()
				}
				run := func() *result.Stack { return s.Process().DeployWith(engine.DeployOptions{}) }
				switch next {
				case "replaced":
					declareChain(s, places, 3)
				case "dropped":
					s.Declare(enginetest.NoResource)
				default:
					run = func() *result.Stack { return s.Process().Destroy() }
				}
				refused := s.AddFault(sandbox.Fault{Action: "DeleteTopic", Mentions: ":c0", Code: "InvalidParameter"})
				s.Want(run(), result.Partial)
				s.RemoveFault(refused)
				s.Want(run(), result.Success)
				s.WantSettled()

				deletes := map[string]sandbox.Request{} // the last DeleteTopic request for each topic
				for _, r := range slices.DeleteFunc(s.Log(), func(r sandbox.Request) bool { return r.Action != "DeleteTopic" }) {
					deletes[r.Resource[len(r.Resource)-2:]] = r
				}
				for name, r := range deletes {
					if user := string(name[0]+1) + name[1:]; r.Start.Before(deletes[user].End) {
						t.Errorf("%s was deleted before its dependent %s", name, user)
					}
				}
				if len(deletes) != 3*len(places) || t.Failed() {
					t.Errorf("got %d deletes; want three per topic\n%s", len(deletes), &s.Output)
				}
			})
		}
	}
}

// Two replaced work groups with the same logical ID await deletion, and the run is cancelled during
// the first delete. The second delete must not start, because it would overwrite the record of the
// first in the pending operations.
func TestQueuedDeleteOfReplacedResourceDoesNotStartAfterSignal(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Finish()
	group := func(name string) string {
		return `"Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "` + name + `"}}`
	}
	for _, name := range []string{"one", "two", "three"} {
		s.Declare(enginetest.ThenQueue(group(name))...)
		s.FailDeploy()
	}
	s.CloudControl.SetDelay(time.Hour)
	s.ClearLog()
	s.Want(s.CancelAfter("DeleteResource", "GetResourceRequestStatus"), result.Cancelled)
	s.WantOnce("DeleteResource")
	s.Finish()
	s.Want(s.Process().Deploy(), result.Success)
	s.WantSettled()
}
