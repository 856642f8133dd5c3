package awssdk

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// A patch is a list of API Gateway v1 update operations. In their paths, / and ~ within names are
// escaped as in JSON Pointer.
type patch []types.PatchOperation

func (p *patch) op(op types.Op, path, value string) {
	o := types.PatchOperation{Op: op, Path: &path}
	if value != "" || op == types.OpReplace {
		o.Value = &value
	}
	*p = append(*p, o)
}

// patchField maps a property to its patch path, and to the value to send when the property is
// absent.
type patchField struct{ property, path, otherwise string }

func (p *patch) scalars(old, new *value.Object, fields ...patchField) {
	for _, f := range fields {
		if value.Equal(old.Value(f.property), new.Value(f.property)) {
			continue
		}
		v := f.otherwise
		if new.Has(f.property) {
			v = document(new, f.property)
			if s, ok := value.Text(new.Value(f.property)); ok {
				v = s
			}
		}
		p.op(types.OpReplace, f.path, v)
	}
}

// declared patches a setting that has no reset value, so it sends nothing if the property is absent.
func (p *patch) declared(old, new *value.Object, property, path string) {
	if new.Has(property) {
		p.scalars(old, new, patchField{property, path, ""})
	}
}

// whole patches a group of settings below path, such as a usage plan's /quota. The API cannot
// remove a single setting from a group. If the template drops one, the patch removes the whole
// group and writes the remaining settings again.
func (p *patch) whole(path string, old, new *value.Object, fields ...patchField) {
	for name := range old.All() {
		if !new.Has(name) {
			p.op(types.OpRemove, path, "")
			old = nil
			break
		}
	}
	p.scalars(old, new, fields...)
}

// values patches a list whose elements go in each operation's value, such as an authorizer's
// /providerARNs.
func (p *patch) values(path string, old, new []string) {
	for _, v := range difference(old, new) {
		p.op(types.OpRemove, path, v)
	}
	for _, v := range difference(new, old) {
		p.op(types.OpAdd, path, v)
	}
}

// keys patches a list whose elements go in each operation's path, as in
// /binaryMediaTypes/image~1png.
func (p *patch) keys(path string, old, new []string) {
	for _, v := range difference(old, new) {
		p.op(types.OpRemove, path+"/"+escapePointer(v), "")
	}
	for _, v := range difference(new, old) {
		p.op(types.OpAdd, path+"/"+escapePointer(v), "")
	}
}

// entries patches a map. put is the operation for a new entry: some maps require replace, and
// others add.
func (p *patch) entries(path string, old, new *value.Object, put types.Op) {
	for k := range old.All() {
		if !new.Has(k) {
			p.op(types.OpRemove, path+"/"+escapePointer(k), "")
		}
	}
	for k, v := range new.All() {
		was, had := old.Get(k)
		if had && value.Equal(was, v) {
			continue
		}
		op := put
		if had {
			op = types.OpReplace
		}
		s, _ := value.Text(v)
		p.op(op, path+"/"+escapePointer(k), s)
	}
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

func escapePointer(name string) string { return pointerEscapes.Replace(name) }

// pickKeys returns a copy of o with only the named keys.
func pickKeys(o *value.Object, names ...string) *value.Object {
	some := value.NewObject()
	for k, v := range o.All() {
		if slices.Contains(names, k) {
			some.Set(k, v)
		}
	}
	return some
}

// restARN is the ARN that API Gateway's tag calls take; it has no account.
func restARN(r *provider.Request, resource string) *string {
	return aws.String("arn:" + r.Stack.Partition + ":apigateway:" + r.Stack.Region + "::" + resource)
}
