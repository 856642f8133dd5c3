package report

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// References to secrets, such as a Ref or an ARN, and harmless settings, such as a password length,
// stay visible.
func TestOnlySensitivePropertyValuesAreHidden(t *testing.T) {
	const S = "sup3r-s3cret-v4lue"
	tests := []struct {
		name, typ, property, value string
		want                       string // the value after redaction
	}{
		{"a function's variables", "AWS::Lambda::Function", "Environment", `{"Variables":{"A":"` + S + `"}}`, `{"Variables":{"A":(hidden)}}`},
		{"a container's variables", "AWS::ECS::TaskDefinition", "ContainerDefinitions", `[{"Image":"i","Environment":[{"Name":"A","Value":"` + S + `"}]}]`, `[{"Image":"i","Environment":[{"Name":"A","Value":(hidden)}]}]`},
		{"a build's variables, but not its image", "AWS::CodeBuild::Project", "Environment", `{"Image":"i","EnvironmentVariables":[{"Name":"A","Type":"PLAINTEXT","Value":"` + S + `"}]}`,
			`{"Image":"i","EnvironmentVariables":[{"Name":"A","Type":"PLAINTEXT","Value":(hidden)}]}`},
		{"a model's variables", "AWS::SageMaker::Model", "PrimaryContainer", `{"Environment":{"A":"` + S + `"}}`, `{"Environment":{"A":(hidden)}}`},
		{"a master password", "AWS::RDS::DBInstance", "MasterUserPassword", `"` + S + `"`, `(hidden)`},
		{"a secret's text", "AWS::SecretsManager::Secret", "SecretString", `"` + S + `"`, `(hidden)`},
		{"a login's password", "AWS::IAM::User", "LoginProfile", `{"Password":"` + S + `"}`, `{"Password":(hidden)}`},
		{"user data, also as a function", "AWS::EC2::Instance", "UserData", `{"Fn::Base64":"` + S + `"}`, `(hidden)`},
		{"joined with literal pieces", "AWS::RDS::DBInstance", "MasterUserPassword", `{"Fn::Join":["",["` + S + `",{"Ref":"X"}]]}`, `(hidden)`},
		{"an API key", "AWS::ApiGateway::ApiKey", "Value", `"` + S + `"`, `(hidden)`},
		{"parameters of a nested stack", "AWS::CloudFormation::Stack", "Parameters", `{"P":"` + S + `"}`, `{"P":(hidden)}`},
		{"snake and kebab case", "Custom::X", "db_password", `"` + S + `"`, `(hidden)`},
		{"below any property", "Custom::X", "Config", `{"Nested":[{"apiKey":"` + S + `"}]}`, `{"Nested":[{"apiKey":(hidden)}]}`},
		{"an Authorization header", "AWS::Events::Rule", "Targets", `[{"HeaderParameters":{"Authorization":"Token 0a1b"}}]`, `[{"HeaderParameters":{"Authorization":(hidden)}}]`},
		{"a value with a partly unknown name", "Custom::X", "Setting", `{"Name":{"Fn::Sub":"${Db}_PASSWORD"},"Value":"` + S + `"}`, `{"Name":{"Fn::Sub":"${Db}_PASSWORD"},"Value":(hidden)}`},
		{"a password after an unknown user", "Custom::X", "X", `{"Fn::Join":["",["a://",{"Ref":"U"},":` + S + `@db"]]}`, `{"Fn::Join":["",["a://${U}:(hidden)@db"]]}`},
		{"a number", "Custom::X", "Password", `123456`, `(hidden)`},
		{"a named value", "Custom::X", "Settings", `[{"Name":"DB_PASSWORD","Value":"` + S + `"}]`, `[{"Name":"DB_PASSWORD","Value":(hidden)}]`},
		{"an access key in any property", "AWS::SQS::Queue", "QueueName", `"use AKIAIOSFODNN7EXAMPLE please"`, `"use (hidden) please"`},
		{"a secret access key", "AWS::SQS::Queue", "QueueName", `"wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"`, `(hidden)`},
		{"a GitHub token", "AWS::SQS::Queue", "X", `"ghp_abcdefghijklmnopqrstuvwxyz0123456789"`, `(hidden)`},
		{"a password in a URL", "AWS::SQS::Queue", "X", `"postgres://app:` + S + `@db/shop"`, `"postgres://app:(hidden)@db/shop"`},
		{"a private key", "AWS::SQS::Queue", "X", `"-----BEGIN RSA PRIVATE KEY-----\nMIIabc\n-----END RSA PRIVATE KEY-----"`, `(hidden)`},
		{"two secrets in a text", "AWS::SQS::Queue", "X", `"password=` + S + ` token=` + S + `"`, `"password=(hidden) token=(hidden)"`},
		{"a secret in a member's name", "AWS::SQS::Queue", "X", `{"AKIAIOSFODNN7EXAMPLE":1}`, `{(hidden):1}`},

		{"a Ref is shown", "AWS::RDS::DBInstance", "MasterUserPassword", `{"Ref":"DbPassword"}`, `{"Ref":"DbPassword"}`},
		{"a dynamic reference is shown", "AWS::RDS::DBInstance", "MasterUserPassword", `"{{resolve:secretsmanager:db:SecretString:password}}"`, `"{{resolve:secretsmanager:db:SecretString:password}}"`},
		{"a joined dynamic reference is shown", "AWS::RDS::DBInstance", "MasterUserPassword", `{"Fn::Join":["",["{{resolve:secretsmanager:",{"Ref":"S"},":SecretString:password::}}"]]}`,
			`{"Fn::Join":["",["{{resolve:secretsmanager:",{"Ref":"S"},":SecretString:password::}}"]]}`},
		{"text around a joined dynamic reference is hidden", "AWS::RDS::DBInstance", "MasterUserPassword", `{"Fn::Join":["",["` + S + `{{resolve:secretsmanager:",{"Ref":"S"},"}}"]]}`, `(hidden)`},
		{"a function's ARN is shown", "AWS::CloudFormation::CustomResource", "ServiceToken", `{"Fn::Join":["",["arn:",{"Ref":"AWS::Partition"},":lambda:x"]]}`, `{"Fn::Join":["",["arn:",{"Ref":"AWS::Partition"},":lambda:x"]]}`},
		{"a unit is shown", "AWS::Cognito::UserPoolClient", "TokenValidityUnits", `{"IdToken":"minutes"}`, `{"IdToken":"minutes"}`},
		{"a logical ID of 40 characters is shown", "AWS::X::Y", "X", `{"Ref":"IngestFnServiceRoleDefaultPolicy2D066896"}`, `{"Ref":"IngestFnServiceRoleDefaultPolicy2D066896"}`},
		{"a managed policy is shown", "AWS::X::Y", "X", `":iam::aws:policy/service-role/AmazonEC2ContainerServiceforEC2Role"`, `":iam::aws:policy/service-role/AmazonEC2ContainerServiceforEC2Role"`},
		{"a header's name is shown", "AWS::ApiGateway::Method", "X", `{"method.response.header.Access-Control-Allow-Credentials":"'yes'"}`, `{"method.response.header.Access-Control-Allow-Credentials":"'yes'"}`},
		{"a public key is shown", "AWS::IVS::PlaybackKeyPair", "PublicKeyMaterial", `"x"`, `"x"`},
		{"a boolean is shown", "AWS::RDS::DBInstance", "ManageMasterUserPassword", `true`, `true`},
		{"a length is shown", "AWS::SecretsManager::Secret", "GenerateSecretString", `{"PasswordLength":32}`, `{"PasswordLength":32}`},
		{"a secret's ARN is shown", "AWS::ECS::TaskDefinition", "SecretArn", `"arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-AbCdEf"`, `"arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-AbCdEf"`},
		{"a digest is shown", "AWS::Lambda::Function", "Code", `{"S3Key":"0123456789abcdef0123456789abcdef01234567"}`, `{"S3Key":"0123456789abcdef0123456789abcdef01234567"}`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := &redactor{}
			got := unmark(value.JSON(r.property(tt.typ, tt.property, parse(tt.value), false)))
			if got != tt.want {
				t.Errorf("want %s, got %s", tt.want, got)
			}
			if tt.want != got && strings.Contains(got, S) {
				t.Error("the result contains the secret")
			}
		})
	}
}

func TestDiffShowsWhetherAHiddenValueChanged(t *testing.T) {
	tests := []struct{ name, old, new, want string }{
		{"changed", `{"Variables":{"A":"1","B":"2"}}`, `{"Variables":{"A":"1","B":"3"}}`,
			"- Environment.Variables.B: (hidden)\n+ Environment.Variables.B: (hidden, changed)\n"},
		{"added and removed", `{"Variables":{"A":"1","B":"2"}}`, `{"Variables":{"B":"2","C":"3"}}`,
			"- Environment.Variables.A: (hidden)\n+ Environment.Variables.C: (hidden)\n"},
		{"an entry put in front of a list leaves the others unchanged",
			`[{"Name":"A","Value":"1"},{"Name":"B","Value":"2"}]`, `[{"Name":"Z","Value":"0"},{"Name":"A","Value":"1"},{"Name":"B","Value":"2"}]`,
			"+ Environment[0]: {\"Name\":\"Z\",\"Value\":(hidden)}\n"},
		{"a credential in a text", `"key AKIAIOSFODNN7EXAMPLE"`, `"key AKIAIOSFODNN7EXAMPLF"`,
			"- Environment: \"key (hidden)\"\n+ Environment: \"key (hidden, changed)\"\n"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := diffOfChange(&plan.Change{Type: "AWS::X::Y", Properties: []plan.PropertyChange{changed("Environment", tt.old, tt.new)}})
			if got != tt.want {
				t.Errorf("want\n%sgot\n%s", tt.want, got)
			}
		})
	}
	p := changed("Anything", `{"a":"one"}`, `{"a":"two"}`)
	p.Secret = true // a NoEcho parameter
	if got := diffOfChange(&plan.Change{Type: "T", Properties: []plan.PropertyChange{p}}); got != "- Anything: (hidden)\n+ Anything: (hidden, changed)\n" {
		t.Errorf("NoEcho: want hidden values, got\n%s", got)
	}
}

// Control characters are written as JSON's \u escapes, so that escaped JSON keeps its meaning.
func TestControlCharactersAreEscaped(t *testing.T) {
	for text, want := range map[string]string{
		"two\nlines\tand é": "two\nlines\tand é",
		"a\r\nb":            "a\nb",
		"a\rb":              `a\u000db`,
		"\x1b[31mred":       `\u001b[31mred`,
		"\u009b2J":          `\u009b2J`,
		"\u202eolleh":       `\u202eolleh`,
		"no text: \x9b":     "no text: \uFFFD",
	} {
		if got := Plain(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestShowValuesOptionRevealsSelectedPropertiesButNotSecrets(t *testing.T) {
	const environment = `{"Variables":{"LEVEL":"debug","KEY":"AKIAIOSFODNN7EXAMPLE","PASSWORD":"sup3r-s3cret-v4lue"}}`
	for _, tt := range []struct {
		show []string
		want string
	}{
		{nil, `{"Variables":{"LEVEL":(hidden),"KEY":(hidden),"PASSWORD":(hidden)}}`},
		{[]string{"Fn:Environment.Variables.LEVEL"}, `{"Variables":{"LEVEL":"debug","KEY":(hidden),"PASSWORD":(hidden)}}`},
		{[]string{"AWS::Lambda::Function:Environment.*.LEVEL"}, `{"Variables":{"LEVEL":"debug","KEY":(hidden),"PASSWORD":(hidden)}}`},
		// An apparent credential stays hidden.
		{[]string{"Fn:Environment"}, `{"Variables":{"LEVEL":"debug","KEY":(hidden),"PASSWORD":"sup3r-s3cret-v4lue"}}`},
		{[]string{"Other:Environment", "AWS::Lambda::Alias:Environment", "Fn:Environment.Variables.LEVEL.Deeper", "Fn"}, `{"Variables":{"LEVEL":(hidden),"KEY":(hidden),"PASSWORD":(hidden)}}`},
	} {
		c := &plan.Change{LogicalID: "Fn", Type: "AWS::Lambda::Function", Properties: []plan.PropertyChange{{Path: "Environment", HasNew: true, New: parse(environment)}}}
		if got := unmark(value.JSON(view{show: tt.show}.change(c).Properties[0].New)); got != tt.want {
			t.Errorf("%q: got %s, want %s", tt.show, got, tt.want)
		}
		// A value that is known to be a secret is never shown.
		c.Properties[0].NoEcho = true
		if got := unmark(value.JSON(view{show: tt.show}.change(c).Properties[0].New)); got != "(hidden)" {
			t.Errorf("%q: NoEcho: got %s; want (hidden)", tt.show, got)
		}
	}
}

func TestMalformedShowValuesEntriesAreRejected(t *testing.T) {
	for entry, fine := range map[string]bool{
		"Fn:Environment": true, "AWS::Lambda::Function:Environment.Variables": true, "Outputs:ApiToken": true,
		"": false, "Fn": false, ":Environment": false, "Fn:": false, "AWS::Lambda::Function": false, "Fn:A..B": false, "Fn:*": true,
	} {
		if err := CheckShowValues([]string{entry}); (err == nil) != fine {
			t.Errorf("%q: wrong validation result: %v", entry, err)
		}
	}
}

// Logged state is redacted like a report, and remains valid JSON.
func TestStateIsRedactedForLogs(t *testing.T) {
	in, err := value.ParseObject([]byte(`{"state":{"resources":{"F":{"resourceType":"AWS::Lambda::Function","physicalId":"f",
		"properties":{"Environment":{"Variables":{"A":"s3cr3t","URL":{"Ref":"Topic"}}},"Timeout":3,"Password":"***"},
		"attributes":{"Arn":"arn:aws:lambda:eu-west-1:123456789012:function:f"}}},
		"outputs":{"DbPassword":"s3cr3t","Url":"https://u:s3cr3t@example.com/"}},"lock":null}`))
	if err != nil {
		t.Fatal(err)
	}
	want := `{"state":{"resources":{"F":{"resourceType":"AWS::Lambda::Function","physicalId":"f",` +
		`"properties":{"Environment":{"Variables":{"A":"(hidden)","URL":{"Ref":"Topic"}}},"Timeout":3,"Password":"***"},` +
		`"attributes":{"Arn":"arn:aws:lambda:eu-west-1:123456789012:function:f"}}},` +
		`"outputs":{"DbPassword":"(hidden)","Url":"https://u:(hidden)@example.com/"}},"lock":null}`
	if got := value.JSON(Record(in)); got != want {
		t.Errorf("want %s\ngot  %s", want, got)
	}
}
