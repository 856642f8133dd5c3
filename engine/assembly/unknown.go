package assembly

import (
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/cdksupport"
)

// A part is a member of a manifest that holds an object of a type in the CDK's schemas, or a list of them.
type part struct {
	schemaType string
	byID       bool // the member maps IDs to such objects
}

// parts lists the members whose own members are read, as Type.member.
var parts = map[string]part{
	"AssemblyManifest.artifacts":                  {"ArtifactManifest", true},
	"AssemblyManifest.missing":                    {"MissingContext", false},
	"AwsCloudFormationStackProperties.lookupRole": {"BootstrapRole", false},

	"AssetManifest.files":           {"FileAsset", true},
	"AssetManifest.dockerImages":    {"DockerImageAsset", true},
	"FileAsset.source":              {"FileSource", false},
	"FileAsset.destinations":        {"FileDestination", true},
	"DockerImageAsset.source":       {"DockerImageSource", false},
	"DockerImageAsset.destinations": {"DockerImageDestination", true},
	"DockerImageSource.cacheFrom":   {"DockerCacheOption", false},
	"DockerImageSource.cacheTo":     {"DockerCacheOption", false},

	"PolicyValidationReportJson.pluginReports": {"PluginReportJson", false},
	"PluginReportJson.violations":              {"PolicyViolationJson", false},
	"PolicyViolationJson.violatingConstructs":  {"ViolatingConstructJson", false},
}

// propertyTypes has the schema type of the properties of each artifact type that affects a deploy.
var propertyTypes = map[string]string{
	stackArtifact:    "AwsCloudFormationStackProperties",
	assemblyArtifact: "NestedCloudAssemblyProperties",
	assetsArtifact:   "AssetManifestProperties",
}

// noteUnknown adds the unknown parts of a file to [Assembly.Unknown], if the assembly is newer than SchemaVersion.
func (r *reader) noteUnknown(schemaType string, body []byte) {
	if !newer(r.a.Version) {
		return
	}
	file, _ := value.ParseObject(body) // the caller reports invalid JSON
	for _, name := range unknownIn(file, schemaType, "") {
		if !slices.Contains(r.a.Unknown, name) {
			r.a.Unknown = append(r.a.Unknown, name)
		}
	}
}

// unknownIn names the members and artifact types in o that package cdksupport does not classify.
// prefix is the path of o, with * for each ID.
func unknownIn(o *value.Object, schemaType, prefix string) (names []string) {
	for member, v := range o.All() {
		if !known(schemaType, member) {
			names = append(names, "member "+prefix+member)
		}
		if p, ok := parts[schemaType+"."+member]; ok {
			names = append(names, p.unknownIn(v, prefix+member+".")...)
		}
	}
	if schemaType != "ArtifactManifest" {
		return names
	}
	typ := o.String("type")
	if properties, ok := propertyTypes[typ]; ok {
		return append(names, unknownIn(o.Object("properties"), properties, prefix+"properties.")...)
	}
	if typ != environmentArtifact && !known("ArtifactType", typ) {
		names = append(names, "artifact type "+typ)
	}
	return names
}

func (p part) unknownIn(v any, prefix string) (names []string) {
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			names = append(names, p.unknownIn(element, prefix)...)
		}
	case *value.Object:
		if !p.byID {
			return unknownIn(v, p.schemaType, prefix)
		}
		for id := range v.All() {
			names = append(names, unknownIn(v.Object(id), p.schemaType, prefix+"*.")...)
		}
	}
	return names
}

func known(schemaType, name string) bool {
	class, _ := cdksupport.Of(cdksupport.Field, schemaType, name)
	return class != ""
}
