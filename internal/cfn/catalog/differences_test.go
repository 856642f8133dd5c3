package catalog

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestResetsThatTheManualListsAsDifferencesAreMarked(t *testing.T) {
	types := map[string]string{
		"Auto Scaling group": "AWS::AutoScaling::AutoScalingGroup", "ECS service": "AWS::ECS::Service", "Queue": "AWS::SQS::Queue",
		"Secret": "AWS::SecretsManager::Secret", "HTTP API integration": "AWS::ApiGatewayV2::Integration",
	}
	page, err := os.ReadFile("../../../docs/reference/plans.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Differences from CloudFormation")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile("(?m)^\\| (.+) \\| `(.+)` \\|$").FindAllStringSubmatch(section, -1)
	if len(rows) != len(types) {
		t.Errorf("the page has %d rows, want one for each of %v", len(rows), types)
	}
	for _, row := range rows {
		for property := range strings.SplitSeq(row[2], "`, `") {
			if !Of(types[row[1]]).Removals[property].Differs {
				t.Errorf("%s: %s is not marked Differs", row[1], property)
			}
		}
	}
}
