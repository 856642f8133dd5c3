package report

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
)

// expand rewrites a value for display and comparison. A string that contains JSON becomes the
// parsed JSON, and an Fn::Join or Fn::Sub becomes one string with ${...} placeholders.
func expand(v any) any {
	if content, ok := embeddedJSON(v); ok {
		v = content
	}
	if text, ok := templateText(v, plan.Readable); ok {
		return text
	}
	switch v := v.(type) {
	case []any:
		return list(v, expand)
	case *value.Object:
		if plan.Intrinsic(v) && v.Has("Fn::GetStackOutput") {
			return plan.Readable(v)
		}
		out := value.NewObject()
		for name, member := range v.All() {
			out.Set(name, expand(member))
		}
		return out
	}
	return v
}

// templateText returns the text of v if v is a string, an Fn::Sub of a string, or an Fn::Join.
// placeholder renders the parts of an Fn::Join that are not literal.
func templateText(v any, placeholder func(any) string) (string, bool) {
	if call, ok := v.(*value.Object); ok && call.Len() == 1 && call.Has("Fn::Sub") {
		v = call.Value("Fn::Sub")
	}
	if text, ok := v.(string); ok {
		return text, true
	}
	return plan.Joined(v, placeholder)
}

var stringOrPlaceholder = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\$\{[^{}"]*\}`)

// embeddedJSON parses a string that holds a JSON object or array, and may have placeholders.
func embeddedJSON(v any) (content any, ok bool) {
	text, _ := templateText(v, func(part any) string {
		quoted := value.JSON(plan.Readable(part))
		return quoted[1 : len(quoted)-1]
	})
	if text = strings.TrimSpace(text); !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") {
		return nil, false
	}
	content, err := value.Parse([]byte(text))
	// An unquoted ${...} placeholder, such as one for a number, is not valid JSON. Quote such
	// placeholders and try again.
	if err != nil {
		content, err = value.Parse([]byte(stringOrPlaceholder.ReplaceAllStringFunc(text, func(match string) string {
			if match[0] == '$' {
				return `"` + match + `"`
			}
			return match
		})))
	}
	return content, err == nil
}

// formatted renders an expanded value as JSON. Short parts and function calls stay on one line.
func formatted(v any) string {
	line := printable(value.JSON(v))
	if len(line) <= 80 || plan.Intrinsic(v) {
		return line
	}
	var parts []string
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			parts = append(parts, formatted(element))
		}
	case *value.Object:
		for name, member := range v.All() {
			parts = append(parts, formatted(name)+": "+formatted(member))
		}
	default:
		return line
	}
	return line[:1] + "\n" + indented(strings.Join(parts, ",\n")) + "\n" + line[len(line)-1:]
}

func printable(text string) string { return Plain(unmark(text)) }

// maxValueLength is the number of characters that are shown of one line or message.
const maxValueLength = 2000

func shortenLines(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = shorten(line, maxValueLength)
	}
	return strings.Join(lines, "\n")
}

func shorten(text string, to int) string {
	text, omitted := secret.Shorten(text, to)
	if omitted > 0 {
		return fmt.Sprintf("%s (%d more characters)", text, omitted)
	}
	return text
}
