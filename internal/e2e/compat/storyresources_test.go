package compat

import (
	"cmp"
	"fmt"
	"strings"
)

const outsideCertificate = "arn:aws:acm:us-east-1:123456789012:certificate/outside"

func storyResource(id, typ, properties string, dependsOn ...string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::%s", "Properties": {%s}, "DependsOn": %s}`, id, typ, properties, storyList(dependsOn))
}

func storyList(items []string) string {
	if len(items) == 0 {
		return "[]"
	}
	return `["` + strings.Join(items, `", "`) + `"]`
}

// addedInRelease1 declares a resource from release 1 on.
func addedInRelease1(resource string) string { return "<|" + resource + ">" }

// removedInRelease1 declares a resource only in release 0.
func removedInRelease1(resource string) string { return "<" + resource + "|>" }

func storyParameter(id, name, value string, dependsOn ...string) string {
	return storyResource(id, "SSM::Parameter", fmt.Sprintf(`"Name": %q, "Type": "String", "Value": %q`, name, value), dependsOn...)
}

func storyQueue(id, timeout string) string {
	return storyResource(id, "SQS::Queue", fmt.Sprintf(`"QueueName": %q, "VisibilityTimeout": %s`, strings.ToLower(id), timeout))
}

func storyRole(id, service string) string {
	return storyResource(id, "IAM::Role", fmt.Sprintf(`"RoleName": %q, "AssumeRolePolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "%s.amazonaws.com"}}]}`, strings.ToLower(id), service))
}

// storyPolicy grants actions, which are separated by spaces, to the role that a Ref to role names.
func storyPolicy(id, role, actions string) string {
	return storyResource(id, "IAM::Policy", fmt.Sprintf(`"PolicyName": %q, "Roles": [{"Ref": %q}], "PolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Action": %s, "Resource": "*"}]}`, strings.ToLower(id), role, storyList(strings.Fields(actions))))
}

// storyFunction declares a function that runs with the role Role.
func storyFunction(id, code, properties string, dependsOn ...string) string {
	return storyResource(id, "Lambda::Function", fmt.Sprintf(`"FunctionName": %q, "Runtime": "nodejs22.x", "Handler": "index.handler",
		"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Code": {"ZipFile": "// %s"}, %s`, strings.ToLower(id), code, cmp.Or(properties, `"Timeout": 3`)), dependsOn...)
}

// storyNestedStack declares the stack of the story's inner resources, whose parameter Input is a Ref to input.
func storyNestedStack(input string, dependsOn ...string) string {
	return fmt.Sprintf(`"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "Inner.json"}, "DependsOn": %s,
		"Properties": {"TemplateURL": "https://example.com/$HASH.json", "Parameters": {"Input": {"Ref": %q}}}}`, storyList(dependsOn), input)
}

// A storyService is an ECS service with two tasks. storytasks_test.go explains the images and variables.
type storyService struct {
	id                      string // defaults to Web
	image                   string // defaults to "old", and to "new" from release 1 on
	taskRole, executionRole string // logical IDs
	variable                string // NAME=value
	secrets                 []string
	properties              string // of the service
	dependsOn               []string
}

func (s storyService) resources() []string {
	id := cmp.Or(s.id, "Web")
	name := strings.ToLower(id)
	container := fmt.Sprintf(`"Name": "app", "Image": %q, "Memory": 512`, cmp.Or(s.image, "<old|new>"))
	if variable, value, ok := strings.Cut(s.variable, "="); ok {
		container += fmt.Sprintf(`, "Environment": [{"Name": %q, "Value": %q}]`, variable, value)
	}
	var secrets []string
	for _, secret := range s.secrets {
		secrets = append(secrets, fmt.Sprintf(`{"Name": %q, "ValueFrom": {"Ref": %q}}`, strings.ToUpper(secret), secret))
	}
	if secrets != nil {
		container += `, "Secrets": [` + strings.Join(secrets, ", ") + `]`
	}
	definition := fmt.Sprintf(`"Family": %q, "NetworkMode": "awsvpc", "ContainerDefinitions": [{%s}]`, name, container)
	if s.taskRole != "" {
		definition += fmt.Sprintf(`, "TaskRoleArn": {"Fn::GetAtt": [%q, "Arn"]}`, s.taskRole)
	}
	if s.executionRole != "" {
		definition += fmt.Sprintf(`, "ExecutionRoleArn": {"Fn::GetAtt": [%q, "Arn"]}`, s.executionRole)
	}
	service := fmt.Sprintf(`"ServiceName": %q, "Cluster": "main", "DesiredCount": 2, "TaskDefinition": {"Ref": "%sTasks"}`, name, id)
	if s.properties != "" {
		service += ", " + s.properties
	}
	return []string{storyResource(id+"Tasks", "ECS::TaskDefinition", definition), storyResource(id, "ECS::Service", service, s.dependsOn...)}
}

// with returns the service's resources and others.
func (s storyService) with(others ...string) []string { return append(s.resources(), others...) }

func circuitBreaker(rollback bool) string {
	return fmt.Sprintf(`"DeploymentConfiguration": {"DeploymentCircuitBreaker": {"Enable": true, "Rollback": %t}}`, rollback)
}
