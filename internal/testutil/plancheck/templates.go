package plancheck

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// readTemplates returns the templates of an assembly by display name, such as Stage/Stack or
// Stack~Nested. It skips unreadable files, which the deploy reports.
func readTemplates(dir string) map[string]*value.Object {
	templates := map[string]*value.Object{}
	var add func(name, file string, depth int)
	add = func(name, file string, depth int) {
		templates[name] = readObject(filepath.Join(dir, file))
		resources := templates[name].Object("Resources")
		for _, id := range resources.Keys() {
			if r := resources.Object(id); r.String("Type") == nestedStack && depth < maxNesting {
				add(stackname.Child(name, id), r.Object("Metadata").String("aws:asset:path"), depth+1)
			}
		}
	}
	artifacts := readObject(filepath.Join(dir, "manifest.json")).Object("artifacts")
	for _, id := range artifacts.Keys() {
		artifact := artifacts.Object(id)
		properties := artifact.Object("properties")
		switch artifact.String("type") {
		case "aws:cloudformation:stack":
			add(cmp.Or(artifact.String("displayName"), properties.String("stackName"), id), properties.String("templateFile"), 0)
		case "cdk:cloud-assembly":
			if inner := filepath.Join(dir, properties.String("directoryName")); len(inner) > len(dir) {
				maps.Copy(templates, readTemplates(inner))
			}
		}
	}
	return templates
}

const nestedStack = "AWS::CloudFormation::Stack"

// maxNesting ends the reading of a template that includes itself.
const maxNesting = 8

// readObject returns nil unless the file holds a JSON object.
func readObject(file string) *value.Object {
	text, _ := os.ReadFile(file)
	o, _ := value.ParseObject(text)
	return o
}
