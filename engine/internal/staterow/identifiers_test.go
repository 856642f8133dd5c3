package staterow

import (
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/value"
)

func TestReferencesToADatabase(t *testing.T) {
	row := New("AWS::RDS::DBInstance", "orders", value.NewObject("KmsKeyId", "key-1"))
	row.Attributes = value.NewObject("Endpoint", value.NewObject("Address", "orders.c1.example.com", "Port", "5432"),
		"AvailabilityZone", "us-east-1a", "Status", "available", "KmsKeyId", "key-1", "EngineVersion", "16.3")
	for text, want := range map[string]bool{
		"orders": true, "postgres://orders.c1.example.com:5432/main": true,
		"new-orders.c1.example.com": false, "GET /orders": false,
		"5432": false, "us-east-1a": false, "available": false, "key-1": false, "16.3": false,
	} {
		if got := slices.ContainsFunc(Identifiers(row), func(id string) bool { return RefersTo([]string{text}, id) }); got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}
