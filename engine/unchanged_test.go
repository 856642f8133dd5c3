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

func TestDigestCoversWhatIsNotEvaluated(t *testing.T) {
	s := startSlow(t, `{"Parameters": {"X": {"Type": "String", "Default": "x"}}, "Resources": {"A": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "one"}},
		"Reader": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::Sub": "${A.Value}-${X}"}}}}}`)
	digest := func(x string) string {
		opt := deployAll(s.dir)
		opt.DryRun, opt.Parameters = true, map[string]string{"X": x}
		return answered(s.run().e.Deploy(t.Context(), opt)).Stacks[0].Plan.Digest()
	}
	for _, of := range []string{"create", "update"} {
		if good := digest("good"); good != digest("good") || good == digest("evil") {
			t.Errorf("the digest of the %s does not go by the parameter", of)
		}
		s.want(s.run().deploy(), result.Success)
		s.edit("one", "one more")
	}
}
