package catalog_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// declaresPath reports whether a type has a dotted path, whose first property may be a list.
func declaresPath(shape *schema.Type, dotted string) bool {
	path := strings.ReplaceAll(dotted, ".", "/")
	return shape.At(path) != nil || shape.At(strings.Replace(path, "/", "/*/", 1)) != nil
}

// Without this test, a misspelled type or property name in the catalog would be silently ignored.
func TestCatalogNamesOnlyTypesAndPropertiesInTheSchemas(t *testing.T) {
	for typ, entry := range catalog.All() {
		shape, ok := schema.Lookup(typ)
		if !ok {
			if !strings.HasPrefix(typ, "Custom::") {
				t.Errorf("no type %s", typ)
			}
			continue
		}
		for _, property := range slices.Concat(
			[]string{entry.Name.Property, entry.Name.FIFO, entry.Parent, entry.KeyHost.Property, entry.Spread.Key, entry.Retention.Property, entry.Expiry, entry.Replicas, entry.AttributeList.Property, entry.Cluster, entry.Versioning},
			entry.Spread.Targets, entry.IDScope, entry.SearchProperties, entry.JSONText, entry.Credentials, entry.Harmless, entry.Alternatives,
			entry.Replacement.Always, entry.Replacement.Never, entry.Replacement.NotOnRemoval, slices.Collect(maps.Keys(entry.Replacement.If)),
			slices.Collect(maps.Keys(entry.CreateDefaults)),
		) {
			if property != "" && shape.Properties[property] == nil {
				t.Errorf("%s has no property %s", typ, property)
			}
		}
		for path, row := range entry.Removals {
			if path != "*" && !declaresPath(shape, path) {
				t.Errorf("%s has no property %s", typ, path)
			}
			defaults := []catalog.JSON{row.Default}
			if row.Case != nil {
				defaults = append(defaults, row.Case.Then.Default)
				if !declaresPath(shape, row.Case.Path) {
					t.Errorf("%s has no property %s", typ, row.Case.Path)
				}
			}
			for _, text := range defaults {
				if text != "" && text.Value() == nil {
					t.Errorf("%s %s: invalid JSON %s", typ, path, text)
				}
			}
		}
		for _, path := range entry.OrderedLists {
			if list := shape.At(path); list == nil || list.Type != "array" || list.Unordered {
				t.Errorf("%s has no ordered list %s", typ, path)
			}
		}
		for _, path := range slices.Concat(entry.DNSNames, entry.Introduced, entry.Restated) {
			if shape.At(path) == nil {
				t.Errorf("%s has no property %s", typ, path)
			}
		}
		if _, ok := schema.Lookup(catalog.Kind(typ)); !ok || catalog.Of(entry.SameAs).SameAs != "" {
			t.Errorf("%s: SameAs must name a type that has no SameAs, not %s", typ, entry.SameAs)
		}
		for _, order := range entry.DeletedAfter {
			for _, other := range order.Types {
				if _, ok := schema.Lookup(other); !ok {
					t.Errorf("%s: no type %s", typ, other)
				}
			}
		}
	}
}

func TestMeasuredFactsNameOnlyPathsInTheSchemas(t *testing.T) {
	for _, typ := range schema.Names() {
		var paths []string
		for _, refused := range catalog.RefusedReads(typ) {
			paths = append(paths, refused.Property)
		}
		for _, path := range paths {
			if shape, _ := schema.Lookup(typ); shape.At(path) == nil {
				t.Errorf("%s has no property %s", typ, path)
			}
		}
	}
}

func TestResourceTypesWithBackupsAreMarkedAsHoldingData(t *testing.T) {
	for typ, entry := range catalog.All() {
		if (entry.FinalSnapshot || entry.Replicas != "" || entry.Retention.Property != "") && entry.Data == 0 && strings.HasPrefix(typ, "AWS::") {
			t.Errorf("%s keeps backups, so its catalog entry must set Data", typ)
		}
	}
}

func TestPropertyPathsDescendIntoSingleElementLists(t *testing.T) {
	for _, c := range []struct{ before, after, got string }{
		{`{}`, `{"A":{"B":true}}`, "true"},
		{`{"A":[{"C":1}]}`, `{"A":[{"C":1,"B":true}]}`, "true"},
		{`{"A":[{"B":1},{"B":2}]}`, `{"A":[{"B":1},{"B":2}]}`, "null"},
	} {
		properties, _ := value.ParseObject([]byte(c.before))
		catalog.SetAt(properties, "A.B", true)
		if after, got := value.JSON(properties), value.JSON(catalog.At(properties, "A.B")); after != c.after || got != c.got {
			t.Errorf("%s: got %s with %s, want %s with %s", c.before, after, got, c.after, c.got)
		}
	}
}

func TestFirstUsesNameOnlyTypesInTheSchemas(t *testing.T) {
	for _, typ := range catalog.FirstUseTypes() {
		_, ok := schema.Lookup(typ)
		if !ok {
			t.Errorf("no type %s", typ)
		}
	}
}
