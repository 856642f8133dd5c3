// Package retry classifies AWS errors and retries them with backoff. Delays between attempts belong
// here, not in the functions that call AWS.
//
// Tables map an error to a [Class], and each class has a [Schedule]. An unlisted error is
// retried only just after the run changed a role or a user of the resource.
// Patterns are matched only against text from AWS, never against the engine's own
// messages, which can contain names that the user chose. The schedules guarantee about 47 seconds
// of retries for a transient error, and a first retry within 250 ms for IAM propagation.
//
// [Do] retries a whole operation, with one count of attempts for all classes. [Step] retries one
// part of an operation only while it is throttled, with its own count. [Call.Do], [UntilVisible]
// and [WhileBlocked] retry one part for a limited time. Once any of these four gives up, the
// enclosing loops give up too, so that nested retries cannot multiply the delay.
package retry

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/smithy-go"
)

// A Class is a kind of failure.
type Class int

const (
	Final       Class = iota // not retryable
	Throttle                 // too many requests
	Server                   // HTTP 5xx
	Transient                // temporary, such as a dependency being deleted or a concurrent change
	Propagation              // an IAM role, policy or principal that has not propagated
	Cooldown                 // a recently deleted name that cannot be reused yet
	Collision                // a name in use; retried only with Policy.NameTaken
	// [Do] gives these classes to a refusal that no table lists.
	Early // it came just after the write of a role or policy; see Policy.RoleWritten
	Held  // it came just after a user of the resource changed; see Policy.Released
)

func (c Class) String() string {
	return [...]string{
		"final", "throttled", "server error", "transient", "IAM propagation", "name cooldown", "name taken",
		"a new role or policy may not have taken effect", "may still count as in use",
	}[c]
}

// Terminal marks an error as not retryable, regardless of its message.
func Terminal(err error) error {
	if err == nil {
		return nil
	}
	return &terminalError{err}
}

type terminalError struct{ error }

func (e *terminalError) Unwrap() error  { return e.error }
func (e *terminalError) Terminal() bool { return true }

func terminal(err error) bool {
	t, ok := errors.AsType[interface {
		error
		Terminal() bool
	}](err)
	return ok && t.Terminal()
}

// A Classifier assigns a Class to an error. The zero value suits creates and updates by an unknown
// caller.
type Classifier struct {
	// Deleting is set for a delete. A "does not exist" error is then not retried.
	Deleting bool
	// Unprotected is set if deletion protection was just disabled. A delete that AWS still rejects
	// as protected is then retried, because the change may not have propagated yet.
	Unprotected bool
	// Caller is the ARN of the identity that makes the calls, or "" if unknown. An error that
	// denies access to this identity is not retried, except for iam:PassRole on a new role (see
	// Made).
	Caller string
	// Made, if set, reports whether this run created a role. iam:PassRole for a new role can be
	// denied temporarily.
	Made func(roleARN string) bool
	// NewDependency, if set, reports whether the resource depends on a resource that this run
	// created. If so, "not found" errors are retried, because that dependency may not be visible
	// yet.
	NewDependency func() bool
	// NewRole, if set, reports whether this run created or changed a role or policy that the
	// resource depends on. If so, an unlisted error of a create or update that mentions a role is
	// retried as IAM propagation.
	NewRole func() bool
}

type classifierKey struct{}

// WithClassifier returns a context that tells an operation how its caller classifies errors.
func WithClassifier(ctx context.Context, c Classifier) context.Context {
	return context.WithValue(ctx, classifierKey{}, c)
}

// ClassifierOf returns the classifier that [WithClassifier] set, or the zero value.
func ClassifierOf(ctx context.Context) Classifier {
	c, _ := ctx.Value(classifierKey{}).(Classifier)
	return c
}

// Of returns the class of an error. Throttling takes precedence, then server errors, then the first
// recognized error in the chain.
func (c Classifier) Of(err error) Class {
	if terminal(err) {
		return Final
	}
	links := chain(err)
	for _, l := range links {
		if c.throttled(l) {
			return Throttle
		}
	}
	for _, l := range links {
		if l.status >= 500 && slices.Contains(serverStatuses, l.status) {
			return Server
		}
	}
	for _, l := range links {
		if class := c.byText(l); class != Final {
			return class
		}
	}
	return Final
}

func (c Classifier) throttled(l link) bool {
	if l.status == http.StatusServiceUnavailable {
		return false // a 503 belongs to class Server, whatever its error code
	}
	if l.code == "LimitExceededException" && l.status != http.StatusTooManyRequests {
		return rateLimitMessage.MatchString(l.message)
	}
	return l.status == http.StatusTooManyRequests || slices.Contains(throttleCodes, l.code) || strings.Contains(l.message, "Too Many Requests")
}

func (c Classifier) byText(l link) Class {
	if l.code == "" && l.message == "" {
		return Final
	}
	text := l.code + ": " + l.message
	has := func(pattern string) bool { return strings.Contains(text, pattern) }
	if r := rejectionOf(l); r != nil && r.class != Final {
		return r.class
	}
	if class, ok := handlerCodes[l.code]; ok && l.handler != "" {
		return class
	}
	switch {
	case containsAny(text, malformedPatterns), missingAWSPolicy.MatchString(text), c.ownDenial(l.message):
		return Final
	case slices.ContainsFunc(cooldownPatterns, has):
		return Cooldown
	case slices.ContainsFunc(propagationPatterns, has):
		return Propagation
	case slices.ContainsFunc(transientPatterns, has):
		return Transient
	case c.Deleting && inUseCodes.MatchString(l.code) && !containsAny(l.message, permanentBlocks):
		return Transient
	case c.Unprotected && (has("disableApiTermination") || has("disable deletion protection") || l.code == "OperationNotPermitted"):
		return Transient
	case !c.Deleting && c.mayBeEventualConsistency(text):
		return Transient
	case taken(text):
		return Collision
	case !c.Deleting && mentionsRole.MatchString(text) && c.NewRole != nil && c.NewRole():
		return Propagation
	}
	return Final
}

// mayBeEventualConsistency reports whether a "not found" error may be caused by eventual
// consistency, and is therefore worth retrying.
func (c Classifier) mayBeEventualConsistency(text string) bool {
	if strings.Contains(text, "NoSuchKey") { // S3 objects are strongly consistent
		return false
	}
	return strings.Contains(text, "does not exist") ||
		(containsAny(text, notFoundPatterns) && c.NewDependency != nil && c.NewDependency())
}

// CallerDenied reports whether AWS denied the caller's own identity.
func (c Classifier) CallerDenied(err error) bool {
	return slices.ContainsFunc(chain(err), func(l link) bool { return c.ownDenial(l.message) })
}

// ownDenial reports whether AWS denied access to the caller, which retrying cannot fix. It excludes
// iam:PassRole for a role that this run created.
func (c Classifier) ownDenial(message string) bool {
	if c.Caller == "" || !strings.Contains(message, "not authorized to perform") {
		return false
	}
	if strings.Contains(message, "BlockPublicPolicy") { // S3 names the caller, but the cause is a setting
		return false
	}
	denied, rest, _ := strings.Cut(message, "is not authorized to perform")
	if !strings.Contains(denied, c.Caller) {
		return false
	}
	if action, resource, ok := strings.Cut(rest, "on resource:"); ok && strings.Contains(action, "iam:PassRole") && c.Made != nil {
		if fields := strings.Fields(resource); len(fields) > 0 {
			return !c.Made(strings.Trim(fields[0], `".,`))
		}
	}
	return true
}

// MissingAWSPolicy reports whether a request named an AWS managed policy that does not exist.
func MissingAWSPolicy(err error) bool {
	return slices.ContainsFunc(chain(err), func(l link) bool { return missingAWSPolicy.MatchString(l.message) })
}

// NameTaken reports whether AWS rejected a create because the name is in use.
func NameTaken(err error) bool {
	return slices.ContainsFunc(chain(err), func(l link) bool {
		return l.code+l.message != "" && taken(l.code+": "+l.message)
	})
}

func taken(text string) bool {
	if strings.Contains(text, "AlreadyExists") {
		return true
	}
	for _, m := range alreadyExists.FindAllStringSubmatch(text, -1) {
		if !slices.Contains(notACollision, strings.ToLower(m[1])) {
			return true
		}
	}
	return false
}

// A link holds the AWS details of one error in a chain.
type link struct {
	code, message string
	status        int
	requestID     string
	call          Call   // the call that failed, as far as it is known
	handler       string // if a Cloud Control handler gave the code, its resource type
}

// cloudControl is the SDK's service ID of Cloud Control.
const cloudControl = "CloudControl"

// A HandlerError is the failure of a Cloud Control resource handler, with the handler's code and message.
type HandlerError interface {
	smithy.APIError
	// ResourceType returns the type whose handler failed.
	ResourceType() string
	// LeftNothing reports whether the operation was a create, and no resource remains of it.
	LeftNothing() bool
}

// chain returns the AWS details of err and its causes, outermost first. The SDK reports the HTTP
// status and the error code in separate errors.
func chain(err error) []link {
	var links []link
	var walk func(error, Call)
	walk = func(err error, call Call) {
		for err != nil {
			var l link
			if e, ok := err.(*smithy.OperationError); ok {
				call = Call{e.ServiceID, e.OperationName}
			}
			if e, ok := err.(smithy.APIError); ok {
				l.code, l.message = e.ErrorCode(), e.ErrorMessage()
			}
			if e, ok := err.(interface{ HTTPStatusCode() int }); ok {
				l.status = e.HTTPStatusCode()
			}
			if e, ok := err.(interface{ ServiceRequestID() string }); ok {
				l.requestID = e.ServiceRequestID()
			}
			if e, ok := err.(HandlerError); ok && l.code != "" {
				l.handler, call = e.ResourceType(), Call{Service: cloudControl}
			}
			if l != (link{}) {
				l.call = call
				links = append(links, l)
			}
			if many, ok := err.(interface{ Unwrap() []error }); ok {
				for _, e := range many.Unwrap() {
					walk(e, call)
				}
				return
			}
			err = errors.Unwrap(err)
		}
	}
	walk(err, Call{})
	// The SDK reports the HTTP status in an outer error and the code in the error that it wraps.
	// Copy the status inward, so that one link has both.
	for i := range links[:max(len(links)-1, 0)] {
		if links[i].code == "" && links[i+1].status == 0 {
			links[i+1].status = links[i].status
		}
	}
	return links
}
