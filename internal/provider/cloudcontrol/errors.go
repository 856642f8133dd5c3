package cloudcontrol

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// A FailedError reports that a resource handler failed an operation. It implements smithy.APIError
// with the handler's code and message, which determine whether it is retried.
type FailedError struct {
	LogicalID, Type string
	Operation       types.Operation
	Code            types.HandlerErrorCode
	Message         string
	RequestToken    string
	Identifier      string // the resource that the handler had created, or ""
	// Remnant identifies the resource of a failed create that could not be cleaned up, or is "".
	Remnant string

	retained bool // the resource may exist, and its deletion policy forbids cleaning it up
	gone     bool // the resource of a failed create was deleted, or never existed
	// replayed means that an earlier run already sent the client token, so this may be a replay of
	// that run's failure. That run may have retried with further tokens, and this run learns their
	// results only by retrying too.
	replayed bool
}

var _ retry.HandlerError = (*FailedError)(nil)

func failure(r *provider.Request, e *types.ProgressEvent) *FailedError {
	return &FailedError{LogicalID: r.LogicalID, Type: r.Type, Operation: e.Operation, Code: e.ErrorCode, replayed: r.Resent,
		Message: aws.ToString(e.StatusMessage), RequestToken: aws.ToString(e.RequestToken), Identifier: aws.ToString(e.Identifier)}
}

// handlerDenied matches a 403 error that a handler received from a service.
var handlerDenied = regexp.MustCompile(`\(Service: ([\w ]+), Status Code: 403`)

func (e *FailedError) Error() string {
	message := e.Message
	if message == "" {
		message = string(e.Code)
	} else if !strings.Contains(message, string(e.Code)) {
		message += " (" + string(e.Code) + ")"
	}
	s := fmt.Sprintf("%s failed for %s: %s", e.Operation, e.LogicalID, message)
	if m := handlerDenied.FindStringSubmatch(message); m != nil && !strings.Contains(strings.ToLower(m[1]), "cloudcontrol") {
		s += fmt.Sprintf(" (the resource handler of %s was denied access by %s; the deploying role needs that permission too)", e.Type, m[1])
	}
	if e.Remnant != "" {
		s += fmt.Sprintf("; it left %s behind, which could not be deleted", e.Remnant)
	}
	if e.retained {
		s += fmt.Sprintf("; its DeletionPolicy retains %s: delete or import it before the next deploy", e.Identifier)
	}
	return s
}

// Left returns the identifier of the resource that a failed create may have left, or "".
func (e *FailedError) Left() string {
	if e.Code == types.HandlerErrorCodeAlreadyExists || e.Code == types.HandlerErrorCodeResourceConflict {
		return ""
	}
	return e.Identifier
}

// ErrorCode implements smithy.APIError, together with ErrorMessage and ErrorFault.
func (e *FailedError) ErrorCode() string             { return string(e.Code) }
func (e *FailedError) ErrorMessage() string          { return e.Message }
func (e *FailedError) ErrorFault() smithy.ErrorFault { return smithy.FaultUnknown }

// ResourceType implements [retry.HandlerError].
func (e *FailedError) ResourceType() string { return e.Type }

// LeftNothing implements [retry.HandlerError]. A create that did not stabilize has made a resource, even if
// it names none.
func (e *FailedError) LeftNothing() bool {
	madeNone := e.Identifier == "" && e.Code != types.HandlerErrorCodeNotStabilized
	return e.Operation == types.OperationCreate && (e.gone || madeNone)
}

// Terminal reports whether the operation must not be retried. That is the case for a create that
// left a resource behind, because a retry would fail or create a duplicate. It is also the case for
// a create or update that did not stabilize, unless AWS may only be replaying an earlier run's
// failure. Beside a new role, package retry still repeats such a create if it left nothing.
func (e *FailedError) Terminal() bool {
	return e.Remnant != "" || e.retained || (e.Code == types.HandlerErrorCodeNotStabilized && e.Operation != types.OperationDelete && !e.replayed)
}

// An OpenError reports that a wait was abandoned while the operation was in progress. Err is
// provider.ErrDraining, the context's error, or a polling error.
type OpenError struct {
	LogicalID, Type           string
	Operation                 types.Operation
	RequestToken, ClientToken string
	Identifier                string // "" when not known yet
	Err                       error
}

func (e *OpenError) Error() string {
	return fmt.Sprintf("%s of %s (%s) is still in progress in AWS: %v", strings.ToLower(string(e.Operation)), e.LogicalID, e.Type, e.Err)
}

func (e *OpenError) Unwrap() error { return e.Err }

// Terminal always forbids a retry, because the operation may still succeed.
func (e *OpenError) Terminal() bool { return true }

// A TimeoutError reports that a Cloud Control operation did not finish in time.
type TimeoutError struct {
	LogicalID, Type          string
	Operation                types.Operation
	RequestToken, Identifier string
	After                    time.Duration
	Status                   string // the handler's last message, if any
}

func (e *TimeoutError) Error() string {
	s := fmt.Sprintf("%s of %s (%s) timed out after %s", strings.ToLower(string(e.Operation)), e.LogicalID, e.Type, e.After)
	if e.Status != "" {
		s += "; last status: " + e.Status
	}
	if e.Identifier != "" {
		s += "; check " + e.Identifier
	}
	return s
}

// Terminal always forbids a retry, because the operation may have taken effect.
func (e *TimeoutError) Terminal() bool { return true }

// A CancelledError reports a cancelled operation, which may have been partly or fully applied.
type CancelledError struct {
	LogicalID, Type string
	Identifier      string // the resource that may exist; "" if unknown
}

func (e *CancelledError) Error() string {
	s := fmt.Sprintf("the Cloud Control request for %s (%s) was cancelled", e.LogicalID, e.Type)
	if e.Identifier != "" {
		s += "; check " + e.Identifier
	}
	return s
}

// An UnsupportedTypeError reports a type that neither the SDK providers nor Cloud Control support.
type UnsupportedTypeError struct {
	LogicalID, Type string
	Err             error
}

func (e *UnsupportedTypeError) Error() string {
	return fmt.Sprintf("%s: type %s has no SDK provider here, and Cloud Control does not support it: %v", e.LogicalID, e.Type, e.Err)
}

func (e *UnsupportedTypeError) Unwrap() error { return e.Err }

func unsupported(r *provider.Request, err error) error {
	if provider.HasCode(err, "UnsupportedActionException", "TypeNotFoundException") {
		return &UnsupportedTypeError{LogicalID: r.LogicalID, Type: r.Type, Err: err}
	}
	return err
}

// RemnantOf returns the identifier of the resource that a failed create left and that could not be
// deleted, or "" if err reports none.
func RemnantOf(err error) string {
	if f, ok := errors.AsType[*FailedError](err); ok {
		return f.Remnant
	}
	return ""
}

// hasHandlerCode reports whether a handler failed with the given code.
func hasHandlerCode(err error, code types.HandlerErrorCode) bool {
	f, ok := errors.AsType[*FailedError](err)
	return ok && f.Code == code
}

// isPatchMismatch reports whether a patch may have failed because the resource has drifted from
// state.
func isPatchMismatch(err error) bool {
	if hasHandlerCode(err, types.HandlerErrorCodeNotUpdatable) || provider.HasCode(err, "NotUpdatableException") {
		return true
	}
	if !hasHandlerCode(err, types.HandlerErrorCodeInvalidRequest) && !provider.HasCode(err, "InvalidRequestException", "ValidationException") {
		return false
	}
	text := strings.ToLower(err.Error())
	return strings.Contains(text, "patch") || strings.Contains(text, "path")
}

func verb(e *types.ProgressEvent) string { return strings.ToLower(string(e.Operation)) }
