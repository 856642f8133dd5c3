package plancheck

import (
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"github.com/org/cdkd-action/engine/value"
)

// A leaf is a scalar within a value. Its path omits the indexes of lists.
type leaf struct{ path, text string }

// leavesOf returns the scalars within v, and within the JSON documents that v has as text.
func leavesOf(path string, v any) (leaves []leaf) {
	switch v := documentOf(v).(type) {
	case nil:
	case []any:
		for _, element := range v {
			leaves = append(leaves, leavesOf(path, element)...)
		}
	case *value.Object:
		for name, member := range v.All() {
			leaves = append(leaves, leavesOf(path+"."+name, member)...)
		}
	default:
		text, _ := value.Text(v)
		leaves = []leaf{{path, text}}
	}
	return leaves
}

// documentOf parses v if it is a JSON document as text. IAM returns its documents URL-encoded.
func documentOf(v any) any {
	text, _ := v.(string)
	if strings.HasPrefix(text, "%7B") {
		text, _ = url.QueryUnescape(text)
	}
	if text = strings.TrimSpace(text); strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") {
		if document, err := value.Parse([]byte(text)); err == nil {
			return document
		}
	}
	return v
}

// A corpus is the text of some values and their keys, in lower case.
type corpus string

func corpusOf(values []*value.Object) corpus {
	var b strings.Builder
	for _, v := range values {
		for _, l := range leavesOf("", v) {
			b.WriteString(l.path + "\n" + l.text + "\n")
			if l.path == ".PatchOperations.Path" { // API Gateway takes some values as part of a JSON pointer
				b.WriteString(strings.ReplaceAll(l.text, "~1", "/") + "\n")
			}
		}
	}
	return corpus(strings.ToLower(b.String()))
}

// has reports whether text occurs other than as part of a longer word or number.
func (c corpus) has(text string) bool {
	text = strings.ToLower(strings.TrimFunc(text, func(r rune) bool { return !isWordPart(r) }))
	inWord := func(i int) bool { return i >= 0 && i < len(c) && isWordPart(rune(c[i])) }
	for from := 0; text != ""; {
		i := strings.Index(string(c[from:]), text)
		if i < 0 {
			return false
		}
		if !inWord(from+i-1) && !inWord(from+i+len(text)) {
			break
		}
		from += i + 1
	}
	return true
}

func isWordPart(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

const mask = "***"

// hidden matches what stands for a secret in state: a dynamic reference or a mask.
var hidden = regexp.MustCompile(`\{\{resolve:[^}]*\}\}|\*\*\*`)

func hasHidden(v any) bool { return hidden.MatchString(value.JSON(v)) }

var variable = regexp.MustCompile(`\$\{([^}]*)\}`)

// references returns the logical IDs and parameters that a template expression refers to.
func references(expression any) (names []string) {
	for _, l := range leavesOf("", expression) {
		var targets []string
		switch {
		case strings.HasSuffix(l.path, ".Ref"), strings.HasSuffix(l.path, ".Fn::GetAtt"):
			targets = []string{l.text}
		case strings.Contains(l.path, ".Fn::Sub"):
			for _, m := range variable.FindAllStringSubmatch(l.text, -1) {
				targets = append(targets, m[1])
			}
		}
		for _, target := range targets {
			name, _, _ := strings.Cut(target, ".")
			names = append(names, name)
		}
	}
	return names
}
