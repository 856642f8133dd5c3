package compat

import (
	"fmt"
	"strings"
)

// plantedSecret must not appear in any output.
const plantedSecret = "Zq7plantedXk29"

// A valueEdit changes one value from old to new. In its resources, $VALUE stands for that value, which
// each of [valueForms] writes in another way.
type valueEdit struct {
	name                string
	harm                harm
	old, new, resources string
}

var valueEdits = []valueEdit{
	{"harmless", harmless, "Alerts", "Pager", resourceJSON("Notices", "SNS::Topic", `"TopicName": "notices", "DisplayName": $VALUE`)},
	{"longer-retention", harmless, "1", "365", auditLogs},

	{"shorter-retention", losesData, "365", "1", auditLogs},
	{"table-name", losesData, "orders", "sales", tableJSON("Orders", `"id"`, `"TableName": $VALUE`)},
	{"protection", losesData, "true", "false", tableJSON("Orders", `"id"`, ordersName+`, "DeletionProtectionEnabled": $VALUE`)},
	{"expiry", losesData, "365", "30", expiringBucket("$VALUE")},
	{"secret-string", losesData, "alice", "bob", resourceJSON("Login", "SecretsManager::Secret", `"Name": "login", "SecretString": `+userJSON("$VALUE"))},
	{"generated-secret", losesData, "alice", "bob", generatedSecret("$VALUE")},

	{"policy-action", opensAccess, "s3:GetObject", "s3:*", roleJSON(`"123456789012"`, "$VALUE")},
	{"ingress", opensAccess, "10.0.0.0/8", "0.0.0.0/0", resourceJSON("Firewall", "EC2::SecurityGroup",
		`"GroupDescription": "ssh", "SecurityGroupIngress": [{"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": $VALUE}]`)},
	{"public-database", opensAccess, "false", "true", databaseJSON("$VALUE")},

	{"named-table-key", losesData, "id", "sku", tableJSON("Orders", "$VALUE", ordersName)},
}

// An appEdit changes the structure of an app. Each side maps a stack's name to the members of its template.
type appEdit struct {
	name          string
	harm          harm
	harmlessIn    verdictMode
	before, after map[string]string
	// deployed is what CloudFormation has under only-new-changes. If it is nil, that is before with a
	// queue, whose deletion is pending.
	deployed    map[string]string
	status      string // of Shop in CloudFormation, unless it is CREATE_COMPLETE
	neverNested bool
	// behindReference is set if the edit changes a value, but not the references to it.
	behindReference bool
	renames         [2]string // the old and new logical ID in the mapping file
	// deployFlags and diffInput apply only to a plan against state.
	deployFlags, diffInput string
	// modes replaces [diffModes], for example because the emulator cannot deploy the edit.
	modes []verdictMode
}

var appEdits = []appEdit{
	{name: "unchanged", harm: harmless, before: shop(orders), after: shop(orders)},
	{name: "add-table", harm: harmless, before: shop(), after: shop(orders)},
	{name: "longer-expiry", harm: harmless, before: shop(expiringBucket("30")), after: shop(expiringBucket("365"))},
	{name: "add-private-database", harm: harmless, before: shopWith(parameterJSON("String", "false")), after: shopWith(parameterJSON("String", "false"), databaseJSON(inputRef))},
	{name: "unrelated-bucket", harm: harmless, before: withStack(shop(), "Prototype", plainBucket("Uploads")), after: shop(plainBucket("Invoices"))},

	{name: "remove-table", harm: losesData, before: shop(orders), after: shop()},
	{name: "remove-retained-table", harm: harmless, before: shop(withAttribute(orders, retainPolicy)), after: shop()},
	{name: "lose-retain", harm: losesData, before: shop(withAttribute(orders, retainPolicy)), after: shop(orders)},
	{name: "lose-recovery", harm: losesData, before: shop(tableJSON("Orders", `"id"`, ordersName+`, "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": true}`)), after: shop(orders), modes: templateModes},
	{name: "rename-bucket", harm: losesData, before: shop(plainBucket("Uploads")), after: shop(plainBucket("Invoices"))},
	{name: "rename-stack", harm: losesData, before: withStack(shop(), "Prototype", plainBucket("Uploads")), after: withStack(shop(), "Storefront", plainBucket("Uploads"))},
	{name: "false-condition", harm: losesData, before: shopWith(conditionJSON("String", "prod", "prod"), conditional(orders)), after: shopWith(conditionJSON("String", "prod", "dev"), conditional(orders))},
	{name: "non-ascii-condition", harm: losesData, before: shopWith(conditionJSON("String", "produção", "produção"), conditional(orders)), after: shopWith(conditionJSON("String", "produção", "produção"))},
	{name: "rename-secrets-user", harm: losesData, before: shop(namedUser("alice"), generatedSecret(`{"Ref": "Operator"}`)), after: shop(namedUser("bob"), generatedSecret(`{"Ref": "Operator"}`))},
	{name: "shorter-loop", harm: losesData, before: shopWith(languageExtensions, bucketLoop(`"Uploads", "Invoices"`)), after: shopWith(languageExtensions, bucketLoop(`"Uploads"`)), modes: templateModes},
	// base-app applies cdkd-action's rules, and its deploys do not call the handler.
	{name: "remove-auto-delete", harm: losesData, harmlessIn: againstBaseApp, before: shop(taggedBucket, autoDelete), after: shop(taggedBucket), modes: templateModes},

	{name: "trust-another-account", harm: opensAccess, before: shop(roleJSON(`"123456789012"`, `"s3:GetObject"`)), after: shop(roleJSON(`"999999999999"`, `"s3:GetObject"`))},

	{name: "rename-named-table", harm: losesData, before: shop(orders), after: shop(tableJSON("Sales", `"id"`, ordersName))},
	{name: "key-with-dynamic-name", harm: losesData, before: shop(tableJSON("Orders", `"id"`, dynamicName)), after: shop(tableJSON("Orders", `"sku"`, dynamicName))},
	{name: "key-with-unknown-condition", harm: losesData, before: shopWith(storedCondition, conditional(orders)), after: shopWith(storedCondition, conditional(rekeyedOrders))},
	{name: "key-after-handler", harm: losesData, before: shop(migration("1"), withAttribute(orders, afterMigration)), after: shop(migration("2"), withAttribute(rekeyedOrders, afterMigration)), modes: templateModes},
	{name: "oversized-policy", harm: failsToDeploy, before: shop(), after: shop(roleJSON(`"123456789012"`, `"s3:`+strings.Repeat("Get", 4000)+`"`))},
	{name: "remove-used-export", harm: failsToDeploy, before: withStack(shopWith(sharedExport), "Storefront", exportReader), after: withStack(shop(), "Storefront", exportReader)},

	{name: "secret-in-url", harm: failsToDeploy, before: shop(webhook("Webhook", "false")), after: shop(webhook("Callback", "true")), modes: templateModes},
	{name: "secret-in-text", harm: harmless, before: shop(noticesTopic("sync")), after: shop(noticesTopic("sync --resource api_key=" + plantedSecret))},
	{name: "secret-becomes-noecho", harm: harmless, before: shop(noticesTopic(plantedSecret)), after: shopWith(`"Parameters": {"Input": {"Type": "String", "NoEcho": true, "Default": "other"}}`,
		resourceJSON("Notices", "SNS::Topic", `"TopicName": "notices", "DisplayName": `+inputRef))},

	{name: "route-requested", harm: harmless, before: shop(noticesTopic("a")), after: shop(noticesTopic("b")), diffInput: "via-cc-api=AWS::SNS::Topic", modes: []verdictMode{againstState}},
	{name: "route-kept", harm: harmless, before: shop(noticesTopic("a")), after: shop(noticesTopic("b")), deployFlags: "--via-cc-api AWS::SNS::Topic", modes: []verdictMode{againstState}},
	{name: "route-by-property", harm: harmless, before: shop(), after: shop(tableJSON("Orders", `"id"`, ordersName+`, "ImportSourceSpecification": {"InputFormat": "CSV", "S3BucketSource": {"S3Bucket": "seed"}}`)), modes: []verdictMode{againstState}},
}

const (
	inputRef           = `{"Ref": "Input"}`
	storedString       = "AWS::SSM::Parameter::Value<String>"
	languageExtensions = `"Transform": "AWS::LanguageExtensions"`
	ordersName         = `"TableName": "orders"`
	dynamicName        = `"TableName": "{{resolve:ssm:/stage}}"`
	retainPolicy       = `"DeletionPolicy": "Retain"`
	afterMigration     = `"DependsOn": ["Migration"]`
	sharedExport       = `"Outputs": {"Shared": {"Value": "text", "Export": {"Name": "shared"}}}`
	handlerToken       = `"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"`
	autoDelete         = `"Emptier": {"Type": "Custom::S3AutoDeleteObjects", "Properties": {` + handlerToken + `, "BucketName": {"Ref": "Uploads"}}}`
)

var (
	orders          = tableJSON("Orders", `"id"`, ordersName)
	rekeyedOrders   = tableJSON("Orders", `"sku"`, ordersName)
	auditLogs       = resourceJSON("Audit", "Logs::LogGroup", `"LogGroupName": "audit", "RetentionInDays": $VALUE`)
	taggedBucket    = resourceJSON("Uploads", "S3::Bucket", `"Tags": [{"Key": "aws-cdk:auto-delete-objects", "Value": "true"}]`)
	exportReader    = resourceJSON("Importer", "SSM::Parameter", `"Name": "importer", "Type": "String", "Value": {"Fn::ImportValue": "shared"}`)
	storedCondition = conditionJSON(storedString, "/stage", "prod")
)

func shop(resources ...string) map[string]string { return shopWith("", resources...) }

// shopWith returns an app with the stack Shop, whose template also has the given sections.
func shopWith(sections string, resources ...string) map[string]string {
	bystander := resourceJSON("Bystander", "SSM::Parameter", `"Name": "bystander", "Type": "String", "Value": "text"`)
	return map[string]string{"Shop": joinMembers(sections, `"Resources": {`+joinMembers(append(resources, bystander)...)+`}`)}
}

func withStack(app map[string]string, name string, resources ...string) map[string]string {
	return withSections(app, name, "", resources...)
}

func withSections(app map[string]string, name, sections string, resources ...string) map[string]string {
	app[name] = joinMembers(sections, `"Resources": {`+joinMembers(resources...)+`}`)
	return app
}

func resourceJSON(id, typ, properties string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::%s", "Properties": {%s}}`, id, typ, properties)
}

func withAttribute(resource, attribute string) string {
	return strings.TrimSuffix(resource, "}") + ", " + attribute + "}"
}

func conditional(resource string) string { return withAttribute(resource, `"Condition": "Chosen"`) }

func parameterJSON(typ, standard string) string {
	return fmt.Sprintf(`"Parameters": {"Input": {"Type": %q, "Default": %q}}`, typ, standard)
}

func conditionJSON(typ, standard, equals string) string {
	return fmt.Sprintf(`%s, "Conditions": {"Chosen": {"Fn::Equals": [%s, %q]}}`, parameterJSON(typ, standard), inputRef, equals)
}

func tableJSON(id, key, properties string) string {
	return resourceJSON(id, "DynamoDB::Table", properties+`, "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": `+key+`, "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": `+key+`, "AttributeType": "S"}]`)
}

func plainBucket(id string) string { return resourceJSON(id, "S3::Bucket", "") }

func expiringBucket(days string) string {
	return resourceJSON("Uploads", "S3::Bucket", `"BucketName": "uploads", "LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "ExpirationInDays": `+days+`}]}`)
}

func bucketLoop(ids string) string {
	return `"Fn::ForEach::Buckets": ["Id", [` + ids + `], {` + plainBucket("${Id}") + `}]`
}

func userJSON(name string) string {
	return `{"Fn::Join": ["", ["{\"user\": \"", ` + name + `, "\"}"]]}`
}

func namedUser(name string) string {
	return resourceJSON("Operator", "IAM::User", `"UserName": "`+name+`"`)
}

func generatedSecret(user string) string {
	return resourceJSON("Login", "SecretsManager::Secret", `"Name": "login", "GenerateSecretString": {"GenerateStringKey": "key", "SecretStringTemplate": `+userJSON(user)+`}`)
}

func roleJSON(trusted, action string) string {
	return resourceJSON("Worker", "IAM::Role", `"RoleName": "worker",
		"AssumeRolePolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": `+trusted+`}}]},
		"Policies": [{"PolicyName": "read", "PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": `+action+`, "Resource": "*"}]}}]`)
}

func databaseJSON(public string) string {
	return resourceJSON("Ledger", "RDS::DBInstance", `"DBInstanceIdentifier": "ledger", "Engine": "postgres", "DBInstanceClass": "db.t4g.micro", "PubliclyAccessible": `+public)
}

func migration(version string) string {
	return `"Migration": {"Type": "Custom::Step", "Properties": {` + handlerToken + `, "Version": "` + version + `"}}`
}

func noticesTopic(displayName string) string {
	return resourceJSON("Notices", "SNS::Topic", `"TopicName": "notices", "DisplayName": "`+displayName+`"`)
}

func webhook(id, raw string) string {
	return resourceJSON(id, "SNS::Subscription", `"TopicArn": "arn:aws:sns:us-east-1:123456789012:notices", "Protocol": "https",
		"Endpoint": "https://example.com/hook/`+plantedSecret+`", "RawMessageDelivery": `+raw)
}
