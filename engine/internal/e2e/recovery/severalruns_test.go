package recovery_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// These tests cover situations that arise only after several failed or killed runs in a row.

// startNetwork deploys a VPC, a subnet, a queue and, after them, an SSM parameter. A test makes a
// later deploy fail by setting the parameter's value to FAIL.
func startNetwork(t *testing.T) *enginetest.Stack {
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.7.0.0/16"}},
		"Subnet": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.7.1.0/24"}},
		"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": 1}},
		"Last": {"Type": "AWS::SSM::Parameter", "DependsOn": ["Subnet", "Queue"], "Properties": {"Type": "String", "Value": "fine"}}}}`)
	s.AddFault(sandbox.Fault{Action: "PutParameter", Mentions: "FAIL", Code: "ValidationException", Optional: true})
	s.Want(s.Process().Deploy(), result.Success)
	s.ClearLog()
	return s
}

// A failed deploy and then a killed one each replace a subnet. The rollback restores the original
// and reports the killed deploy's subnet as left behind. A later deploy with that CIDR adopts the
// subnet.
func TestRollbackReportsSubnetLeftByAKilledDeploy(t *testing.T) {
	t.Parallel()
	for name, opt := range map[string]engine.DeployOptions{
		"the original still exists": {NoRollback: true},
		"the original is recreated": {NoRollback: true, Replacements: engine.Replacements{Recreate: []string{"Subnet"}}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startNetwork(t)
			s.Edit("10.7.1.0", "10.7.2.0")
			s.Edit("fine", "FAIL")
			s.Want(s.Process().DeployWith(opt), result.Failed)
			s.Edit("10.7.2.0", "10.7.3.0")
			s.ClearLog()
			s.KillAfter("CreateSubnet", s.Process().Deploy)
			st := s.Process().Rollback()
			if s.Want(st, result.Partial); len(st.Unaddressed) != 1 || !strings.HasPrefix(st.Unaddressed[0].PhysicalID, "subnet-") {
				t.Errorf("got %+v; want one unaddressed subnet", st.Unaddressed)
			}
			s.WantSubnets("10.7.1.0/24", "10.7.3.0/24")
			s.Edit("FAIL", "fine")
			s.Want(s.Process().Deploy(), result.Success)
			s.WantSubnets("10.7.3.0/24")
			s.Want(s.Process().Destroy(), result.Success)
			s.WantSubnets()
		})
	}
}

func TestRollbackReportsChangesOfKilledDeployThatWroteNoJournal(t *testing.T) {
	t.Parallel()
	s := startNetwork(t)
	s.Edit(`"DelaySeconds": 1`, `"DelaySeconds": 2`)
	s.Edit("fine", "FAIL")
	s.Want(s.Process().Deploy(), result.Failed)
	s.Edit(`"Queue": {`, `"Added": {"Type": "AWS::SNS::Topic"}, "Queue": {"DependsOn": "Added", `)
	s.Edit(`"DelaySeconds": 2`, `"DelaySeconds": 3`)
	s.ClearLog()
	// Delay the queue's update, so that the new topic is saved in state before the kill.
	s.AddFault(sandbox.Fault{Action: "SetQueueAttributes", Count: 1, Delay: 2 * time.Second})
	s.Edit("FAIL", "fine again")
	s.KillAfter("PutParameter", s.Process().Deploy)
	st := s.Process().Rollback()
	if s.Want(st, result.Partial); len(st.Unaddressed) != 2 || st.Unaddressed[0].LogicalID != "Last" || st.Unaddressed[1].LogicalID != "Added" {
		t.Errorf("got %+v; want Last and Added", st.Unaddressed)
	}
}

// A rollback deletes a new subnet and is killed. EC2 still lists the subnet's ownership tag, but
// the next deploy must not conclude that the subnet exists.
func TestDeletedSubnetIsNotReusedAlthoughEC2StillListsItsTag(t *testing.T) {
	t.Parallel()
	s := startNetwork(t)
	s.Edit("10.7.1.0", "10.7.2.0")
	s.Edit("fine", "FAIL")
	s.KillAfter("DeleteSubnet", func() *result.Stack { return s.Process().DeployWith(engine.DeployOptions{}) })
	s.Edit("FAIL", "fine")
	s.Want(s.Process().Deploy(), result.Success)
	s.WantSubnets("10.7.2.0/24")
}

func TestRollbackRecreatesDeletedQueueUnderItsOriginalGeneratedName(t *testing.T) {
	t.Parallel()
	s := startNetwork(t)
	s.Edit(`"DelaySeconds": 1`, `"QueueName": "declared"`)
	s.Edit("fine", "FAIL")
	s.Want(s.Process().DeployWith(engine.DeployOptions{NoRollback: true, Replacements: engine.Replacements{Recreate: []string{"Queue"}, LoseData: []string{"true"}}}), result.Failed)
	s.Want(s.Process().Rollback(), result.Success)
	if urls := enginetest.Must(sqs.NewFromConfig(s.Config()).ListQueues(t.Context(), &sqs.ListQueuesInput{})).QueueUrls; len(urls) != 1 || !strings.HasSuffix(urls[0], "/Slow-Queue") {
		t.Errorf("got %q; want only Slow-Queue", urls)
	}
}

// A VPC is deleted after all its subnets, whichever run replaced them.
func TestResourcesReplacedBySeveralRunsAreDeletedInDependencyOrder(t *testing.T) {
	t.Parallel()
	s := startNetwork(t)
	s.Edit("10.7.1.0", "10.7.2.0")
	s.Edit("fine", "FAIL")
	s.Want(s.Process().Deploy(), result.Failed)

	s.Edit("10.7.2.0", "10.7.1.0")
	if st := s.Process().Deploy(); len(st.Failures) != 1 || st.Failures[0].LogicalID != "Last" {
		t.Errorf("after the revert: %+v; want only Last to fail", st.Failures)
	}

	s.Edit("10.7.0.0/16", "10.7.0.0/17")
	s.Edit("FAIL", "fine")
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("DeleteVpc")
	s.WantSubnets("10.7.1.0/24")
}

// KMS lists a deleted key until its waiting period ends. A deploy that looks for the key of a
// killed create must ignore such a key and create a new one.
func TestDeployDoesNotReuseKMSKeyThatIsPendingDeletion(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"Key": {"Type": "AWS::KMS::Key", "DeletionPolicy": "Delete"}}}`)
	s.KillAfter("CreateKey", s.Process().Deploy)
	s.KillAfter("ScheduleKeyDeletion", s.Process().Destroy)
	s.Want(s.Process().Deploy(), result.Success)
	if n := s.CountRequests("CreateKey"); n != 2 {
		t.Errorf("%d keys were created; want 2\n%s", n, &s.Output)
	}
}

// The subnet is a replacement, and looking it up by tag is denied. The rollback must keep track of
// it, so that a later destroy deletes it.
func TestSubnetIsNotLeakedIfItsCreateResponseIsLost(t *testing.T) {
	t.Parallel()
	s := startNetwork(t)
	s.Edit("10.7.1.0", "10.7.2.0")
	s.AddFault(sandbox.Fault{Action: "CreateSubnet", Count: 1, After: true, Drop: true})
	denyLookup := s.AddFault(sandbox.Fault{Action: "DescribeTags", Status: 403, Code: "UnauthorizedOperation"})
	s.Want(s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"Subnet"}}}), result.Failed)
	s.RemoveFault(denyLookup)
	s.WantSubnets("10.7.1.0/24", "10.7.2.0/24")
	s.Want(s.Process().Destroy(), result.Success)
	s.WantSubnets()
}

// A killed deploy created the VPC, and the template's CIDR has changed since.
func TestStateNeverRecordsACIDRThatTheVPCLacks(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, `{"Resources": {"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.7.0.0/16"}}}}`)
	s.KillAfter("CreateVpc", s.Process().Deploy)
	s.Edit("10.7.0.0", "10.8.0.0")
	s.ClearLog()
	// Slow down reads, so that the engine has time to save state after it finds the killed run's
	// VPC.
	s.AddFault(sandbox.Fault{Action: "DescribeVpcs", Delay: 300 * time.Millisecond})
	// Make the replacement fail, so that no VPC ever has the new CIDR.
	s.AddFault(sandbox.Fault{Action: "CreateVpc", Code: "VpcLimitExceeded"})
	s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "10.8.0.0", Code: "Unwanted"})
	s.Want(s.Process().Deploy(), result.Failed)
	if slices.ContainsFunc(s.Log(), func(r sandbox.Request) bool { return r.Fault != "" && strings.HasSuffix(r.Resource, "/state.json") }) {
		t.Error("state was saved with a CIDR that the VPC does not have")
	}
}
