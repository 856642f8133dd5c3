package cloudcontrol

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// A difference builds a JSON Patch.
type difference struct {
	typ *schema.Type
	ops []any
	// removed lists the write-only properties that the template no longer sets. A patch cannot
	// remove them.
	removed []string
	// emptied lists the write-only lists that the template no longer sets. The patch sets them to
	// [].
	emptied [][]string
}

// compare returns the JSON Patch from old to want. Both must already be converted to the schema's
// types.
//
// Cloud Control applies the patch to the properties that it reads from the service. Those lack the
// write-only properties, so every patch adds them again, except for [catalog.SentOnChange]. A patch
// must not contain create-only or read-only properties, even as unchanged members of an object that it
// replaces.
func compare(typ *schema.Type, old, want *value.Object) *difference {
	d := &difference{typ: typ}
	d.object(nil, old, want)
	if typ == nil {
		return d
	}
	for _, name := range catalog.SentOnChange(typ.Name, want) {
		if value.Equal(old.Value(name), want.Value(name)) {
			d.omit(name)
		}
	}
	return d
}

// omit drops the operations on a top-level property and its members.
func (d *difference) omit(name string) {
	d.ops = slices.DeleteFunc(d.ops, func(op any) bool { return propertyOf(op) == name })
	if len(d.ops) == 0 {
		d.ops = nil
	}
}

func (d *difference) object(path []string, old, want *value.Object) {
	for name, v := range want.All() {
		p := below(path, name)
		was, ok := old.Get(name)
		switch again := d.hasWriteOnly(p, v); {
		case d.fixed(p), ok && !again && value.Equal(was, v):
		case d.writeOnly(p):
			d.ops = append(d.ops, operation("add", pointer(p), d.withoutFixed(p, v)))
		case ok && d.fixedBelow(p) && bothObjects(was, v):
			d.object(p, was.(*value.Object), v.(*value.Object))
		case ok && !again && !d.hasWriteOnly(p, was):
			d.ops = append(d.ops, operation("replace", pointer(p), v))
		default:
			d.ops = append(d.ops, operation("add", pointer(p), v))
		}
	}
	for name := range old.All() {
		switch p := below(path, name); {
		case want.Has(name), d.fixed(p):
		case d.writeOnly(p) && value.Equal(old.Value(name), []any{}):
		// A patch cannot remove a write-only property, so clear a list by sending []. Objects are
		// not cleared this way, because an empty object could switch a feature on.
		case d.writeOnly(p) && old.List(name) != nil:
			d.ops, d.emptied = append(d.ops, operation("add", pointer(p), []any{})), append(d.emptied, p)
		// Only a delete reads the name of a final snapshot, so AWS has nothing to remove.
		case d.typ != nil && slices.Equal(p, []string{catalog.FinalSnapshotProperty(d.typ.Name)}):
		case d.writeOnly(p):
			d.removed = append(d.removed, strings.Join(p, "."))
		default:
			d.ops = append(d.ops, value.NewObject("op", "remove", "path", pointer(p)))
		}
	}
}

func (d *difference) writeOnly(path []string) bool {
	return d.typ != nil && d.typ.Resent(strings.Join(path, "/"))
}

// hasWriteOnly reports whether a value contains a write-only property that a patch can set.
func (d *difference) hasWriteOnly(path []string, v any) bool {
	return d.writeOnlyValues(path, v) != nil
}

// writeOnlyValues returns the write-only values within v that a patch can set, as alternating JSON
// pointers and values.
func (d *difference) writeOnlyValues(path []string, v any) (found []any) {
	if v == nil || d.fixed(path) {
		return nil
	}
	if d.writeOnly(path) {
		return []any{pointer(path), v}
	}
	switch v := v.(type) {
	case []any:
		// Schemas write the path of an element's member as List/*/Member or as List/Member, so try
		// both.
		for _, e := range v {
			found = slices.Concat(found, d.writeOnlyValues(below(path, "*"), e), d.writeOnlyValues(path, e))
		}
	case *value.Object:
		for name, member := range v.All() {
			found = append(found, d.writeOnlyValues(below(path, name), member)...)
		}
	}
	return found
}

// withoutFixed returns v without create-only and read-only properties.
func (d *difference) withoutFixed(path []string, v any) any {
	o, ok := v.(*value.Object)
	if !ok {
		return v
	}
	out := value.NewObject()
	for name, member := range o.All() {
		if p := below(path, name); !d.fixed(p) {
			out.Set(name, d.withoutFixed(p, member))
		}
	}
	return out
}

func bothObjects(a, b any) bool {
	_, ok := a.(*value.Object)
	_, too := b.(*value.Object)
	return ok && too
}

// fixed reports whether a path is create-only or read-only.
func (d *difference) fixed(path []string) bool {
	return d.typ != nil && (slices.Contains(d.typ.CreateOnly, strings.Join(path, "/")) || slices.Contains(d.typ.ReadOnly, strings.Join(path, "/")))
}

func (d *difference) fixedBelow(path []string) bool {
	if d.typ == nil {
		return false
	}
	prefix := strings.Join(path, "/") + "/"
	inside := func(p string) bool { return strings.HasPrefix(p, prefix) }
	return slices.ContainsFunc(d.typ.CreateOnly, inside) || slices.ContainsFunc(d.typ.ReadOnly, inside)
}

// opsWithValue returns a copy of the patch operations, in which the operation on the named top-level
// property, if any, sets the property to v instead.
func (d *difference) opsWithValue(name string, v any) []any {
	ops := slices.Clone(d.ops)
	for i, op := range ops {
		if path := pointer([]string{name}); op.(*value.Object).String("path") == path {
			ops[i] = operation("replace", path, v)
		}
	}
	return ops
}

// properties are the top-level names that the patch touches.
func (d *difference) properties() []string {
	var names []string
	for _, op := range d.ops {
		if name := propertyOf(op); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// propertyOf returns the top-level name that a patch operation touches.
func propertyOf(op any) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(op.(*value.Object).String("path"), "/"), "/")
	return unescape.Replace(name)
}

var (
	escape   = strings.NewReplacer("~", "~0", "/", "~1")
	unescape = strings.NewReplacer("~1", "/", "~0", "~")
)

func pointer(path []string) string {
	var b strings.Builder
	for _, p := range path {
		b.WriteString("/" + escape.Replace(p))
	}
	return b.String()
}

func operation(op, path string, v any) *value.Object {
	return value.NewObject("op", op, "path", path, "value", v)
}

func below(path []string, name string) []string { return append(slices.Clip(path), name) }
