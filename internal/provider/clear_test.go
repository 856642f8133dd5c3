package provider

import (
	"testing"

	"github.com/org/cdkd-action/engine/value"
)

// A plan finds removed members with catalog.At, so a binding must reset the same ones.
func TestClearFollowsAPathThroughAListOfOneElement(t *testing.T) {
	const declared = `{"Items":[{"ID":"1"}]}`
	r := &Request{Previous: object(t, `{"Items": [{"ID": "1", "Mode": "ON"}]}`), Properties: object(t, declared)}
	sent := Bind[thing](Clear{"Items.Mode": "OFF"}).mapping.cleared(r)
	if got, want := value.JSON(sent), `{"Items":[{"ID":"1","Mode":"OFF"}]}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := value.JSON(r.Properties); got != declared {
		t.Errorf("the request's properties became %s", got)
	}
}
