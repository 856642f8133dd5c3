package secret

import (
	"regexp"
	"slices"
	"strings"
)

// InName masks the secrets in a name, such as a stack name, and reports whether it found any. It
// finds text that looks like a credential, and the set's secrets in any letter case. It matches
// more cautiously than [Discreet] and [Set.Mask], because callers reject a name that matches,
// whereas a false match in a log only hides a word.
func (s *Set) InName(name string) (masked string, found bool) {
	masked = name
	for _, c := range credentials {
		masked = c.shape.ReplaceAllStringFunc(masked, func(match string) string {
			if slices.Contains(c.signs, "sk-") && !looksRandom(match) { // "sk-" starts API keys, but also ordinary names such as sk-bratislava
				return match
			}
			return Masked
		})
	}
	masked = secretKey.ReplaceAllStringFunc(masked, func(match string) string {
		m := secretKey.FindStringSubmatch(match)
		if !isRandomKey(m[2]) || !looksRandom(m[2]) {
			return match
		}
		return m[1] + Masked + m[3]
	})
	for _, text := range s.distinctiveSecrets() {
		masked = regexp.MustCompile("(?i)"+regexp.QuoteMeta(text)).ReplaceAllLiteralString(masked, Masked)
	}
	return masked, masked != name
}

// distinctiveSecrets returns the known plaintexts that are too distinctive to occur in a name by
// chance, with their base64 forms, longest first.
func (s *Set) distinctiveSecrets() (texts []string) {
	if s == nil {
		return nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	for text := range s.known {
		if IsDistinctive(text) {
			texts = append(append(texts, text), encoded(text)...)
		}
	}
	slices.SortFunc(texts, func(a, b string) int { return len(b) - len(a) })
	return texts
}

// IsDistinctive reports whether text is unlikely to occur in other text by chance.
func IsDistinctive(text string) bool {
	return len(text) >= 16 || (len(text) >= 8 && strings.ContainsAny(text, "0123456789"))
}

// looksRandom reports whether text looks like random characters rather than concatenated words. In its
// longest alphanumeric run, at least half of the adjacent pairs must differ in character class
// (upper case, lower case or digit).
func looksRandom(text string) bool {
	longest := ""
	for _, run := range strings.FieldsFunc(text, func(r rune) bool { return r == '-' || r == '_' }) {
		if len(run) > len(longest) {
			longest = run
		}
	}
	return len(longest) >= 16 && 2*classChanges(longest) >= len(longest) && strings.ContainsAny(longest, "0123456789")
}
