package commands_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/smithy-go/middleware"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	vpcFunction     = `"Code": {"S3Bucket": "b", "S3Key": "k"}, "VpcConfig": {"SubnetIds": ["s"], "SecurityGroupIds": ["g"]}`
	imageFunction   = `"Code": {"ImageUri": "i"}, "PackageType": "Image"`
	managedFunction = zipFunction + `, "CapacityProviderConfig": {"LambdaManagedInstancesCapacityProviderConfig": {"CapacityProviderArn": "p"}}`
	zipFunction     = `"Code": {"S3Bucket": "b", "S3Key": "k"}`
	functionARN     = `{"Fn::GetAtt": ["F", "Arn"]}`
	handlerToken    = `"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"`
)

// A startingFunction is a stack whose function F reports a sequence of states. Lambda's other
// responses are scripted too. Once resource C starts, all requests other than those for state fail.
type startingFunction struct {
	*enginetest.Stack
	reads, readsBeforeStart atomic.Int32
	created, started        atomic.Bool
}

func startFunction(t *testing.T, states ...string) *startingFunction {
	t.Parallel()
	s := &startingFunction{Stack: enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.None}, "{}")}
	s.OnEvent = func(ev engine.Event) {
		if ev.Kind == engine.ResourceStarted && ev.LogicalID == "C" && !s.started.Swap(true) {
			s.readsBeforeStart.Store(s.reads.Load())
		}
	}
	s.Intercept = func(r *http.Request) *http.Response {
		w := httptest.NewRecorder()
		reject := func(status int, code string) {
			w.Header().Set("X-Amzn-Errortype", code)
			w.WriteHeader(status)
			w.WriteString(`{"message": "rejected"}`)
		}
		switch operation := middleware.GetOperationName(r.Context()); {
		case strings.Contains(r.URL.String(), enginetest.Bucket):
			return nil
		case s.started.Load():
			reject(400, "ValidationException")
		case operation == "GetFunction" && !(s.created.Load() && strings.HasSuffix(r.URL.Path, "/f")):
			reject(404, "ResourceNotFoundException")
		case operation == "DescribeRule":
			reject(400, "ResourceNotFoundException")
		case operation == "DescribeStateMachine":
			reject(400, "StateMachineDoesNotExist")
		case operation == "DescribeAlarms":
			w.Header().Set("Smithy-Protocol", "rpc-v2-cbor")
			w.WriteString("\xa0") // an empty map
		case operation == "DescribeTargetGroups":
			w.WriteHeader(400)
			w.WriteString(`<ErrorResponse><Error><Code>TargetGroupNotFound</Code></Error></ErrorResponse>`)
		case operation == "CreateFunction":
			name := "f"
			if s.created.Swap(true) { // the handler, which depends on F
				name = "outer"
			}
			fmt.Fprintf(w, `{"FunctionName": %q, "State": "Pending"}`, name)
		case operation != "GetFunction" && operation != "GetFunctionConfiguration":
			return nil
		default:
			if state := states[min(int(s.reads.Add(1)), len(states))-1]; state == "denied" {
				reject(403, "AccessDeniedException")
			} else {
				fmt.Fprintf(w, `{"Configuration": {"FunctionName": "f", "State": %q, "StateReason": "no free addresses", "Environment": {"Variables": {"A": "private-variable"}}},
					"Code": {"Location": "https://private-download"}}`, state)
			}
		}
		return w.Result()
	}
	return s
}

func (s *startingFunction) deploy(function, typ, properties string, more ...string) *result.Stack {
	s.declare(function, typ, properties, more...)
	return s.Process().Deploy()
}

func (s *startingFunction) declare(function, typ, properties string, more ...string) {
	s.Declare(append(more,
		`"F": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "f", "Role": "r", `+function+`}}`,
		`"C": {"Type": "`+typ+`", "DependsOn": "F", "Properties": {`+properties+`}}`)...)
}

const functionTarget = `"TargetType": "lambda", "Targets": [{"Id": ` + functionARN + `}]`

func TestOnlyResourcesThatInvokeNewFunctionWaitUntilItIsActive(t *testing.T) {
	const targetGroup = "AWS::ElasticLoadBalancingV2::TargetGroup"
	const invokePolicy = `"PolicyName": "p", "PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "lambda:InvokeFunction", "Resource": ` + functionARN + `}]}`
	outer := `"Outer": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "outer", "Role": "r", ` + zipFunction +
		`, "Environment": {"Variables": {"USER_ON_EVENT_FUNCTION_ARN": ` + functionARN + `}}}}`
	for name, tt := range map[string]struct {
		function, typ, properties string
		more                      []string
		waits                     bool
	}{
		"a custom resource":                 {vpcFunction, "Custom::AWS", handlerToken, nil, true},
		"a Provider's inner function":       {vpcFunction, "AWS::CloudFormation::CustomResource", `"ServiceToken": {"Fn::GetAtt": ["Outer", "Arn"]}`, []string{outer}, true},
		"a load balancer target":            {vpcFunction, targetGroup, functionTarget, nil, true},
		"an image function":                 {imageFunction, targetGroup, functionTarget, nil, true},
		"a function on a capacity provider": {managedFunction, targetGroup, functionTarget, nil, true},
		"a bucket notification": {vpcFunction, "AWS::S3::Bucket",
			`"NotificationConfiguration": {"LambdaConfigurations": [{"Event": "s3:ObjectCreated:*", "Function": ` + functionARN + `}]}`, nil, true},
		"a rotation":               {vpcFunction, "AWS::SecretsManager::RotationSchedule", `"SecretId": "s", "RotationLambdaARN": ` + functionARN, nil, true},
		"a subscription filter":    {vpcFunction, "AWS::Logs::SubscriptionFilter", `"LogGroupName": "g", "FilterPattern": "", "DestinationArn": ` + functionARN, nil, true},
		"a Config rule":            {vpcFunction, "AWS::Config::ConfigRule", `"Source": {"Owner": "CUSTOM_LAMBDA", "SourceIdentifier": ` + functionARN + `}`, nil, true},
		"a function outside a VPC": {zipFunction, targetGroup, functionTarget, nil, true},
		"a bucket's trigger": {zipFunction, "Custom::S3BucketNotifications",
			handlerToken + `, "BucketName": "b", "NotificationConfiguration": {"LambdaFunctionConfigurations": [{"LambdaFunctionArn": ` + functionARN + `}]}`, nil, true},
		"a Provider's plain inner function": {zipFunction, "AWS::CloudFormation::CustomResource", `"ServiceToken": {"Fn::GetAtt": ["Outer", "Arn"]}`, []string{outer}, true},

		// The invocation has its own wait for the handler.
		"a plain handler": {zipFunction, "Custom::AWS", `"ServiceToken": ` + functionARN, nil, false},

		"log retention":                  {vpcFunction, "Custom::LogRetention", handlerToken + `, "LogGroupName": {"Fn::Sub": "/aws/lambda/${F}"}`, nil, false},
		"a permission":                   {vpcFunction, "AWS::Lambda::Permission", `"Action": "lambda:InvokeFunction", "Principal": "s3.amazonaws.com", "FunctionName": ` + functionARN, nil, false},
		"an event source mapping":        {vpcFunction, "AWS::Lambda::EventSourceMapping", `"EventSourceArn": "arn:aws:sqs:us-east-1:123456789012:q", "FunctionName": {"Ref": "F"}`, nil, false},
		"a bucket without notifications": {vpcFunction, "AWS::S3::Bucket", `"Tags": [{"Key": "k", "Value": ` + functionARN + `}]`, nil, false},

		// These accept a Pending function too (cdkd issue 7376).
		"a plain function's permission": {zipFunction, "AWS::Lambda::Permission", `"Action": "lambda:InvokeFunction", "Principal": "s3.amazonaws.com", "FunctionName": ` + functionARN, nil, false},
		"a plain function's mapping":    {zipFunction, "AWS::Lambda::EventSourceMapping", `"EventSourceArn": "arn:aws:sqs:us-east-1:123456789012:q", "FunctionName": {"Ref": "F"}`, nil, false},
		"a URL":                         {zipFunction, "AWS::Lambda::Url", `"AuthType": "NONE", "TargetFunctionArn": ` + functionARN, nil, false},
		"an invoke configuration":       {zipFunction, "AWS::Lambda::EventInvokeConfig", `"Qualifier": "$LATEST", "FunctionName": {"Ref": "F"}`, nil, false},
		"a rule":                        {zipFunction, "AWS::Events::Rule", `"ScheduleExpression": "rate(1 hour)", "Targets": [{"Id": "t", "Arn": ` + functionARN + `}]`, nil, false},
		"a subscription":                {zipFunction, "AWS::SNS::Subscription", `"TopicArn": "arn:aws:sns:us-east-1:123456789012:t", "Protocol": "lambda", "Endpoint": ` + functionARN, nil, false},
		"a method": {zipFunction, "AWS::ApiGateway::Method",
			`"RestApiId": "a", "ResourceId": "r", "HttpMethod": "GET", "AuthorizationType": "NONE", "Integration": {"Type": "AWS_PROXY", "Uri": ` + functionARN + `}`, nil, false},
		"an integration": {zipFunction, "AWS::ApiGatewayV2::Integration", `"ApiId": "a", "IntegrationType": "AWS_PROXY", "IntegrationUri": ` + functionARN, nil, false},
		"a user pool":    {zipFunction, "AWS::Cognito::UserPool", `"LambdaConfig": {"PreSignUp": ` + functionARN + `}`, nil, false},
		"a state machine": {zipFunction, "AWS::StepFunctions::StateMachine",
			`"RoleArn": "r", "Definition": {"StartAt": "A", "States": {"A": {"Type": "Task", "End": true, "Resource": ` + functionARN + `}}}`, nil, false},
		"an alarm": {zipFunction, "AWS::CloudWatch::Alarm", `"ComparisonOperator": "GreaterThanThreshold", "EvaluationPeriods": 1, "AlarmActions": [` + functionARN + `]`, nil, false},
		"a role":   {zipFunction, "AWS::IAM::Role", `"AssumeRolePolicyDocument": ` + enginetest.TrustPolicy + `, "Policies": [{` + invokePolicy + `}]`, nil, false},
		"a policy": {zipFunction, "AWS::IAM::Policy", `"Roles": ["r"], ` + invokePolicy, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := startFunction(t, "Pending", "Active")
			st := s.deploy(tt.function, tt.typ, tt.properties, tt.more...)
			want := map[bool]int32{true: 2}[tt.waits]
			if got := s.readsBeforeStart.Load(); !s.started.Load() || got != want {
				t.Errorf("started %v after %d reads of the function's state, want %d\n%s\n%s", s.started.Load(), got, want, st.Message, s.Output.String())
			}
		})
	}
}

func TestResourceIsNotSentIfItsNewFunctionFails(t *testing.T) {
	s := startFunction(t, "Failed")
	st := s.deploy(vpcFunction, "Custom::AWS", handlerToken)
	if s.started.Load() || len(st.Failures) != 1 || !strings.Contains(st.Failures[0].Message, "no free addresses") {
		t.Errorf("started %v, failures %+v; want the function's reason", s.started.Load(), st.Failures)
	}
}

func TestWaitForFunctionReportsNeitherItsVariablesNorItsCodeURL(t *testing.T) {
	s := startFunction(t, "Pending", "Failed")
	st := s.deploy(vpcFunction, "Custom::AWS", handlerToken)
	report := fmt.Sprintf("%s\n%+v", s.Output.String(), st)
	if !strings.Contains(report, "no free addresses") || strings.Contains(report, "private-") {
		t.Errorf("want only the function's reason in:\n%s", report)
	}
}

func TestRoleThatCannotReadFunctionStateWarnsAndContinues(t *testing.T) {
	s := startFunction(t, "denied")
	st := s.deploy(vpcFunction, "AWS::ElasticLoadBalancingV2::TargetGroup", functionTarget)
	if !s.started.Load() || !strings.Contains(strings.Join(st.Warnings, "\n"), "could not check that function f is active") {
		t.Errorf("started %v, warnings %q", s.started.Load(), st.Warnings)
	}
}

func TestDeployThatIsCancelledWhileFunctionStartsWaitsAgain(t *testing.T) {
	// The second deploy first checks that the unready function is still its own, and that it has not failed.
	s := startFunction(t, "Pending", "Pending", "Pending", "Pending", "Active")
	first, observe := s.Process(), s.OnEvent
	s.OnEvent = func(ev engine.Event) {
		if ev.Kind == engine.ResourceStatus && ev.LogicalID == "C" && ev.Text != "" {
			first.Interrupt()
			s.OnEvent = observe
		}
	}
	s.declare(vpcFunction, "Custom::AWS", handlerToken)
	if st := first.Deploy(); st.Outcome != result.Cancelled || len(st.Failures) > 0 {
		t.Fatalf("got %+v; want a cancelled deploy without failures", st)
	}
	s.Process().Deploy()
	if got := s.readsBeforeStart.Load(); got != 5 {
		t.Errorf("the resource started after %d reads of the function's state, want 5\n%s", got, s.Output.String())
	}
}

func TestResourceWaitsForNewFunctionOfEarlierStack(t *testing.T) {
	s := startFunction(t, "Pending", "Pending", "Active")
	enginetest.WriteApp(t, s.Dir, map[string]string{
		"A": `"F": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "f", "Role": "r", ` + vpcFunction + `}}},
			"Outputs": {"Arn": {"Value": ` + functionARN + `, "Export": {"Name": "f"}}`,
		"B": `"C": {"Type": "Custom::S3BucketNotifications", "Properties": {` + handlerToken + `, "LambdaFunctionArn": {"Fn::ImportValue": "f"}}}`,
	})
	s.Process().Deploy()
	if got := s.readsBeforeStart.Load(); got != 3 {
		t.Errorf("the resource started after %d reads of the function's state, want 3\n%s", got, s.Output.String())
	}
}
