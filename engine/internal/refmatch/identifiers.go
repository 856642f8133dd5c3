// Package refmatch decides whether a value refers to a resource. It performs no I/O.
package refmatch

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

const nestedStack = "AWS::CloudFormation::Stack"

var (
	plainWord = regexp.MustCompile(`^[A-Za-z]*$`)
	// generic matches values that many resources share: numbers, versions, statuses, regions and zones.
	generic = regexp.MustCompile(`^(\d{0,12}|\d+\.\d+(\.\d+)?|\$?[A-Z_]+|true|false|\*+|[a-z]{2}(-[a-z]+)+-\d[a-z]?)$`)
)

// Identifiers returns the values by which other resources may refer to a resource: its ID and name,
// and the attributes that AWS assigned, such as an ARN or an endpoint.
func Identifiers(row *state.Resource) (all []string) {
	if catalog.Of(row.ResourceType).Slot.Defined() { // a resource such as a bucket policy has its bucket's ID, and none of its own
		return nil
	}
	all = []string{row.PhysicalID}
	if name := state.NameIn(row.ResourceType, row.PhysicalID); !generic.MatchString(name) {
		all = append(all, name)
	}
	inputs := Strings(row.Properties)
	for _, text := range Strings(row.Attributes) {
		if !generic.MatchString(text) && !slices.Contains(inputs, text) && (!plainWord.MatchString(text) || row.ResourceType == nestedStack) {
			all = append(all, text)
		}
	}
	return all
}

// RefersTo reports whether one of the texts contains an identifier, other than as part of a
// longer name. An identifier that is a plain word must be the whole text.
func RefersTo(texts []string, identifier string) bool {
	var pattern *regexp.Regexp
	return identifier != "" && slices.ContainsFunc(texts, func(text string) bool {
		if !strings.Contains(text, identifier) || plainWord.MatchString(identifier) {
			return text == identifier
		}
		if pattern == nil {
			pattern = regexp.MustCompile(`(^|[^\w-])` + regexp.QuoteMeta(strings.Trim(identifier, "/")) + `($|[^\w-])`)
		}
		return pattern.MatchString(text)
	})
}

// Strings returns the string values in v at any depth.
func Strings(v any) (all []string) {
	switch v := v.(type) {
	case string:
		return []string{v}
	case []any:
		for _, element := range v {
			all = append(all, Strings(element)...)
		}
	case *value.Object:
		for _, member := range v.All() {
			all = append(all, Strings(member)...)
		}
	}
	return all
}
