package secret_test

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/secret"
)

func TestTruncationNeverRevealsPartOfASecret(t *testing.T) {
	const known, unknown = "Zq7/Wx9 Kv3+Jm5;Hb2&Yc8", "Fg4Td6Ls1Pn0Rw8Uz2Qk7Xe5"
	var set secret.Set
	set.AddNoEcho(known)
	for _, c := range []struct{ format, secret string }{
		{"%s", known}, {"%s", url.QueryEscape(known)}, {"%s", base64.StdEncoding.EncodeToString([]byte(known))[:30]},
		{"ghp_%s", unknown}, {`{"password": "%s"}`, unknown}, {"postgres://app:%s@db", unknown},
		{"-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----", unknown},
	} {
		text := fmt.Sprintf(c.format, c.secret)
		for n := range len(text) {
			head, _ := secret.Shorten(text, n)
			var tail secret.Tail
			fmt.Fprint(&tail, text, strings.Repeat(".", 4000-n))
			shown := secret.Discreet(set.Mask(head + " " + tail.String()))
			for i := range len(c.secret) - 3 {
				if strings.Contains(shown, c.secret[i:i+4]) {
					t.Fatalf("%q, cut to %d characters, reveals %q: %.100s", text, n, c.secret[i:i+4], shown)
				}
			}
		}
	}
}

func TestTruncatedTextThatContainsNoSecretIsNotMasked(t *testing.T) {
	var set secret.Set
	set.AddNoEcho("waiting-room")
	if text, omitted := secret.Shorten("waiting for täble Orders", 17); set.Mask(text) != "waiting for täble…" || omitted != 7 {
		t.Errorf("got %q and %d omitted, want the first 17 characters and 7", set.Mask(text), omitted)
	}
	if set.Contains("waiting…") {
		t.Error("Contains must match only a whole secret: it decides what state stores")
	}
}
