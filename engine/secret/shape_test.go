package secret

import "testing"

func TestInstallationTokensAreHidden(t *testing.T) {
	const (
		opaque    = "ghs_" + "0123456789abcdefghijABCDEFGHIJ012345"
		stateless = "ghs_" + "15368_eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJ0ZXN0In0.c2ln-bmF0_dXJl-"
	)
	for text, want := range map[string]string{
		opaque:                           Hidden,
		stateless:                        Hidden,
		"it sent " + stateless + ". Why": "it sent " + Hidden + ". Why",
		"it sent " + opaque + ". Why":    "it sent " + Hidden + ". Why",
		`["` + stateless + `","next"]`:   `["` + Hidden + `","next"]`,
		"ghs_hazard_classes_production":  "ghs_hazard_classes_production",
	} {
		if got := Discreet(text); got != want {
			t.Errorf("Discreet(%q) = %q; want %q", text, got, want)
		}
	}
}

func TestSTSErrorAboutATokenStaysReadable(t *testing.T) {
	const text = "InvalidIdentityToken: Couldn't retrieve verification key from your identity provider"
	if got := Discreet(text); got != text {
		t.Errorf("Discreet(%q) = %q; want it unchanged", text, got)
	}
}
