package plan

import (
	"slices"
	"testing"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// Some catalog rules replace a resource for a property that its schema marks as updatable. Each
// such property must either be listed as unchangeable, so that the user has to allow the
// replacement, or be documented by AWS as requiring replacement.
func TestReplacementsThatCloudFormationWouldNotMakeAreFlagged(t *testing.T) {
	documented := []string{
		"AWS::DynamoDB::Table AttributeDefinitions",
		"AWS::Budgets::Budget Budget", "AWS::Glue::Connection ConnectionInput", "AWS::SES::ReceiptRule Rule", // these properties contain the resource's name
		"AWS::ECS::TaskDefinition TrustedExecutionConfiguration",              // the ECS API reference says that revisions are immutable
		"AWS::Logs::LogGroup LogGroupClass", "AWS::WAFv2::RuleGroup Capacity", // measured in cdkd issues 8648 and 9049
	}
	for typ, entry := range catalog.All() {
		shape, ok := schema.Lookup(typ)
		if !ok {
			continue
		}
		for name := range shape.Properties {
			_, conditional := entry.Replacement.If[name]
			replaces := shape.Settable(name) && (conditional || entry.Replacement.Replaces(name))
			contradictsSchema := replaces && shape.Replaces(name) == schema.InPlace && !slices.Contains(documented, typ+" "+name)
			if listed := slices.Contains(entry.Unchangeable.Properties, name); listed != contradictsSchema {
				t.Errorf("%s %s: updatable in the schema: %t, listed as unchangeable: %t", typ, name, contradictsSchema, listed)
			}
		}
	}
}
