package recovery_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestNestedStackDoesNotUseNewResourceUntilParentStateIsSaved(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, "{}")
	s.Write("inner.json", `{"Parameters": {"Topic": {"Type": "String"}}, "Resources": {`+enginetest.UserOf(`{"Ref": "Topic"}`)+`}}`)
	s.Declare(`"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "first"}}`,
		strings.Replace(enginetest.NestedStack("Inner", "inner.json"), `"Properties": {`, `"Properties": {"Parameters": {"Topic": {"Ref": "Topic"}}, `, 1))
	s.Want(s.Process().Deploy(), result.Success)

	s.Edit("first", "second")
	s.ClearLog()
	s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: enginetest.SlowKey + "state.json", Status: 403, Code: "AccessDenied"})
	s.Process().Deploy()
	if s.CountRequests("CreateTopic") != 1 || s.CountRequests("PutParameter") > 0 {
		t.Errorf("want a new topic that the nested stack does not use yet\n%s", &s.Output)
	}
}
