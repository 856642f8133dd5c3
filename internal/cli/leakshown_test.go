package cli

import (
	"fmt"
	"strings"
	"testing"
)

// Reports show the reference behind a hidden value, and the path of a WAF rule. Neither may reveal a secret
// that is beside it, behind it or in its place.
func TestShownReferencesAndPathsRevealNoSecret(t *testing.T) {
	t.Parallel()
	const template = `{"Parameters": {"Password": {"Type": "String", "NoEcho": true}, "Plain": {"Type": "String"}}, "Resources": {
		"Logs": {"Type": "AWS::Logs::LogGroup"},
		"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17", "Statement": []}}},
		"Function": {"Type": "AWS::Lambda::Function", "Properties": {"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Runtime": "nodejs22.x",
			"Handler": "index.handler", "Code": {"ZipFile": "//"},
			"Environment": {"Variables": {"LOGS": <logs>, "PLAIN": <plain>, "JOINED": <joined>, "RESOLVED": <resolved>}}}},
		"Login": {"Type": "AWS::Lambda::Function", "Properties": {"Role": {"Fn::GetAtt": ["Role", "Arn"]}, "Runtime": "nodejs22.x",
			"Handler": "index.handler", "Code": {"ZipFile": "//"}, "Environment": {"Variables": {"PASSWORD": <password>}}}},
		"Page": <page>, "Hook": <hook>, "Verify": <verify>, "Pin": <pin>}}`
	rule := func(field, text string) string {
		const visibility = `"VisibilityConfig": {"CloudWatchMetricsEnabled": false, "MetricName": "rule", "SampledRequestsEnabled": false}`
		return `{"Type": "AWS::WAFv2::RuleGroup", "Properties": {"Scope": "REGIONAL", "Capacity": 10, ` + visibility + `,
			"Rules": [{"Name": "rule", "Priority": 0, "Action": {"Block": {}}, ` + visibility + `,
				"Statement": {"ByteMatchStatement": {"FieldToMatch": ` + field + `, "SearchString": ` + text + `,
					"PositionalConstraint": "EXACTLY", "TextTransformations": [{"Priority": 0, "Type": "NONE"}]}}}]}}`
	}
	const path, header = `{"UriPath": {}}`, `{"SingleHeader": {"Name": "x-verify"}}`
	quoted := func(name string) string { return `"` + planted[name] + `"` }
	var before, after []string
	for _, edit := range []struct{ place, old, new string }{
		{"<logs>", quoted("environment"), `{"Ref": "Logs"}`},
		{"<plain>", `"none"`, `{"Ref": "Plain"}`},
		{"<joined>", `"none"`, `{"Fn::Join": ["", [` + quoted("tag") + `, {"Ref": "Logs"}]]}`},
		{"<resolved>", `"none"`, `"{{resolve:secretsmanager:planted/whole}}"`},
		{"<password>", quoted("secretString"), `{"Ref": "Password"}`},
		{"<page>", rule(path, `"/wp-admin"`), rule(path, `"/checkout"`)},
		{"<hook>", rule(path, `"/hooks/`+planted["environment"]+`"`), rule(path, `"/hooks/`+planted["drifted"]+`"`)},
		{"<verify>", rule(header, quoted("tag")), rule(path, `"/verified"`)},
		{"<pin>", rule(path, `"/pin"`), rule(path, `{"Fn::Sub": "/pin/${Password}"}`)}, // short enough for a segment
	} {
		before, after = append(before, edit.place, edit.old), append(after, edit.place, edit.new)
	}
	for depth := range 2 {
		t.Run(fmt.Sprintf("%d nested stacks down", depth), func(t *testing.T) {
			t.Parallel()
			w := newLeakWorld(t)
			run := func(edits []string, env ...string) string {
				w.write("app/Planted.template.json", strings.NewReplacer(edits...).Replace(template))
				w.nest(depth)
				env = append(env, "INPUT_APP=app", "INPUT_STACKS=Planted", "INPUT_VERBOSE=true",
					"INPUT_PARAMETERS=Password="+planted["pin"]+"\nPlain="+planted["drifted"])
				out, err := w.run("cdkd-action", nil, env, "action")
				if err != nil {
					t.Fatalf("%s: %v\n%s", env[0], err, out)
				}
				return out
			}
			run(before, "INPUT_COMMAND=deploy")
			plan := run(after, "INPUT_COMMAND=diff", "INPUT_PLAN-FILE=plan.md")
			for _, shown := range []string{`"${Logs}"`, `"${Plain}"`, `"/wp-admin" → "/checkout"`} {
				if !strings.Contains(plan, shown) {
					t.Errorf("the plan lacks %s:\n%s", shown, plan)
				}
			}
			run(after, "INPUT_COMMAND=diff", "INPUT_PLAN-FILE=plan.json", "INPUT_JSON=true")
			run(after, "INPUT_COMMAND=deploy")
		})
	}
}
