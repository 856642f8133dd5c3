package recovery_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// A failed deploy adds a topic, and a killed deploy then updates an SSM parameter to refer to it.
// The rollback must refuse to delete the topic, even if the topic or the parameter is in a nested
// stack.
func TestRollbackKeepsTopicStillInUseWithNestedStacks(t *testing.T) {
	t.Parallel()
	const topic = `"Topic": {"Type": "AWS::SNS::Topic"}`
	const output = `{"Fn::GetAtt": ["Inner", "Outputs.Topic"]}`
	for name, tt := range map[string]struct{ topicIn, userIn, reference, want string }{
		"both in the nested stack":      {"inner", "inner", `{"Ref": "Topic"}`, "User"},
		"parameter in the nested stack": {"outer", "inner", `{"Ref": "Given"}`, "Inner/User"},
		"topic in the nested stack":     {"inner", "outer", output, "User"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStack(t, "{}")
			declare := func(version int, user string) {
				resources := map[string][]string{"inner": {`"Base": {"Type": "AWS::SNS::Topic"}`}}
				refs := map[string]string{"inner": `"none"`, "outer": `"none"`}
				resources[tt.userIn] = append(resources[tt.userIn], user)
				if version > 1 {
					resources[tt.topicIn], refs[tt.topicIn] = append(resources[tt.topicIn], topic), `{"Ref": "Topic"}`
					resources["outer"] = append(resources["outer"], `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": ["Inner"]}`)
				}
				s.Write("inner.json", fmt.Sprintf(`{"Parameters": {"Given": {"Type": "String"}}, "Resources": {%s}, "Outputs": {"Topic": {"Value": %s}}}`,
					strings.Join(resources["inner"], ","), refs["inner"]))
				s.Declare(append(resources["outer"], strings.Replace(enginetest.NestedStack("Inner", "inner.json"),
					`/1"`, fmt.Sprintf(`/%d", "Parameters": {"Given": %s}`, version, refs["outer"]), 1))...)
			}
			declare(1, enginetest.UserOf(`"none"`))
			s.Want(s.Process().Deploy(), result.Success)
			declare(2, enginetest.UserOf(`"none"`))
			s.FailDeploy()
			// Make the parameter depend on a new topic, because an update that depends on a new
			// resource is saved as pending before it is sent.
			declare(3, `"New": {"Type": "AWS::SNS::Topic"}, `+strings.Replace(enginetest.UserOf(tt.reference), `"Type"`, `"DependsOn": "New", "Type"`, 1))
			s.ClearLog()
			s.KillAfter("PutParameter", s.Process().Deploy)
			enginetest.Must(s.Process().Engine.ForceUnlock(t.Context(), []string{"Slow~Inner"}, "us-east-1"))

			if st := s.Process().Rollback(); s.CountRequests("DeleteTopic") > 0 || !strings.Contains(st.Message, ": "+tt.want+" would still use it") {
				t.Errorf("got %+v; want a refusal that names the topic's user, and no delete\n%s", st, &s.Output)
			}
		})
	}
}
