package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
)

// BenchmarkRolesAndNetworks is like [BenchmarkCommands], for runs that meet the quotas and waits of [awsModel].
func BenchmarkRolesAndNetworks(b *testing.B) {
	program := programToBench(b)
	for _, c := range []benchmark{
		{"new roles/1 function", deployNewRoles(1), bothSurfaces, sandbox.Kumo},
		{"new roles/60 functions", deployNewRoles(60), bothSurfaces, sandbox.Kumo},
		{"failure/1 function", failBesideNewRoles(1), bothSurfaces, sandbox.Kumo},
		{"failure/30 functions", failBesideNewRoles(30), bothSurfaces, sandbox.Kumo},
		{"destroy in a VPC/1 function", destroyInVPC(1), bothSurfaces, sandbox.Moto},
		{"destroy in a VPC/30 functions", destroyInVPC(30), bothSurfaces, sandbox.Moto},
	} {
		c.run(b, program)
	}
}

// workers is an app of one stack with functions. As in the CDK, each has its own role and policy.
type workers struct {
	functions int
	inVPC     bool // they share a subnet and a security group of the stack
}

const (
	workerPolicy = `"Policy%[1]d": {"Type": "AWS::IAM::Policy", "Properties": {"PolicyName": "Policy%[1]d", "Roles": [{"Ref": "Role%[1]d"}],
		"PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sqs:SendMessage", "Resource": "*"}]}}}`
	workerFunction = `"Function%[1]d": {"Type": "AWS::Lambda::Function", "DependsOn": "Policy%[1]d", "Properties": {"Description": "worker %[1]d.",
		"Code": {"ZipFile": "exports.handler = async () => {};"}, "Handler": "index.handler", "Runtime": "nodejs22.x", "Role": {"Fn::GetAtt": ["Role%[1]d", "Arn"]}%[2]s}}`
	workerNetwork = `"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.0.0.0/16"}},
		"Subnet": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.0.1.0/24"}},
		"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"VpcId": {"Ref": "Vpc"}, "GroupDescription": "workers"}}`
	workerPlacement = `, "VpcConfig": {"SubnetIds": [{"Ref": "Subnet"}], "SecurityGroupIds": [{"Fn::GetAtt": ["Group", "GroupId"]}]}`
)

func (workers) stack() string { return "Workers" }

func (w workers) upstream() sandbox.Upstream {
	if w.inVPC {
		return sandbox.Moto
	}
	return sandbox.Kumo
}

func (w workers) write(dir string) error {
	var resources []string
	placement := ""
	if w.inVPC {
		resources, placement = []string{workerNetwork}, workerPlacement
	}
	for i := range w.functions {
		role := strings.Replace(functionRole, `"Role"`, fmt.Sprintf(`"Role%d"`, i), 1)
		resources = append(resources, role, fmt.Sprintf(workerPolicy, i), fmt.Sprintf(workerFunction, i, placement))
	}
	return layOut(dir, map[string]string{
		"manifest.json":         manifestOf([]string{fmt.Sprintf(stackArtifact, w.stack(), "")}),
		"Workers.template.json": `{"Resources": {` + strings.Join(resources, ",") + `}}`,
	})
}

// firstDeploy writes the app, and returns its deploy.
func (w workers) firstDeploy(b *testing.B, g *testbed) invocation {
	dir := filepath.Join(g.dir, "app")
	mustSucceed(b, w.write(dir))
	g.readBackAs(b, dir)
	return invocation{command: "deploy", inputs: []string{"app=app"}}
}

func deployNewRoles(functions int) workload {
	return func(b *testing.B, g *testbed) invocation {
		g.aws.SetTiming(newAWSModel(1))
		return workers{functions: functions}.firstDeploy(b, g)
	}
}

// failBesideNewRoles makes Lambda refuse one function, in words that no table of retries lists.
func failBesideNewRoles(functions int) workload {
	const refusal = "The requested configuration is not available"
	return func(b *testing.B, g *testbed) invocation {
		in := deployNewRoles(functions)(b, g)
		g.aws.AddFault(sandbox.Fault{Action: "CreateFunction", Mentions: "worker 0.", Status: 400, Code: "InvalidParameterValueException", Message: refusal})
		in.fails, in.says = true, refusal
		return in
	}
}

func destroyInVPC(functions int) workload {
	return func(b *testing.B, g *testbed) invocation {
		app := workers{functions: functions, inVPC: true}
		g.warm(b.Context())
		g.invoke(b, app.firstDeploy(b, g), false)
		g.aws.SetTiming(newAWSModel(1))
		return invocation{command: "destroy", stacks: []string{app.stack()}, inputs: []string{"app=app", "yes=true"}}
	}
}
