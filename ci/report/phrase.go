package report

import "strings"

// A phrase is a text of names and values in which [words] marks the English, which is not set as code.
// Both are escaped, so untrusted text gains nothing by imitating the mark.

const wordsMark = "\x02"

func words(text string) string { return wordsMark + text + wordsMark }

// phrase marks a phrase up.
func (st style) phrase(text string) string {
	if !st.markdown {
		return oneLine(text)
	}
	var out []string
	parts := strings.Split(text, wordsMark)
	for i, part := range parts {
		switch name, comma := strings.CutSuffix(strings.TrimSpace(part), ","); {
		case i%2 == 1:
			part = st.prose(part)
		case comma && i < len(parts)-1:
			part = st.quote(name) + ","
		default:
			part = st.quote(part)
		}
		if part != "" {
			out = append(out, part)
		}
	}
	return strings.ReplaceAll(strings.Join(out, " "), " , ", ", ")
}

// phrases marks phrases up and joins them with commas.
func (st style) phrases(all []string) string { return style{quote: st.phrase}.each(all) }

// series quotes names, and joins them as in "A, B and C".
func (st style) series(names []string) string {
	if last := len(names) - 1; last > 0 {
		return st.each(names[:last]) + " and " + st.quote(names[last])
	}
	return st.each(names)
}
