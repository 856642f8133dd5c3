package transfer

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/analysis/refmatch"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/cfn/template"
)

// encryptResponses encrypts the values that row took from AWS for an unresolved property, where the template
// reads a secret response. Redaction cannot find them, because the custom resource is not in state.
func (i *importer) encryptResponses(ctx context.Context, r *template.Resource, row *state.Resource, property string) {
	secrets := i.responsesIn(r.Properties.Value(property), row.Properties.Value(property))
	if len(secrets) == 0 || i.opt.DryRun { // encrypting could create the key
		return
	}
	references, err := i.encryptAll(ctx, r.Type, property, secrets)
	if err != nil {
		i.stack.Report.Warn("%s (%s): state has %s in plain text, although it may contain a custom resource's secret: %v; after the next deploy, run %s",
			r.LogicalID, r.Type, property, err, advice.Code(advice.Command("scrub", i.stack.Objects.Top())))
		return
	}
	encrypted := func(_, text string) string { return cmp.Or(references[text], text) }
	row.Properties.Set(property, cloud.MapFields(value.NewObject(property, row.Properties.Value(property)), encrypted).Value(property))
	row.Attributes = cloud.MapFields(row.Attributes, encrypted)
}

// encryptAll returns the reference that stands for each of a property's secrets.
func (i *importer) encryptAll(ctx context.Context, typ, property string, secrets []string) (references map[string]string, err error) {
	if _, known := schema.Lookup(typ); !known || restype.MayReplace(typ, property) {
		// The next deploy may store the same value in another form, and would take that for a change.
		return nil, errors.New("encrypting it could replace the resource")
	}
	references = map[string]string{}
	for _, text := range secrets {
		if references[text], err = i.stack.Run.Store.Encrypt(ctx, text); err != nil {
			return nil, err
		}
	}
	return references, nil
}

// responsesIn returns the strings of an actual value that may contain a secret response, according to the
// expression that declares the value.
func (i *importer) responsesIn(declared, actual any) (secrets []string) {
	if !slices.ContainsFunc(i.scope.Reads(declared), i.isSecretResponse) {
		return nil
	}
	members, isObject := actual.(*value.Object)
	if expressions, ok := declared.(*value.Object); ok && isObject && !expressions.Has("Fn::If") {
		for name, v := range members.All() {
			secrets = append(secrets, i.responsesIn(expressions.Value(name), v)...)
		}
		return secrets
	}
	// AWS may reorder a list, so every string counts that the template does not contain.
	literals := refmatch.Strings(declared)
	return slices.DeleteFunc(refmatch.Strings(actual), func(text string) bool {
		return text == "" || slices.Contains(literals, text) || staterow.StandsForSecret(text)
	})
}

func (i *importer) isSecretResponse(ref template.Reference) bool {
	r := i.scope.Resource(ref.LogicalID)
	isResponse := r != nil && ref.Attribute != "" && restype.IsCustom(r.Type)
	return isResponse && cloud.MayBeSecret(r.Properties, ref.Attribute) && !i.client.NeedsPlaintext(r.LogicalID, ref.Attribute)
}
