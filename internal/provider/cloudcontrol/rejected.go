package cloudcontrol

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// This file handles updates that AWS rejects because of values that are not in the template. Cloud
// Control reads the resource, applies the patch to the result, and passes all of it to the update
// handler. The handler therefore receives values that CloudFormation never sends, such as [] for an
// omitted list. If the schema or the service rejects such a value, every update fails until a patch
// removes it: https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/2528

// invalidReason returns AWS's error message if err means that a resource's properties were rejected
// as invalid, and "" otherwise.
func invalidReason(err error) string {
	api, ok := errors.AsType[smithy.APIError](err)
	if !ok || !slices.Contains([]string{"InvalidRequest", "InvalidRequestException", "ValidationException", "GeneralServiceException"}, api.ErrorCode()) {
		return ""
	}
	reason, _, _ := strings.Cut(api.ErrorMessage(), "(Service: ")
	return reason
}

// securitySetting matches the paths of settings that protect access or data, such as policies and
// encryption. Even if AWS rejects such a setting and the template does not declare it, the patch
// removes it only if it is empty, because another resource or a person may have set it.
var securitySetting = regexp.MustCompile(`(?i)polic|principal|permission|role|auth|access|acl|public|private|secur|secret|password|cognito|identity|` +
	`encrypt|kms|key|(?-i:SSE|Sse|IP|Ip)|certificate|tls|ssl|https|` +
	`vpc|subnet|network|cidr|endpoint|firewall|ingress|egress|(?-i:Port)|dns|` +
	`protect|retention|backup|snapshot|lock|log|audit|(?-i:Tags)`)

// rejectedAdditions returns the additions that AWS's error message (reason) names.
func (u *update) rejectedAdditions(live *value.Object, reason string) [][]string {
	otherForms := u.otherForms(live, reason)
	if otherForms != nil {
		return otherForms
	}
	return u.additions(live, func(path []string, v any) bool {
		return mentions(reason, path) || mentionsInAnyCase(reason, path[len(path)-1], v)
	})
}

// policyOrKey matches a member of a JSON text that may hold a policy or a key.
var policyOrKey = regexp.MustCompile(`(?i)"\w*(polic|key|encrypt)\w*":`)

// otherForms returns the undeclared top-level objects and lists that AWS's error message (reason) names
// together with a write-only property of the patch. A read returns some write-only properties in such
// a form, and the handler accepts only one of the two.
func (u *update) otherForms(live *value.Object, reason string) (paths [][]string) {
	namesWriteOnly := slices.ContainsFunc(u.diff.properties(), func(name string) bool {
		return u.diff.writeOnly([]string{name}) && hasWord(reason, name)
	})
	if !namesWriteOnly {
		return nil
	}
	for name, v := range live.All() {
		path := []string{name}
		_, scalar := value.Text(v)
		_, shared := catalog.SharedList(u.r.Type, name)
		declared := u.want.Has(name) || u.isCredential(path) || u.patches(path)
		fixed := u.diff.fixed(path) || u.diff.fixedBelow(path)
		protects := securitySetting.MatchString(name) || policyOrKey.MatchString(value.JSON(v))
		stays := scalar || shared || declared || fixed || protects
		if !stays && hasWord(reason, name) {
			paths = append(paths, path)
		}
	}
	return paths
}

// isCredential reports whether a path is a credential. An update omits an unchanged one, which then looks
// undeclared.
func (u *update) isCredential(path []string) bool {
	return len(path) == 1 && catalog.Of(u.r.Type).IsCredential(path[0])
}

// additions returns the selected paths of the removable live values that the template does not
// declare. It skips paths that the patch already sets or removes.
func (u *update) additions(live *value.Object, selected func(path []string, v any) bool) (paths [][]string) {
	// declared holds every template value that may correspond to the live value v. AWS reorders
	// lists, so any element of a list may be the match.
	var visit func(at, inSchema []string, v any, declared []any)
	visit = func(at, inSchema []string, v any, declared []any) {
		if u.diff.fixed(inSchema) || u.patches(at) || u.isCredential(at) {
			return
		}
		if len(at) > 0 && inSchema[len(at)-1] != "*" && removable(at, v, declared) && selected(at, v) {
			paths = append(paths, at)
			return
		}
		members, _ := v.(*value.Object)
		for name, member := range members.All() {
			visit(below(at, name), below(inSchema, name), member, childrenOf(declared, name))
		}
		elements, _ := v.([]any)
		for i, element := range elements {
			visit(below(at, strconv.Itoa(i)), below(inSchema, "*"), element, childrenOf(declared, "*"))
		}
	}
	visit(nil, nil, live, []any{u.want})
	return paths
}

// patches reports whether the patch has an operation on exactly this path.
func (u *update) patches(path []string) bool {
	return slices.ContainsFunc(slices.Concat(u.corrections, u.diff.ops), func(op any) bool { return op.(*value.Object).String("path") == pointer(path) })
}

func removable(path []string, v any, declared []any) bool {
	if empty(v) {
		return !slices.ContainsFunc(declared, empty)
	}
	_, scalar := value.Text(v)
	return scalar && declared == nil && !securitySetting.MatchString(pointer(path))
}

// childrenOf descends one level into each of parents. It returns the member called name from each
// object, and all elements from each list.
func childrenOf(parents []any, name string) (children []any) {
	for _, parent := range parents {
		switch parent := parent.(type) {
		case []any:
			children = append(children, parent...)
		case *value.Object:
			if parent.Has(name) {
				children = append(children, parent.Value(name))
			}
		// The template may give a document as a JSON string. Treat everything inside it as
		// declared.
		default:
			children = append(children, parent)
		}
	}
	return children
}

// empty reports whether a value has no content at any depth.
func empty(v any) bool {
	switch v := v.(type) {
	case []any:
		return len(v) == 0
	case *value.Object:
		return !slices.ContainsFunc(v.Keys(), func(name string) bool { return !empty(v.Value(name)) })
	}
	return v == nil || v == ""
}

var wordBreak = regexp.MustCompile(`([a-z])([A-Z])`)

// mentions reports whether an AWS error message names the property at path. The schema validator
// gives a JSON pointer. Services use their own spelling, such as "Max Capacity", or
// "kubernetesVersion" for Version.
func mentions(reason string, path []string) bool {
	parent, name := path[:len(path)-1], path[len(path)-1]
	if fromValidator(reason) {
		return strings.Contains(reason, "#"+pointer(path)+":") || strings.Contains(reason, "#"+pointer(parent)+": extraneous key ["+name+"]")
	}
	pattern := regexp.QuoteMeta(name)
	if spaced := wordBreak.ReplaceAllString(pattern, "$1 ?$2"); spaced != pattern {
		pattern = "(?i)" + spaced
	}
	found, _ := regexp.MatchString(pattern+`\b`, reason)
	return found
}

func fromValidator(reason string) bool {
	return strings.Contains(reason, "#/") || strings.Contains(reason, "#:")
}

// mentionsInAnyCase reports whether an AWS error message has the name of a property with the live value v,
// in any case. A word such as "state" can occur by chance, so a value with content must be called a
// parameter.
func mentionsInAnyCase(reason, name string, v any) bool {
	if !empty(v) {
		name = "parameter " + name
	}
	return !fromValidator(reason) && hasWord(strings.ToLower(reason), strings.ToLower(name))
}

func hasWord(text, word string) bool {
	found, _ := regexp.MatchString(`\b`+regexp.QuoteMeta(word)+`\b`, text)
	return found
}

// lacksCreateOnly reports whether an AWS error message demands a create-only property, which a
// patch may not contain.
func (u *update) lacksCreateOnly(reason string) bool {
	return u.typ != nil && slices.ContainsFunc(u.typ.CreateOnly, func(p string) bool {
		return strings.Contains(reason, "required key ["+path.Base(p)+"]")
	})
}

// omitEmptied drops each patch operation that sets a write-only list to [], if AWS's error message
// (reason) names that list. It reports whether it dropped any.
func (d *difference) omitEmptied(reason string) bool {
	before := len(d.ops)
	for _, path := range d.emptied {
		i := slices.IndexFunc(d.ops, func(op any) bool { return op.(*value.Object).String("path") == pointer(path) })
		if i >= 0 && mentions(reason, path) {
			d.ops, d.removed = slices.Delete(d.ops, i, i+1), append(d.removed, strings.Join(path, "."))
		}
	}
	return len(d.ops) < before
}
