package living_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

// CloudFormation gives an instance's Elastic IP to every output, and to every reader that it resolves
// after the association (cdkd issue 8028).

// servers is a stack with the instances A and B, and outputs of their addresses.
type servers struct {
	*enginetest.Stack
	console *ec2.Client
}

func newServers(t *testing.T) servers {
	s := enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, "{}")
	return servers{s, ec2.NewFromConfig(s.Config())}
}

func (s servers) declare(resources ...string) {
	outputs := []string{`"Name": {"Value": {"Fn::GetAtt": ["A", "PublicDnsName"]}}`}
	for _, id := range []string{"A", "B"} {
		resources = append(resources, resource(id, "EC2::Instance", `"ImageId": "ami-12c6146b", "InstanceType": "t3.micro"`))
		outputs = append(outputs, `"`+id+`": {"Value": {"Fn::GetAtt": ["`+id+`", "PublicIp"]}}`)
	}
	s.Write("Slow.template.json", `{"Resources": {`+strings.Join(resources, ",")+`}, "Outputs": {`+strings.Join(outputs, ",")+`}}`)
}

func (s servers) deploy(want result.Outcome) *result.Stack {
	s.T.Helper()
	s.ClearLog()
	opt := enginetest.DeployAll(s.T, s.Dir)
	opt.NoRollback = false
	run, _ := s.Process().Engine.Deploy(retry.Faster(s.T.Context(), 1000), opt)
	s.Want(run.Stacks[0], want)
	return run.Stacks[0]
}

func (s servers) fail(resources ...string) {
	s.T.Helper()
	s.declare(enginetest.ThenQueue(resources...)...)
	defer s.RemoveFault(s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"}))
	if !s.deploy(result.Failed).RolledBack {
		s.T.Fatalf("no rollback:\n%s", &s.Output)
	}
}

func (s servers) elasticAddress() (ip, allocation string) {
	ip, allocation, _ = strings.Cut(*s.IDOf("Address"), "|")
	return ip, allocation
}

func (s servers) wantOutput(deployed *result.Stack, name, want string) {
	s.T.Helper()
	if got := deployed.Outputs.String(name); got != want {
		s.T.Fatalf("output %s is %q, want %q\n%s", name, got, want, &s.Output)
	}
}

// wantSettled checks that another deploy changes nothing, and does not call EC2.
func (s servers) wantSettled() *result.Stack {
	s.T.Helper()
	deployed := s.deploy(result.NoChange)
	if sent := actionsOf(s.Log(), "ec2"); sent != nil {
		s.T.Fatalf("a deploy without a change sent %q", sent)
	}
	return deployed
}

func addressOf(instance string) string {
	return resource("Address", "EC2::EIP", `"InstanceId": {"Ref": "`+instance+`"}`)
}

func addressReader(dependsOn string) string {
	return `"Reader": {"Type": "AWS::SSM::Parameter", "DependsOn": "` + dependsOn + `", "Properties": {"Type": "String", "Value": {"Fn::GetAtt": ["A", "PublicIp"]}}}`
}

func TestInstanceHasItsElasticIP(t *testing.T) {
	t.Parallel()
	s := newServers(t)
	s.declare(addressOf("A"), addressReader("Address"))
	deployed := s.deploy(result.Success)
	ip, _ := s.elasticAddress()
	s.wantOutput(deployed, "A", ip)
	if name := deployed.Outputs.String("Name"); !strings.Contains(name, strings.ReplaceAll(ip, ".", "-")) || s.Parameter("Reader") != ip || deployed.Warnings != nil {
		t.Errorf("the name is %s and the reader has %s, want those of %s and no warning: %q", name, s.Parameter("Reader"), ip, deployed.Warnings)
	}
	s.wantSettled()

	s.Edit(`"t3.micro"`, `"t3.micro", "Tags": [{"Key": "team", "Value": "a"}]`)
	s.wantOutput(s.deploy(result.Success), "A", ip)
	s.wantSettled()
}

func TestInstanceHasTheAddressOfAnAssociation(t *testing.T) {
	t.Parallel()
	s := newServers(t)
	address := resource("Address", "EC2::EIP", "")
	s.declare(address)
	launched := s.deploy(result.Success).Outputs.String("A")
	ip, allocation := s.elasticAddress()
	// The emulator's Cloud Control associates nothing, so do it here, and only when EC2 is asked again.
	reads := 0
	s.Intercept = func(r *http.Request) *http.Response {
		if !strings.Contains(r.Header.Get("Authorization"), "/ec2/") {
			return nil
		}
		reads++
		if reads == 2 {
			enginetest.Must(s.console.AssociateAddress(t.Context(), &ec2.AssociateAddressInput{AllocationId: &allocation, InstanceId: s.IDOf("A")}))
		}
		return nil
	}
	s.declare(address, resource("Link", "EC2::EIPAssociation", `"InstanceId": {"Ref": "A"}, "AllocationId": {"Fn::GetAtt": ["Address", "AllocationId"]}`))
	s.wantOutput(s.deploy(result.Success), "A", ip)
	s.wantSettled()

	s.declare(address)
	s.wantOutput(s.deploy(result.Success), "A", launched)
	s.wantSettled()
}

func TestEarlierReaderGetsTheElasticIPInTheNextDeploy(t *testing.T) {
	t.Parallel()
	s := newServers(t)
	s.declare(addressReader("A"))
	s.deploy(result.Success)
	s.declare(addressReader("A"), addressOf("A"))
	want := []string{"Reader may still have the earlier value of A.PublicIp, which an Elastic IP has changed; deploy again"}
	if got := s.deploy(result.Success).Warnings; !slices.Equal(got, want) {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
	s.deploy(result.Success)
	if ip, _ := s.elasticAddress(); s.Parameter("Reader") != ip {
		t.Errorf("the reader has %s, want %s", s.Parameter("Reader"), ip)
	}
	s.wantSettled()

	// The deploy that removes the address also changes its readers.
	s.declare(addressReader("A"))
	s.deploy(result.Success)
	s.wantSettled()
}

func TestRolledBackElasticIPIsNotTheInstancesAddress(t *testing.T) {
	t.Parallel()
	s := newServers(t)
	s.declare()
	launched := s.deploy(result.Success).Outputs.String("A")
	s.fail(addressOf("A"))
	s.declare()
	s.wantOutput(s.wantSettled(), "A", launched)
}

func TestElasticIPMovesToAnotherInstance(t *testing.T) {
	t.Parallel()
	s := newServers(t)
	s.declare(addressOf("A"))
	launched := s.deploy(result.Success).Outputs.String("B")
	ip, _ := s.elasticAddress()

	s.fail(addressOf("B"))
	s.declare(addressOf("A"))
	restored := s.wantSettled()
	s.wantOutput(restored, "A", ip)
	s.wantOutput(restored, "B", launched)

	// EC2 gives A another public address. moto leaves it the old one.
	const assigned = "198.51.100.7"
	s.AddFault(sandbox.Fault{Action: "DescribeInstances", Mentions: *s.IDOf("A"), Replace: [2]string{ip, assigned}})
	s.declare(addressOf("B"))
	moved := s.deploy(result.Success)
	s.wantOutput(moved, "A", assigned)
	s.wantOutput(moved, "B", ip)
	s.wantSettled()
}

func TestRestartedInstanceHasNoPlan(t *testing.T) {
	t.Parallel()
	s := newServers(t)
	s.declare(addressReader("A"))
	launched := s.deploy(result.Success).Outputs.String("A")
	ids := []string{aws.ToString(s.IDOf("A"))}
	enginetest.Must(s.console.StopInstances(t.Context(), &ec2.StopInstancesInput{InstanceIds: ids}))
	enginetest.Must(s.console.StartInstances(t.Context(), &ec2.StartInstancesInput{InstanceIds: ids}))
	s.wantOutput(s.wantSettled(), "A", launched)
}

func TestDeniedReadOfTheAddressOnlyWarns(t *testing.T) {
	t.Parallel()
	s := newServers(t)
	s.declare()
	s.deploy(result.Success)
	s.AddFault(sandbox.Fault{Action: "DescribeInstances", Status: 403, Code: "UnauthorizedOperation"})
	s.declare(addressOf("A"))
	deployed := s.Process().DeployWith(engine.DeployOptions{})
	s.Want(deployed, result.Success)
	if len(deployed.Warnings) != 1 || !strings.Contains(deployed.Warnings[0], "could not read the new public address of A") {
		t.Errorf("got the warnings %q", deployed.Warnings)
	}
}
