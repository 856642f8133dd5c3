package cloudcontrol

import (
	"cmp"
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

func createName(typ, stack, token string, declared *value.Object) string {
	rule, _ := catalog.CreateNameOf(typ)
	named, _ := withCreateName(declared, &provider.Request{Type: typ, LogicalID: "It", Stack: provider.Stack{Name: stack}}, token)
	return named.String(rule.Property)
}

func TestCreateNameFollowsFromTheToken(t *testing.T) {
	for _, typ := range schema.Names() {
		rule, listed := catalog.CreateNameOf(typ)
		if !listed {
			continue
		}
		if shape, _ := schema.Lookup(typ); shape.Properties[rule.Property] == nil {
			t.Errorf("%s has no property %s", typ, rule.Property)
		}
		first := createName(typ, "Shop", "a", nil)
		if first != createName(typ, "Shop", "a", nil) || first == createName(typ, "Shop", "b", nil) {
			t.Errorf("%s: want %s for the same token only", typ, first)
		}
		if got := createName(typ, "Shop", "a", value.NewObject(rule.Property, "mine")); got != "mine" {
			t.Errorf("%s: got %s, want the declared name", typ, got)
		}
	}
}

func TestCreateNamesFitTheirTypes(t *testing.T) {
	text := externaldata.ReadMeasurements(t, "generated-name-limits.json")
	var table struct {
		Types map[string]struct {
			NameProperty, APIForbiddenPrefix               string
			SchemaMinLength, SchemaMaxLength, APIMaxLength int
		}
	}
	if err := json.Unmarshal(text, &table); err != nil {
		t.Fatal(err)
	}
	// This is at least as strict as each pattern in the table, some of which Go cannot compile.
	valid := regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)
	mustBeNamed := regexp.MustCompile(`^AWS::(DocDB|DAX|DMS|VpcLattice)::|^AWS::ECS::Daemon$`)
	for _, typ := range schema.Names() {
		limits, measured := table.Types[typ]
		rule, listed := catalog.CreateNameOf(typ)
		want := measured && mustBeNamed.MatchString(typ) && catalog.Of(typ).Name.Property == ""
		if listed != want {
			t.Errorf("%s: has a rule is %v, want %v", typ, listed, want)
		}
		if !listed {
			continue
		}
		longest := cmp.Or(limits.APIMaxLength, limits.SchemaMaxLength)
		for _, stack := range []string{"Shop", "svc", "TG-Prod", "1st", "Shop~Nested--A", strings.Repeat("Long-", 60)} {
			name := createName(typ, stack, "token", nil)
			reserved := limits.APIForbiddenPrefix != "" && strings.HasPrefix(name, limits.APIForbiddenPrefix)
			fits := len(name) >= limits.SchemaMinLength && len(name) <= longest
			if rule.Property != limits.NameProperty || reserved || !fits || !valid.MatchString(name) {
				t.Errorf("%s: %s %q does not fit %+v", typ, rule.Property, name, limits)
			}
		}
	}
}
