package copies

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/value"
)

// ownARN returns an ARN as the CDK writes it for a resource that is imported by name.
func ownARN(service, resource string) string {
	return `{"Fn::Join": ["", ["arn:", {"Ref": "AWS::Partition"}, ":` + service + `:", {"Ref": "AWS::Region"}, ":", {"Ref": "AWS::AccountId"}, ":` + resource + `"]]}`
}

func details(all []Obstacle, kind Kind) string {
	var texts []string
	for _, o := range all {
		if o.Kind == kind {
			texts = append(texts, o.Detail)
		}
	}
	return strings.Join(texts, ", ")
}

func TestResourcesImportedByALiteralAreListed(t *testing.T) {
	const declared = `"Files": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": {"Fn::Sub": "files-${AWS::AccountId}"}}},
		"Pair": {"Type": "AWS::EC2::KeyPair", "Properties": {"KeyName": "own-key"}},
		"Jobs": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "jobs"}},
		"Images": {"Type": "AWS::ECR::Repository", "Properties": {"RepositoryName": "team/web"}}`
	image := func(uri string) string { return `"ContainerDefinitions": [{"Image": {"Fn::Sub": "` + uri + `"}}]` }
	behavior := func(id string) string {
		return `"DistributionConfig": {"DefaultCacheBehavior": {"CachePolicyId": "` + id + `"}}`
	}
	const registry = "${AWS::AccountId}.dkr.ecr.eu-west-1.${AWS::URLSuffix}/"
	for _, tt := range []struct{ typ, properties, want string }{
		{"Lambda::Function", `"Code": {"S3Bucket": "builds", "S3Key": "worker.zip"}`, "S3Bucket builds"},
		{"EC2::Instance", `"KeyName": "admin", "SubnetId": "subnet-0123456789abcdef0"`, "KeyName admin, SubnetId subnet-0123456789abcdef0"},
		{"CloudFront::Distribution", behavior("11111111-2222-3333-4444-555555555555"), "CachePolicyId 11111111-2222-3333-4444-555555555555"},
		{"IAM::Role", `"PermissionsBoundary": {"Fn::Sub": "arn:${AWS::Partition}:iam::${AWS::AccountId}:policy/limits"}`, "arn:aws:iam::${AccountId}:policy/limits"},
		{"Lambda::Function", `"Layers": [` + ownARN("lambda", "layer:tools:3") + `]`, "arn:aws:lambda:${Region}:${AccountId}:layer:tools:3"},
		{"Events::Rule", `"EventBusName": "orders", "EventPattern": {"source": ["shop"]}`, "EventBusName orders"},
		{"S3::Bucket", `"LoggingConfiguration": {"DestinationBucketName": "logs"}`, "DestinationBucketName logs"},
		{"ECS::TaskDefinition", image(registry + "api:1"), "Image ${AccountId}.dkr.ecr.eu-west-1.amazonaws.com/api:1"},
		{"RDS::DBInstance", `"DBSubnetGroupName": "private", "DBParameterGroupName": "default.postgres17"`, "DBSubnetGroupName private"},

		// The app declares these.
		{"Lambda::Function", `"FunctionName": "worker", "Code": {"S3Bucket": {"Fn::Join": ["", ["files-", {"Ref": "AWS::AccountId"}]]}}`, ""},
		{"Lambda::Function", `"DeadLetterConfig": {"TargetArn": ` + ownARN("sqs", "jobs") + `}, "Code": {"S3Bucket": {"Fn::Sub": "${Files}"}}`, ""},
		{"EC2::Instance", `"KeyName": "own-key"`, ""},
		{"ECS::TaskDefinition", image(registry + "team/web:1"), ""},
		// AWS or bootstrapping provides these.
		{"Lambda::Function", `"Code": {"S3Bucket": {"Fn::Sub": "cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}"}}`, ""},
		{"Lambda::Function", `"Code": {"S3Bucket": "company-assets"}`, ""},
		{"CloudFront::Distribution", behavior("658327ea-f89d-4fab-a63d-7e88639e58f6"), ""},
		{"IAM::Role", `"ManagedPolicyArns": ["arn:aws:iam::aws:policy/ReadOnlyAccess"]`, ""},
		{"Glue::Database", `"CatalogId": ` + ownARN("glue", "catalog"), ""},
		{"SQS::Queue", `"KmsMasterKeyId": "alias/aws/sqs"`, ""},
		{"ECS::TaskDefinition", image("763104351884.dkr.ecr.eu-west-1.amazonaws.com/pytorch:2"), ""},
		// AWS does not resolve these at creation.
		{"Lambda::Function", `"Environment": {"Variables": {"BucketName": "builds", "QUEUE": ` + ownARN("sqs", "other") + `}}`, ""},
		{"ECS::TaskDefinition", `"ContainerDefinitions": [{"Environment": [{"Name": "VPC", "Value": "vpc-0123abcd"}]}]`, ""},
		{"IAM::Role", `"Policies": [{"PolicyDocument": {"Statement": [{"Resource": "arn:aws:s3:::builds"}]}}]`, ""},
	} {
		for _, stage := range []string{"", "Preview-1"} {
			s := stack(t, strings.TrimPrefix(stage+"/Shop", "/"), tt.typ, tt.properties, declared)
			s.Assets = &assembly.AssetManifest{Files: []assembly.FileAsset{{Destinations: []assembly.FileDestination{{Bucket: "company-assets"}}}}}
			if got := details(obstacles(stage, s), Input); got != tt.want {
				t.Errorf("%s {%s} in Stage %q: got %q, want %q", tt.typ, tt.properties, stage, got, tt.want)
			}
		}
	}
}

func TestImportsOfABucketDeploymentAreListed(t *testing.T) {
	const assets, own = `{"Fn::Sub": "cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}"}`, `{"Ref": "Own"}`
	for _, tt := range []struct{ source, destination, distribution, outside, inputs string }{
		{assets, own, own, "", ""},
		{assets, own, `"E2QWRUHAPOMQZL"`, "", "DistributionId E2QWRUHAPOMQZL"},
		{assets, `"site"`, `"E2QWRUHAPOMQZL"`, "DestinationBucketName site", "DistributionId E2QWRUHAPOMQZL"},
		{`"builds"`, own, own, "", "SourceBucketNames builds"},
	} {
		properties := `"SourceBucketNames": [` + tt.source + `], "DestinationBucketName": ` + tt.destination + `, "DistributionId": ` + tt.distribution
		for _, stage := range []string{"", "Preview-1"} {
			got := obstacles(stage, stack(t, strings.TrimPrefix(stage+"/Shop", "/"), "Custom::CDKBucketDeployment", properties))
			if details(got, Outside) != tt.outside || details(got, Input) != tt.inputs {
				t.Errorf("{%s} in Stage %q: got %+v, want %q and %q", properties, stage, got, tt.outside, tt.inputs)
			}
		}
	}
}

func TestSecretsThatAPolicyGrantsByNameAreListedOnce(t *testing.T) {
	const foreign = "arn:aws:secretsmanager:eu-west-1:999999999999:secret:partner-??????"
	others := `"Declared": {"Type": "AWS::SecretsManager::Secret", "Properties": {"Name": "own"}},
		"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"ContainerDefinitions": [{"Secrets": [{"ValueFrom": ` + ownARN("secretsmanager", "secret:db") + `}]}]}}`
	for arn, want := range map[string]string{
		ownARN("secretsmanager", "secret:shop/api-key-??????"): "secret shop/api-key",
		ownARN("secretsmanager", "secret:own-??????"):          "",
		ownARN("secretsmanager", "secret:db-??????"):           "",
		ownARN("secretsmanager", "secret:shop/*"):              "",
		`"` + foreign + `"`:                                    foreign,
	} {
		all := details(obstacles("", stack(t, "Shop", "IAM::Policy", `"PolicyDocument": {"Statement": [{"Resource": `+arn+`}]}`, others)), Input)
		if got := strings.Trim(strings.Replace(all, "arn:aws:secretsmanager:${Region}:${AccountId}:secret:db", "", 1), ", "); got != want {
			t.Errorf("%s: got %q, want %q", arn, got, want)
		}
	}
}

func TestResultsOfTheAccountsLookupsAreNotImports(t *testing.T) {
	app := Of(&assembly.Assembly{Stacks: []*assembly.Stack{stack(t, "Preview-1/Shop", "EC2::SecurityGroup", `"VpcId": "vpc-0123abcd"`)}}, "Preview-1")
	for lookedUpIn, want := range map[string][]Kind{account: nil, "222222222222": {Input}} {
		cached := value.NewObject("vpc-provider:account="+lookedUpIn+":region=eu-west-1", value.NewObject("vpcId", "vpc-0123abcd"))
		wantKinds(t, lookedUpIn, app.Obstacles(account, cached), want...)
	}
}

func TestAnImportFromProductionIsListedOnce(t *testing.T) {
	reader := stack(t, "Preview-1/Shop", "Lambda::Function", `"DeadLetterConfig": {"TargetArn": `+ownARN("sqs", "jobs")+`}`)
	app := Of(&assembly.Assembly{Stacks: []*assembly.Stack{reader}}, "Preview-1")
	app.CompareWith(&assembly.Assembly{Stacks: []*assembly.Stack{stack(t, "Shop", "SQS::Queue", `"QueueName": "jobs"`)}})
	wantKinds(t, "queue", app.Obstacles(account, nil), Reference)
}

func TestStagesThatNeedTheLoggingRoleAreListed(t *testing.T) {
	const apis = `"Socket": {"Type": "AWS::ApiGatewayV2::Api", "Properties": {"ProtocolType": "WEBSOCKET"}},
		"Http": {"Type": "AWS::ApiGatewayV2::Api", "Properties": {"ProtocolType": "HTTP"}}`
	for _, tt := range []struct {
		typ, properties string
		want            []Kind
	}{
		{"ApiGateway::Stage", `"MethodSettings": [{"LoggingLevel": "ERROR"}]`, []Kind{Logging}},
		{"ApiGateway::Stage", `"AccessLogSetting": {"Format": "$context.requestId"}`, []Kind{Logging}},
		{"ApiGateway::Stage", `"MethodSettings": [{"LoggingLevel": "OFF", "MetricsEnabled": true}]`, nil},
		{"ApiGatewayV2::Stage", `"ApiId": {"Ref": "Socket"}, "DefaultRouteSettings": {"LoggingLevel": "INFO"}`, []Kind{Logging}},
		{"ApiGatewayV2::Stage", `"ApiId": {"Ref": "Socket"}, "AccessLogSettings": {}`, []Kind{Logging}},
		{"ApiGatewayV2::Stage", `"ApiId": {"Ref": "Http"}, "AccessLogSettings": {}`, nil},
	} {
		wantKinds(t, tt.properties, obstacles("", stack(t, "Shop", tt.typ, tt.properties, apis)), tt.want...)
	}
}

// A deploy orders such stacks by itself.
func TestStacksLinkedByAParametersNameAreNoObstacle(t *testing.T) {
	writer := stack(t, "Preview-1/Jobs", "SSM::Parameter", `"Name": "/preview-1/queue"`)
	reader := stack(t, "Preview-1/Api", "SQS::Queue", `"KmsMasterKeyId": "{{resolve:ssm:/preview-1/queue}}"`)
	wantKinds(t, "linked", obstacles("Preview-1", writer, reader))
}

func TestRemediesKeepWhatThePreviewNeeds(t *testing.T) {
	for _, tt := range []struct {
		typ, properties string
		kind            Kind
		want            string
	}{
		{"CloudFront::Distribution", `"DistributionConfig": {"Aliases": ["example.com"]}`, Singleton, "only its domain names and certificate"},
		{"Logs::LogGroup", `"LogGroupName": "aws-waf-logs-site"`, Name, "(required)"},
		{"EC2::VPCEndpoint", `"VpcId": "vpc-0123abcd"`, Outside, "VpcId vpc-0123abcd"},
	} {
		got := obstacles("", stack(t, "Shop", tt.typ, tt.properties))
		if len(got) != 1 || !strings.HasSuffix(details(got, tt.kind), tt.want) {
			t.Errorf("%s: got %+v, want %q", tt.typ, got, tt.want)
		}
	}
}
