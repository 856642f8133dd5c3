package transfer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
	stacks "github.com/org/cdkd-action/internal/sandbox/cloudformation"
	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

// idForms lists the SDK provider types whose ID differs between CloudFormation and state. Its
// columns are the type, CloudFormation's physical ID, the ID in state, CloudFormation's import
// identifier, and properties.
//
// "-" marks a physical ID that cannot be converted without an API call, or a type without an import
// identifier. "@" stands for region:account.
const idForms = `
ApiGateway::Account               S-R-1X   ApiGatewayAccount  S-R
ApiGateway::Authorizer            id       id         api|id     RestApiId=api
ApiGateway::Deployment            id       id         id|api     RestApiId=api
ApiGateway::Method                a|r|GET  a|r|GET    a|r|GET    RestApiId=a ResourceId=r HttpMethod=GET
ApiGateway::Method                S-R-1X   a|r|GET    a|r|GET    RestApiId=a ResourceId=r HttpMethod=GET
ApiGateway::Model                 name     api|name   api|name   RestApiId=api
ApiGateway::RequestValidator      id       api|id     api|id     RestApiId=api
ApiGateway::Resource              id       id         api|id     RestApiId=api
ApiGateway::Stage                 prod     prod       api|prod   RestApiId=api
ApiGatewayV2::Authorizer          id       id         id|api     ApiId=api
ApiGatewayV2::Integration         id       id         api|id     ApiId=api
ApiGatewayV2::Route               id       id         api|id     ApiId=api
ApiGatewayV2::Stage               prod     prod       api|prod   ApiId=api StageName=prod
AppSync::ApiKey                   arn:aws:appsync:@:apis/a/apikeys/k  a|k  a|k  ApiId=a
AppSync::DataSource               arn:aws:appsync:@:apis/a/datasources/d  a|d  arn:aws:appsync:@:apis/a/datasources/d  ApiId=a Name=d
AppSync::GraphQLApi               arn:aws:appsync:@:apis/a  a  a
AppSync::Resolver                 arn:aws:appsync:@:apis/a/types/t/resolvers/f  a|t|f  arn:aws:appsync:@:apis/a/types/t/resolvers/f  ApiId=a
AutoScaling::LifecycleHook        hook     g|hook     g|hook     AutoScalingGroupName=g
CloudTrail::Trail                 -        arn:aws:cloudtrail:@:trail/t  t
CloudWatch::AnomalyDetector       R-1X     R-1X       -
CodeBuild::Project                name     name       -
Cognito::UserPoolClient           id       p|id       p|id       UserPoolId=p
Cognito::UserPoolDomain           d        p|d        p|d        UserPoolId=p Domain=d
Cognito::UserPoolGroup            g        p|g        p|g        UserPoolId=p
Cognito::UserPoolIdentityProvider n        p|n        p|n        UserPoolId=p ProviderName=n
Cognito::UserPoolResourceServer   n        p|n        p|n        UserPoolId=p Identifier=n
EC2::EIP                          -        192.0.2.1|eipalloc-1  192.0.2.1|eipalloc-1
EC2::NetworkAclEntry              S-R-1X   acl|9|false  -        NetworkAclId=acl RuleNumber=9
EC2::Route                        t|::/0   t|::/0     t|::/0     RouteTableId=t DestinationIpv6CidrBlock=::/0
EC2::Route                        S-R-1X   t|::/0     t|::/0     RouteTableId=t DestinationIpv6CidrBlock=::/0
EC2::SecurityGroup                sg-1     sg-1       sg-1
EC2::SecurityGroupIngress         sgr-1    sgr-1      sgr-1
EC2::VPCCidrBlock                 id       id|v       id|v       VpcId=v
EC2::VPCGatewayAttachment         IGW|v    igw-1|v    IGW|v      VpcId=v InternetGatewayId=igw-1
ECS::Service                      arn:aws:ecs:@:service/c/s  arn:aws:ecs:@:service/c/s  arn:aws:ecs:@:service/c/s|arn:aws:ecs:@:cluster/c  Cluster=arn:aws:ecs:@:cluster/c
ElasticLoadBalancingV2::ListenerCertificate  S-R-1X  S-R-1X  -
Events::Rule                      bus|r    arn:aws:events:@:rule/bus/r  arn:aws:events:@:rule/bus/r  EventBusName=bus
Glue::Table                       t        db|t       -          DatabaseName=db
IAM::Policy                       S-R-1X   name       -          PolicyName=name
IAM::UserToGroupAddition          S-R-1X   S-R-1X     -
Lambda::EventInvokeConfig         f|1      f|1        f|1        FunctionName=f Qualifier=1
Lambda::EventInvokeConfig         S-R-1X   f|1        f|1        FunctionName=f Qualifier=1
Lambda::Permission                S-R-1X   S-R-1X     f|S-R-1X   FunctionName=f
Logs::LogStream                   s        g|s        g|s        LogGroupName=g
Logs::MetricFilter                f        g|f        g|f        LogGroupName=g
Logs::SubscriptionFilter          f        f|g        f|g        LogGroupName=g
Route53::RecordSet                a.test   Z|a.test.|A  -        HostedZoneId=Z Name=a.test. Type=A
Route53::RecordSetGroup           S-R-1X   Z|S-R      -          HostedZoneId=Z
S3::BucketPolicy                  S-R-1X   b          b          Bucket=b
SNS::TopicPolicy                  S-R-1X   a,b        -          Topics=["a","b"]
SQS::QueuePolicy                  S-R-1X   a          -          Queues=["a","b"]
WAFv2::WebACL                     n|id|REGIONAL  arn:aws:wafv2:@:regional/webacl/n/id  n|id|REGIONAL  Scope=REGIONAL
`

func requestFor(typ, id string, properties *value.Object) *provider.Request {
	return &provider.Request{Type: typ, LogicalID: "R", PhysicalID: id, Properties: properties, Session: &provider.Session{},
		Stack: provider.Stack{Name: "S", Partition: "aws", Region: "us-east-1", AccountID: "123456789012"}}
}

// joinedIdentifier returns the import identifier in the order of its keys, or "-".
func joinedIdentifier(req *provider.Request, driver *provider.Driver) string {
	typ, _ := schema.Lookup(req.Type)
	keys := stacks.Identifier(typ)
	if keys == nil {
		return "-"
	}
	if driver != nil {
		req.Attributes = staterow.Merge(driver.Known(req), req.Attributes)
	}
	identifier := importIdentifier(req, driver, []string{"Unknown,Keys", strings.Join(keys, ",")})
	var parts []string
	for _, key := range keys {
		parts = append(parts, identifier[key])
	}
	return strings.Join(parts, "|")
}

func TestEverySDKTypeCanBeImportedAndExported(t *testing.T) {
	rows := map[string][][]string{}
	for line := range strings.Lines(strings.TrimSpace(strings.ReplaceAll(idForms, "@", "us-east-1:123456789012"))) {
		row := strings.Fields(line)
		rows["AWS::"+row[0]] = append(rows["AWS::"+row[0]], row[1:])
	}
	for _, res := range awssdk.Resources() {
		typ, _ := schema.Lookup(res.Type)
		driver, plain := provider.Drive(res, nil), []string{"id", "id", "id"}
		if stacks.Identifier(typ) == nil {
			if plain[2] = "-"; catalog.Of(res.Type).Handover == 0 {
				t.Errorf("%s cannot be imported: give it a Handover in the catalog", res.Type)
			}
		}
		if rows[res.Type] == nil {
			if res.Adopt != nil || slices.Contains(stacks.RandomIDs, res.Type) || !slices.Equal(typ.RefIdentifier, typ.PrimaryIdentifier) {
				t.Errorf("add %s to idForms", res.Type)
				continue
			}
			rows[res.Type] = [][]string{plain}
		}
		for _, row := range rows[res.Type] {
			properties := value.NewObject()
			for _, pair := range row[3:] {
				name, text, _ := strings.Cut(pair, "=")
				properties.Set(name, cmp.Or(catalog.JSON(text).Value(), any(text)))
			}
			if row[0] != "-" {
				if got, err := driver.Adopt(t.Context(), requestFor(res.Type, row[0], properties)); err != nil || got != row[1] {
					t.Errorf("%s %s is imported as %q, %v; want %s", res.Type, row[0], got, err, row[1])
				}
			}
			if got := joinedIdentifier(requestFor(res.Type, row[1], properties), driver); got != row[2] {
				t.Errorf("%s %s is exported as %q, want %s", res.Type, row[1], got, row[2])
			}
		}
	}
	t.Logf("%d types", len(rows))
}

func TestExportToCloudFormationIdentifiesCertificateByItsARN(t *testing.T) {
	const arn = "arn:aws:acm:us-east-1:123456789012:certificate/1"
	if got := importIdentifier(requestFor("AWS::CertificateManager::Certificate", arn, nil), nil, []string{"CertificateArn"}); got["CertificateArn"] != arn {
		t.Errorf("got %v; want the certificate's ARN", got)
	}
}

// Each resource in the AWS recordings can be imported by its CloudFormation physical ID and
// exported by its import identifier. The test also checks that the emulator produces the same
// physical IDs as AWS.
func TestResourcesRecordedFromAWSCanBeImportedAndExported(t *testing.T) {
	body, err := os.ReadFile(filepath.Join(externaldata.Recordings(t), "resources.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	drivers, types, compared := map[string]*provider.Driver{}, map[string]bool{}, 0
	for _, res := range awssdk.Resources() {
		drivers[res.Type] = provider.Drive(res, nil)
	}
	for line := range bytes.Lines(body) {
		var r struct {
			Name, Type, Region, PhysicalID, Identifier string
			Declared, Live                             *value.Object
		}
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		types[r.Type] = true
		typ, _ := schema.Lookup(r.Type)
		req, driver := requestFor(r.Type, r.PhysicalID, r.Declared), drivers[r.Type]
		req.Stack.Region = r.Region
		switch {
		case r.Type == "AWS::EC2::EIP", r.Type == "AWS::CloudTrail::Trail", r.Type == "AWS::EC2::SecurityGroup" && !r.Declared.Has("VpcId"):
			continue // converting this ID needs an API call that was not recorded
		case driver == nil:
			req.PhysicalID = cloudcontrol.Identifier(req)
		default:
			if req.PhysicalID, err = driver.Adopt(t.Context(), req); err != nil {
				t.Errorf("%s: %v", r.Name, err)
			}
		}
		got := joinedIdentifier(req, driver)
		if slices.Contains(stacks.RandomIDs, r.Type) {
			continue
		}
		// Ignore case, because the import identifier uses the template's spelling.
		if slices.Contains(strings.Split(got, "|"), "") || r.Identifier != "" && !strings.EqualFold(got, r.Identifier) {
			t.Errorf("%s is exported as %q, want %q", r.Name, got, r.Identifier)
		}
		if r.Type == "AWS::SES::ConfigurationSetEventDestination" {
			continue // the recorded ID has one part, but the registry and the CDK's use of Ref now have two
		}
		if got := stacks.PhysicalID(typ, cmp.Or(r.Identifier, req.PhysicalID), staterow.Merge(staterow.Merge(r.Live, r.Declared), req.Attributes)); got != r.PhysicalID {
			t.Errorf("%s has the ID %s in the sandbox, want %s", r.Name, got, r.PhysicalID)
		}
		compared++
	}
	t.Logf("%d types; compared %d resources", len(types), compared)
}
