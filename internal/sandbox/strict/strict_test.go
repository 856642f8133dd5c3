package strict

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// send passes a request, written as "service Action body", through l. It returns the error code if
// l rejects the request, or "".
func send(l *Layer, request string, respond func() string) string {
	parts := strings.SplitN(request, " ", 3)
	c := Call{Service: parts[0], Action: parts[1], Region: "us-east-1", Body: wire.Parse([]byte(parts[2])), Raw: []byte(parts[2])}
	if _, r := l.Serve(c, func() ([]byte, bool) { return []byte(respond()), true }); r != nil {
		return r.Code
	}
	return ""
}

func empty() string { return "{}" }

// The cases cover a resource that is not ready, an exceeded quota and a missing parameter.
func TestSandboxRejectsRequestsThatAWSWouldReject(t *testing.T) {
	type exchange struct{ request, response, want string }
	for name, exchanges := range map[string][]exchange{
		"a new role is rejected once, and a role with a longer name is not": {
			{request: `iam CreateRole {"RoleName": "a"}`, response: "<R><CreateRoleResult><Role><Arn>role/a</Arn></Role></CreateRoleResult></R>"},
			{request: `lambda CreateFunction {"FunctionName": "f", "Role": "role/ab"}`},
			{request: `lambda CreateFunction {"FunctionName": "g", "Role": "role/a"}`, want: "InvalidParameterValueException"},
			{request: `lambda CreateFunction {"FunctionName": "g", "Role": "role/a"}`},
		},
		"a busy table rejects only a client that does not wait": {
			{request: `dynamodb UpdateTable {"TableName": "t"}`},
			{request: `dynamodb DescribeTable {"TableName": "t"}`},
			{request: `dynamodb UpdateTable {"TableName": "t"}`},
			{request: `dynamodb UpdateTable {"TableName": "t"}`, want: "ResourceInUseException"},
		},
		"a sixth target fits only after another is removed": {
			{request: `events PutTargets {"Rule": "r", "Targets": [{"Id": "1"}, {"Id": "2"}, {"Id": "3"}, {"Id": "4"}, {"Id": "5"}]}`},
			{request: `events PutTargets {"Rule": "r", "Targets": [{"Id": "6"}]}`, want: "LimitExceededException"},
			{request: `events PutTargets {"Rule": "r", "Targets": [{"Id": "5"}]}`},
			{request: `events RemoveTargets {"Rule": "r", "Ids": ["1"]}`},
			{request: `events PutTargets {"Rule": "r", "Targets": [{"Id": "6"}]}`},
		},
		"only a replica service needs a task count": {
			{request: `ecs CreateService {}`, want: "InvalidParameterException"},
			{request: `ecs CreateService {"desiredCount": 0}`},
			{request: `ecs CreateService {"schedulingStrategy": "DAEMON"}`},
		},
	} {
		l := New(nil)
		for i, e := range exchanges {
			if got := send(l, e.request, func() string { return e.response }); got != e.want {
				t.Errorf("%s: request %d: got %q, want %q", name, i+1, got, e.want)
			}
		}
	}
}

func TestSettleEndsEventualConsistencyDelays(t *testing.T) {
	l := New(nil)
	send(l, `dynamodb CreateTable {"TableName": "t"}`, empty)
	l.Settle()
	if got := send(l, `dynamodb DescribeTable {"TableName": "t"}`, empty); got != "" {
		t.Errorf("got %s after Settle", got)
	}
}

func TestOverlappingWriteToTheSameResourceIsRejected(t *testing.T) {
	const write = `logs PutMetricFilter {"logGroupName": "a"}`
	l := New(nil)
	var same, other string
	send(l, write, func() string {
		same, other = send(l, write, empty), send(l, `logs PutMetricFilter {"logGroupName": "b"}`, empty)
		return ""
	})
	if later := send(l, write, empty); same != "OperationAbortedException" || other != "" || later != "" {
		t.Errorf("same group %q, other group %q, later %q; want only the first to be rejected", same, other, later)
	}
}
