package provider

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

var tableLists = []string{
	"GlobalSecondaryIndexes", "GlobalSecondaryIndexes.Projection.NonKeyAttributes",
	"LocalSecondaryIndexes", "LocalSecondaryIndexes.Projection.NonKeyAttributes",
}

// refusedIfEmpty has the paths of the lists that a service refuses without an element, by its API model
// or by cdkd issues 9986 and 9990. Any other empty list is sent, because it may clear a setting.
var refusedIfEmpty = map[string][]string{
	"AWS::AutoScaling::AutoScalingGroup":        {"AvailabilityZones"},
	"AWS::CertificateManager::Certificate":      {"SubjectAlternativeNames", "Tags"},
	"AWS::CloudTrail::Trail":                    {"Tags"},
	"AWS::Cognito::UserPool":                    {"Schema"},
	"AWS::DynamoDB::GlobalTable":                tableLists,
	"AWS::DynamoDB::Table":                      tableLists,
	"AWS::ElasticLoadBalancingV2::Listener":     {"Tags"},
	"AWS::ElasticLoadBalancingV2::ListenerRule": {"Tags"},
	"AWS::ElasticLoadBalancingV2::LoadBalancer": {"Tags"},
	"AWS::ElasticLoadBalancingV2::TargetGroup":  {"Tags"},
	"AWS::KinesisFirehose::DeliveryStream":      {"Tags"},
	"AWS::S3::Bucket":                           {"WebsiteConfiguration.RoutingRules"},
}

// normalized returns a type's properties as CloudFormation reads them: without the empty lists that the
// service refuses, and with top-level booleans in lower case, because some of them travel as text.
func normalized(typ string, properties *value.Object) *value.Object {
	if lists := refusedIfEmpty[typ]; lists != nil {
		properties = properties.Clone()
		for _, path := range lists {
			dropEmpty(properties, strings.Split(path, "."))
		}
	}
	for name, v := range properties.All() {
		text, _ := v.(string)
		if lower, ok := respelledBoolean(text); ok && isBoolean(typ, name) {
			properties = with(properties, []string{name}, lower)
		}
	}
	return properties
}

// dropEmpty removes the list at a path if it is empty. A path through a list applies to every element.
func dropEmpty(v any, path []string) {
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			dropEmpty(element, path)
		}
	case *value.Object:
		member := v.Value(path[0])
		list, isList := member.([]any)
		if len(path) > 1 {
			dropEmpty(member, path[1:])
		} else if isList && len(list) == 0 {
			v.Delete(path[0])
		}
	}
}

// respelledBoolean returns the lower case of a text such as "False". ok is false for any other text.
func respelledBoolean(text string) (lower string, ok bool) {
	lower = strings.ToLower(text)
	return lower, lower != text && slices.Contains([]string{"true", "false"}, lower)
}

func isBoolean(typ, property string) bool {
	shape, known := schema.Lookup(typ)
	return known && shape.Properties[property] != nil && shape.Properties[property].Type == "boolean"
}
