package strict

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox/wire"
)

func TestNewFunctionIsRefusedAsATargetUntilItIsAwaited(t *testing.T) {
	for _, awaited := range []bool{false, true} {
		l := New(nil)
		send(l, `lambda CreateFunction {"FunctionName": "f"}`, empty)
		if awaited {
			send(l, `lambda GetFunction {"FunctionName": "f"}`, empty)
		}
		code := send(l, `elasticloadbalancing RegisterTargets {"Targets": [{"Id": "arn:aws:lambda:us-east-1:123456789012:function:f"}]}`, empty)
		if (code == "") != awaited {
			t.Errorf("awaited %t: got the code %q", awaited, code)
		}
	}
}

func TestFunctionRefusesInvocationsWhileItIsPending(t *testing.T) {
	call := func(l *Layer, action, function string) string {
		c := Call{Service: "lambda", Action: action, Region: "us-east-1", Resource: function, Body: wire.Parse([]byte("{}"))}
		body, r := l.Serve(c, func() ([]byte, bool) { return []byte(`{"State": "Active"}`), true })
		if r != nil {
			return "refused"
		}
		return wire.Parse(body).Value("State")
	}
	for name, tt := range map[string]struct{ members, want string }{
		"in a VPC":      {`"VpcConfig": {"SubnetIds": ["s"]}`, "Pending refused Pending Active Active"},
		"from an image": {`"Code": {"ImageUri": "i"}`, "Pending refused Pending Active Active"},
		"from a zip":    {`"VpcConfig": {"SubnetIds": []}`, "Pending Active Active Active Active"},
	} {
		l := New(nil)
		send(l, `lambda CreateFunction {"FunctionName": "f", `+tt.members+`}`, empty)
		if call(l, "Invoke", "other") == "refused" {
			t.Errorf("%s: another function was refused", name)
		}
		var got []string
		for _, action := range []string{"GetFunction", "Invoke", "GetFunctionConfiguration", "GetFunction", "Invoke"} {
			got = append(got, call(l, action, "arn:aws:lambda:us-east-1:123456789012:function:f:live"))
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %q, want %s", name, got, tt.want)
		}
	}
}
