package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/cfn/schemafile"
)

// readRegistry reads a directory of the schemas that AWS publishes.
func readRegistry(dir string) (map[string]*schemafile.Type, error) {
	files, _ := filepath.Glob(filepath.Join(dir, "*.json"))
	if files == nil {
		return nil, fmt.Errorf("%s has no schemas", dir)
	}
	types := map[string]*schemafile.Type{}
	for _, file := range files {
		body, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		r, err := schemafile.ParseRegistry(body)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		types[r.TypeName] = r.Type()
	}
	return types, nil
}

// serviceRow matches a row such as "| `AWS::SQS` | Queue, QueuePolicy |".
var serviceRow = regexp.MustCompile("(?m)^\\| `(\\w+::\\w+)` \\| (.+) \\|$")

// readSDKTypes reads the generated list of the types that have an SDK provider.
func readSDKTypes(page string) ([]string, error) {
	text, err := os.ReadFile(page)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, row := range serviceRow.FindAllStringSubmatch(string(text), -1) {
		for name := range strings.SplitSeq(row[2], ", ") {
			names = append(names, row[1]+"::"+name)
		}
	}
	if names == nil {
		return nil, fmt.Errorf("%s lists no resource types", page)
	}
	return names, nil
}

// createdFirst lists the data stores for which the registry's delete_then_create is ignored, because
// a failed create would leave neither the old data nor a new resource.
var createdFirst = []string{"AWS::CloudWatch::Space", "AWS::ODB::AutonomousDatabase"}

// applyRegistry corrects types by the registry. A type with an SDK provider keeps its facts, on
// which its physical IDs rest, and only gains attributes. CloudFormation applies the facts of the
// types that Cloud Control does not support.
func applyRegistry(types, registry, previous map[string]*schemafile.Type, sdkTypes []string) {
	for name, r := range registry {
		t := types[name]
		if t == nil {
			continue
		}
		t.TimeoutMinutes = r.TimeoutMinutes
		switch {
		case slices.Contains(sdkTypes, name):
			nested := func(path string) bool { return strings.Contains(path, "/") }
			addAttributes(t, slices.DeleteFunc(slices.Clone(r.ReadOnly), nested))
		case !t.NotProvisionable:
			takeFacts(t, r)
			t.DeleteFirst = r.DeleteFirst && !slices.Contains(createdFirst, name)
			t.SentOnChange = sentOnChange(t, previous[name])
		}
	}
}

// takeFacts gives t the identifier and the paths of r, its schema in the registry.
func takeFacts(t, r *schemafile.Type) {
	createOnly, readOnly := t.CreateOnly, t.ReadOnly
	t.PrimaryIdentifier, t.CreateOnly, t.ReadOnly, t.WriteOnly = r.PrimaryIdentifier, r.CreateOnly, r.ReadOnly, r.WriteOnly
	for _, path := range createOnly {
		switch {
		case !slices.Contains(r.ConditionalCreateOnly, path):
		case slices.Contains(t.PrimaryIdentifier, path): // an update cannot change the physical ID
			t.CreateOnly = schemafile.Sorted(append(t.CreateOnly, path))
		default:
			t.ConditionalCreateOnly = schemafile.Sorted(append(t.ConditionalCreateOnly, path))
		}
	}
	addAttributes(t, readOnly)
	for _, path := range slices.Concat(t.PrimaryIdentifier, t.CreateOnly, t.ReadOnly, t.WriteOnly) {
		declare(t, path)
	}
}

// addAttributes lets Fn::GetAtt read paths. It leaves out the read-only ones, which are attributes
// anyway.
func addAttributes(t *schemafile.Type, paths []string) {
	names := t.Attributes
	for _, path := range paths {
		names = append(names, strings.ReplaceAll(path, "/", "."))
	}
	t.Attributes = slices.DeleteFunc(schemafile.Sorted(names), func(name string) bool {
		return slices.Contains(t.ReadOnly, strings.ReplaceAll(name, ".", "/"))
	})
}

// declare adds the first member of a path that t lacks, with an unknown type.
func declare(t *schemafile.Type, path string) {
	s := &schemafile.Shape{Properties: t.Properties}
	for name := range strings.SplitSeq(path, "/") {
		switch {
		case s == nil:
			return
		case name == "*":
			s = shared(t, s.Items)
		case len(s.Properties) == 0: // the object accepts any key
			return
		case s.Properties[name] == nil:
			s.Properties[name] = &schemafile.Shape{}
			return
		default:
			s = shared(t, s.Properties[name])
		}
	}
}

// sentOnChange returns the write-only paths of t that a patch can set, and that the previous archive
// did not have every patch send again. A handler takes a resent value for a change, so a refresh
// must not add any.
func sentOnChange(t, previous *schemafile.Type) []string {
	if previous == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(t.WriteOnly), func(path string) bool {
		resent := slices.Contains(previous.WriteOnly, path) && !slices.Contains(previous.SentOnChange, path)
		return fixed(t, path) || (resent && !fixed(previous, path))
	})
}

// fixed reports whether a path is, or is inside, a create-only or read-only property.
func fixed(t *schemafile.Type, path string) bool {
	return slices.ContainsFunc(slices.Concat(t.CreateOnly, t.ReadOnly), func(parent string) bool {
		return strings.HasPrefix(path+"/", parent+"/")
	})
}
