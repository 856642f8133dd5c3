package customresource

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// An answer is a handler's parsed response.
type answer struct {
	physicalID string
	data       *value.Object
	noEcho     bool
}

// parse extracts the fields of a handler's response, and warns about those with the wrong type.
func parse(r *provider.Request, o *value.Object) *answer {
	a := &answer{data: o.Object("Data")}
	if a.data == nil {
		a.data = value.NewObject()
		warnWrongType(r, o, "Data", "an object")
	}
	var isText bool
	if a.physicalID, isText = value.Text(o.Value("PhysicalResourceId")); !isText {
		warnWrongType(r, o, "PhysicalResourceId", "a string")
	}
	echo, _ := value.Text(o.Value("NoEcho"))
	a.noEcho = strings.EqualFold(echo, "true")
	return a
}

func warnWrongType(r *provider.Request, o *value.Object, name, want string) {
	if v := o.Value(name); v != nil {
		notice(r, fmt.Sprintf("%s (%s): %s in its handler's response is ignored: it is %s, not %s", r.LogicalID, r.Type, name, value.Kind(v), want))
	}
}

// read converts a handler's response to its result, or to a *FailedError. It rejects a response
// whose IDs belong to another request. If requestID is "", the RequestId field is not checked.
func read(r *provider.Request, requestID string, o *value.Object) (*answer, error) {
	for _, c := range []struct{ name, want string }{
		{"RequestId", requestID}, {"LogicalResourceId", r.LogicalID}, {"StackId", r.Stack.ID},
	} {
		if got, ok := o.Get(c.name); ok && c.want != "" && got != c.want {
			return nil, fmt.Errorf("%s (%s): its handler responded to another request: %s does not match", r.LogicalID, r.Type, c.name)
		}
	}
	a := parse(r, o)
	if o.String("Status") == "SUCCESS" {
		return a, nil
	}
	return nil, &FailedError{LogicalID: r.LogicalID, Type: r.Type, Reason: cmp.Or(maskSignature(o.String("Reason")), "Unknown reason"), PhysicalID: a.physicalID}
}

var signature = regexp.MustCompile(`(?i)(X-Amz-(?:Signature|Security-Token|Credential)=)[\w%/+=.~-]+`)

// maskSignature masks the ResponseURL signature in handler output. Many handlers log that URL,
// which would let anyone who reads the log write to the state bucket.
func maskSignature(output string) string { return signature.ReplaceAllString(output, "${1}***") }

const checkLogAdvice = "check the handler's log in CloudWatch, fix the handler or the resource's properties, and rerun the command"

// Remedy returns advice on fixing the error.
func (*FailedError) Remedy() string { return checkLogAdvice }

// Remedy returns advice on fixing the error.
func (*FunctionError) Remedy() string { return checkLogAdvice }

// A FailedError reports that a handler responded with FAILED.
type FailedError struct {
	LogicalID, Type string
	Request         string // Create, Update, Delete
	Reason          string
	PhysicalID      string // from the failed response
	// Denied is set if the failure looks like a temporary access denial. It is the phrase in the
	// reason or log that suggests this, such as "not authorized to perform". Spent is how often the
	// request was retried for such denials.
	Denied string
	Spent  int
	// Log is the end of the handler's log. It is omitted if Reason already reports an access
	// denial. A log can contain secrets, so error messages leave it out and name only the LogGroup.
	Log, LogGroup string

	inLog bool
}

func (e *FailedError) Error() string {
	s := fmt.Sprintf("%s of %s (%s) failed: its handler returned %q", e.Request, e.LogicalID, e.Type, e.Reason)
	if e.Spent > 0 {
		where := "its reason"
		if e.inLog {
			where = "its log"
		}
		s += fmt.Sprintf("; invoked again %d times because of %q in %s", e.Spent, e.Denied, where)
	}
	return withLogGroup(s, e.LogGroup)
}

// A FunctionError reports that a handler crashed.
type FunctionError struct {
	LogicalID, Type string
	Kind            string // Handled or Unhandled
	Payload         string
	Log, LogGroup   string
}

func (e *FunctionError) Error() string {
	s := fmt.Sprintf("the handler of %s (%s) failed (%s): %s", e.LogicalID, e.Type, e.Kind, e.Payload)
	return withLogGroup(s, e.LogGroup)
}

// A TimeoutError reports that a handler did not respond in time.
type TimeoutError struct {
	LogicalID, Type, Request string
	After                    time.Duration // the timeout; 0 if an earlier run set the deadline
	Unusable                 string        // why the uploaded response is invalid, if there is one
	Log, LogGroup            string
}

func (e *TimeoutError) Error() string {
	s := fmt.Sprintf("%s of %s (%s): its handler did not respond", e.Request, e.LogicalID, e.Type)
	if e.After > 0 {
		s += fmt.Sprintf(" within %s", e.After)
	}
	if e.Unusable != "" {
		s += "; it uploaded an invalid response: " + e.Unusable
	}
	return withLogGroup(s, e.LogGroup)
}

// An OpenError reports that the wait for a custom resource handler's response was abandoned. The S3
// object that receives the response still exists. Err is provider.ErrDraining, the context's error,
// a read error, or the error of the [Encrypter].
type OpenError struct {
	Sent
	LogicalID, Type, Request string
	Responded                bool // the response has arrived, but could not be encrypted
	Err                      error
	Log, LogGroup            string // the handler's log tail and log group; set if the operation timed out
}

func (e *OpenError) Error() string {
	if e.Responded {
		return fmt.Sprintf("%s of %s (%s): its handler has responded, but the response cannot be saved yet: %v", e.Request, e.LogicalID, e.Type, e.Err)
	}
	return withLogGroup(fmt.Sprintf("%s of %s (%s): its handler has not responded yet: %v", e.Request, e.LogicalID, e.Type, e.Err), e.LogGroup)
}

func (e *OpenError) Unwrap() error { return e.Err }
