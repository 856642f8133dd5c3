package unit

import (
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/value"
)

func TestPolicyUpdateFindsPrincipalsToDetachFrom(t *testing.T) {
	const previous = `{"PolicyName":"p","Roles":["a","b"]}`
	for _, tt := range []struct{ name, wanted, dropped string }{
		{"adding a target drops none", `{"PolicyName":"p","Roles":["b","a","c"]}`, ""},
		{"a removed target is dropped", `{"PolicyName":"p","Roles":["a"]}`, `{"PolicyName":"p","Roles":["b"]}`},
		{"a rename drops every target", `{"PolicyName":"q","Roles":["a","b"]}`, previous},
		{"a user is not the role of the same name", `{"PolicyName":"p","Users":["a","b"]}`, previous},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := ""
			if row := staterow.DroppedTargets("AWS::IAM::Policy", "id", object(t, previous), object(t, tt.wanted)); row != nil {
				got = value.JSON(row.Properties)
			}
			if got != tt.dropped {
				t.Errorf("dropped %s, want %s", got, tt.dropped)
			}
		})
	}
}

// Only the database's identifier or endpoint address counts as a reference. Attributes such as its
// port do not.
func TestReferenceToADatabaseIsRecognizedWithoutFalsePositives(t *testing.T) {
	row := staterow.New("AWS::RDS::DBInstance", "orders", value.NewObject("KmsKeyId", "key-1"))
	row.Attributes = value.NewObject("Endpoint", value.NewObject("Address", "orders.c1.example.com", "Port", "5432"),
		"AvailabilityZone", "us-east-1a", "Status", "available", "KmsKeyId", "key-1", "EngineVersion", "16.3")
	for text, want := range map[string]bool{
		"orders": true, "postgres://orders.c1.example.com:5432/main": true,
		"new-orders.c1.example.com": false, "GET /orders": false,
		"5432": false, "us-east-1a": false, "available": false, "key-1": false, "16.3": false,
	} {
		if got := slices.ContainsFunc(staterow.Identifiers(row), func(id string) bool { return staterow.RefersTo([]string{text}, id) }); got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}

func TestPropertiesThatContainSecretsAreDetected(t *testing.T) {
	for _, tt := range []struct {
		name, properties string
		masked, secret   bool
	}{
		{"plain values", `{"A":["a",1,null]}`, false, false},
		{"a nested mask", `{"A":[{"B":"***"}]}`, true, true},
		{"asterisks within text are no mask", `{"A":"a***"}`, false, false},
		{"a reference within text", `{"A":["x{{resolve:ssm:p}}"]}`, false, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			v := object(t, tt.properties)
			if staterow.Masked(v) != tt.masked || staterow.HasSecret(v) != tt.secret {
				t.Errorf("Masked = %t, HasSecret = %t; want %t, %t", staterow.Masked(v), staterow.HasSecret(v), tt.masked, tt.secret)
			}
		})
	}
}

func object(t *testing.T, text string) *value.Object {
	t.Helper()
	o, err := value.ParseObject([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return o
}
