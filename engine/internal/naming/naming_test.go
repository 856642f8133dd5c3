package naming

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

func TestNameSuffixCanBeReadBackFromThePhysicalID(t *testing.T) {
	properties := &value.Object{}
	properties.Set("FifoQueue", true)
	properties.Set("LocationName", "use1-az4")
	for typ, c := range map[string]struct{ id, ending string }{
		"AWS::IAM::Role":                           {"%s", ""},
		"AWS::SQS::Queue":                          {"https://sqs.us-east-1.amazonaws.com/1/%s", ".fifo"},
		"AWS::S3Express::DirectoryBucket":          {"%s", "--use1-az4--x-s3"},
		"AWS::SecretsManager::Secret":              {"arn:aws:secretsmanager:us-east-1:1:secret:%s-a1b2c3", ""},
		"AWS::WAFv2::WebACL":                       {"%s|1234|REGIONAL", ""},
		"AWS::ElasticLoadBalancingV2::TargetGroup": {"arn:aws:elasticloadbalancing:us-east-1:1:targetgroup/%s/73e2d6bc", ""},
	} {
		rule, _ := plan.NameRuleOf(typ)
		for length := 1; length <= 128; length++ {
			r := Resource{"1", "us-east-1", strings.Repeat("s", length), "Resource1234ABCD", typ, properties}
			var ids []string
			for range 3 {
				suffix := r.FirstFree("", ids)
				name := r.Name(suffix).Value
				matches, _ := path.Match(r.Pattern(), name)
				if len(name) > rule.Max || !strings.HasSuffix(name, c.ending) || !matches {
					t.Fatalf("%s: invalid name %s for pattern %s", typ, name, r.Pattern())
				}
				id := fmt.Sprintf(c.id, name)
				if got, ok := r.SuffixIn(id); !ok || got != suffix || (suffix == "") != (ids == nil) {
					t.Fatalf("SuffixIn(%s) = %q, %t; want %q", id, got, ok, suffix)
				}
				ids = append(ids, id)
			}
		}
	}
}

func TestSimilarNamesAreNotMistakenForGeneratedNames(t *testing.T) {
	r := Resource{Stack: "App", LogicalID: "Role", Type: "AWS::IAM::Role"}
	for _, id := range []string{"MyApp-Role", "App-Role2", "App-Role-1A2B3C4D5E6F", "App-Role-readonly", ""} {
		if suffix, ok := r.SuffixIn(id); ok {
			t.Errorf("SuffixIn(%q) = %q, true", id, suffix)
		}
	}
}

func TestIAMNamePatternMatchesResourcesAddedToTheStackLater(t *testing.T) {
	for length := 1; length <= 128; length++ {
		stack := strings.Repeat("s", length)
		pattern := Resource{Stack: stack, LogicalID: "First", Type: "AWS::IAM::Role"}.StackPattern()
		for _, other := range []string{stack, stack + "~Nested", "other"} {
			r := Resource{Stack: other, LogicalID: "SecondServiceRole1234ABCD", Type: "AWS::IAM::Role"}
			for _, suffix := range []Suffix{"", r.Next("")} {
				name, want := r.Name(suffix).Value, other != "other"
				if got, _ := path.Match(pattern, name); got != want {
					t.Fatalf("%s matches %s: %t, want %t", pattern, name, got, want)
				}
			}
		}
	}
}
