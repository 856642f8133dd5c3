package secret

import (
	"slices"
	"strings"
	"unicode"
)

// secretContainers lists the properties, in lower case, in which users often put secrets under
// arbitrary names, such as environment variables. Reports show the names of their entries and hide
// the values.
var secretContainers = []string{"environment", "variables", "environmentvariables", "runtimeenvironmentvariables", "buildenvironmentvariables", "connectionproperties", "optionsettings"}

// notSecretContainers lists the exceptions to secretContainers, by resource type. For example, the
// Environment of a CodeBuild project holds ordinary settings, not variables.
var notSecretContainers = map[string][]string{
	"AWS::CodeBuild::Project": {"environment"},
	"AWS::MWAA::Environment":  {"environment"},
}

// Sensitive reports whether users often put a secret at a path in a resource's properties. path has
// member names but no list indexes, and must not be empty.
func Sensitive(resourceType string, path []string) bool {
	if resourceType == "AWS::ApiGateway::ApiKey" && len(path) == 1 && path[0] == "Value" {
		return true
	}
	last := path[len(path)-1]
	if len(path) > 1 {
		in := strings.ToLower(path[len(path)-2])
		if slices.Contains(secretContainers, in) && !slices.Contains(notSecretContainers[resourceType], in) {
			return !isStructural(path)
		}
	}
	if len(path) > 1 && path[len(path)-2] == "TokenValidityUnits" {
		return false
	}
	return SensitiveName(last)
}

// isStructural reports whether a path in a secret container ends in a member that AWS defines, and not
// in a variable that the user named. AWS writes none of those members in capitals.
func isStructural(path []string) bool {
	parent, last := path[:len(path)-1], path[len(path)-1]
	isVariable := last == strings.ToUpper(last) || slices.Equal(parent, []string{"Environment", "Variables"})
	if isVariable {
		return false
	}
	lower := strings.ToLower(last)
	return slices.Contains(secretContainers, lower) || slices.Contains(entryNameMembers, lower)
}

// entryNameMembers lists the members, in lower case, that stay visible when the values of environment
// variables and the like are hidden, such as Name in a {Name, Value} pair. Key is left out, because a
// variable of that name usually holds a secret.
var entryNameMembers = []string{"name", "type", "namespace", "optionname", "resourcename"}

// secretWords lists the words that suggest a secret when a name ends with them. DbPassword matches,
// but PasswordLength, SecretArn and ClientTokenTtl do not.
var secretWords = []string{
	"password", "passwd", "pwd", "passphrase", "passcode", "secret", "secretstring", "secretbinary", "token", "credential", "credentials",
	"userdata", "apikey", "accesskey", "secretkey", "secretaccesskey", "privatekey", "signingkey", "encryptionkeyvalue", "sharedkey",
	"connectionstring", "authstring", "presharedkey", "secretstringtemplate", "keymaterial", "dsn", "authorization",
}

// notSecret lists names that end in a secret word but hold a reference or a setting.
var notSecret = []string{"generatesecretstring", "masterusersecret", "nexttoken", "clientrequesttoken", "clienttoken", "managemasteruserpassword", "usepasswordtoken", "accesscontrolallowcredentials"}

// SensitiveName reports whether a name, such as that of a variable or a flag, suggests a secret.
func SensitiveName(name string) bool {
	w := words(name)
	secret := false
	for i := range w {
		end := strings.Join(w[i:], "")
		if slices.Contains(notSecret, end) || w[i] == "public" {
			return false
		}
		secret = secret || slices.Contains(secretWords, end)
	}
	return secret
}

// words splits a name into lower-case words at capitals and non-alphanumeric characters.
func words(name string) []string {
	var out []string
	var word []rune
	end := func() {
		if len(word) > 0 {
			out = append(out, strings.ToLower(string(word)))
			word = nil
		}
	}
	runes := []rune(name)
	for i, r := range runes {
		switch {
		case !unicode.IsLetter(r) && !unicode.IsDigit(r):
			end()
			continue
		case unicode.IsUpper(r) && i > 0 && (unicode.IsLower(runes[i-1]) || (i+1 < len(runes) && unicode.IsLower(runes[i+1]))):
			end()
		}
		word = append(word, r)
	}
	end()
	return out
}
