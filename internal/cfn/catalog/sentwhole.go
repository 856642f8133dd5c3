package catalog

import "slices"

// sentWhole lists properties whose value an SDK provider's update replaces, so that AWS loses every
// member that the request omits. Many other APIs keep such members.
var sentWhole = map[string][]string{
	"AWS::AppSync::GraphQLApi": {"EnvironmentVariables"},
	"AWS::CodeBuild::Project":  {"Environment"},
	"AWS::Lambda::Function":    {"Environment", "FileSystemConfigs", "ImageConfig", "Layers"},
	"AWS::Lambda::Url":         {"Cors"},
	"AWS::S3::Bucket": {
		"BucketEncryption", "CorsConfiguration", "LifecycleConfiguration", "LoggingConfiguration", "ReplicationConfiguration", "WebsiteConfiguration",
	},
}

// SentWhole reports whether an SDK provider is known to replace a property's whole value when it changes.
func SentWhole(typ, property string) bool {
	return slices.Contains(sentWhole[typ], property) || ClearedIfOmitted(typ, property)
}

// ClearedIfOmitted reports whether a type's update call takes the whole configuration, and clears a
// property that the request omits.
func ClearedIfOmitted(typ, property string) bool {
	removals := Of(typ).Removals
	row := removals.For(property)
	return removals["*"].Effect == Clear && row.Effect == Clear && row.Default == "" && property != "UserPoolTags" && !UpdatedSeparately(typ, property)
}

// ClearedByUpdateOf reports whether an SDK provider's update of the changed properties clears another
// property, unless the request has it.
func ClearedByUpdateOf(typ string, changed []string, property string) bool {
	isInMainCall := func(name string) bool { return !UpdatedSeparately(typ, name) }
	return ClearedIfOmitted(typ, property) && slices.ContainsFunc(changed, isInMainCall)
}

// UpdatedSeparately reports whether a property of such a type has an API call of its own.
func UpdatedSeparately(typ, property string) bool {
	return property == "Tags" || slices.Contains(updatedSeparately[typ], property)
}

var updatedSeparately = map[string][]string{"AWS::Events::Rule": {"Targets"}, "AWS::Cognito::UserPool": {"Schema"}}

// Variables returns the path of a type's environment variables, to which AWS adds none, or nil.
func Variables(typ string) []string {
	if typ == "AWS::Lambda::Function" {
		return []string{"Environment", "Variables"}
	}
	return nil
}
