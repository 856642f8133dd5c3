package engine_test

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/result"
)

func TestAttributeThatChangesUnforeseen(t *testing.T) {
	s := startSlow(t, `{"Resources": {"Group": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "group", "Description": "one"}},
		"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["Group", "CreationTime"]}}}}}`)
	s.finish()
	s.want(s.run().deploy(), result.Success)
	s.CloudControl.Put("us-east-1", workGroup, map[string]any{"Name": "group", "Description": "one", "CreationTime": "later"})
	s.edit("one", "two")
	s.want(s.run().deploy(), result.Partial)
	s.want(s.run().deploy(), result.Success)
	if record := s.object(slowKey + "state.json"); !strings.Contains(record, `"Value": "later"`) {
		t.Error(record)
	}
}
