package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/cfn/schemafile"
)

// readPrevious returns the types of the archive that is being replaced, if there is one.
func readPrevious(archive string) (map[string]*schemafile.Type, error) {
	b, err := os.ReadFile(archive)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	f, err := schemafile.Open(b)
	if err != nil {
		return nil, err
	}
	types := map[string]*schemafile.Type{}
	for _, service := range f.Services() {
		bodies, err := f.Service(service)
		if err != nil {
			return nil, err
		}
		for name, body := range bodies {
			full := strings.Replace(service, ".", "::", 1) + "::" + name
			types[full] = &schemafile.Type{}
			if err := json.Unmarshal(body, types[full]); err != nil {
				return nil, fmt.Errorf("read the previous schema of %s: %w", full, err)
			}
		}
	}
	return types, nil
}

// recordAdditions sets each type's Added. Drift baselines that were taken before the refresh lack
// those members, which is not drift.
func recordAdditions(types, previous map[string]*schemafile.Type) {
	for name, t := range types {
		if old := previous[name]; old != nil {
			t.Added = additions(old, t)
		}
	}
}

// additions returns the paths of the members that t has and old lacks, and those that old had gained.
// Recent members count, because a refresh can stop marking them. So do the members that are no longer
// read-only or write-only, which a baseline omits.
func additions(old, t *schemafile.Type) []string {
	paths := slices.Clone(old.Added)
	for _, path := range slices.Concat(old.ReadOnly, old.WriteOnly) {
		if !slices.Contains(t.ReadOnly, path) && !slices.Contains(t.WriteOnly, path) {
			paths = append(paths, path)
		}
	}
	open := map[*schemafile.Shape]bool{} // shapes can be recursive
	var walk func(was, is *schemafile.Shape, path string)
	walk = func(was, is *schemafile.Shape, path string) {
		was, is = shared(old, was), shared(t, is)
		if was == nil || is == nil || open[is] {
			return
		}
		open[is] = true
		defer delete(open, is)
		walk(was.Items, is.Items, path+"*/")
		walk(was.Values, is.Values, path+"*/")
		for name, member := range is.Properties {
			lacked := len(was.Properties) > 0 && was.Properties[name] == nil
			if lacked || (slices.Contains(was.Recent, name) && !slices.Contains(is.Recent, name)) {
				paths = append(paths, path+name)
			}
			walk(was.Properties[name], member, path+name+"/")
		}
	}
	walk(&schemafile.Shape{Properties: old.Properties, Recent: old.Recent}, &schemafile.Shape{Properties: t.Properties, Recent: t.Recent}, "")
	return schemafile.Sorted(paths)
}
