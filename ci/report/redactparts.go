package report

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// A credential is recognized by the text around it, so a string that is built from parts must be
// redacted as a whole. Otherwise making one part unknown would reveal another.

func joinOf(parts ...any) *value.Object { return value.NewObject("Fn::Join", []any{"", parts}) }

// joined rewrites each Fn::Join, and each Fn::Sub with variables, in a function call as one
// Fn::Join without a separator, in which adjacent known parts form one string.
func joined(v any) any {
	if !plan.Intrinsic(v) {
		return v
	}
	name, arg, _ := v.(*value.Object).Sole()
	if parts, ok := stringParts(v); ok {
		return joinOf(appendParts(nil, parts)...)
	} else if args, ok := arg.([]any); ok {
		return value.NewObject(name, list(args, joined))
	}
	return value.NewObject(name, joined(arg))
}

func appendParts(all, parts []any) []any {
	for _, part := range parts {
		if nested, ok := stringParts(part); ok {
			all = appendParts(all, nested)
			continue
		}
		if last := len(all) - 1; last >= 0 {
			if before, text, ok := both[string](all[last], part); ok {
				all[last] = before + text
				continue
			}
		}
		all = append(all, joined(part))
	}
	return all
}

var variableOrText = regexp.MustCompile(`\$\{([^{}]+)\}|\$|[^$]+`)

// stringParts returns the values that an Fn::Join, or an Fn::Sub with variables, concatenates.
func stringParts(v any) (parts []any, ok bool) {
	call, _ := v.(*value.Object)
	name, arg, _ := call.Sole()
	args, _ := arg.([]any)
	if len(args) != 2 {
		return nil, false
	}
	text, isText := args[0].(string)
	if elements, ok := args[1].([]any); ok && name == "Fn::Join" {
		for i, element := range elements {
			if i > 0 && text != "" {
				parts = append(parts, text)
			}
			parts = append(parts, element)
		}
		return parts, isText
	}
	if variables, ok := args[1].(*value.Object); ok && name == "Fn::Sub" {
		for _, m := range variableOrText.FindAllStringSubmatch(text, -1) {
			part, defined := variables.Get(m[1])
			if !defined {
				part = m[0]
			}
			parts = append(parts, part)
		}
		return parts, isText
	}
	return nil, false
}

// hideAcrossPlaceholders hides the credentials that text would have if each ${...} were a word. It
// returns text unchanged if they are all references, as in password=${Password}.
func hideAcrossPlaceholders(text string) string {
	var b strings.Builder
	var restore []string
	public := []string{hidden, ""}
	for rest := text; rest != ""; {
		before, placeholder, after := cutPlaceholder(rest)
		b.WriteString(before)
		if placeholder != "" {
			// The word is long enough to complete any token of which the placeholder is a part.
			word := fmt.Sprintf("placeholder%020d", len(restore))
			b.WriteString(word)
			restore = append(restore, word, placeholder)
			if embeddedReference.MatchString(placeholder) {
				public = append(public, word, "")
			}
		}
		rest = after
	}
	redacted := Discreet(b.String())
	if redacted == b.String() {
		return text
	}
	if literal := strings.NewReplacer(public...); literal.Replace(redacted) == literal.Replace(b.String()) {
		return text
	}
	return strings.NewReplacer(restore...).Replace(redacted)
}

// cutPlaceholder cuts text around its first ${...}, which can contain the JSON of a function call.
func cutPlaceholder(text string) (before, placeholder, after string) {
	start, depth := strings.Index(text, "${"), 0
	if start < 0 {
		return text, "", ""
	}
	for i := start; i < len(text); i++ {
		switch text[i] {
		case '{':
			depth++
		case '}':
			depth--
			if depth == 0 {
				return text[:start], text[start : i+1], text[i+1:]
			}
		}
	}
	return text, "", ""
}
