package rollback

import (
	"encoding/base64"
	"testing"

	"github.com/org/cdkd-action/engine/value"
)

func TestPhysicalIDIsRewrittenExceptInsideLongerNames(t *testing.T) {
	const old, id = "task-a", "task-a:2"
	encoded := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	for _, tt := range []struct {
		name, text, want string
		stale            bool
	}{
		{"in an ARN", "arn:family/task-a/*", "arn:family/task-a:2/*", false},
		{"already substituted", id, id, false},
		{"after a JSON escape", `a\ntask-a`, `a\ntask-a:2`, false},
		{"in user data", encoded("start task-a"), encoded("start task-a:2"), false},
		{"in a longer name", "task-a-logs", "task-a-logs", true},
	} {
		values := value.NewObject("Property", tt.text)
		got := substitute(values, old, id)
		if text, stale := got.String("Property"), containsOld(got, old, id); text != tt.want || stale != tt.stale {
			t.Errorf("%s: got %q (stale: %t), want %q (stale: %t)", tt.name, text, stale, tt.want, tt.stale)
		}
		if values.String("Property") != tt.text {
			t.Errorf("%s: the input was modified", tt.name)
		}
	}
}
