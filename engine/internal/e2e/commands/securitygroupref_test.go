package commands_test

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestRefOfSecurityGroupInDefaultVPCReturnsItsName(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, `{"Resources": {"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "web"}}},
		"Outputs": {"Ref": {"Value": {"Ref": "Group"}}}}`)
	s.Want(s.Process().Deploy(), result.Success)
	id := s.SavedState().Row("Group").PhysicalID
	name := *enginetest.Must(ec2.NewFromConfig(s.Config()).DescribeSecurityGroups(t.Context(), &ec2.DescribeSecurityGroupsInput{GroupIds: []string{id}})).SecurityGroups[0].GroupName
	check := func(after string) {
		if got := s.SavedState(); got.Outputs.String("Ref") != name || got.Row("Group").PhysicalID != id {
			t.Errorf("after %s: Ref %s and id %s, want %s and %s", after, got.Outputs.String("Ref"), got.Row("Group").PhysicalID, name, id)
		}
	}
	check("deploy")
	s.DeleteObjects("state.json")
	enginetest.Must(s.Process().Engine.Import(t.Context(), engine.ImportOptions{Selection: enginetest.DeployAll(t, s.Dir).Selection, Resources: map[string]string{"Group": name}}))
	check("import")
}
