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
	if slices.Contains(sentWhole[typ], property) {
		return true
	}
	removals := Of(typ).Removals
	_, ownRule := removals[property]
	isTags := property == "Tags" || property == "UserPoolTags"
	isAddedByElement := typ == "AWS::Events::Rule" && property == "Targets"
	return removals["*"].Effect == Clear && !ownRule && !isTags && !isAddedByElement
}

// Variables returns the path of a type's environment variables, to which AWS adds none, or nil.
func Variables(typ string) []string {
	if typ == "AWS::Lambda::Function" {
		return []string{"Environment", "Variables"}
	}
	return nil
}
