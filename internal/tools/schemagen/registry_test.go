package main

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/org/cdkd-action/internal/cfn/schemafile"
)

func TestRegistryCorrectsOnlyTheTypesThatGoThroughCloudControl(t *testing.T) {
	const sdk, other = "AWS::A::SDK", "AWS::A::Other"
	for _, c := range []struct{ rule, name, embedded, registry, want string }{
		{"an SDK type only gains attributes and its timeout", sdk,
			`{"i": ["Id"], "ro": ["Id"]}`, `{"i": ["Arn"], "c": ["A"], "ro": ["Arn", "Id", "B/C"], "df": true, "m": 5}`, `{"i": ["Id"], "ro": ["Id"], "a": ["Arn"], "m": 5}`},
		{"CloudFormation's types stay", other, `{"i": ["Id"], "np": true}`, `{"i": ["Arn"]}`, `{"i": ["Id"], "np": true}`},
		{"a property that becomes writable stays an attribute", other,
			`{"p": {"Id": {}}, "i": ["Id"], "ro": ["Id"]}`, `{"i": ["Parent", "Id"], "df": true}`, `{"p": {"Id": {}, "Parent": {}}, "i": ["Parent", "Id"], "a": ["Id"], "df": true}`},
		{"an identifier stays create-only", other,
			`{"i": ["A"], "c": ["A", "B", "C"]}`, `{"i": ["A"], "cc": ["A", "B"]}`, `{"i": ["A"], "c": ["A"], "cc": ["B"]}`},
		{"no more write-only values are resent", other,
			`{"c": ["Freed"], "wo": ["Freed", "Old", "Quiet"], "oc": ["Quiet"]}`, `{"c": ["Fixed"], "wo": ["Fixed", "Freed", "New", "Old", "Quiet"]}`,
			`{"c": ["Fixed"], "wo": ["Fixed", "Freed", "New", "Old", "Quiet"], "oc": ["Freed", "New", "Quiet"]}`},
		{"a data store is not deleted first", "AWS::ODB::AutonomousDatabase", `{}`, `{"df": true}`, `{}`},
	} {
		t.Run(c.rule, func(t *testing.T) {
			parse := func(text string) map[string]*schemafile.Type {
				var typ schemafile.Type
				if err := json.Unmarshal([]byte(text), &typ); err != nil {
					t.Fatal(err)
				}
				return map[string]*schemafile.Type{c.name: &typ}
			}
			got := parse(c.embedded)
			applyRegistry(got, parse(c.registry), parse(c.embedded), []string{sdk})
			if diff := cmp.Diff(parse(c.want), got, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
