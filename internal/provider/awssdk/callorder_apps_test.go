package awssdk

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/internal/provider"
)

// Each case's name starts with the source of the expected behavior: a file in internal/service of
// hashicorp/terraform-provider-aws.
func TestAPIGatewayCallsAreSentInRequiredOrder(t *testing.T) {
	const (
		private     = `{"Body": {"v": %d}, "Policy": "deny", "EndpointConfiguration": {"Types": ["PRIVATE"]%s}}`
		endpoints   = `, "VpcEndpointIds": ["declared"]`
		stage       = `{"RestApiId": "a", "MethodSettings": [%s]}`
		logged      = `{"ResourcePath": "/~1a", "HttpMethod": "GET", "LoggingLevel": "INFO"}`
		noSetting   = "!BadRequestException: Cannot remove method setting ~1a/GET because there is no method setting for this method "
		defined     = `{"Body": {"v": %d}, "CorsConfiguration": {"MaxAge": 5}, "Tags": {"kept": "1", "lost": "2"}}`
		integration = `{"ApiId": "a", "IntegrationType": "HTTP_PROXY"%s}`
	)
	f := fmt.Sprintf
	imported := responses{"PutRestApi": {`{"EndpointConfiguration": {"Types": ["PRIVATE"], "VpcEndpointIds": ["defined"]}}`}}
	runExchanges(t, map[string]exchange{
		"apigateway/rest_api.go: properties are restored after an import": {
			typ: "ApiGateway::RestApi", before: f(private, 1, endpoints), after: f(private, 2, endpoints), responses: imported,
			calls: "PutRestApi UpdateRestApi", has: []string{`"value":"deny"`, `"value":"defined"},{"op":"add"`, `"value":"declared"`},
		},
		"apigateway/rest_api.go: the definition's VPC endpoints stay unless others are declared": {
			typ: "ApiGateway::RestApi", before: f(private, 1, ""), after: f(private, 2, ""), responses: imported, lacks: []string{"vpcEndpointIds"},
		},
		"apigateway/rest_api_policy.go: an empty value removes the policy": {
			typ: "ApiGateway::RestApi", before: `{"Policy": "deny"}`, after: `{}`, has: []string{`{"op":"replace","path":"/policy","value":""}`},
		},
		"apigateway/stage.go: access logging follows the create": {
			typ: "ApiGateway::Stage", after: `{"RestApiId": "a", "StageName": "s", "DeploymentId": "d", "AccessLogSetting": {"Format": "f"}}`,
			responses: responses{"CreateStage": {`{"StageName": "s"}`}}, calls: "CreateStage UpdateStage",
		},
		"apigateway/method_settings.go: a missing setting does not block the rest": {
			typ: "ApiGateway::Stage", before: f(stage, logged), after: f(stage, `{"MetricsEnabled": true}`), rollback: true,
			responses: responses{"UpdateStage": {noSetting, noSetting, `{}`}}, has: []string{`[{"op":"replace","path":"/*/*/metrics/enabled"`},
		},
		"apigateway/method_settings.go: another rejection fails": {
			typ: "ApiGateway::Stage", before: f(stage, logged), after: f(stage, ""),
			responses: responses{"UpdateStage": {"!BadRequestException: Invalid path"}}, err: "Invalid path",
		},
		"apigateway/usage_plan.go: a stage is added before its limits": {
			typ: "ApiGateway::UsagePlan", before: `{}`, after: `{"ApiStages": [{"ApiId": "a", "Stage": "s", "Throttle": {"/p/GET": {"RateLimit": 1}}}]}`,
			has: []string{`"value":"a:s"},{"op":"replace","path":"/apiStages/a:s/throttle`},
		},
		"apigateway/usage_plan.go: stages are removed for a delete": {
			typ: "ApiGateway::UsagePlan", before: `{}`,
			responses: responses{"DeleteUsagePlan": {"!BadRequestException", `{}`}, "GetUsagePlan": {`{"ApiStages": [{"ApiId": "a", "Stage": "s"}]}`}},
			calls:     "DeleteUsagePlan GetUsagePlan UpdateUsagePlan DeleteUsagePlan",
		},
		"apigatewayv2/api.go: CORS and tags are restored after an import": {
			typ: "ApiGatewayV2::Api", before: f(defined, 1), after: f(defined, 2), responses: responses{"ReimportApi": {`{"Tags": {"kept": "1"}}`}},
			calls: "ReimportApi UpdateApi TagResource", has: []string{`"maxAge":5`, `{"lost":"2"}`},
		},
		"apigatewayv2/api.go: CORS has its own delete": {
			typ: "ApiGatewayV2::Api", before: `{"CorsConfiguration": {"MaxAge": 5}}`, after: `{}`, has: []string{"DeleteCorsConfiguration"},
		},
		"apigatewayv2/integration.go: an empty value removes a parameter, and the type is required": {
			typ: "ApiGatewayV2::Integration", before: f(integration, `, "RequestParameters": {"p": "v"}`), after: f(integration, ""),
			has: []string{`{"p":""}`, "HTTP_PROXY"},
		},
		"apigatewayv2/integration.go: an empty map removes a status code": {
			typ: "ApiGatewayV2::Integration", after: f(integration, ""), has: []string{`{"500":{}}`},
			before: f(integration, `, "ResponseParameters": {"500": {"ResponseParameters": [{"Destination": "overwrite:statuscode", "Source": "403"}]}}`),
		},
	})
}

func TestCognitoLambdaAndOtherCallsAreSentInRequiredOrder(t *testing.T) {
	const (
		totp  = `{"MfaConfiguration": %q, "EnabledMfas": ["SOFTWARE_TOKEN_MFA"]}`
		sms   = `{"MfaConfiguration": %q, "SmsConfiguration": {"SnsCallerArn": "r"}}`
		code  = `{"Code": {"S3Key": %q, "SourceKMSKeyArn": "key"}}`
		alias = `{"FunctionName": "f", "Name": "n", "FunctionVersion": %q, "ProvisionedConcurrencyConfig": {"ProvisionedConcurrentExecutions": %[1]q}}`
	)
	f := fmt.Sprintf
	runExchanges(t, map[string]exchange{
		// UpdateUserPool rejects a change of MfaConfiguration to ON. See
		// aws-cloudformation/cloudformation-coverage-roadmap#1176.
		"cognitoidp/user_pool.go: MFA becomes required through its own call": {
			typ: "Cognito::UserPool", before: f(totp, "OPTIONAL"), after: f(totp, "ON"),
			calls: "DescribeUserPool UpdateUserPool SetUserPoolMfaConfig", has: []string{`"OPTIONAL"`, `"ON","SoftwareTokenMfaConfiguration"`},
		},
		"cognitoidp/user_pool.go: required SMS MFA is set through its own call": {
			typ: "Cognito::UserPool", before: f(sms, "OFF"), after: f(sms, "ON"),
			calls: "DescribeUserPool UpdateUserPool SetUserPoolMfaConfig", has: []string{`"OFF"`, `"ON","SmsMfaConfiguration"`},
		},
		"cognitoidp/user_pool.go: required MFA is set after the create": {
			typ: "Cognito::UserPool", after: f(totp, "ON"), responses: responses{"CreateUserPool": {`{"UserPool": {"Id": "p"}}`}},
			calls: "CreateUserPool SetUserPoolMfaConfig", has: []string{`{"PoolName":"res"}`},
		},
		"cognitoidp/user_pool_client.go: a removed unit is reset": {
			typ: "Cognito::UserPoolClient", id: "p|c",
			before:    `{"UserPoolId": "p", "IdTokenValidity": 5, "TokenValidityUnits": {"IdToken": "minutes", "RefreshToken": "minutes"}}`,
			after:     `{"UserPoolId": "p", "IdTokenValidity": 5}`,
			responses: responses{"UpdateUserPoolClient": {`{"UserPoolClient": {}}`}}, has: []string{`{"IdToken":"hours"}`},
		},
		"appsync/graphql_api.go: an invalid schema fails asynchronously": {
			typ: "AppSync::GraphQLSchema", after: `{"ApiId": "a", "Definition": "d"}`, err: "syntax",
			responses: responses{"GetSchemaCreationStatus": {`{"Status": "PROCESSING"}`, `{"Status": "FAILED", "Details": "syntax"}`}},
		},
		"codebuild/project.go: the webhook follows the source": {
			typ: "CodeBuild::Project", before: `{}`, after: `{"Source": {"Type": "GITHUB"}, "Triggers": {"Webhook": true}}`, calls: "UpdateProject CreateWebhook",
		},
		"lambda/function.go: new code is sent with its key": {
			typ: "Lambda::Function", before: f(code, "a"), after: f(code, "b"), wait: provider.WaitNone, has: []string{`"SourceKMSKeyArn":"key"`},
		},
		"lambda/alias.go: weights clear before concurrency changes": {
			typ: "Lambda::Alias", id: "f:n", before: f(alias, "1"), after: f(alias, "2"), wait: provider.WaitNone,
			responses: responses{"GetAlias": {`{"RoutingConfig": {"AdditionalVersionWeights": {"1": 1}}}`, `{}`}},
			calls:     "UpdateAlias GetAlias GetProvisionedConcurrencyConfig GetAlias PutProvisionedConcurrencyConfig",
		},
		"lambda/event_source_mapping.go: only empty objects remove filters and scaling": {
			typ: "Lambda::EventSourceMapping", before: `{"FilterCriteria": {"Filters": [{"Pattern": "p"}]}, "ScalingConfig": {"MaximumConcurrency": 2}}`, after: `{}`,
			has: []string{`"FilterCriteria":{}`, `"ScalingConfig":{}`},
		},
		"sns/topic_subscription.go: the body scope precedes a nested policy": {
			typ: "SNS::Subscription", before: `{}`, after: `{"FilterPolicy": {"a": {"b": [1]}}, "FilterPolicyScope": "MessageBody"}`,
			responses: responses{"SetSubscriptionAttributes": {`{}`, "!InvalidParameter"}}, err: "attribute FilterPolicy:",
		},
		"sns/topic_subscription.go: a redrive policy is removed without a value": {
			typ: "SNS::Subscription", before: `{"RedrivePolicy": {"deadLetterTargetArn": "q"}}`, after: `{}`, has: []string{"RedrivePolicy"}, lacks: []string{"AttributeValue"},
		},
		"sns/topic_subscription.go: an unconfirmed subscription cannot be deleted": {
			typ: "SNS::Subscription", id: "arn:aws:sns:us-east-1:123456789012:t:s", before: `{}`,
			responses: responses{"Unsubscribe": {"!InvalidParameter"}, "GetSubscriptionAttributes": {`{"Attributes": {"PendingConfirmation": "true"}}`}},
		},
	})
}

func TestUnchangedPropertiesAreResentOnlyIfTheAPINeedsThem(t *testing.T) {
	const description = `"Description": "new"`
	cases := map[string]exchange{}
	for _, c := range []struct {
		typ, id, unchanged, added, text string
		// resent means that the update must send the unchanged property, because the API either
		// requires it or resets it when it is omitted.
		resent bool
	}{
		{"AppSync::ApiKey", "a|k", `"ApiId": "a", "Expires": 7`, description, "expires", false},
		{"Cognito::UserPoolGroup", "p|g", `"Precedence": 7`, description, "Precedence", false},
		{"Cognito::UserPoolIdentityProvider", "p|n", `"ProviderDetails": {"a": "b"}`, `"IdpIdentifiers": ["new"]`, "ProviderDetails", false},
		{"Lambda::Alias", "f:n", `"FunctionName": "f", "Name": "n", "FunctionVersion": "2", "ProvisionedConcurrencyConfig": {"ProvisionedConcurrentExecutions": 1},
			"RoutingConfig": {"AdditionalVersionWeights": [{"FunctionVersion": "1", "FunctionWeight": 0.5}]}`, description, "Version", false},
		{"CodeBuild::Project", "", `"Tags": [{"Key": "team", "Value": "v"}]`, description, "team", true},
		{"Events::EventBus", "", `"KmsKeyIdentifier": "k"`, description, "KmsKeyIdentifier", true},
		{"StepFunctions::StateMachine", "", `"RoleArn": "r", "DefinitionString": "{}"`, `"EncryptionConfiguration": {"Type": "CUSTOMER_MANAGED_KMS_KEY", "KmsKeyId": "new"}`, "roleArn", true},
	} {
		e := exchange{typ: c.typ, id: c.id, before: "{" + c.unchanged + "}", after: "{" + c.unchanged + "," + c.added + "}", has: []string{`"new"`}}
		if c.resent {
			e.has = append(e.has, c.text)
		} else {
			e.lacks = []string{c.text}
		}
		cases[c.typ] = e
	}
	runExchanges(t, cases)
}

// The Terraform AWS provider has more workarounds for these services, which we deliberately omit.
// File names are relative to its internal/service directory.
//
// For several services:
//   - Terraform reads back queues, topics, subscriptions, rules, bus policies, permissions, log
//     streams, schedule groups and state machines after it writes them. We do not, because those
//     reads only serve Terraform's state refresh.
//   - Terraform waits until a deleted function, queue or state machine is gone. We do not, because
//     the create of a queue or state machine is retried until the name is available again, and
//     other conflicts fail with a clear error.
//   - In isolated AWS partitions, Terraform repeats a rejected create without the declared tags. We
//     let the create fail with AWS's error.
//   - Terraform ignores a not-found error when it removes a policy or provisioned concurrency. We
//     ignore it only after an interrupted update. At any other time the error indicates drift, and
//     the update fails with it.
//
// For API Gateway:
//   - Terraform patches credentials into a new Cognito authorizer (apigateway/authorizer.go). We do
//     not, because such an authorizer invokes nothing with the credentials.
//   - Terraform replaces an authorizer whose type changes to or from Cognito
//     (apigateway/authorizer.go). We do not, because CloudFormation's schema says that Type is
//     updated in place.
//   - Terraform ignores a conflict when it deletes an authorizer or request validator
//     (apigateway/authorizer.go, request_validator.go). We do not, because that leaks the resource.
//     We first update the methods that use it.
//   - Terraform repeats the delete of a deployment that a canary still uses
//     (apigateway/deployment.go). We do not, because nothing changes between the two attempts.
//   - Terraform patches an integration's cache keys in a second step (apigateway/integration.go).
//     We do not need to, because we send the whole integration with PutIntegration.
//   - Terraform adds a method's new authorization scopes before it removes the old ones
//     (apigateway/method.go). We do not, because both changes are in one request and the list of
//     scopes may be empty.
//   - Terraform waits for a stage's cache (apigateway/stage.go). We do not, as documented in
//     docs/reference/deploys.md.
//   - Terraform moves a stage's canary to the stage's new deployment (apigateway/stage.go). We do
//     not, because a template declares the canary's deployment separately.
//   - Terraform adds a product code to a usage plan after the create (apigateway/usage_plan.go). We
//     do not, because CloudFormation has no such property.
//   - Terraform deletes CORS settings that come from an OpenAPI definition (apigatewayv2/api.go).
//     We do not, because templates use the definition to declare CORS.
//   - Terraform deletes a route's settings before it changes them (apigatewayv2/stage.go). We do
//     not, because that briefly lifts the route's throttling.
//
// For CodeBuild and Cognito:
//   - Terraform changes a project's visibility before its other settings (codebuild/project.go). We
//     do not, because neither call depends on the other.
//   - Terraform sends a branch filter for a webhook without filter groups (codebuild/webhook.go).
//     We do not, because CloudFormation has no such property.
//   - Terraform removes ActiveEncryptionCertificate from an identity provider's update
//     (cognitoidp/identity_provider.go), and makes a user pool's duplicate trigger and message
//     fields agree (cognitoidp/user_pool.go). We need neither, because our updates do not send back
//     values that were read from Cognito.
//   - Terraform configures MFA before it updates the rest of a user pool (cognitoidp/user_pool.go).
//     We do not, because that order fails if an MFA factor needs the pool's new settings
//     (terraform-provider-aws#41049).
//   - Terraform repeats a rejected user pool update without UnusedAccountValidityDays
//     (cognitoidp/user_pool.go). We do not, because that drops a declared property, and Cognito's
//     error says how to fix the template.
//   - Terraform waits up to an hour for a custom domain (cognitoidp/user_pool_domain.go). We do
//     not, because the create already returns the target that DNS records need.
//
// For EventBridge, Lambda, CloudWatch Logs and SNS:
//   - Terraform sends a rule's tags with an update (events/rule.go). We do not, because only IAM
//     policies that require request tags need that. Under such a policy, our update fails with a
//     clear error.
//   - Terraform waits until an event source mapping is enabled (lambda/event_source_mapping.go). We
//     do not, because our next change to the mapping waits for as long as Lambda reports it as in
//     use.
//   - Terraform stops a function's durable executions in order to delete it (lambda/function.go).
//     We do not, because that discards running work.
//   - Terraform has an option to swap a function's security groups before it deletes the function
//     (lambda/function.go). We make the security group's delete wait instead.
//   - Terraform adds a permission for a public function URL (lambda/function_url.go). We do not,
//     because a template declares that permission as a separate resource.
//   - Terraform retries PutRetentionPolicy when access is denied (logs/group.go). We do not,
//     because we treat a permission that the caller lacks as a permanent error.
//   - Terraform skips the retention setting for a log group of the DELIVERY class (logs/group.go).
//     We do not, because that drops a declared property.
//   - Terraform waits until a subscription is confirmed (sns/topic_subscription.go). We do not,
//     because confirming is up to the endpoint's owner.
