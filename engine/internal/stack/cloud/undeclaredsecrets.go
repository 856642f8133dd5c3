package cloud

import (
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
)

// Someone may set a secret outside the app, such as a function's variable in the console. No run resolves it,
// so only its name and shape tell it from other values.

// MaskUndeclared returns a copy of found in which the members that are not declared and look like secrets are
// masked. It skips lists, in which a rollback could not tell where a masked value belongs.
func MaskUndeclared(found, declared *value.Object) *value.Object {
	return mapUndeclaredSecrets(found, declared, func(string) string { return secret.Masked })
}

// HideUndeclared keeps the values that [MaskUndeclared] would mask out of messages. AWS's errors can quote a request.
func (c *Client) HideUndeclared(sent, declared *value.Object) {
	mapUndeclaredSecrets(sent, declared, func(text string) string {
		c.env.Config.Secrets.AddExposed(text)
		return text
	})
}

func mapUndeclaredSecrets(found, declared *value.Object, edit func(text string) string) *value.Object {
	if found == nil {
		return nil
	}
	out := value.NewObject()
	for name, v := range found.All() {
		members, text := found.Object(name), found.String(name)
		switch {
		case declared.Has(name) && (declared.Object(name) == nil || members == nil): // declared as a whole, or returned as JSON text
		case members != nil:
			v = mapUndeclaredSecrets(members, declared.Object(name), edit)
		case secret.IsSecretVariable(name, text) && !declaresSourceOf(declared, name):
			v = edit(text)
		}
		out.Set(name, v)
	}
	return out
}

// declaresSourceOf reports whether a member is the text of a document that is declared in another form, as
// DefinitionString is for Definition or DefinitionS3Location. Such code often looks like an assignment of a token.
func declaresSourceOf(declared *value.Object, name string) bool {
	if name == "DefinitionString" {
		name = "Definition"
	}
	return declared.Has(name) || declared.Has(name+"S3Location")
}

// RememberOverwritten keeps a state entry's Overwritten field, with its secrets in plain text, for a rollback in
// this process.
func (c *Client) RememberOverwritten(logicalID, physicalID string, overwritten *value.Object) {
	c.env.OverwrittenSecrets().Put(c.stack.Target.Region, c.ref(logicalID, physicalID), overwritten)
}

// Overwritten returns what [Client.RememberOverwritten] kept, or nil.
func (c *Client) Overwritten(logicalID, physicalID string) *value.Object {
	return c.env.OverwrittenSecrets().Get(c.stack.Target.Region, c.ref(logicalID, physicalID))
}
