package cloudcontrol

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// withCreateName returns the properties of a create with the name that the type's [catalog.CreateName]
// asks for, and reports whether it added one. The name follows from the client token: a repeated request
// has the same name, and any other, such as a replacement, has a new one.
func withCreateName(props *value.Object, r *provider.Request, token string) (_ *value.Object, added bool) {
	rule, listed := catalog.CreateNameOf(r.Type)
	if !listed || props.Has(rule.Property) {
		return props, false
	}
	sum := sha256.Sum256([]byte(cmp.Or(token, rand.Text())))
	id := r.LogicalID + "-" + hex.EncodeToString(sum[:6])
	names := plan.NameRule{Max: rule.Max, Lower: true, Letter: true}
	name := names.Generate(r.Stack.Name, id)
	if rule.Reserved != "" && strings.HasPrefix(name, rule.Reserved) {
		name = names.Generate("r"+r.Stack.Name, id)
	}
	named := cmp.Or(props.Clone(), value.NewObject())
	named.Set(rule.Property, name)
	return named, true
}
