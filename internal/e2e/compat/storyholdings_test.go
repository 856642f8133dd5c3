package compat

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

// holdings returns each resource of the account, with the settings that stories change.
func (c *storyCloud) holdings() map[string]string {
	facts := map[string]string{}
	for _, add := range []func(map[string]string){
		c.addStateFiles, c.addValues, c.addRoles, c.addQueues, c.addTopics, c.addFunctions, c.addNetwork, c.ecs.addHoldings,
	} {
		add(facts)
	}
	return facts
}

func (c *storyCloud) addStateFiles(facts map[string]string) {
	var files []string
	for _, o := range c.S3.Objects(bucket) {
		name := strings.TrimSuffix(path.Base(o.Key), ".json")
		if name == "state" || name == "rollback-journal" || name == "lock" {
			stack := path.Base(path.Dir(path.Dir(o.Key)))
			files = append(files, stack+"/"+name)
		}
	}
	facts["bucket:"+bucket] = storySet(files)
}

func (c *storyCloud) addValues(facts map[string]string) {
	parameters, err := ssm.NewFromConfig(c.Config()).DescribeParameters(c.t.Context(), &ssm.DescribeParametersInput{})
	check(c.t, err)
	for _, p := range parameters.Parameters {
		facts["parameter:"+*p.Name] = c.parameterValue(*p.Name)
	}
	secrets, err := secretsmanager.NewFromConfig(c.Config()).ListSecrets(c.t.Context(), &secretsmanager.ListSecretsInput{})
	check(c.t, err)
	for _, s := range secrets.SecretList {
		facts["secret:"+*s.Name] = c.secretValue(*s.ARN)
	}
}

func (c *storyCloud) parameterValue(name string) string {
	out, err := ssm.NewFromConfig(c.Config()).GetParameter(c.t.Context(), &ssm.GetParameterInput{Name: &name})
	if err != nil {
		return "unreadable"
	}
	return *out.Parameter.Value
}

func (c *storyCloud) secretValue(arn string) string {
	out, err := secretsmanager.NewFromConfig(c.Config()).GetSecretValue(c.t.Context(), &secretsmanager.GetSecretValueInput{SecretId: &arn})
	if err != nil {
		return "unreadable"
	}
	return *out.SecretString
}

var grantedAction = regexp.MustCompile(`"([a-z0-9]+:[A-Z]\w+)"\s*[^:\s]`) // not a condition key

func grantedActions(policy string) (actions []string) {
	for _, m := range grantedAction.FindAllStringSubmatch(policy, -1) {
		actions = append(actions, m[1])
	}
	return actions
}

// grants returns the actions of a role's inline policies. A missing role or policy grants nothing.
func (c *storyCloud) grants(role string) (actions []string) {
	client := iam.NewFromConfig(c.Config())
	listed, err := client.ListRolePolicies(c.t.Context(), &iam.ListRolePoliciesInput{RoleName: &role})
	if err != nil {
		return nil
	}
	for _, name := range listed.PolicyNames {
		policy, err := client.GetRolePolicy(c.t.Context(), &iam.GetRolePolicyInput{RoleName: &role, PolicyName: &name})
		if err == nil {
			document, _ := url.PathUnescape(*policy.PolicyDocument) // IAM encodes it
			actions = append(actions, grantedActions(document)...)
		}
	}
	return actions
}

func (c *storyCloud) addRoles(facts map[string]string) {
	roles, err := iam.NewFromConfig(c.Config()).ListRoles(c.t.Context(), &iam.ListRolesInput{})
	check(c.t, err)
	for _, r := range roles.Roles {
		facts["role:"+*r.RoleName] = storySet(c.grants(*r.RoleName))
	}
}

func (c *storyCloud) addQueues(facts map[string]string) {
	client := sqs.NewFromConfig(c.Config())
	queues, err := client.ListQueues(c.t.Context(), &sqs.ListQueuesInput{})
	check(c.t, err)
	for _, queue := range queues.QueueUrls {
		out, err := client.GetQueueAttributes(c.t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &queue, AttributeNames: []sqstypes.QueueAttributeName{"All"}})
		check(c.t, err)
		settings := append(grantedActions(out.Attributes["Policy"]), "timeout="+out.Attributes["VisibilityTimeout"])
		facts["queue:"+path.Base(queue)] = storySet(settings)
	}
}

func (c *storyCloud) addTopics(facts map[string]string) {
	client := sns.NewFromConfig(c.Config())
	topics, err := client.ListTopics(c.t.Context(), &sns.ListTopicsInput{})
	check(c.t, err)
	for _, topic := range topics.Topics {
		out, err := client.ListSubscriptionsByTopic(c.t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: topic.TopicArn})
		check(c.t, err)
		var subscribers []string
		for _, s := range out.Subscriptions {
			subscribers = append(subscribers, storyName.FindString(*s.Endpoint))
		}
		facts["topic:"+storyName.FindString(*topic.TopicArn)] = storySet(subscribers)
	}
}

// addFunctions adds the functions, and the distributions whose origins they are.
func (c *storyCloud) addFunctions(facts map[string]string) {
	client, origins := lambda.NewFromConfig(c.Config()), map[string]string{}
	functions, err := client.ListFunctions(c.t.Context(), &lambda.ListFunctionsInput{})
	check(c.t, err)
	for _, f := range functions.Functions {
		settings := []string{fmt.Sprintf("code=%.6s", aws.ToString(f.CodeSha256)), fmt.Sprint("timeout=", aws.ToInt32(f.Timeout))}
		if f.Environment != nil {
			for name, value := range f.Environment.Variables {
				settings = append(settings, name+"="+storyName.FindString(value))
			}
		}
		// Lambda answers with an error if the function has no policy, or no URL.
		if out, err := client.GetPolicy(c.t.Context(), &lambda.GetPolicyInput{FunctionName: f.FunctionName}); err == nil {
			settings = append(settings, grantedActions(*out.Policy)...)
		}
		if out, err := client.GetFunctionUrlConfig(c.t.Context(), &lambda.GetFunctionUrlConfigInput{FunctionName: f.FunctionName}); err == nil {
			settings = append(settings, "url")
			origins[strings.Split(*out.FunctionUrl, "/")[2]] = *f.FunctionName
		}
		facts["function:"+*f.FunctionName] = storySet(settings)
	}
	cdn := cloudfront.NewFromConfig(c.Config())
	distributions, err := cdn.ListDistributions(c.t.Context(), &cloudfront.ListDistributionsInput{})
	check(c.t, err)
	for _, d := range distributions.DistributionList.Items {
		out, err := cdn.GetDistributionConfig(c.t.Context(), &cloudfront.GetDistributionConfigInput{Id: d.Id})
		check(c.t, err)
		facts["distribution:site"] = cmp.Or(origins[*out.DistributionConfig.Origins.Items[0].DomainName], "deleted-origin")
	}
}

// addNetwork adds the security groups with the groups that they admit, and the target group.
func (c *storyCloud) addNetwork(facts map[string]string) {
	groups, admitted := map[string]string{}, map[string][]string{}
	for _, r := range c.CloudControl.Resources() {
		if r.TypeName == "AWS::EC2::SecurityGroup" {
			groups[fmt.Sprint(r.Model["GroupId"])] = fmt.Sprint(r.Model["GroupDescription"])
		}
	}
	for _, r := range c.CloudControl.Resources() {
		if r.TypeName == "AWS::EC2::SecurityGroupIngress" {
			id, source := fmt.Sprint(r.Model["GroupId"]), fmt.Sprint(r.Model["SourceSecurityGroupId"])
			admitted[id] = append(admitted[id], cmp.Or(groups[source], "deleted-group"))
		}
	}
	for id, name := range groups {
		facts["group:"+name] = storySet(admitted[id])
	}
	if health := c.healthCheck(); health != "" {
		facts["targets:web"] = health
	}
}

// healthCheck returns the path that a story's only target group checks, or "".
func (c *storyCloud) healthCheck() string {
	for _, r := range c.CloudControl.Resources() {
		if r.TypeName == "AWS::ElasticLoadBalancingV2::TargetGroup" {
			return fmt.Sprint(r.Model["HealthCheckPath"])
		}
	}
	return ""
}
