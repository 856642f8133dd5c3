package apimodel

import (
	"regexp"
	"sync"
)

var (
	// compiled caches the *regexp.Regexp of each pattern. The entry is nil if Go cannot compile the
	// pattern.
	compiled      sync.Map
	unicodeEscape = regexp.MustCompile(`\\u([0-9A-Fa-f]{4})`)
)

// matches reports whether all of the text matches a Java regular expression.
// Patterns that RE2 cannot express, such as lookaheads, match everything.
func matches(pattern, text string) bool {
	cached, ok := compiled.Load(pattern)
	if !ok {
		cached, _ = regexp.Compile(`^(?s:` + unicodeEscape.ReplaceAllString(pattern, `\x{$1}`) + `)$`)
		compiled.Store(pattern, cached)
	}
	re := cached.(*regexp.Regexp)
	return re == nil || re.MatchString(text)
}
