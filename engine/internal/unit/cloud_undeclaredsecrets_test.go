package unit

import (
	"testing"

	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
)

func TestDeclaredDocumentThatAWSReturnsAsTextIsNotMasked(t *testing.T) {
	found := value.NewObject("DefinitionString", `{"TaskToken": "{% $states.context.Task.Token %}"}`)
	if got := cloud.MaskUndeclared(found, nil); got.String("DefinitionString") != secret.Masked {
		t.Fatalf("the text does not look like a secret: %s", value.JSON(got))
	}
	for _, property := range []string{"DefinitionString", "Definition", "DefinitionS3Location"} {
		if got := cloud.MaskUndeclared(found, value.NewObject(property, value.NewObject())); !value.Equal(got, found) {
			t.Errorf("with %s declared, got %s", property, value.JSON(got))
		}
	}
}

func TestVariableIsMaskedBesideADeclaredOneWithAShorterName(t *testing.T) {
	found := value.NewObject("ConnectionString", "postgres://shop:Xq7Zr41b9Lw4Tn8R@db.example.com/shop")
	if got := cloud.MaskUndeclared(found, value.NewObject("Connection", "pooled")); got.String("ConnectionString") != secret.Masked {
		t.Errorf("got %s, want a mask", value.JSON(got))
	}
}
