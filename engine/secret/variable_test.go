package secret

import (
	"encoding/json"
	"os"
	"testing"
)

func TestSecretVariablesAreJudgedByNameAndValue(t *testing.T) {
	data, err := os.ReadFile("testdata/variables.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Name, Value        string
		SecretName, Secret bool
	}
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
}
