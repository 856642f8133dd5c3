package drift

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

func object(t *testing.T, text string) *value.Object {
	t.Helper()
	if text == "" {
		return nil
	}
	o, err := value.ParseObject([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return o
}

// lines formats each difference as "path: expected -> actual", and each gap as "path: why".
func lines(c Comparison) []string {
	var out []string
	for _, d := range c.Differences {
		if d.Hidden {
			out = append(out, d.Path.String()+": hidden")
			continue
		}
		out = append(out, fmt.Sprintf("%s: %s -> %s", d.Path, shown(d.Expected), shown(d.Actual)))
	}
	for _, g := range c.Gaps {
		out = append(out, g.Path.String()+": "+string(g.Why))
	}
	return out
}

func shown(v any) string {
	if v == nil {
		return "none"
	}
	return value.JSON(v)
}

// State is compared with AWS property by property, ignoring equivalent values.
func TestDriftIgnoresEquivalentValues(t *testing.T) {
	const secretRef = `"{{resolve:secretsmanager:db}}"`
	for _, tt := range []struct {
		name, typ          string
		declared, observed string // observed is the drift baseline, or "" if there is none
		read               string
		want               []string
	}{
		{name: "nothing differs", typ: "AWS::SQS::Queue", observed: `{"DelaySeconds":5}`, read: `{"DelaySeconds":5}`},
		{name: "defaults among attributes", typ: "AWS::ElasticLoadBalancingV2::TargetGroup", declared: `{"TargetGroupAttributes":[{"Key":"a","Value":"1"}]}`,
			read: `{"TargetGroupAttributes":[{"Key":"a","Value":"2"},{"Key":"b","Value":"3"}]}`, want: []string{`TargetGroupAttributes.a: "1" -> "2"`}},
		{name: "a changed value", typ: "AWS::SQS::Queue", observed: `{"DelaySeconds":5}`, read: `{"DelaySeconds":7}`, want: []string{`DelaySeconds: 5 -> 7`}},
		{name: "removed", typ: "AWS::SQS::Queue", observed: `{"DelaySeconds":5}`, read: `{}`, want: []string{`DelaySeconds: 5 -> none`}},
		{name: "a property added since the baseline", typ: "AWS::SQS::Queue", declared: `{}`, observed: `{"QueueName":"q"}`, read: `{"QueueName":"q","DelaySeconds":5}`, want: []string{`DelaySeconds: none -> 5`}},
		{name: "a default beside what the template declares", typ: "AWS::SQS::Queue", declared: `{"QueueName":"q"}`, read: `{"QueueName":"q","DelaySeconds":5}`},
		{name: "a nested default beside what the template declares", typ: "AWS::S3::Bucket", declared: `{"VersioningConfiguration":{"Status":"Enabled"},"WebsiteConfiguration":{"IndexDocument":"i"}}`,
			read: `{"VersioningConfiguration":{"Status":"Enabled"},"WebsiteConfiguration":{"IndexDocument":"i","ErrorDocument":"e"}}`},
		{name: "a declared property that AWS does not return", typ: "AWS::SQS::Queue", declared: `{"DelaySeconds":5}`, read: `{}`, want: []string{`DelaySeconds: AWS does not tell it`}},
		{name: "declared but missing from the observed baseline", typ: "AWS::SQS::Queue", declared: `{"DelaySeconds":5,"VisibilityTimeout":9}`, observed: `{}`, read: `{"DelaySeconds":7,"VisibilityTimeout":9}`, want: []string{`DelaySeconds: 5 -> 7`}},
		{name: "an ARN for a declared name", typ: "AWS::Lambda::EventSourceMapping", declared: `{"FunctionName":"f"}`, read: `{"FunctionName":"arn:aws:lambda:r:1:function:f"}`},
		{name: "the ARN of a different resource", typ: "AWS::Lambda::EventSourceMapping", declared: `{"FunctionName":"f"}`, read: `{"FunctionName":"arn:aws:lambda:r:1:function:of"}`, want: []string{`FunctionName: "f" -> "arn:aws:lambda:r:1:function:of"`}},
		{name: "zero values equal absent ones", typ: "AWS::SQS::Queue", observed: `{"DelaySeconds":0,"FifoQueue":false,"RedrivePolicy":{},"Tags":[],"KmsMasterKeyId":""}`, read: `{}`},
		{name: "absent values equal zero ones", typ: "AWS::SQS::Queue", observed: `{}`, read: `{"DelaySeconds":0,"FifoQueue":false,"RedrivePolicy":{},"Tags":[],"KmsMasterKeyId":""}`},
		{name: "an empty object that selects an action", typ: "AWS::WAFv2::WebACL", declared: `{"DefaultAction":{"Block":{}}}`, read: `{"DefaultAction":{"Allow":{}}}`, want: []string{`DefaultAction: {"Block":{}} -> {"Allow":{}}`}},
		{name: "a changed action in a list of rules", typ: "AWS::WAFv2::WebACL", observed: `{"Rules":[{"Name":"a","Action":{"Block":{}}}]}`, read: `{"Rules":[{"Name":"a","Action":{"Count":{}}}]}`, want: []string{`Rules[0].Action: {"Block":{}} -> {"Count":{}}`}},
		{name: "numbers and booleans as strings", typ: "AWS::SQS::Queue", declared: `{"DelaySeconds":"5","FifoQueue":"true","VisibilityTimeout":30}`, read: `{"DelaySeconds":5.0,"FifoQueue":true,"VisibilityTimeout":"30"}`},
		{name: "texts that look like numbers", typ: "AWS::SSM::Parameter", observed: `{"Value":"010"}`, read: `{"Value":"10"}`, want: []string{`Value: "010" -> "10"`}},

		{name: "reformatted JSON", typ: "AWS::StepFunctions::StateMachine", observed: `{"DefinitionString":"{\"a\":1,\"b\":[2]}"}`, read: `{"DefinitionString":"{\n  \"b\": [2],\n  \"a\": 1\n}"}`},
		{name: "reordered JSON list", typ: "AWS::StepFunctions::StateMachine", observed: `{"DefinitionString":"[1,2]"}`, read: `{"DefinitionString":"[2,1]"}`, want: []string{`DefinitionString: "[1,2]" -> "[2,1]"`}},
		{name: "a target's input", typ: "AWS::Scheduler::Schedule", observed: `{"Target":{"Input":"[1]"}}`, read: `{"Target":{"Input":"[1.0]"}}`, want: []string{`Target.Input: "[1]" -> "[1.0]"`}},
		{name: "a parameter's text", typ: "AWS::SSM::Parameter", observed: `{"Value":"[1]"}`, read: `{"Value":"[ 1 ]"}`, want: []string{`Value: "[1]" -> "[ 1 ]"`}},
		{name: "a variable's text", typ: "AWS::Lambda::Function", observed: `{"Environment":{"Variables":{"A":"[1]"}}}`, read: `{"Environment":{"Variables":{"A":"[ 1 ]"}}}`, want: []string{`Environment.Variables.A: "[1]" -> "[ 1 ]"`}},

		{name: "read-only and write-only", typ: "AWS::Lambda::Function", observed: `{"Arn":"a","Code":{"S3Bucket":"b"},"Timeout":3}`, read: `{"Arn":"b","Code":{"S3Bucket":"c"},"Timeout":3}`},
		{name: "extra entries in a map are drift", typ: "AWS::Lambda::Function", declared: `{"Environment":{"Variables":{"A":"1"}}}`, read: `{"Environment":{"Variables":{"A":"1","B":"2"}}}`, want: []string{`Environment.Variables.B: none -> "2"`}},

		{name: "tags in another order", typ: "AWS::SQS::Queue", observed: `{"Tags":[{"Key":"a","Value":"1"},{"Key":"b","Value":"2"}]}`, read: `{"Tags":[{"Value":"2","Key":"b"},{"Key":"a","Value":"1"}]}`},
		{name: "tags one by one", typ: "AWS::SQS::Queue", observed: `{"Tags":[{"Key":"a","Value":"1"},{"Key":"b","Value":"2"}]}`, read: `{"Tags":[{"Key":"c","Value":"3"},{"Key":"a","Value":"9"}]}`,
			want: []string{`Tags.a: "1" -> "9"`, `Tags.b: "2" -> none`, `Tags.c: none -> "3"`}},
		{name: "AWS's tags and ours", typ: "AWS::SQS::Queue", observed: `{}`, read: `{"Tags":[{"Key":"aws:cloudformation:stack-name","Value":"s"},{"Key":"cdkd-action:create","Value":"x"}]}`},
		{name: "AWS's tags among others", typ: "AWS::SQS::Queue", observed: `{"Tags":[{"Key":"a","Value":"1"},{"Key":"aws:x","Value":"1"}]}`, read: `{"Tags":[{"Key":"a","Value":"1"}]}`},

		{name: "a list that has no order", typ: "AWS::EC2::Instance", observed: `{"SecurityGroupIds":["a","b"]}`, read: `{"SecurityGroupIds":["b","a"]}`},
		{name: "only differing list elements are reported", typ: "AWS::EC2::Instance", observed: `{"SecurityGroupIds":["a","b"]}`, read: `{"SecurityGroupIds":["c","b","d"]}`, want: []string{`SecurityGroupIds: ["a"] -> ["c","d"]`}},
		{name: "within an element", typ: "AWS::DynamoDB::Table", observed: `{"KeySchema":[{"AttributeName":"a","KeyType":"HASH"},{"AttributeName":"b","KeyType":"RANGE"}]}`,
			read: `{"KeySchema":[{"AttributeName":"a","KeyType":"HASH"},{"AttributeName":"c","KeyType":"RANGE"}]}`, want: []string{`KeySchema[1].AttributeName: "b" -> "c"`}},

		{name: "spellings of a policy", typ: "AWS::IAM::ManagedPolicy",
			declared: `{"PolicyDocument":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:Get*","Resource":["b","a"]},{"Effect":"Deny","Action":["x","y"],"Resource":"*","Principal":{"AWS":"arn:aws:iam::123456789012:root"}}]}}`,
			read:     `{"PolicyDocument":"{\"Statement\":[{\"Sid\":\"\",\"Effect\":\"Deny\",\"Action\":[\"y\",\"x\"],\"Resource\":[\"*\"],\"Principal\":{\"AWS\":\"123456789012\"}},{\"Resource\":[\"a\",\"b\"],\"Action\":[\"s3:Get*\"],\"Effect\":\"Allow\"}],\"Version\":\"2012-10-17\"}"}`},
		{name: "a single statement without a list", typ: "AWS::IAM::ManagedPolicy", observed: `{"PolicyDocument":{"Statement":{"Effect":"Allow","Action":"a","Resource":"*"}}}`,
			read: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":"a","Resource":"*"}]}}`},
		{name: "spellings of the wildcard principal", typ: "AWS::S3::BucketPolicy", observed: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Principal":"*","Action":"a","Condition":{"Bool":{"aws:SecureTransport":false}}}]}}`,
			read: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"a","Condition":{"Bool":{"aws:SecureTransport":["false"]}}}]}}`},
		{name: "a policy that grants more", typ: "AWS::IAM::ManagedPolicy", observed: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":["a"],"Resource":"*"}]}}`,
			read: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":["a","b"],"Resource":"*"}]}}`, want: []string{`PolicyDocument.Statement[0].Action: none -> ["b"]`}},
		{name: "another statement", typ: "AWS::IAM::ManagedPolicy", observed: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":"a","Resource":"*"}]}}`,
			read: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Action":"a","Resource":"*"},{"Effect":"Allow","Action":"b","Resource":"*"}]}}`,
			want: []string{`PolicyDocument.Statement: none -> [{"Effect":"Allow","Action":["b"],"Resource":["*"]}]`}},

		{name: "DNS names", typ: "AWS::Route53::RecordSet", declared: `{"Name":"a.Example.com","ResourceRecords":["b.example.com."]}`, read: `{"Name":"a.example.com.","ResourceRecords":["b.example.com"]}`},
		{name: "spellings of an IPv6 CIDR block", typ: "AWS::EC2::Route", observed: `{"DestinationIpv6CidrBlock":"2001:DB8:0::/32"}`, read: `{"DestinationIpv6CidrBlock":"2001:db8::/32"}`},

		{name: "a secret", typ: "AWS::Lambda::Function", declared: `{"Environment":{"Variables":{"P":` + secretRef + `,"X":"1"}}}`,
			observed: `{"Environment":{"Variables":{"P":` + secretRef + `,"X":"1"}}}`, read: `{"Environment":{"Variables":{"P":"hunter2","X":"2"}}}`,
			want: []string{`Environment.Variables.X: "1" -> "2"`, `Environment.Variables.P: its value is a secret`}},
		{name: "a NoEcho value", typ: "AWS::RDS::DBInstance", declared: `{"MasterUsername":"***"}`, read: `{"MasterUsername":"hunter2"}`, want: []string{`MasterUsername: its value is a secret`}},
		{name: "a secret that is gone", typ: "AWS::Lambda::Function", declared: `{"Environment":{"Variables":{"P":` + secretRef + `}}}`,
			observed: `{"Environment":{"Variables":{"P":` + secretRef + `}}}`, read: `{"Environment":{"Variables":{}}}`, want: []string{`Environment.Variables.P: hidden`}},
		{name: "a list that holds a secret and changed", typ: "AWS::ECS::TaskDefinition", declared: `{"Volumes":[{"Name":` + secretRef + `}]}`,
			read: `{"Volumes":[{"Name":"a"},{"Name":"hunter2"}]}`, want: []string{`Volumes: hidden`}},
		{name: "a secret omitted from the observed baseline", typ: "AWS::ECS::TaskDefinition", declared: `{"Volumes":[{"Name":` + secretRef + `}]}`,
			observed: `{"Cpu":"1"}`, read: `{"Cpu":"1","Volumes":[{"Name":"hunter2"}]}`, want: []string{`Volumes: its value is a secret`}},
		{name: "a text that holds a secret and became a list", typ: "AWS::X::Y", declared: `{"A":{"B":` + secretRef + `}}`, observed: `{"A":{"B":` + secretRef + `}}`,
			read: `{"A":["hunter2"]}`, want: []string{`A: hidden`}},

		{name: "AWS's tags in a map", typ: "AWS::SSM::Parameter", declared: `{"Tags":{"a":"1"}}`, read: `{"Tags":{"a":"1","b":"2","aws:cloudformation:stack-name":"s"}}`, want: []string{`Tags.b: none -> "2"`}},
		{name: "a condition key is not a tag", typ: "AWS::IAM::ManagedPolicy", declared: `{"PolicyDocument":{"Statement":[{"Effect":"Allow","Condition":{"Bool":{"aws:SecureTransport":"true"}}}]}}`,
			read: `{"PolicyDocument":{"Version":"2008-10-17","Statement":[{"Sid":"1","Effect":"Allow"}]}}`, want: []string{`PolicyDocument.Statement[0].Condition: {"Bool":{"aws:SecureTransport":["true"]}} -> none`}},
		{name: "a transform to a value", typ: "AWS::EC2::SecurityGroup", declared: `{"SecurityGroupIngress":[{"IpProtocol":"6"}]}`, read: `{"SecurityGroupIngress":[{"IpProtocol":"tcp"}]}`},
		{name: "a transform to another value", typ: "AWS::EC2::SecurityGroupIngress", declared: `{"IpProtocol":"6"}`, read: `{"IpProtocol":"udp"}`, want: []string{`IpProtocol: "6" -> "udp"`}},
		{name: "a transform to a pattern", typ: "AWS::ECS::Service", declared: `{"TaskDefinition":"web"}`, read: `{"TaskDefinition":"arn:aws:ecs:us-east-1:123456789012:task-definition/web:7"}`},
		{name: "the case of a name", typ: "AWS::Redshift::Cluster", declared: `{"ClusterIdentifier":"Sales"}`, read: `{"ClusterIdentifier":"sales"}`},
		{name: "the case of user data", typ: "AWS::Lambda::Function", declared: `{"Handler":"a.B","Environment":{"Variables":{"TableName":"T"}}}`, read: `{"Handler":"a.b","Environment":{"Variables":{"TableName":"t"}}}`,
			want: []string{`Handler: "a.B" -> "a.b"`, `Environment.Variables.TableName: "T" -> "t"`}},
		{name: "a release of the declared version", typ: "AWS::Neptune::DBCluster", declared: `{"EngineVersion":"1.3"}`, read: `{"EngineVersion":"1.3.2.1"}`},
		{name: "another version", typ: "AWS::Neptune::DBCluster", declared: `{"EngineVersion":"1.3"}`, read: `{"EngineVersion":"1.30"}`, want: []string{`EngineVersion: "1.3" -> "1.30"`}},
		{name: "a baseline is not normalized", typ: "AWS::RDS::DBInstance", observed: `{"EngineVersion":"8.0"}`, read: `{"EngineVersion":"8.0.1"}`, want: []string{`EngineVersion: "8.0" -> "8.0.1"`}},
		{name: "a rate in another unit", typ: "AWS::Events::Rule", declared: `{"ScheduleExpression":"rate(24 hours)"}`, read: `{"ScheduleExpression":"rate(1 day)"}`},
		{name: "reformatted JSON", typ: "AWS::Glue::Crawler", declared: `{"Configuration":"{\"Version\":1}"}`, read: `{"Configuration":"{ \"Version\": 1.0 }"}`},
		{name: "changed JSON", typ: "AWS::Glue::Crawler", declared: `{"Configuration":"[1]"}`, read: `{"Configuration":"[2]"}`, want: []string{`Configuration: "[1]" -> "[2]"`}},
		{name: "a reordered set", typ: "AWS::EC2::PrefixList", declared: `{"Entries":[{"Cidr":"a"},{"Cidr":"b"}]}`, read: `{"Entries":[{"Cidr":"b"},{"Cidr":"a"}]}`},
		{name: "a reordered sequence", typ: "AWS::CodePipeline::Pipeline", declared: `{"Stages":[{"Name":"a"},{"Name":"b"}]}`, read: `{"Stages":[{"Name":"b"},{"Name":"a"}]}`,
			want: []string{`Stages[0].Name: "a" -> "b"`, `Stages[1].Name: "b" -> "a"`}},
		{name: "default settings", typ: "AWS::Cognito::UserPoolUser", declared: `{"UserAttributes":[{"Name":"a","Value":"1"}]}`, read: `{"UserAttributes":[{"Name":"sub","Value":"2"},{"Name":"a","Value":"1"}]}`},
		{name: "a rule in a list declared empty", typ: "AWS::EC2::SecurityGroup", declared: `{"SecurityGroupIngress":[]}`, read: `{"SecurityGroupIngress":[{"ToPort":22}]}`, want: []string{`SecurityGroupIngress: none -> [{"ToPort":22}]`}},

		{name: "a type without a schema", typ: "AWS::X::Y", observed: `{"A":{"B":1}}`, read: `{"A":{"B":2}}`, want: []string{`A.B: 1 -> 2`}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			row := &state.Resource{ResourceType: tt.typ, Properties: object(t, tt.declared), Observed: object(t, tt.observed)}
			if diff := cmp.Diff(tt.want, lines(Compare(row, object(t, tt.read)))); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

func TestReservedConcurrencyMissingFromCloudControlResponseIsDrift(t *testing.T) {
	row := &state.Resource{ResourceType: "AWS::Lambda::Function",
		Properties: object(t, `{"Code":{"S3Bucket":"b","S3Key":"k"},"PackageType":"Zip","ReservedConcurrentExecutions":5}`)}
	want := []string{"ReservedConcurrentExecutions: 5 -> none", "PackageType: " + string(Untold)}
	if diff := cmp.Diff(want, lines(CompareModel(row, object(t, `{}`)))); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// Apply copies only the differing values, and replaces lists whole.
func TestApplyCopiesOnlyDriftedValues(t *testing.T) {
	row := &state.Resource{ResourceType: "AWS::SQS::Queue",
		Properties: object(t, `{"QueueName":"q","DelaySeconds":5,"Tags":[{"Key":"a","Value":"1"}]}`),
		Observed:   object(t, `{"QueueName":"q","DelaySeconds":5,"Tags":[{"Key":"a","Value":"1"}],"MaximumMessageSize":10}`)}
	read := object(t, `{"QueueName":"q","DelaySeconds":7,"Tags":[{"Key":"b","Value":"2"}],"MaximumMessageSize":20,"VisibilityTimeout":9}`)
	c := Compare(row, read)
	declared := func(at Path) bool { return Declares(row.Properties, at) }
	for _, tt := range []struct {
		name  string
		takes func(Path) bool
		want  string
	}{
		{"everything", nil, `{"QueueName":"q","DelaySeconds":7,"Tags":[{"Key":"b","Value":"2"}],"MaximumMessageSize":20,"VisibilityTimeout":9}`},
		{"what the template declares", declared, `{"QueueName":"q","DelaySeconds":7,"Tags":[{"Key":"b","Value":"2"}]}`},
	} {
		if diff := cmp.Diff(tt.want, value.JSON(Apply(row.Properties, read, c, tt.takes))); diff != "" {
			t.Errorf("%s (-want +got)\n%s", tt.name, diff)
		}
	}
	back := Compare(row, row.Observed)
	if len(back.Differences) > 0 {
		t.Errorf("the baseline differs from itself: %v", lines(back))
	}
	if got := value.JSON(Apply(read, row.Observed, c, nil)); got != `{"QueueName":"q","DelaySeconds":5,"Tags":[{"Key":"a","Value":"1"}],"MaximumMessageSize":10}` {
		t.Errorf("reverted to %s; want the baseline's values", got)
	}
}
