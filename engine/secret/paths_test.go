package secret

import (
	"encoding/base64"
	"math/rand/v2"
	"testing"
)

func TestConstructPathsAreNotMistakenForSecretAccessKeys(t *testing.T) {
	for _, path := range []string{"Prod/Api/Users/ServiceRole/DefaultPolicy", "Prod/Net/Vpc/PrivateSubnet1/DefaultRoute", "Dev/Api/Rest/Default/users/GET/Authorize"} {
		if got := Discreet(path); got != path || len(path) != 40 {
			t.Errorf("%s (%d characters) is shown as %s", path, len(path), got)
		}
	}
	source, key, mistaken := rand.NewChaCha8([32]byte{}), make([]byte, 30), 0
	for range 100_000 {
		source.Read(key)
		if isPath(base64.StdEncoding.EncodeToString(key)) {
			mistaken++
		}
	}
	if mistaken >= 10 {
		t.Errorf("%d of 100,000 random keys are mistaken for construct paths", mistaken)
	}
}
