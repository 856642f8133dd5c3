package secret

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
)

func TestSecretVariablesAreJudgedByNameAndValue(t *testing.T) {
	data, err := os.ReadFile("testdata/variables.json")
	if err != nil {
		t.Fatal(err)
	}
	type variable struct {
		Name, Value        string
		SecretName, Secret bool
	}
	var cases []variable
	if err := json.Unmarshal(data, &cases); err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		if got := IsSecretVariableName(c.Name); got != c.SecretName {
			t.Errorf("IsSecretVariableName(%q) = %t", c.Name, got)
		}
		if got := IsSecretVariable(c.Name, c.Value); got != c.Secret {
			t.Errorf("IsSecretVariable(%q, %q) = %t", c.Name, c.Value, got)
		}
	}
	// The synth action has a copy of each shape, which only these cases hold to the original.
	for _, c := range credentials {
		if !slices.ContainsFunc(cases, func(v variable) bool { return v.Secret && !v.SecretName && c.shape.MatchString(v.Value) }) {
			t.Errorf("no case is a secret because of the shape %s", c.shape)
		}
	}
}
