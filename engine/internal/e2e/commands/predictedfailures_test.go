package commands_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// A sketch is an app whose stacks are separated by "|", in the order of their deploys. Each is a name, a
// space and its resources. A name that ends in "?" is not tied to an account, and "A>B" depends on B.
// Resources after "~" are in a nested stack.
type sketch string

func (s sketch) write(t *testing.T) string {
	const head = `{"Parameters": {"P": {"Type": "String", "Default": "p"}}, "Conditions": {"Maybe": {"Fn::Equals": [{"Ref": "P"}, "q"]}}, "Resources": {`
	dir, files := t.TempDir(), map[string]string{}
	var artifacts []string
	for stack := range strings.SplitSeq(string(s), "|") {
		name, resources, _ := strings.Cut(stack, " ")
		name, dependency, depends := strings.Cut(name, ">")
		name, agnostic := strings.CutSuffix(name, "?")
		account, dependencies := "123456789012", ""
		if agnostic {
			account = "unknown-account"
		}
		if depends {
			dependencies = fmt.Sprintf("%q", dependency)
		}
		resources, nested, nests := strings.Cut(resources, "~")
		if nests {
			files[name+"N.json"] = head + nested + "}}"
			resources += fmt.Sprintf(`,"N": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "%sN.json"}, "Properties": {"TemplateURL": "https://assets/n"}}`, name)
		}
		files[name+".json"] = head + strings.Trim(declareAWS("Other", "SQS::Queue", "")+","+strings.Trim(resources, ","), ",") + "}}"
		artifacts = append(artifacts, fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "environment": "aws://%s/us-east-1",
			"properties": {"templateFile": "%[1]s.json"}, "dependencies": [%[3]s]}`, name, account, dependencies))
	}
	files["manifest.json"] = `{"version": "48.0.0", "artifacts": {` + strings.Join(artifacts, ",") + `}}`
	for name, text := range files {
		enginetest.Must(0, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

func TestTemplatesPredictOnlyCertainFailures(t *testing.T) {
	t.Parallel()
	with := func(attribute, resource string) string {
		return strings.Replace(resource, `{"Type"`, "{"+attribute+`, "Type"`, 1)
	}
	named := func(id, name string) string { return declareAWS(id, "IAM::Role", `"RoleName": `+name+`, `+trustLambda) }
	role := func(id string) string { return named(id, `"r"`) }
	rule := func(id string, priority int) string {
		return declareAWS(id, "ElasticLoadBalancingV2::ListenerRule", fmt.Sprintf(`"ListenerArn": "arn", "Priority": %d`, priority)) + ","
	}
	subnet := func(vpc, id, block string) string {
		return declareAWS("VPC", "EC2::VPC", `"CidrBlock": "`+vpc+`"`) + "," + declareAWS(id, "EC2::Subnet", `"VpcId": {"Ref": "VPC"}, "CidrBlock": "`+block+`"`)
	}
	record := func(id, typ string) string {
		return declareAWS(id, "Route53::RecordSet", `"HostedZoneId": {"Ref": "P"}, "Name": "www.example.com", "Type": "`+typ+`"`)
	}
	subscription := func(id, more string) string {
		return declareAWS(id, "SNS::Subscription", `"TopicArn": "arn", "Protocol": "sqs", "Endpoint": {"Fn::GetAtt": ["Other", "Arn"]}`+more)
	}
	table := func(key string, indexes ...string) string {
		return declareAWS("T", "DynamoDB::Table", `"KeySchema": [{"AttributeName": "`+key+`", "KeyType": "HASH"}], "GlobalSecondaryIndexes": [`+strings.Join(indexes, ",")+`]`)
	}
	index := func(name string) string { return `{"IndexName": "` + name + `"}` }
	filter := func(group string) string {
		return declareAWS("F", "Logs::MetricFilter", `"FilterName": "f", "LogGroupName": "`+group+`"`)
	}
	association := func(table string) string {
		return declareAWS("A", "EC2::SubnetRouteTableAssociation", `"SubnetId": "s", "RouteTableId": "`+table+`"`)
	}
	pool := func(properties string) string { return declareAWS("U", "Cognito::UserPool", properties) }
	variables := func(v string) string {
		return declareAWS("F", "Lambda::Function", inlineFunction+`, "Environment": {"Variables": {"A": `+v+`}}`)
	}
	const retained, maybe = `"DeletionPolicy": "Retain"`, `"Condition": "Maybe"`
	const byAccount, optional = `{"Fn::Join": ["", ["r-", {"Ref": "AWS::AccountId"}]]}`, `{"Fn::If": ["Maybe", "r", {"Ref": "AWS::NoValue"}]}`
	large := `"` + strings.Repeat("x", 5000) + `"`

	for _, c := range []struct{ name, base, head, want string }{
		{"a retained resource", "A " + with(retained, role("Old")), "A " + role("New"), "A.New: RoleName r conflicts with A.Old, which stays in AWS"},
		{"a name from a parameter", "A " + named("Old", `{"Ref": "P"}`), "A " + named("New", `{"Ref": "P"}`), `A.New: RoleName \${P} conflicts with A.Old.*`},
		{"a name in use", "A " + role("Old"), "A " + role("Old") + "," + role("New"), "A.New: RoleName r conflicts with A.Old"},
		{"two new resources", "A ", "A " + role("One") + "," + role("Two"), "A.Two: RoleName r conflicts with A.One"},
		{"a move into a nested stack", "A " + role("R") + "~", "A ~" + role("R"), "A~N.R: RoleName r conflicts with A.R, which is deleted only.*"},
		{"a parameter of another template", "A " + named("R", `{"Ref": "P"}`) + "~", "A ~" + named("R", `{"Ref": "P"}`), ""},
		{"another type with the same names", "A " + namedTable, "A " + declareAWS("New", "DynamoDB::GlobalTable", `"TableName": "orders"`), "A.New: TableName orders conflicts with A.Table.*"},
		{"a name that is only a label", "A " + pool(`"UserPoolName": "u"`), "A " + declareAWS("New", "Cognito::UserPool", `"UserPoolName": "u"`), ""},
		{"an inline policy's name", "A " + declareAWS("Old", "IAM::Policy", `"PolicyName": "p"`), "A " + declareAWS("New", "IAM::Policy", `"PolicyName": "p"`), ""},
		{"an identifier of the schema", "A " + declareAWS("Old", "Athena::WorkGroup", `"Name": "w"`), "A " + declareAWS("New", "Athena::WorkGroup", `"Name": "w"`), "A.New: Name w conflicts with A.Old.*"},

		{"the old resource may not exist", "A " + with(maybe, role("Old")), "A " + role("New"), ""},
		{"the new resource may not exist", "A " + role("Old"), "A " + with(maybe, role("New")), ""},
		{"the name may be omitted", "A " + named("Old", optional), "A " + named("New", optional), ""},

		{"a move to an earlier stack", "A? |B? " + named("R", byAccount), "A? " + named("R", byAccount) + "|B? ", "A.R: .* conflicts with B.R, whose stack is deployed later"},
		{"a move to a later stack", "A " + role("R") + "|B ", "A |B " + role("R"), ""},
		{"a move to a dependent stack", "A>B |B " + role("R"), "A>B " + role("R") + "|B ", ""},
		{"a move of a retained resource", "A " + with(retained, role("R")) + "|B ", "A |B " + role("R"), "B.R: .* conflicts with A.R, which stays in AWS"},
		{"a renamed stack", "A " + role("R"), "B " + role("R"), "B.R: .* conflicts with A.R, whose stack is not in the app but stays deployed"},
		{"a copy in the same account", "A " + role("R"), "A " + role("R") + "|B " + role("R"), "B.R: RoleName r conflicts with A.R"},
		{"a copy for any account", "A? " + role("R"), "A? " + role("R") + "|B? " + role("R"), ""},
		{"two new stacks", "A ", "A |B " + role("R") + "|C " + role("R"), ""},

		{"a subnet in the same VPC", "A " + subnet("10.0.0.0/16", "S", "10.0.0.0/24"), "A " + subnet("10.0.0.0/16", "S", "10.0.0.0/23"), "A.S: CidrBlock 10.0.0.0/23 conflicts with the current resource.*"},
		{"a subnet in a replaced VPC", "A " + subnet("10.0.0.0/16", "Old", "10.0.0.0/24"), "A " + subnet("10.0.0.0/17", "New", "10.0.0.0/24"), ""},
		{"a name in another parent", "A " + filter("a"), "A " + filter("b"), ""},
		{"a type that is deleted first", "A " + association("a"), "A " + association("b"), ""},
		{"swapped priorities", "A " + rule("X", 1) + rule("Y", 2), "A " + rule("X", 2) + rule("Y", 1), "A.X: .* neither can be updated first\nA.Y: .*"},
		{"shifted priorities", "A " + rule("X", 1) + rule("Y", 2), "A " + rule("X", 2) + rule("Y", 3), ""},
		{"a record that is taken over", "A " + record("Old", "CNAME"), "A " + record("New", "CNAME"), ""},
		{"an address in place of a CNAME", "A " + record("Old", "CNAME"), "A " + record("New", "A"), "A.New: Name www.example.com conflicts with A.Old.*"},
		{"a record's type", "A " + record("R", "CNAME"), "A " + record("R", "A"), ""},
		{"an identical subscription", "A " + subscription("Old", ""), "A " + subscription("New", ""), ""},
		{"an edited subscription", "A " + subscription("Old", ""), "A " + subscription("New", `, "RawMessageDelivery": true`), `A.New: Endpoint \${Other.Arn} conflicts with A.Old.*`},

		{"a renamed index", "A " + table("id", index("a")), "A " + table("id", index("b")), "A.T: .* only one global index, and this one has 2: a, b"},
		{"indexes of a new table", "A ", "A " + table("id", index("a"), index("b")), ""},
		{"indexes of a replaced table", "A " + table("id"), "A " + table("pk", index("a"), index("b")), ""},
		{"an optional index", "A " + table("id"), "A " + table("id", index("a"), `{"Fn::If": ["Maybe", `+index("b")+`, {"Ref": "AWS::NoValue"}]}`), ""},
		{"reordered sign-in attributes", "A " + pool(`"UsernameAttributes": ["email", "phone_number"]`), "A " + pool(`"UsernameAttributes": ["phone_number", "email"]`), ""},
		{"the default case sensitivity", "A " + pool(""), "A " + pool(`"UsernameConfiguration": {"CaseSensitive": true}`), ""},
		{"a large variable in a new stack", "A ", "A |B " + variables(large), "B.F: the environment variables have at least .*"},
		{"a variable that may be large", "A ", "A " + variables(`{"Fn::If": ["Maybe", `+large+`, ""]}`), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			selection := engine.Selection{Assembly: sketch(c.head).write(t), Selection: assembly.Selection{All: true}}
			run := enginetest.Must(engine.New(engine.Config{}).DiffTemplates(t.Context(), engine.TemplateDiffOptions{Selection: selection, Base: sketch(c.base).write(t), ByCloudFormation: true}))
			var lines []string
			for _, s := range run.Stacks {
				if s.Plan == nil {
					t.Fatal(s.Message)
				}
				for _, r := range s.Risks {
					lines = append(lines, fmt.Sprintf("%s.%s: %s", r.Stack, r.LogicalID, r.Message))
				}
			}
			if got := strings.Join(lines, "\n"); !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestPlanWarnsOfTwoNewIndexesOnlyIfCloudControlUpdatesTheTable(t *testing.T) {
	t.Parallel()
	const index = `{"IndexName": "%s", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}`
	indexes := `, "GlobalSecondaryIndexes": [` + fmt.Sprintf(index+","+index, "one", "two") + `]`
	for replicas, want := range map[string]string{
		`{"Region": "us-east-1"}`:                          "",
		`{"Region": "us-east-1"}, {"Region": "eu-west-1"}`: "likely-to-fail: an update can create or delete only one global index.*",
	} {
		a, properties := newCheckedApp(t), tableByID+`, "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"}, "Replicas": [`+replicas+`]`
		a.deploy(result.Success, declareAWS("Table", "DynamoDB::GlobalTable", properties))
		a.diff(want, declareAWS("Table", "DynamoDB::GlobalTable", properties+indexes))
	}
}

func TestPlanWarnsOfARenamedSubscriptionWithOtherSettings(t *testing.T) {
	t.Parallel()
	a, topic := newCheckedApp(t), declareAWS("Topic", "SNS::Topic", "")
	subscription := func(id, more string) string {
		return declareAWS(id, "SNS::Subscription", `"TopicArn": {"Ref": "Topic"}, "Protocol": "sqs", "Endpoint": {"Fn::GetAtt": ["Other", "Arn"]}`+more)
	}
	a.deploy(result.Success, topic, subscription("Old", ""))
	a.diff("", topic, subscription("New", ""))
	a.diff("", topic, subscription("Old", ""), subscription("Twin", ""))

	edited := subscription("New", `, "FilterPolicy": {"kind": ["order"]}`)
	s := a.diff("likely-to-fail: Endpoint arn:.* conflicts with App.Old, which is deleted only after all creates", topic, edited)
	if len(s.Risks) != 1 || !strings.Contains(s.Risks[0].Remedy, `add "App.Old": "App.New" to the mapping file`) {
		t.Fatalf("got %+v, want the move as the remedy", s.Risks)
	}
	a.opt.Moves = enginetest.Must(engine.ParseMoves([]byte(`{"environments": [{"resources": {"App.Old": "App.New"}}]}`)))
	a.diff("", topic, edited)
	a.deploy(result.Success, topic, edited)
}
