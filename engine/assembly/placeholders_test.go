package assembly_test

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
)

// The acceptance tests take the same values from the CDK itself.
func TestLookupOfAnotherStageIsMissingOnlyWhereItsPlaceholderIs(t *testing.T) {
	const balancer = "arn:aws:elasticloadbalancing:us-west-2:123456789012:%s/application/my-load-balancer/50dc6c495c0c9188"
	for _, c := range []struct {
		provider, props       string
		placeholders, similar []string
	}{
		{"ami", `{}`, []string{"ami-1234"}, []string{"ami-12345678"}},
		{"availability-zones", `{}`, []string{"dummy1a", "dummy1b,dummy1c"}, []string{"dummy", "eu-west-1a"}},
		{"cc-api-provider", `{}`, []string{"role/DUMMY_ARN", "TESTADDRESS:5432", "TESTREADERADDRESS", "TESTARN", "TESTID", "pl-xxxxxxxx"}, []string{"TEST", "5432", "LATESTID"}},
		{"endpoint-service-availability-zones", `{}`, []string{"dummy1a"}, []string{"eu-west-1a"}},
		{"hosted-zone", `{"dummyValue": {"Id": "DUMMY", "Name": "example.com"}}`, []string{"DUMMY", ":hostedzone/DUMMY", `{"zone":"DUMMY"}`}, []string{"example.com", "a DUMMY table", "DUMMY_DATA"}},
		{"key-provider", `{}`, []string{"key/1234abcd-12ab-34cd-56ef-1234567890ab"}, []string{"1234abcd"}},
		{"load-balancer", `{}`, []string{fmt.Sprintf(balancer, "loadbalancer"), "my-load-balancer-123456789012.us-west-2.elb.amazonaws.com", "Z3DZXE0EXAMPLE", "sg-1234"}, []string{"dualstack", "my-load-balancer"}},
		{"load-balancer-listener", `{}`, []string{fmt.Sprintf(balancer, "listener") + "/f2f7dc8efc522ab2", "sg-123456789012"}, []string{"80"}},
		{"plugin", `{"dummyValue": "dummy"}`, nil, []string{"dummy"}},
		{"security-group", `{}`, []string{"sg-12345678"}, []string{"true", "sg-1234567890abcdef0"}},
		{"ssm", `{"dummyValue": "dummy-value-for-/db/host"}`, []string{"dummy-value-for-/db/host", "https://dummy-value-for-/db/host/x"}, []string{"/db/host", "vpc-12345"}},
		{"ssm", `{"parameterName": "/db/host"}`, []string{"dummy-value-for-/db/host"}, nil},
		{"ssm", `{"dummyValue": "t3.micro"}`, nil, []string{"t3.micro"}},
		{"vpc-provider", `{}`, []string{"vpc-12345", "echo\nvpc-12345-logs", "s-67890", "p-12345", "rtb-57890p", "1.2.3.4/5", "dummy1b"}, []string{"vpc-12345678", "logs-12345"}},
	} {
		for i, text := range append(c.placeholders, c.similar...) {
			for _, place := range []string{"template", "nested template", "stack tags"} {
				in := map[string]string{place: text}
				a := appWithMissingLookup(t, c.provider, c.props, in["template"], in["nested template"], in["stack tags"])
				if got, want := a.MissingFor(a.Stacks) != nil, i < len(c.placeholders); got != want {
					t.Errorf("%s lookup, %q in the %s: missing is %v, want %v", c.provider, text, place, got, want)
				}
				if got := a.MissingInStages(a.Stacks); got != nil {
					t.Errorf("the Stage has the missing lookups %v, want none", got)
				}
			}
		}
	}
}

func TestPlaceholderIsLocatedWithoutTheRestOfItsValue(t *testing.T) {
	a := appWithMissingLookup(t, "hosted-zone", `{}`, "", "hunter2:DUMMY", "")
	if got, want := a.Missing[0].PlaceholderIn(a.Stacks), `stack Api has "DUMMY" at N.N.Resources.T.Properties.DisplayName.Fn::Join`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// appWithMissingLookup returns an app whose only stack is in a Stage that did not make the lookup.
func appWithMissingLookup(t *testing.T, provider, props, inTemplate, inNested, inTags string) *assembly.Assembly {
	const topic = `"T": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::Join": ["", [%q]]}}}`
	const child = `"N": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": %q}, "Properties": {"TemplateURL": "https://example.com"}}`
	return read(t, map[string]string{
		"manifest.json": fmt.Sprintf(`{"version": "48.0.0", "missing": [{"key": "k", "provider": %q, "props": %s}],
			"artifacts": {"Prod": {"type": "cdk:cloud-assembly", "properties": {"directoryName": "prod"}}}}`, provider, props),
		"prod/manifest.json":   manifest(fmt.Sprintf(`"Api": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "api.json", "tags": {"of": %q}}}`, inTags)),
		"prod/api.json":        fmt.Sprintf(`{"Resources": {`+topic+`, `+child+`}}`, inTemplate, "child.json"),
		"prod/child.json":      fmt.Sprintf(`{"Resources": {`+child+`}}`, "grandchild.json"),
		"prod/grandchild.json": fmt.Sprintf(`{"Resources": {`+topic+`}}`, inNested),
	})
}
