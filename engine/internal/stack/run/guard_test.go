package run_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

func response(status int, code string) error {
	return &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}},
		Err:      &smithy.GenericAPIError{Code: code},
	}}
}

func TestGuardStopsOnlyForWhatARerunOrAPermissionCures(t *testing.T) {
	type stops struct{ required, optional bool }
	outage, denial, incurable := stops{true, true}, stops{required: true}, stops{}
	for name, c := range map[string]struct {
		err  error
		want stops
	}{
		"throttling":           {response(400, "Throttling"), outage},
		"a server error":       {response(503, "ServiceUnavailable"), outage},
		"no connection":        {&net.OpError{Op: "dial", Err: errors.New("refused")}, outage},
		"a timeout":            {context.DeadlineExceeded, outage},
		"S3 is throttled":      {&state.RequestError{Err: response(503, "SlowDown")}, outage},
		"a denial":             {response(400, "AccessDeniedException"), denial},
		"denied state":         {&state.AccessError{Err: response(403, "AccessDenied")}, denial},
		"malformed state":      {&state.MalformedError{}, incurable},
		"a later schema":       {&state.VersionError{}, incurable},
		"an unreadable type":   {response(400, "UnsupportedActionException"), incurable},
		"an unimplemented API": {response(501, "NotImplemented"), incurable},
		"an unconfirmed email": {errors.New("SNS does not return its ID until the subscription is confirmed"), incurable},
	} {
		for guard, want := range map[run.Guard]bool{run.Required: c.want.required, run.Optional: c.want.optional, run.Advisory: false} {
			var warning string
			err := guard.Unchecked(func(format string, args ...any) { warning = fmt.Sprintf(format, args...) }, "whether it exists", c.err)
			if stopped, warned := err != nil, warning != ""; stopped != want || warned == want {
				t.Errorf("%s, guard %d: got %v and the warning %q; want it to stop: %t", name, guard, err, warning, want)
			}
			if !strings.Contains(fmt.Sprint(err, warning), "could not check whether it exists: ") {
				t.Errorf("%s, guard %d: %v %q does not say what was not checked", name, guard, err, warning)
			}
			if err != nil && run.Remedy(err) == "" {
				t.Errorf("%s, guard %d: %v has no remedy", name, guard, err)
			}
		}
	}
}

func TestGuardPassesOnSuccessAndCancellation(t *testing.T) {
	for _, want := range []error{nil, context.Canceled, run.ErrInterrupted} {
		if got := run.Advisory.Unchecked(t.Errorf, "whether it exists", want); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
