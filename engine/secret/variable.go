package secret

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The synth action has the same definitions in synth/secret-variables.cjs. Both are tested against
// testdata/variables.json.

// IsSecretVariable reports whether an environment variable holds a secret: its name suggests one and its value
// is not short, or its value contains a credential, such as a URL's password. ARNs, dynamic references and
// the variables that are named as public are not secrets.
func IsSecretVariable(name, value string) bool { return InVariable(name, value) != nil }

// InVariable returns the secrets for which [IsSecretVariable] holds: the whole value if the name suggests a
// secret, and otherwise only the credentials, because the rest may be ordinary settings.
func InVariable(name, value string) []string {
	if isExemptVariable(name) || strings.HasPrefix(value, "arn:") || IsExpression(value) {
		return nil
	}
	length := utf8.RuneCountInString(value)
	isMixed := strings.ContainsAny(value, "0123456789") && strings.ContainsFunc(value, unicode.IsLetter)
	isLongEnough := length >= 16 || (length >= 8 && isMixed)
	stem := withoutEnvironment(name)
	isVague := spelledOut(stem) != stem // as nginx's PROXY_PASS is
	namesResource := (stem != name || isVague) && plainPath.MatchString(value)
	isAddress := isVague && strings.Contains(value, "://")
	if IsSecretVariableName(name) && isLongEnough && !namesResource && !isAddress {
		return []string{value}
	}
	return credentialsIn(value)
}

// plainPath matches the usual name of a secret, parameter or object, such as prod/shop/database. Settings for
// each environment often hold one.
var plainPath = regexp.MustCompile(`^/?[a-z]+\d?(?:[_.-][a-z]+\d?)*/[a-z]+\d?(?:[/_.-][a-z]+\d?)*$`)

// IsSecretVariableName reports whether the name of an environment variable suggests a secret.
func IsSecretVariableName(name string) bool {
	if isExemptVariable(name) {
		return false
	}
	stem := withoutEnvironment(name)
	return SensitiveName(spelledOut(stem)) || strings.HasSuffix(strings.ToUpper(stem), "_KEY")
}

// shortPassword matches a word that abbreviates "password" or joins it to another, as in DB_PASS and PGPASSWORD.
var shortPassword = regexp.MustCompile(`^(?:db|ssh)?pass$|.passw(?:or)?d$`)

// spelledOut adds the word "password" to a name whose last word stands for it.
func spelledOut(name string) string {
	parts := words(name)
	if len(parts) == 0 || !shortPassword.MatchString(parts[len(parts)-1]) {
		return name
	}
	return name + "_password"
}

func isExemptVariable(name string) bool {
	// The shell sets PWD, and the runner passes an action's inputs as INPUT_NAME.
	if name == "PWD" || strings.HasPrefix(name, "INPUT_") {
		return true
	}
	parts := words(name)
	return slices.Contains(parts, "public") || slices.Contains(parts, "publishable")
}

// One job synthesizes every environment, so their secrets get names such as API_TOKEN_PROD.
var environmentWords = []string{
	"prod", "production", "prd", "live", "preprod", "nonprod", "staging", "stage", "stg", "dev", "development", "test", "testing", "qa", "uat",
	"sandbox", "preview", "demo",
}

// withoutEnvironment removes the last word of a name if that is an environment.
func withoutEnvironment(name string) string {
	parts := words(name)
	if len(parts) == 0 {
		return name
	}
	last := parts[len(parts)-1]
	if !slices.Contains(environmentWords, last) || !strings.HasSuffix(strings.ToLower(name), last) {
		return name
	}
	return strings.TrimRight(name[:len(name)-len(last)], "_.-")
}

// standIn matches what a value may have in place of a credential: a dynamic reference, a placeholder or an ARN.
var standIn = regexp.MustCompile(`\{\{resolve:[^}]*\}\}|\$\{\w+\}|\barn:aws[^\s"',]*`)

// credentialsIn matches more cautiously than [Discreet], because a false match fails a synthesis.
func credentialsIn(value string) (found []string) {
	text := standIn.ReplaceAllLiteralString(value, "{}")
	if len(text) == 40 && secretKey.MatchString(text) && isRandomKey(text) && looksRandom(text) {
		return []string{text}
	}
	for _, c := range credentials {
		if !slices.Contains(c.signs, "://") {
			found = append(found, c.distinctiveIn(text)...)
		}
	}
	return append(found, urlPasswordsIn(text)...)
}

var (
	// urlLogin captures a URL's user, password and host. The password may have an unescaped @ or /.
	urlLogin = regexp.MustCompile(`[A-Za-z0-9]://([^/?#,\s:"\[]*):([^\s"]+?)@([^\s@/?,"']*)(?:[\s/?,"']|$)`)
	// notPassword matches a port with what follows it, and the syntax of placeholders.
	notPassword = regexp.MustCompile(`^(?:\d{2,5}|\$?\{[^}]*\}|\$\w+|%d|port)[/?,;']|^(?:\$[A-Z_]+|\$\(.*\)|[$#]?\{.*\}|<.*>|\[.*\]|%s|%\(\w+\)s|%[A-Z_]+%|__[A-Z_]+__|\*+)$`)
	// samplePassword matches what examples have in place of a password.
	samplePassword = regexp.MustCompile(`(?i)^(?:(?:my|your|db)?[_-]*pass(?:word)?_*|pwd?|secret|(?:change|replace)[_-]?me|postgres|example|dummy|placeholder|test|x+)$`)
	loopback       = regexp.MustCompile(`^(?:localhost|127\.0\.0\.1|\[::1\])(?::|$)`)
)

// urlPasswordsIn returns the passwords of URLs, unless they are as ordinary as that of postgres://postgres:postgres@db.
func urlPasswordsIn(text string) (found []string) {
	for _, match := range urlLogin.FindAllStringSubmatch(text, -1) {
		user, password, host := match[1], match[2], match[3]
		// These are ssh://github.com:acme/shop@v1 and docker://node:alpine@sha256:….
		isRepository := strings.Contains(user, ".") && strings.Contains(password, "/") && !looksRandom(password)
		isImage := strings.HasPrefix(host, "sha256:")
		isSample := password == user || samplePassword.MatchString(password) || loopback.MatchString(host)
		switch {
		case isRepository, isImage, notPassword.MatchString(password):
		case isSample && !IsDistinctive(password):
		case len(password) < 8: // reports would hide such a short word wherever it occurs
			found = append(found, ":"+password+"@")
		default:
			found = append(found, password)
		}
	}
	return found
}

// distinctiveIn returns the secret part of each match, unless it is as ordinary as that of password=example.
func (c credential) distinctiveIn(text string) (found []string) {
	for _, match := range c.shape.FindAllStringSubmatch(text, -1) {
		part := match[0]
		if i := c.shape.SubexpIndex("keep"); i > 0 {
			part = strings.TrimPrefix(part, match[i])
		}
		if i := c.shape.SubexpIndex("after"); i > 0 {
			part = strings.TrimSuffix(part, match[i])
		}
		part = strings.Trim(part, `"'`)
		isOrdinaryName := slices.Contains(c.signs, "sk-") && !looksRandom(part) // such as the branch sk-123-fix-the-login-page
		if !isOrdinaryName && !plainPath.MatchString(part) && IsDistinctive(part) {
			found = append(found, part)
		}
	}
	return found
}
