package dynamicref

import (
	"regexp"
	"slices"
)

// ordinaryKeys are the keys of a database's secret whose values RDS shows to anyone who may describe
// the database.
var ordinaryKeys = []string{"username", "engine", "host", "port", "dbname"}

var ordinaryText = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

// A longer user name may be a token, as some registries and mail services use.
const maxOrdinaryUsername = 16

// MayBeOrdinary reports whether r reads a key of a secret that normally holds no credential.
func (r Reference) MayBeOrdinary() bool { return slices.Contains(ordinaryKeys, r.JSONKey()) }

// IsOrdinary reports whether plaintext, the value of r, is an ordinary word such as "postgres". Such
// a word is hidden where r puts it, but an equal word in other text is no secret.
func (r Reference) IsOrdinary(plaintext string) bool {
	mayBeToken := r.JSONKey() == "username" && len(plaintext) > maxOrdinaryUsername
	return r.MayBeOrdinary() && ordinaryText.MatchString(plaintext) && !mayBeToken
}
