package retry

import (
	"errors"
	"fmt"
	"testing"
)

func TestErrorsAreClassifiedByCodeStatusAndMessage(t *testing.T) {
	me := Classifier{Caller: "arn:aws:sts::1:assumed-role/ci/run", Made: func(arn string) bool { return arn == "arn:aws:iam::1:role/mine" }}
	for _, c := range []struct {
		rule string
		c    Classifier
		err  error
		want Class
	}{
		{"throttle code", Classifier{}, awsError("RequestLimitExceeded", "", 400), Throttle},
		{"429 without a code we know", Classifier{}, awsError("Whatever", "", 429), Throttle},
		{"503 counts as a server error", Classifier{}, awsError("SlowDown2", "", 503), Server},
		{"501 is not transient", Classifier{}, awsError("NotImplemented", "", 501), Final},
		{"a quota is final", Classifier{}, awsError("LimitExceededException", "Maximum number of roles reached", 409), Final},
		{"a rate is not a quota", Classifier{}, awsError("LimitExceededException", "Too many concurrent table operations", 400), Throttle},
		{"the code counts, not only the message", Classifier{}, awsError("DependencyViolation", "resource has a dependent object", 400), Transient},
		{"another operation on the same resource", Classifier{}, awsError("ConcurrentOperationException", "There is already one", 400), Transient},
		{"an unpropagated role for a state machine's managed rule", Classifier{}, awsError("AccessDeniedException", "'r' is not authorized to create managed-rule.", 400), Propagation},
		{"does not exist: on create", Classifier{}, awsError("InvalidParameterValue", "The role does not exist", 400), Transient},
		{"does not exist: not code in S3", Classifier{}, awsError("InvalidParameterValueException", "Error occurred while GetObject. S3 Error Code: NoSuchKey. S3 Error Message: The specified key does not exist.", 400), Final},
		{"does not exist: not an AWS managed policy", Classifier{NewRole: func() bool { return true }}, awsError("NoSuchEntity", "Policy arn:aws-cn:iam::aws:policy/service-role/Typo does not exist or is not attachable.", 404), Final},
		{"does not exist: the account's policy", Classifier{}, awsError("NoSuchEntity", "Policy arn:aws:iam::123456789012:policy/New does not exist or is not attachable.", 404), Transient},
		{"does not exist: not on delete", Classifier{Deleting: true}, awsError("InvalidParameterValue", "The role does not exist", 400), Final},
		{"trust policy, of the function of a custom resource too", Classifier{}, awsError("InvalidParameterValueException", "The role defined for the function cannot be assumed by Lambda.", 400), Propagation},
		{"log destination", Classifier{}, awsError("AccessDeniedException", "The state machine IAM Role is not authorized to access the Log Destination", 400), Propagation},
		{"patterns are case-sensitive", Classifier{}, awsError("X", "Cannot Be Assumed", 400), Final},
		{"cooldown recognized by message", Classifier{}, awsError("X", "You must wait 60 seconds after deleting", 400), Cooldown},
		{"cooldown of a bucket", Classifier{}, awsError("OperationAborted", "A conflicting conditional operation is currently in progress", 409), Cooldown},
		{"the engine's own messages are not matched", Classifier{}, errors.New("stack cannot be assumed: does not exist"), Final},
		{"text that wraps an AWS error is not matched", Classifier{}, fmt.Errorf("role of cannot be assumed: %w", awsError("V", "no", 400)), Final},
		{"wrapped throttling takes precedence", Classifier{}, fmt.Errorf("%w: %w", awsError("X", "cannot be assumed", 400), awsError("Throttling", "", 400)), Throttle},
		{"a server error takes precedence over its message", Classifier{}, awsError("X", "cannot be assumed", 500), Server},
		{"throttling recognized by message", Classifier{Deleting: true}, awsError("X", "Too Many Requests", 400), Throttle},
		{"marked terminal", Classifier{}, fmt.Errorf("x: %w", Terminal(awsError("Throttling", "", 400))), Final},
		{"joined with another error", Classifier{}, errors.Join(errors.New("a"), awsError("Throttling", "", 400)), Throttle},
		{"a denial of the caller is final", me, awsError("AccessDenied", "User: arn:aws:sts::1:assumed-role/ci/run is not authorized to perform: sqs:CreateQueue on resource: arn:q", 403), Final},
		{"a denial of another principal is retried", me, awsError("AccessDenied", "arn:aws:sts::1:assumed-role/other/x is not authorized to perform: sqs:SendMessage", 403), Propagation},
		{"PassRole for a new role is retried", me, awsError("AccessDenied", "User: arn:aws:sts::1:assumed-role/ci/run is not authorized to perform: iam:PassRole on resource: arn:aws:iam::1:role/mine because", 403), Propagation},
		{"PassRole for another role is final", me, awsError("AccessDenied", "User: arn:aws:sts::1:assumed-role/ci/run is not authorized to perform: iam:PassRole on resource: arn:aws:iam::1:role/theirs", 403), Final},
		{"a taken name", Classifier{}, awsError("EntityAlreadyExists", "Role with name x already exists.", 409), Collision},
		{"must already exist is no collision", Classifier{}, awsError("V", "The bucket must already exist", 400), Final},
		{"the name already exists", Classifier{}, awsError("V", "a queue already exists with this name", 400), Collision},
	} {
		t.Run(c.rule, func(t *testing.T) {
			if got := c.c.Of(c.err); got != c.want {
				t.Errorf("%v: want %s, got %s", c.err, c.want, got)
			}
		})
	}
}
