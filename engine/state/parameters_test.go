package state

import "testing"

func TestParametersAreStoredUntilNoneAreLeft(t *testing.T) {
	c, k := inProcessShop(t)
	staged := Parameters{Values: map[string]string{"Size": "2"}, Unfinished: map[string]bool{"Size": true}}
	for _, want := range []Parameters{staged, {}} {
		if err := k.WriteParameters(t.Context(), want); err != nil {
			t.Fatal(err)
		}
		if got, err := k.ReadParameters(t.Context()); err != nil || !got.Equal(want) {
			t.Fatalf("got %+v and %v, want %+v", got, err, want)
		}
	}
	if c.has(shopKey + parametersName) {
		t.Errorf("%s was not deleted with the last parameter", parametersName)
	}
}
