package assembly_test

import (
	"fmt"
	"testing"
)

func TestFailedLookupIsAttributedOnlyIfItsStackIsMarked(t *testing.T) {
	const (
		lookup = `{"key": "a", "props": {"region": "eu-west-1"}}`
		named  = `{"type": "aws:cdk:error", "data": "lookup a failed: denied"}`
		other  = `{"type": "aws:cdk:error", "data": "denied"}`
		code   = `, {"type": "aws:cdk:error-code", "data": "ContextProviderError"}`
	)
	for name, c := range map[string]struct {
		missing, metadata string
		want              int
	}{
		"not tried":                       {lookup, "", 0},
		"an unrelated error":              {lookup, other, 0},
		"named in the error":              {lookup, named, 1},
		"another lookup is named":         {`{"key": "b"}, ` + lookup, named + code, 0},
		"cdk CLI":                         {lookup, other + code, 1},
		"cdk CLI, in another region":      {`{"key": "a", "props": {"region": "us-east-1"}}`, other + code, 0},
		"cdk CLI, one of two is unmarked": {lookup + `, {"key": "b"}`, other + code, 0},
	} {
		a := read(t, map[string]string{"t.json": `{"Resources": {}}`, "manifest.json": fmt.Sprintf(`{"version": "48.0.0", "missing": [%s], "artifacts": {"Site": {
			"type": "aws:cloudformation:stack", "environment": "aws://111122223333/eu-west-1", "properties": {"templateFile": "t.json"}, "metadata": {"/Site": [%s]}}}}`, c.missing, c.metadata)})
		if got := a.FailedIn(a.Missing[0]); len(got) != c.want {
			t.Errorf("%s: failed in %v, want %d stacks", name, got, c.want)
		}
	}
}
