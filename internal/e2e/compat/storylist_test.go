package compat

import (
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

// stories returns the slowest stories first, so that their waits overlap with the others.
func stories() []story { return slices.Concat(serviceStories(), originStories(), plainStories()) }

// The usual plots. Each starts with a deploy of release 0.
var (
	plotRelease  = []storyStep{deployOf(0), deployOf(1)}
	plotFailure  = []storyStep{deployOf(0), deployOf(1).failingLast()}
	plotRollback = []storyStep{deployOf(0), deployOf(1, "--no-rollback").failingLast(), commandOf("rollback App")}
)

func serviceStories() []story {
	taskRole, executionRole := storyRole("Task", "ecs-tasks"), storyRole("Execution", "ecs-tasks")

	// The service names none of these resources, but the new tasks use them.
	bystanders := storyService{
		taskRole:   "Task",
		properties: `"NetworkConfiguration": {"AwsvpcConfiguration": {"Subnets": ["subnet-1"], "SecurityGroups": [{"Fn::GetAtt": ["Group", "GroupId"]}]}}`,
	}.with(taskRole, storyNestedStack("Task"), storyQueue("Jobs", "30"), storyParameter("Unrelated", "unrelated", "<old|new>"),
		storyResource("Group", "EC2::SecurityGroup", `"GroupDescription": "<old|new>", "VpcId": "vpc-1"`),
		storyResource("Database", "EC2::SecurityGroup", `"GroupDescription": "database", "VpcId": "vpc-1"`),
		storyResource("Rule", "EC2::SecurityGroupIngress", `"IpProtocol": "tcp", "FromPort": 5432, "ToPort": 5432,
			"GroupId": {"Fn::GetAtt": ["Database", "GroupId"]}, "SourceSecurityGroupId": {"Fn::GetAtt": ["Group", "GroupId"]}`),
		storyResource("Access", "SQS::QueuePolicy", `"Queues": [{"Ref": "Jobs"}], "PolicyDocument": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow",
			"Action": ["sqs:ReceiveMessage"<|, "sqs:SendMessage">], "Principal": {"AWS": {"Fn::GetAtt": ["Task", "Arn"]}}, "Resource": "*"}]}`))
	addedPolicy := []string{storyParameter("Note", "note", "same"), addedInRelease1(storyPolicy("Added", "Input", "s3:GetObject"))}

	// The old tasks need the old state of these resources when they start.
	prerequisites := storyService{
		executionRole: "Execution", variable: "HEALTH=/<old|new>", secrets: []string{"Mode", "Token"}, dependsOn: []string{"Pull"},
		properties: `"LoadBalancers": [{"ContainerName": "app", "ContainerPort": 80, "TargetGroupArn": {"Ref": "Targets"}}]`,
	}.with(executionRole, storyParameter("Mode", "mode", "<old|new>"),
		storyPolicy("Pull", "Execution", "ssm:GetParameters secretsmanager:GetSecretValue <kms:Decrypt|logs:PutLogEvents>"),
		storyResource("Token", "SecretsManager::Secret", `"Name": "token", "SecretString": "<first-token|second-token>"`),
		storyResource("Targets", "ElasticLoadBalancingV2::TargetGroup", `"Name": "web", "Port": 80, "Protocol": "HTTP", "VpcId": "vpc-1", "HealthCheckPath": "/<old|new>"`))

	// The old tasks can start only once their grant is back.
	const swapped = "<sqs:ReceiveMessage|s3:GetObject>"
	swappedGrant := func(properties string) []string {
		service := storyService{taskRole: "Task", variable: "NEEDS=" + swapped, properties: properties, dependsOn: []string{"Grants"}}
		return service.with(taskRole, storyPolicy("Grants", "Task", swapped))
	}
	gainedGrant := storyPolicy("Grants", "Task", "sqs:ReceiveMessage<| s3:GetObject>")
	newService := storyService{image: "<|missing|new>"}.resources()

	return []story{
		{name: "swapped-grant", resources: swappedGrant(""), steps: plotFailure, stalls: true},
		{name: "swapped-grant-command", resources: swappedGrant(""), steps: plotRollback, stalls: true},
		{name: "breaker-returns", resources: swappedGrant(circuitBreaker(true)), steps: plotFailure},
		{name: "breaker-stops", resources: swappedGrant(circuitBreaker(false)), steps: plotRollback},
		{name: "never-starts", steps: []storyStep{deployOf(0, "--wait", "default"), deployOf(1)}, stalls: true,
			resources: storyService{image: "missing", variable: "RELEASE=<0|1>"}.with(storyParameter("Unrelated", "unrelated", "<old|new>"))},
		{name: "service-created-by-older-run", stalls: true,
			resources: []string{storyQueue("Jobs", "30"), addedInRelease1(newService[0]), addedInRelease1(newService[1])},
			steps:     []storyStep{deployOf(0), deployOf(1).cancelledLast(), deployOf(2, "--no-rollback").failingLast(), commandOf("rollback App")}},
		{name: "flaky-task", steps: plotFailure,
			resources: storyService{taskRole: "Task", variable: "FLAKY=<yes|>", dependsOn: []string{"Grants"}}.with(taskRole, gainedGrant)},
		{name: "two-failed-rollouts",
			resources: storyService{image: "<old|missing>", executionRole: "Execution", variable: "RELEASE=<0|1|2>", secrets: []string{"Mode"},
				properties: circuitBreaker(false), dependsOn: []string{"Pull"},
			}.with(executionRole, storyPolicy("Pull", "Execution", "ssm:GetParameters"), storyParameter("Mode", "mode", "<old|new>")),
			steps: []storyStep{deployOf(0), deployOf(1, "--no-rollback").failingLast(), deployOf(2, "--no-rollback").failingLast(), commandOf("rollback App --revert-failed")}},
		{name: "missing-image", steps: plotRelease, stalls: true,
			resources: storyService{image: "<old|missing>", taskRole: "Task", dependsOn: []string{"Grants"}}.with(taskRole, gainedGrant)},
		{name: "bystanders", resources: bystanders, inner: addedPolicy, steps: plotFailure},
		{name: "bystanders-command", resources: bystanders, inner: addedPolicy, steps: plotRollback},
		{name: "bystanders-release", resources: bystanders, inner: addedPolicy, steps: plotRelease},
		{name: "prerequisites", resources: prerequisites, steps: plotFailure},
		{name: "prerequisites-cancelled", resources: prerequisites, steps: []storyStep{deployOf(0), deployOf(1).cancelledLast(), commandOf("rollback App")}},
		{name: "shared-role", steps: plotFailure,
			resources: storyService{taskRole: "Task", executionRole: "Task", dependsOn: []string{"Grants"}}.with(taskRole, storyPolicy("Grants", "Task", swapped))},
		{name: "nested-service", steps: plotFailure, inner: storyService{}.resources(),
			resources: []string{taskRole, gainedGrant, storyNestedStack("Task"), storyQueue("Jobs", "<30|60>"), storyParameter("Unrelated", "unrelated", "<old|new>")}},
		{name: "two-services", steps: plotFailure, resources: storyService{}.with(storyService{id: "Worker"}.resources()...)},
		{name: "service-destroyed", resources: bystanders, inner: addedPolicy, steps: []storyStep{deployOf(1), commandOf("destroy App --app app")}},
	}
}

func originStories() []story {
	site := []string{
		storyRole("Role", "lambda"), storyFunction("Blue", "blue", ""), storyFunction("Green", "green", ""), storyFunction("Other", "other", ""),
		storyResource("Url", "Lambda::Url", `"AuthType": "NONE", "TargetFunctionArn": {"Fn::GetAtt": ["<Blue|Green>", "Arn"]}`),
		storyResource("Public", "Lambda::Permission", `"Action": "lambda:InvokeFunctionUrl", "Principal": "*", "FunctionUrlAuthType": "NONE", "FunctionName": {"Ref": "<Blue|Green>"}`),
		removedInRelease1(storyResource("Partner", "Lambda::Permission", `"Action": "lambda:InvokeFunction", "Principal": "210987654321", "FunctionName": {"Ref": "Other"}`)),
		storyResource("Site", "CloudFront::Distribution", `"DistributionConfig": {"Enabled": true,
			"DefaultCacheBehavior": {"TargetOriginId": "app", "ViewerProtocolPolicy": "https-only", "CachePolicyId": "658327ea-f89d-4fab-a63d-7e88639e58f6"},
			"Origins": [{"Id": "app", "CustomOriginConfig": {"OriginProtocolPolicy": "https-only"},
				"DomainName": {"Fn::Select": [2, {"Fn::Split": ["/", {"Fn::GetAtt": ["Url", "FunctionUrl"]}]}]}}]}`),
	}
	return []story{
		{name: "origin-stuck", resources: site, steps: plotRelease, stalls: true, arrange: func(c *storyCloud) { c.distribution.stuck = true }},
		{name: "origin-release", resources: site, steps: plotRelease},
		{name: "origin-failure", resources: site, steps: plotFailure},
	}
}

func plainStories() []story {
	role := storyRole("Role", "lambda")
	worker := storyFunction("Worker", "<old|new|newer>", `"Timeout": <60|10>, "Environment": {"Variables": {"STAGE": "prod"<|, "ADDED": "yes">}}`, "Grants")
	app := []string{
		role, worker, storyPolicy("Grants", "Role", "sqs:ReceiveMessage<| sqs:SendMessage>"), storyQueue("Jobs", "<30|60|90>"),
		addedInRelease1(storyQueue("Added", "30")), removedInRelease1(storyParameter("Removed", "removed", "old")), storyNestedStack("Jobs"),
	}
	inner := []string{storyParameter("Mode", "mode", "<old|new|newer>"), addedInRelease1(storyParameter("Extra", "extra", "new"))}
	appStory := func(name string, steps ...storyStep) story {
		return story{name: name, resources: app, inner: inner, steps: steps}
	}
	failed := func(release int) storyStep { return deployOf(release, "--no-rollback").failingLast() }
	const codeRefused = "CodeStorageExceededException"

	return []story{
		// The function has moved to the new topic, and cannot be moved back.
		{name: "refused-revert", steps: plotRelease,
			resources: []string{
				role, storyQueue("Jobs", "30"),
				storyResource("Old", "SNS::Topic", `"TopicName": "old"`), storyResource("New", "SNS::Topic", `"TopicName": "new"`),
				storyResource("Subscription", "SNS::Subscription", `"Protocol": "sqs", "Endpoint": {"Fn::GetAtt": ["Jobs", "Arn"]}, "TopicArn": {"Ref": "<Old|New>"}`),
				storyFunction("Worker", "<old|new>", `"Environment": {"Variables": {"TOPIC": {"Ref": "<Old|New>"}}}`),
			},
			arrange: func(c *storyCloud) {
				c.refuse(storyRefusal{write: "UpdateFunctionCode:worker", code: codeRefused, slow: true})
				c.refuse(storyRefusal{write: "UpdateFunctionConfiguration:worker", code: "InvalidParameterValueException", accepted: 1, slow: true})
			}},
		{name: "refused-code", steps: plotRelease, resources: app[:3],
			arrange: func(c *storyCloud) { c.refuse(storyRefusal{write: "UpdateFunctionCode:worker", code: codeRefused}) }},
		// The cleanup has deleted the lookup, but not the certificate that it found.
		{name: "deleted-lookup",
			resources: []string{
				role, storyFunction("Lookup", "lookup", ""), removedInRelease1(storyParameter("Zone", "zone", "com")),
				removedInRelease1(storyParameter("Domain", "domain", "example.com", "Zone")),
				removedInRelease1(storyResource("Found", "CloudFormation::CustomResource", `"ServiceToken": {"Fn::GetAtt": ["Lookup", "Arn"]}`, "Domain")),
				storyResource("Certificate", "SSM::Parameter", `"Name": "certificate", "Type": "String", "Value": <{"Fn::GetAtt": ["Found", "Arn"]}|"none">`),
			},
			steps: []storyStep{deployOf(0), {line: "deploy", release: 1, cancelAt: "DeleteParameter:domain"}, commandOf("rollback App")}},
		appStory("first-deploy-fails", deployOf(0).failingLast()),
		appStory("failure", plotFailure...),
		appStory("two-failed-runs", deployOf(0), failed(1), failed(2), commandOf("rollback App")),
		appStory("orphan", deployOf(0), failed(1), commandOf("rollback App --orphan Worker --orphan Added")),
		appStory("cancelled-and-resumed", deployOf(0), deployOf(1).cancelledLast(), deployOf(1)),
		appStory("failed-and-destroyed", deployOf(0), failed(1), commandOf("destroy App --app app")),
		{name: "drift-revert", resources: []string{storyQueue("Jobs", "30")}, arrange: (*storyCloud).changeQueue,
			steps: []storyStep{deployOf(0), commandOf("drift App"), commandOf("drift App --revert")}},
	}
}

// changeQueue changes the queue Jobs outside of a deploy.
func (c *storyCloud) changeQueue() {
	client := sqs.NewFromConfig(c.Config())
	queue, err := client.GetQueueUrl(c.t.Context(), &sqs.GetQueueUrlInput{QueueName: new("jobs")})
	check(c.t, err)
	_, err = client.SetQueueAttributes(c.t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: queue.QueueUrl, Attributes: map[string]string{"VisibilityTimeout": "5"}})
	check(c.t, err)
}
