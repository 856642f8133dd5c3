package drift

import (
	"encoding/json"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// soleEmptyMember returns the name of an object's only member if its value is an empty object. The name then
// carries the meaning: {"Block": {}} differs from {"Allow": {}}.
func soleEmptyMember(o *value.Object) string {
	name, v, _ := o.Sole()
	if inner, ok := v.(*value.Object); !ok || inner.Len() > 0 {
		return ""
	}
	return name
}

// meansUnset reports whether a value means "not set". AWS may either return or omit such values.
func meansUnset(v any) bool {
	switch v := v.(type) {
	case nil:
		return true
	case bool:
		return !v
	case string:
		return v == ""
	case json.Number:
		return value.Equal(v, json.Number("0"))
	case []any:
		for _, m := range v {
			if !meansUnset(m) {
				return false
			}
		}
		return true
	case *value.Object:
		for _, m := range v.All() {
			if !meansUnset(m) {
				return false
			}
		}
		return true
	}
	return false
}

// equalScalars reports whether two scalars are equal apart from their notation.
func equalScalars(a, b any) bool {
	if value.Equal(a, b) {
		return true
	}
	s, ok1 := value.Text(a)
	t, ok2 := value.Text(b)
	if !ok1 || !ok2 {
		return false
	}
	return s == t || equalNumbers(a, b) || equalBooleans(a, b) || equalIPv6CIDRs(s, t)
}

// equalNumbers compares a number with a string. Two strings are never compared as numbers, because
// an account ID may start with zero.
func equalNumbers(a, b any) bool {
	if _, ok := a.(json.Number); !ok {
		a, b = b, a
	}
	n, ok1 := a.(json.Number)
	text, ok2 := b.(string)
	return ok1 && ok2 && value.IsNumber(text) && value.Equal(n, json.Number(text))
}

func equalBooleans(a, b any) bool {
	if _, ok := a.(bool); !ok {
		a, b = b, a
	}
	on, ok1 := a.(bool)
	text, ok2 := b.(string)
	return ok1 && ok2 && strings.EqualFold(text, strconv.FormatBool(on))
}

func equalIPv6CIDRs(s, t string) bool {
	if strings.Count(s, ":") < 2 || strings.Count(t, ":") < 2 {
		return false // not IPv6 CIDR blocks, so skip parsing
	}
	p, err1 := netip.ParsePrefix(s)
	q, err2 := netip.ParsePrefix(t)
	return err1 == nil && err2 == nil && p == q
}

// arnOf reports whether arn is the ARN of the resource with the given name or ID. Many properties
// accept either, and AWS may return the other form.
func arnOf(arn, name any) bool {
	long, _ := arn.(string)
	short, _ := name.(string)
	return strings.HasPrefix(long, "arn:") && short != "" && short != "*" &&
		(strings.HasSuffix(long, ":"+short) || strings.HasSuffix(long, "/"+short))
}

// scalars reports whether a list holds only scalars, such as subnets, groups or policies. The order
// of most such lists does not matter.
func scalars(l []any) bool {
	for _, v := range l {
		switch v.(type) {
		case *value.Object, []any:
			return false
		}
	}
	return true
}

// freeForm reports whether a schema leaves a value's members unspecified.
func freeForm(shape *schema.Property) bool {
	return shape.Type == "" || (shape.Type == "object" && len(shape.Properties) == 0 && shape.Values == nil)
}

// document parses a string that holds a JSON object or list. It returns other values unchanged.
func document(v any) any {
	text, ok := v.(string)
	if !ok || strings.IndexAny(strings.TrimSpace(text), "{[") != 0 || standsForSecret(v) {
		return v
	}
	if parsed, err := value.Parse([]byte(text)); err == nil {
		return parsed
	}
	return v
}

// isTagList reports whether l is a list of tags with distinct keys.
func isTagList(l []any) bool {
	seen := map[string]bool{}
	for _, v := range l {
		o, ok := v.(*value.Object)
		key, _ := o.Value("Key").(string)
		if !ok || key == "" || seen[key] || !o.Has("Value") {
			return false
		}
		seen[key] = true
	}
	return true
}

func tag(v any) (key string, val any) {
	o, _ := v.(*value.Object)
	return o.String("Key"), o.Value("Value")
}

func byKey(l []any) map[string]any {
	m := map[string]any{}
	for _, t := range l {
		key, v := tag(t)
		m[key] = v
	}
	return m
}

// onlySystemTags reports whether v holds only tags with the prefix aws: or cdkd-action:.
func onlySystemTags(at place, v any) bool {
	if o, ok := v.(*value.Object); ok {
		return at.tagMap() && !slices.ContainsFunc(o.Keys(), func(key string) bool { return !isSystemTag(key) })
	}
	l, ok := v.([]any)
	return ok && len(withoutSystemTags(l)) == 0
}

func withoutSystemTags(l []any) []any {
	return slices.DeleteFunc(slices.Clone(l), func(v any) bool {
		o, _ := v.(*value.Object)
		return (isSystemTag(o.String("Key")) && o.Has("Value")) || isSystemTag(o.String("TagKey"))
	})
}

func isSystemTag(tagKey string) bool {
	return strings.HasPrefix(tagKey, "aws:") || strings.HasPrefix(tagKey, "cdkd-action:")
}

// tagMap reports whether the object at this path is a map of tags. Keys that start with aws: are
// ignored only in such a map, because policy condition keys have the same prefix.
func (p place) tagMap() bool { return p.named("Tags") }

// sameDNSName reports whether two values at a place that holds a DNS name differ only in case or a final dot.
func (c *comparer) sameDNSName(at place, want, is any) bool {
	a, ok1 := want.(string)
	b, ok2 := is.(string)
	return ok1 && ok2 && slices.Contains(c.dnsNames, at.schema) && sameHost(a, b)
}

// sameHost compares DNS names, ignoring case and a trailing dot.
func sameHost(a, b string) bool {
	return strings.EqualFold(strings.TrimSuffix(a, "."), strings.TrimSuffix(b, "."))
}

// unset reports whether v is equivalent to omitting the property. That is true of zero, false and
// empty values, except where [comparer.zeroIsSet] says otherwise.
func (c *comparer) unset(at place, v any) bool {
	if members, ok := v.(*value.Object); ok {
		return !slices.ContainsFunc(members.Keys(), func(name string) bool { return !c.unset(at.member(name), members.Value(name)) })
	}
	if v == nil {
		return true
	}
	isEmpty := meansUnset(v) && !c.zeroIsSet(at)
	return isEmpty || c.suspended(at, v) || isRemovedLimit(at, v)
}

// isRemovedLimit reports whether v is the -1 that removes a table's on-demand limit, and that DynamoDB
// then returns for a while.
func isRemovedLimit(at place, v any) bool {
	return at.named("MaxReadRequestUnits", "MaxWriteRequestUnits") && equalScalars(v, json.Number("-1"))
}

// suspended reports whether v is the status of a feature that can be suspended but never removed,
// such as a bucket's versioning.
func (c *comparer) suspended(at place, v any) bool {
	if v != "Suspended" {
		return false
	}
	removed, _ := catalog.Of(c.typ.Name).Removals[at.path.Property()].Default.Value().(*value.Object)
	return removed.Value(at.name()) == v
}

// zeroIsSet reports whether a setting that is zero or false differs from an absent one.
func (c *comparer) zeroIsSet(at place) bool {
	entry, dotted := catalog.Of(c.typ.Name), strings.ReplaceAll(at.schema, "/", ".")
	if slices.ContainsFunc(entry.ZeroIsSet, func(pattern string) bool { ok, _ := path.Match(pattern, dotted); return ok }) {
		return true
	}
	// Zero also differs from an absent value if the property's default is true or non-zero. This
	// applies only if the expected values (the drift baseline) were read from AWS, because it is
	// otherwise unknown whether AWS returns the property at all.
	byDefault := entry.Removals[dotted].Default.Value()
	_, isNumber := byDefault.(json.Number)
	return c.observed && (byDefault == true || (isNumber && !meansUnset(byDefault)))
}
