package drift

import (
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// isPolicyDocument reports whether an object is an IAM policy document. It requires a statement with an
// Effect, because WAF rules also have a member named Statement.
func isPolicyDocument(o *value.Object) bool {
	return slices.ContainsFunc(value.AsList(o.Value("Statement")), func(v any) bool {
		statement, _ := v.(*value.Object)
		return statement.Has("Effect")
	})
}

var policyShape = &schema.Property{Properties: map[string]*schema.Property{"Statement": {Type: "array", Unordered: true}}}

// policy compares two policy documents in canonical form. The statements of the result have their
// original form.
func (c *comparer) policy(at place, want, is *value.Object, whole bool) *value.Object {
	shape := policyShape
	at.inPolicy = at.schema != ""
	if !at.inPolicy && !whole { // the resource has a property Statement, as an EventBusPolicy does
		shape = &schema.Property{Properties: maps.Clone(c.typ.Properties), Recent: c.typ.Recent}
		maps.Copy(shape.Properties, policyShape.Properties)
	}
	out := c.members(shape, at, c.canonical(want), c.canonical(is), whole)
	if c.undo == nil {
		return out
	}
	originals, strict := slices.Concat(value.AsList(want.Value("Statement")), value.AsList(is.Value("Statement"))), c.try()
	strict.observed = true
	statements := slices.Clone(out.List("Statement"))
	for i, s := range statements {
		same := func(o any) bool {
			return strict.equal(nil, at.member("Statement").element(i), c.canonicalStatement(o), s)
		}
		if j := slices.IndexFunc(originals, same); j >= 0 {
			statements[i] = originals[j]
		}
	}
	if len(statements) == 1 && want.Object("Statement") != nil {
		out.Set("Statement", statements[0])
	} else if len(statements) > 0 {
		out.Set("Statement", statements)
	}
	return out
}

// sameStatement reports whether two canonical statements have the same Sid, or none, and the same principal.
func sameStatement(a, b any) bool {
	x, _ := a.(*value.Object)
	y, _ := b.(*value.Object)
	return x.Has("Principal") && x.String("Sid") == y.String("Sid") && value.Equal(x.Value("Principal"), y.Value("Principal"))
}

// canonical normalizes a policy document: single elements become lists, principals get one form,
// and empty members such as Sid are dropped.
func (c *comparer) canonical(o *value.Object) *value.Object {
	out := &value.Object{}
	for name, v := range o.All() {
		if name == "Statement" {
			var statements []any
			for _, s := range value.AsList(v) {
				statements = append(statements, c.canonicalStatement(s))
			}
			v = statements
		}
		if !meansUnset(v) {
			out.Set(name, v)
		}
	}
	return out
}

func (c *comparer) canonicalStatement(v any) any {
	o, ok := v.(*value.Object)
	if !ok {
		return v
	}
	out := &value.Object{}
	for name, m := range o.All() {
		switch name {
		case "Action", "NotAction", "Resource", "NotResource":
			m = value.AsList(m)
		case "Principal", "NotPrincipal":
			m = c.canonicalPrincipal(m)
		case "Condition":
			m = canonicalCondition(m)
		}
		if !meansUnset(m) {
			out.Set(name, m)
		}
	}
	return out
}

func canonicalCondition(v any) any {
	o, ok := v.(*value.Object)
	if !ok {
		return v
	}
	out := &value.Object{}
	for operator, m := range o.All() {
		keys, ok := m.(*value.Object)
		if !ok {
			out.Set(operator, m)
			continue
		}
		c := &value.Object{}
		for key, values := range keys.All() {
			c.Set(key, texts(value.AsList(values)))
		}
		out.Set(operator, c)
	}
	return out
}

// texts converts scalars to strings, which is how IAM compares them.
func texts(l []any) []any {
	out := make([]any, len(l))
	for i, v := range l {
		out[i] = v
		if text, ok := value.Text(v); ok {
			out[i] = text
		}
	}
	return out
}
