package dynamicref

import (
	"encoding/base64"
	"slices"
	"strings"
)

// Response is the service of a reference that only state has. Its argument is the ciphertext of a
// secret field of a custom resource's response.
const Response = "cdkd-response"

// HasEncrypted reports whether text contains a [Response] reference.
func HasEncrypted(text string) bool { return strings.Contains(text, "{{resolve:"+Response+":") }

// IsEncrypted reports whether text is one [Response] reference and nothing else.
func IsEncrypted(text string) bool {
	found := Encrypted(text)
	return len(found) == 1 && found[0].Text == text
}

// Encrypted returns the [Response] references in text, in order.
func Encrypted(text string) (all []Reference) {
	if !HasEncrypted(text) {
		return nil
	}
	for _, r := range Find(text) {
		if r.Service == Response {
			all = append(all, r)
		}
	}
	return all
}

// ciphertextOverhead is the size of the nonce and the tag that a [Response] reference has beside its secret.
const ciphertextOverhead = 12 + 16

// MayDecryptAlike reports whether two different texts may have the same plaintext, because one has in plain text
// what the other has encrypted. Without the key, only the length of a secret is known.
func MayDecryptAlike(a, b string) bool {
	if !HasEncrypted(a) && !HasEncrypted(b) {
		return false
	}
	// Equal secrets have equal ciphertexts, so texts that differ only in their references do differ.
	return !slices.Equal(Split(a), Split(b)) && decryptedLength(a) == decryptedLength(b)
}

func decryptedLength(text string) int {
	n := len(text)
	for _, r := range Encrypted(text) {
		n += base64.RawURLEncoding.DecodedLen(len(r.Argument)) - ciphertextOverhead - len(r.Text)
	}
	return n
}
