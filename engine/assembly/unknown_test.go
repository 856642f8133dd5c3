package assembly_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestNewerAssemblyNamesOnlyWhatIsUnknown(t *testing.T) {
	// A case replaces one @PLACE@ with a member. The others are removed.
	files := map[string]string{
		"manifest.json": `{@manifest@ "version": "VERSION", "minimumCliVersion": "2.2000.0", "artifacts": {@artifacts@
			"Tree": {"type": "cdk:tree", "properties": {@tree@ "file": "tree.json"}},
			"Stage": {"type": "cdk:cloud-assembly", "properties": {"directoryName": "stage"}}}}`,
		"stage/manifest.json": `{"version": "VERSION", "artifacts": {
			"Assets": {"type": "cdk:asset-manifest", "properties": {"file": "assets.json"}},
			"A": {@artifact@ "type": "aws:cloudformation:stack", "dependencies": ["Assets"], "metadata": {"/A": [{"type": "mine", "data": {"any": 1}}]},
				"properties": {@stack@ "templateFile": "t.json", "tags": {"team": "a"}, "lookupRole": {@role@ "arn": "a"}}},
			"B": {@artifact@ "type": "aws:cloudformation:stack", "properties": {"templateFile": "t.json"}}}}`,
		"stage/t.json": `{"Resources": {}}`,
		"stage/assets.json": `{"version": "VERSION",
			"files": {"f": {"source": {@source@ "path": "f", "symlinks": "FOLLOW_ALL"}, "destinations": {"d": {@destination@ "bucketName": "b", "objectKey": "k"}}}},
			"dockerImages": {"i": {"source": {"directory": "i", "dockerBuildArgs": {"ANY": "1"}, "cacheFrom": [{@cache@ "type": "gha"}]}}}}`,
		"validation-report.json": `{"version": "VERSION", "pluginReports": [{@plugin@ "pluginName": "p", "conclusion": "success"}]}`,
	}
	for _, c := range []struct{ name, version, place, member, want string }{
		{name: "nothing new", version: "99.0.0"},
		{"a known version", "56.4.0", "source", `"new": 1`, ""},
		{"an artifact that is not read", "99.0.0", "tree", `"new": 1`, ""},
		{"the manifest", "99.0.0", "manifest", `"new": 1`, "member new"},
		{"a report", "99.0.0", "artifacts", `"R": {"type": "cdk:cost-report"}`, "artifact type cdk:cost-report"},
		{"two artifacts", "99.0.0", "artifact", `"new": 1`, "member artifacts.*.new"},
		{"a stack", "99.0.0", "stack", `"new": {"a": 1}`, "member artifacts.*.properties.new"},
		{"a member of another type", "99.0.0", "stack", `"packaging": 1`, "member artifacts.*.properties.packaging"},
		{"a role", "99.0.0", "role", `"new": 1`, "member artifacts.*.properties.lookupRole.new"},
		{"a source", "99.0.0", "source", `"new": 1`, "member files.*.source.new"},
		{"a destination", "99.0.0", "destination", `"new": 1`, "member files.*.destinations.*.new"},
		{"a list", "99.0.0", "cache", `"new": 1`, "member dockerImages.*.source.cacheFrom.new"},
		{"the validation report", "99.0.0", "plugin", `"new": 1`, "member pluginReports.new"},
	} {
		t.Run(c.name, func(t *testing.T) {
			written := map[string]string{}
			for name, text := range files {
				text = strings.NewReplacer("VERSION", c.version, "@"+c.place+"@", c.member+",").Replace(text)
				written[name] = place.ReplaceAllString(text, "")
			}
			got := strings.Join(read(t, written).Unknown, ", ")
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("unknown parts (-want +got):\n%s", diff)
			}
		})
	}
}

var place = regexp.MustCompile(`@\w+@`)
