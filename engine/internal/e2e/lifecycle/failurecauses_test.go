package lifecycle_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	cctypes "github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	logtypes "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/ecs"
	"github.com/aws/aws-sdk-go-v2/service/ecs/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

func webService(revision int) string {
	return fmt.Sprintf(`"Web": {"Type": "AWS::ECS::Service", "Properties": {"Cluster": "main", "TaskDefinition": "web:%d"}}`, revision)
}

// runService fakes an ECS service and deploys it with the task definition web:1, which is stable at
// once. While web:2 is rolling out, the function rollout may edit the service's description, and
// returns the stopped tasks. The result points to the service's current task definition.
func (s *scriptedAccount) runService(rollout func(*types.Service) []types.Task) (running *string) {
	running = new("")
	describe := func() (*types.Service, []types.Task) {
		service := &types.Service{ServiceArn: new("arn:aws:ecs:us-east-1:123456789012:service/main/Shop-Web"), Status: new("ACTIVE"),
			Deployments: []types.Deployment{{Id: new(*running), Status: new("PRIMARY"), RolloutState: "COMPLETED", DesiredCount: 2}}}
		if *running != "web:2" {
			return service, nil
		}
		service.Deployments[0].RolloutState = "IN_PROGRESS"
		return service, rollout(service)
	}
	logging := &types.LogConfiguration{LogDriver: "awslogs", Options: map[string]string{"awslogs-group": "shop", "awslogs-stream-prefix": "web"}}
	s.answers = append(s.answers, func(input any) any {
		switch service, tasks := describe(); in := input.(type) {
		case *ecs.CreateServiceInput:
			*running = *in.TaskDefinition
			return &ecs.CreateServiceOutput{Service: service}
		case *ecs.UpdateServiceInput:
			*running = *in.TaskDefinition
			service, _ = describe()
			return &ecs.UpdateServiceOutput{Service: service}
		case *ecs.DescribeServicesInput:
			if *running == "" {
				return &ecs.DescribeServicesOutput{}
			}
			return &ecs.DescribeServicesOutput{Services: []types.Service{*service}}
		case *ecs.ListTasksInput:
			return &ecs.ListTasksOutput{TaskArns: make([]string, len(tasks))}
		case *ecs.DescribeTasksInput:
			return &ecs.DescribeTasksOutput{Tasks: tasks}
		case *ecs.DescribeTaskDefinitionInput:
			return &ecs.DescribeTaskDefinitionOutput{TaskDefinition: &types.TaskDefinition{ContainerDefinitions: []types.ContainerDefinition{
				{Name: new("proxy"), LogConfiguration: logging}, {Name: new("app"), LogConfiguration: logging},
			}}}
		case *cloudwatchlogs.GetLogEventsInput:
			if in.NextToken == nil || *in.LogGroupName != "shop" || *in.LogStreamName != "web/app/t1" {
				return &cloudwatchlogs.GetLogEventsOutput{NextBackwardToken: new("b/1")}
			}
			return &cloudwatchlogs.GetLogEventsOutput{Events: []logtypes.OutputLogEvent{{Message: new(containerLine)}}}
		}
		return nil
	})
	s.deploy(result.Success, webService(1))
	return running
}

const containerLine = "DATABASE_URL is not set"

func crashedTask(at time.Time) []types.Task {
	return []types.Task{{
		TaskArn: new("arn:aws:ecs:us-east-1:123456789012:task/main/t1"), TaskDefinitionArn: new("web:2"), StartedBy: new("web:2"),
		StoppedReason: new("Essential container in task exited"), StoppedAt: &at,
		Containers: []types.Container{{Name: new("proxy"), ExitCode: new(int32(143))}, {Name: new("app"), ExitCode: new(int32(1))}},
	}}
}

func TestECSFailureReportsExitCodeAndLogOfCrashingContainer(t *testing.T) {
	for name, c := range map[string]struct {
		// lines is the number of container log lines expected in the run's log. They are printed
		// only if that log is private.
		lines    int
		timeouts map[string]time.Duration
	}{
		"private log":           {lines: 1},
		"public log":            {},
		"the operation's limit": {lines: 1, timeouts: map[string]time.Duration{"AWS::ECS::Service": 2 * time.Minute}},
	} {
		t.Run(name, func(t *testing.T) {
			withScripted(t, func(s *scriptedAccount) {
				s.privateLogs, s.options.TypeTimeouts = c.lines > 0, c.timeouts
				s.runService(func(service *types.Service) []types.Task {
					// One task is running and FailedTasks stays 0, so only the stopped tasks reveal
					// the crash.
					service.Deployments[0].RunningCount = 1
					return crashedTask(time.Now())
				})
				st := s.deploy(result.Failed, webService(2))
				for _, text := range []string{st.Failures[0].Message, s.log(90 * time.Second)} {
					s.wantText(text, "app: exit code 1", "stream web/app/t1 of log group shop")
				}
				if log := s.log(s.elapsed()); strings.Count(log, containerLine) != c.lines || s.elapsed() > 31*time.Minute {
					s.t.Errorf("after %s, want the container's line %d times:\n%s", s.elapsed(), c.lines, log)
				}
				for _, ev := range s.events {
					if ev.Kind != engine.ResourceLog && strings.Contains(fmt.Sprint(ev.Text, ev.Log, ev.Result), containerLine) {
						s.t.Errorf("the container's log reached %s", ev.Kind)
					}
				}
			})
		})
	}
}

func TestECSTimeoutReportsWhyATaskCannotBePlaced(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		const event = "(service Shop-Web) was unable to place a task because no container instance met all of its requirements."
		s.runService(func(service *types.Service) []types.Task {
			service.Deployments[0].RunningCount, service.Events = 1, []types.ServiceEvent{{Message: new(event), CreatedAt: &s.started}}
			return nil
		})
		s.wantText(s.deploy(result.Failed, webService(2)).Failures[0].Message, "after 30m0s", event)
	})
}

func TestHealthyECSRolloutMayExceedTheDefaultTimeout(t *testing.T) {
	for name, edit := range map[string]func(*types.Service){
		"baking": func(service *types.Service) { service.Deployments[0].RunningCount = 2 },
		"paused by a hook": func(service *types.Service) {
			service.DeploymentConfiguration = &types.DeploymentConfiguration{LifecycleHooks: []types.DeploymentLifecycleHook{{TargetType: "PAUSE"}}}
		},
		"early success with old tasks left": func(service *types.Service) {
			service.Deployments = append(service.Deployments, types.Deployment{Status: new("ACTIVE")})
			service.Deployments[0].RunningCount = 1
			service.DeploymentConfiguration = &types.DeploymentConfiguration{EarlySuccessCriteria: &types.DeploymentEarlySuccessCriteria{Enable: true}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withScripted(t, func(s *scriptedAccount) {
				s.runService(func(service *types.Service) []types.Task {
					if edit(service); s.elapsed() > 54*time.Minute {
						service.Deployments[0].RolloutState = "COMPLETED"
					}
					// Only one task crashes, at the start of the rollout.
					return crashedTask(s.started)
				})
				s.deploy(result.Success, webService(2))
			})
		})
	}
}

func TestCustomResourceTimeoutPointsToTheLogOfItsHandler(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		s.options.NoRollback, s.privateLogs = true, true
		s.answers = append(s.answers, func(input any) any {
			switch input.(type) {
			case *lambda.GetFunctionConfigurationInput:
				return &lambda.GetFunctionConfigurationOutput{}
			case *lambda.InvokeInput:
				return &lambda.InvokeOutput{LogResult: new(base64.StdEncoding.EncodeToString([]byte("connect ETIMEDOUT")))}
			}
			return nil
		})
		s.options.TypeTimeouts = map[string]time.Duration{"Custom::Seed": 5 * time.Minute}
		st := s.deploy(result.Failed, `"Seed": {"Type": "Custom::Seed", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"}}`)
		s.wantText(s.log(time.Minute), "ETIMEDOUT")
		s.wantText(fmt.Sprint(st.Failures), "see log group", "custom-resource-timeout")
	})
}

func TestCloudControlTimeoutReportsTheLastStatusMessage(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		pending := &cctypes.ProgressEvent{RequestToken: new("1"), Operation: "CREATE", OperationStatus: "IN_PROGRESS", StatusMessage: new("awaiting capacity")}
		s.answers = append(s.answers, func(input any) any {
			switch input.(type) {
			case *cloudcontrol.CreateResourceInput:
				return &cloudcontrol.CreateResourceOutput{ProgressEvent: pending}
			case *cloudcontrol.GetResourceRequestStatusInput:
				return &cloudcontrol.GetResourceRequestStatusOutput{ProgressEvent: pending}
			}
			return nil
		})
		s.wantText(s.deploy(result.Failed, `"Slow": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "slow"}}`).Failures[0].Message, "timed out", "awaiting capacity")
	})
}

func TestDependencyViolationNamesTheBlockingNetworkInterface(t *testing.T) {
	for typ, filter := range map[string]string{"Subnet": "subnet-id", "SecurityGroup": "group-id", "VPC": "vpc-id", "VPCGatewayAttachment": "vpc-id"} {
		t.Run(typ, func(t *testing.T) {
			withScripted(t, func(s *scriptedAccount) {
				record := state.NewRecord("Shop", "us-east-1")
				record.Set("Net", &state.Resource{ResourceType: "AWS::EC2::" + typ, PhysicalID: "igw-1|vpc-1", ProvisionedBy: state.BySDK, Properties: value.NewObject()})
				s.S3.PutObject(enginetest.Bucket, "cdkd/Shop/us-east-1/state.json", enginetest.Must(record.Marshal()))
				s.answers = append(s.answers, func(input any) any {
					switch in := input.(type) {
					case *ec2.DeleteSubnetInput, *ec2.DeleteSecurityGroupInput, *ec2.DeleteVpcInput, *ec2.DetachInternetGatewayInput:
						return &smithy.GenericAPIError{Code: "DependencyViolation", Message: "it has dependencies"}
					case *ec2.DescribeNetworkInterfacesInput:
						if *in.Filters[0].Name != filter || *in.Filters[len(in.Filters)-1].Name == "description" {
							return &ec2.DescribeNetworkInterfacesOutput{}
						}
						return &ec2.DescribeNetworkInterfacesOutput{NetworkInterfaces: []ec2types.NetworkInterface{{NetworkInterfaceId: new("eni-1"), Description: new("ELB app/other")}}}
					}
					return nil
				})
				st := enginetest.Must(s.engine().StateDestroy(s.t.Context(), engine.RecordSelection{Stacks: []string{"Shop"}}, engine.DestroyOptions{ResourceTimeout: 3 * time.Minute})).Stacks[0]
				for _, text := range []string{fmt.Sprint(st.Failures, st.Unaddressed), s.log(90 * time.Second)} {
					s.wantText(text, "it has dependencies", "eni-1 (ELB app/other)")
				}
			})
		})
	}
}
