package transfer

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/dynamicref"
)

// CloudFormation cannot resolve an encrypted response, and a secret's plaintext must stay out of templates. Until
// CloudFormation has recreated the custom resource, the readers get the value from a NoEcho parameter.

// maxParameterBytes is CloudFormation's limit for the value of a parameter.
const maxParameterBytes = 4096

func fitsParameter(v any) bool {
	text, ok := v.(string)
	return ok && len(text) <= maxParameterBytes
}

// passAsParameter returns the Ref that replaces a reference whose value has a secret response. The
// parameter's name depends only on the reference, so that a resumed export builds the same template.
func (x *exporter) passAsParameter(reference any, plaintext string) *value.Object {
	name := fmt.Sprintf("CdkdResponse%.8x", sha256.Sum256([]byte(value.JSON(reference))))
	x.decrypted[name] = plaintext
	return value.NewObject("Ref", name)
}

// declareResponses adds the parameters from passAsParameter to a template.
func (x *exporter) declareResponses(body *value.Object) {
	for _, name := range run.SortedKeys(x.decrypted) {
		if declared := body.Object("Parameters"); !declared.Has(name) {
			body.Set("Parameters", staterow.Merge(declared, value.NewObject(name, value.NewObject("Type", "String", "NoEcho", true))))
		}
	}
}

// decryptParameters returns the plaintext of a nested stack's parameters that have an encrypted response.
func (x *exporter) decryptParameters(ctx context.Context) (_ map[string]string, err error) {
	decrypted := map[string]string{}
	for _, p := range x.stack.Target.Template.Parameters {
		text := x.stack.Target.Parameters[p.Name]
		if !dynamicref.HasEncrypted(text) {
			continue
		}
		if decrypted[p.Name], err = x.client.Decrypt(ctx, text); err != nil {
			return nil, err
		}
	}
	return decrypted, nil
}
