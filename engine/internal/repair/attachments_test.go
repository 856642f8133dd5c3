package repair

import (
	"testing"

	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

func rowOf(t *testing.T, typ, physicalID, properties string) *state.Resource {
	t.Helper()
	o, err := value.ParseObject([]byte(properties))
	if err != nil {
		t.Fatal(err)
	}
	return staterow.New(typ, physicalID, o)
}

func TestDeletedPrincipalIsRemovedFromPropertiesThatListIt(t *testing.T) {
	for name, tt := range map[string]struct {
		properties string
		outlives   bool
		want       string
		exists     bool
	}{
		"one of two roles is deleted":             {`{"Roles":["lost","b"]}`, false, `{"Roles":["b"]}`, true},
		"the last role is deleted":                {`{"Roles":["lost"]}`, false, `{"Roles":[]}`, false},
		"the resource can exist without a role":   {`{"Roles":["lost"]}`, true, `{"Roles":[]}`, true},
		"its single target is deleted":            {`{"Group":"lost"}`, true, `{"Group":"lost"}`, false},
		"the role is deleted but a group remains": {`{"Roles":["lost"],"Group":"g"}`, false, `{"Roles":[],"Group":"g"}`, true},
	} {
		row := rowOf(t, "", "", tt.properties)
		part, exists := withoutHosts(row, []string{"Roles", "Group"}, []string{"lost"}, tt.outlives)
		if got := value.JSON(part.Properties); got != tt.want || exists != tt.exists {
			t.Errorf("%s: got %s, %t; want %s, %t", name, got, exists, tt.want, tt.exists)
		}
		if got := value.JSON(row.Properties); got != tt.properties {
			t.Errorf("%s: the input state entry was changed to %s", name, got)
		}
	}
}

func TestRolesSharedByTwoPoliciesAreFound(t *testing.T) {
	a := rowOf(t, "AWS::IAM::Policy", "p", `{"PolicyName":"p","Roles":["a","b"],"Users":["u"]}`)
	b := rowOf(t, "AWS::IAM::Policy", "p", `{"PolicyName":"p","Roles":["b","c"]}`)
	previous, kept := onCommonTargets(a, b)
	if want := `{"PolicyName":"p","Roles":["b"]}`; value.JSON(previous) != want || value.JSON(kept.Properties) != want {
		t.Errorf("got %s and %s, want %s for both", value.JSON(previous), value.JSON(kept.Properties), want)
	}
}
