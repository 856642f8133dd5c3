package secret

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The synth action has the same definitions in synth/secret-variables.cjs. Both are tested against
// testdata/variables.json.

// IsSecretVariable reports whether an environment variable of a job holds a secret, judging by its
// name and value. Short values, ARNs and dynamic references are not secrets.
func IsSecretVariable(name, value string) bool {
	if !IsSecretVariableName(name) || strings.HasPrefix(value, "arn:") || IsExpression(value) {
		return false
	}
	length := utf8.RuneCountInString(value)
	isMixed := strings.ContainsAny(value, "0123456789") && strings.ContainsFunc(value, unicode.IsLetter)
	return length >= 16 || (length >= 8 && isMixed)
}

// IsSecretVariableName reports whether the name of an environment variable suggests a secret.
func IsSecretVariableName(name string) bool {
	// The shell sets PWD, and the runner passes an action's inputs as INPUT_NAME.
	if name == "PWD" || strings.HasPrefix(name, "INPUT_") {
		return false
	}
	parts := words(name)
	if slices.Contains(parts, "public") || slices.Contains(parts, "publishable") {
		return false
	}
	return SensitiveName(name) || strings.HasSuffix(strings.ToUpper(name), "_KEY")
}
