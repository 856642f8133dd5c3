package compat

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/sandbox"
)

const secretPrefix = "client-secret-"

// A handler serves the custom resources of the apps, and accepts every request. If a resource has a
// Generation, the response has a secret with that number, without NoEcho.
type handler struct {
	t      *testing.T
	mu     sync.Mutex
	events []string // the request type, the logical ID, and the property Given if there is one
}

// installHandler creates the function "handler", which a recording does not include.
func (a *account) installHandler() *handler {
	h := &handler{t: a.t}
	createHandler(a.t, a.Sandbox, h.respond)
	return h
}

func createHandler(t *testing.T, cloud *sandbox.Sandbox, run sandbox.Handler) {
	_, err := lambda.NewFromConfig(cloud.Config()).CreateFunction(t.Context(), &lambda.CreateFunctionInput{
		FunctionName: new("handler"), Role: new("arn:aws:iam::123456789012:role/handler"), Runtime: types.RuntimeNodejs22x,
		Handler: new("index.handler"), Code: &types.FunctionCode{ZipFile: []byte("zip")},
	})
	check(t, err)
	cloud.Handle("handler", run)
}

func (h *handler) respond(ctx context.Context, event map[string]any) (any, error) {
	properties, _ := event["ResourceProperties"].(map[string]any)
	summary := fmt.Sprint(event["RequestType"], " ", event["LogicalResourceId"])
	if given, ok := properties["Given"].(string); ok {
		summary += " " + given
	}
	h.mu.Lock()
	h.events = append(h.events, summary)
	h.mu.Unlock()

	data := map[string]string{}
	if generation, ok := properties["Generation"].(string); ok {
		data["Client.ClientSecret"] = secretPrefix + generation
	}
	return nil, sandbox.Respond(ctx, event, map[string]any{"Data": data})
}

// wantEvents checks the events since the last check, in alphabetical order.
func (h *handler) wantEvents(want ...string) {
	h.t.Helper()
	h.mu.Lock()
	defer h.mu.Unlock()
	slices.Sort(h.events)
	if diff := cmp.Diff(want, h.events); diff != "" {
		h.t.Errorf("events (-want +got):\n%s", diff)
	}
	h.events = nil
}
