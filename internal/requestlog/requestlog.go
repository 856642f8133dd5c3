// Package requestlog describes AWS requests for the verbose log.
//
// Users paste that log into public issues. A line therefore has only names that AWS or the template's
// structure defines: never a value, a key that users choose, or an error message.
package requestlog

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
)

type resource struct{ stack, logicalID, typ string }

// For returns a context whose requests are logged as those of a resource.
func For(ctx context.Context, stack, logicalID, typ string) context.Context {
	return context.WithValue(ctx, resource{}, resource{stack, logicalID, typ})
}

// Resource returns the stack and logical ID that were passed to For, or "".
func Resource(ctx context.Context) (stack, logicalID string) {
	r, _ := ctx.Value(resource{}).(resource)
	return r.stack, r.logicalID
}

// To returns an SDK option that passes a line for each finished request to log.
func To(log func(line string)) func(*middleware.Stack) error {
	trace := func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		start := time.Now()
		out, metadata, err := next.HandleInitialize(ctx, in)
		line := fmt.Sprintf("%s.%s %s in %s", awsmiddleware.GetServiceID(ctx), awsmiddleware.GetOperationName(ctx), outcome(err), time.Since(start).Round(time.Millisecond))
		if r, ok := ctx.Value(resource{}).(resource); ok {
			line = fmt.Sprintf("%s: %s (%s) %s", r.stack, r.logicalID, r.typ, line)
		}
		line += retried(metadata)
		if status, ok := out.Result.(*cloudcontrol.GetResourceRequestStatusOutput); ok && status.ProgressEvent != nil && status.ProgressEvent.ErrorCode != "" {
			line += "; the handler returned " + string(status.ProgressEvent.ErrorCode)
		}
		if id := requestID(metadata, err); id != "" {
			line += "; request ID " + id
		}
		if names := members(in.Parameters); names != nil {
			line += "; sent " + strings.Join(names, ", ")
		}
		log(line)
		return out, metadata, err
	}
	return func(stack *middleware.Stack) error {
		return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("TraceRequests", trace), middleware.After)
	}
}

// retried lists the attempts that the SDK itself repeated.
func retried(metadata middleware.Metadata) (text string) {
	attempts, _ := retry.GetAttemptResults(metadata)
	for i, attempt := range attempts.Results[:max(len(attempts.Results)-1, 0)] {
		text += fmt.Sprintf("; attempt %d %s", i+1, outcome(attempt.Err))
	}
	return text
}

var absent = regexp.MustCompile(`NotFound|NoSuch|NonExistent|DoesNotExist`)

func outcome(err error) string {
	api, answered := errors.AsType[smithy.APIError](err)
	response, _ := errors.AsType[*awshttp.ResponseError](err)
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, context.Canceled):
		return "cancelled"
	case !answered:
		return "failed (no valid response)"
	case response != nil && response.HTTPStatusCode() == http.StatusNotModified:
		return "not modified"
	// CloudFormation has no error code for a missing stack.
	case absent.MatchString(api.ErrorCode()), api.ErrorCode() == "ValidationError" && strings.HasSuffix(api.ErrorMessage(), "does not exist"):
		return "found nothing (" + api.ErrorCode() + ")"
	}
	return "failed (" + api.ErrorCode() + ")"
}

func requestID(metadata middleware.Metadata, err error) string {
	if response, ok := errors.AsType[*awshttp.ResponseError](err); ok {
		return response.RequestID
	}
	id, _ := awsmiddleware.GetRequestIDMetadata(metadata)
	return id
}
