package enginetest

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// Object returns an object of the state bucket, or "".
func (s *Stack) Object(key string) string {
	o, ok := s.S3.Object(Bucket, key)
	if !ok {
		return ""
	}
	return string(o.Body)
}

// Member returns a JSON member of an object in the state bucket.
func (s *Stack) Member(key, name string) string {
	s.T.Helper()
	o, err := value.ParseObject([]byte(s.Object(key)))
	if err != nil {
		s.T.Fatalf("%s: %v", key, err)
	}
	return o.String(name)
}

// SavedState reads the stack's state.
func (s *Stack) SavedState() *state.Record {
	return Must(state.ParseRecord("state.json", []byte(s.Object(SlowKey+"state.json"))))
}

// DowngradeState rewrites the stack's state as schema version 8, which has no list of export names.
func (s *Stack) DowngradeState() {
	o := Must(value.ParseObject([]byte(s.Object(SlowKey + "state.json"))))
	o.Set("version", value.Int(8))
	o.Delete("exportNames")
	s.S3.PutObject(Bucket, SlowKey+"state.json", Must(value.MarshalIndent(o)))
}

// IDOf returns a resource's stored physical id.
func (s *Stack) IDOf(logicalID string) *string {
	return &Must(state.ParseRecord("state.json", []byte(s.Object(SlowKey+"state.json")))).Row(logicalID).PhysicalID
}

// DeleteObjects deletes objects of the stack from the state bucket.
func (s *Stack) DeleteObjects(names ...string) {
	s.T.Helper()
	client := s3.NewFromConfig(s.Config())
	for _, n := range names {
		if _, err := client.DeleteObject(s.T.Context(), &s3.DeleteObjectInput{Bucket: aws.String(Bucket), Key: aws.String(SlowKey + n)}); err != nil {
			s.T.Fatal(err)
		}
	}
}

// AgePending backdates the pending operations.
func (s *Stack) AgePending(d time.Duration) {
	s.T.Helper()
	times := regexp.MustCompile(`"(startedAt|writtenAt|sealedAt|firstSentAt|abandonedAt)": \d+`)
	for _, key := range []string{SlowPending, SlowKey + "create-tokens.json"} {
		body := times.ReplaceAllStringFunc(s.Object(key), func(m string) string {
			name, text, _ := strings.Cut(m, ": ")
			ms, err := strconv.ParseInt(text, 10, 64)
			if err != nil {
				s.T.Fatal(err)
			}
			return name + ": " + strconv.FormatInt(ms-d.Milliseconds(), 10)
		})
		s.S3.PutObject(Bucket, key, []byte(body))
	}
}

// CountRequests counts the requests with an action.
func (s *Stack) CountRequests(action string) (n int) {
	for _, r := range s.Log() {
		if r.Action == action {
			n++
		}
	}
	return n
}

// Want checks a result's outcome.
func (s *Stack) Want(st *result.Stack, outcome result.Outcome) {
	s.T.Helper()
	if st.Outcome != outcome {
		s.T.Fatalf("outcome %s (%s %v %v), want %s\n%s", st.Outcome, st.Message, st.Failures, st.Unaddressed, outcome, s.Output.String())
	}
}

// WantOnce checks that each action was sent once over all runs.
func (s *Stack) WantOnce(actions ...string) {
	s.T.Helper()
	for _, a := range actions {
		if n := s.CountRequests(a); n != 1 {
			s.T.Errorf("%s was sent %d times, want once\n%s", a, n, s.Output.String())
		}
	}
}

// WantSettled fails if a pending operation or a handler's response remains.
func (s *Stack) WantSettled() {
	s.T.Helper()
	if body := s.Object(SlowPending); body != "" {
		s.T.Errorf("want no pending operations:\n%s\n%s", body, s.Output.String())
	}
	for _, o := range s.S3.Objects(Bucket) {
		if strings.HasPrefix(o.Key, "custom-resource-responses/") {
			s.T.Errorf("%s was not removed", o.Key)
		}
	}
}
