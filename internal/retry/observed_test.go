package retry

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

var update = flag.Bool("update", false, "record the retry times")

// A handlerError is a Cloud Control handler's failure that left no resource behind.
type handlerError struct {
	smithy.GenericAPIError
	row observed.Refusal
}

func (e *handlerError) ResourceType() string { return e.row.Handler }
func (e *handlerError) LeftNothing() bool    { return e.row.Operation == "CreateResource" }
func (e *handlerError) Terminal() bool       { return e.Code == "NotStabilized" && !deletes(e.row) }

// errorOf returns a refusal as the SDK or package cloudcontrol reports it.
func errorOf(r observed.Refusal) error {
	if r.Handler != "" {
		return &handlerError{smithy.GenericAPIError{Code: r.Code, Message: r.Message}, r}
	}
	err, _ := errors.AsType[*smithy.OperationError](awsError(r.Code, r.Message, r.Status))
	err.ServiceID, err.OperationName = r.Service, r.Operation
	return err
}

func deletes(r observed.Refusal) bool {
	return strings.HasPrefix(r.Operation, "Delete") || strings.HasPrefix(r.Operation, "Remove")
}

func always() bool { return true }

// A retried describes the retries of a call that is always refused.
type retried struct {
	time   time.Duration
	reason string // of the first retry
}

// retriesOf sends a refusal through the loops that surround a call: the policy's, a delete's and the call's own.
func retriesOf(t *testing.T, r observed.Refusal, policy Policy) (got retried) {
	synctest.Test(t, func(t *testing.T) {
		task := Task{Retrying: func(line string) {
			if got.reason == "" {
				got.reason, _, _ = strings.Cut(strings.TrimPrefix(line, ": "), ", retry")
			}
		}}
		start := time.Now()
		err := Do(InSteps(t.Context(), task), policy, task, func(ctx context.Context) error {
			send := func(ctx context.Context) error {
				return Call{r.Service, r.Operation}.Do(ctx, func(context.Context) error { return errorOf(r) })
			}
			switch {
			case r.Handler != "":
				return errorOf(r)
			case deletes(r):
				return WhileBlocked(ctx, send)
			}
			return send(ctx)
		})
		if err == nil {
			t.Error("the error was lost")
		}
		got.time = time.Since(start)
		if exhausted(err) { // these loops have jitter
			got.time = got.time.Round(30 * time.Second)
		}
	})
	return got
}

// inDeploy returns the policy of a refused call in a deploy.
func inDeploy(r observed.Refusal, c Classifier) Policy {
	if deletes(r) {
		return ForDelete(c)
	}
	return ForCreate(c)
}

// justAfterChange returns the policy of a call that is first sent as the run writes the resource's role, or
// changes its user.
func justAfterChange(r observed.Refusal) Policy {
	p := inDeploy(r, Classifier{Caller: "arn:aws:sts::1:assumed-role/ci/run"})
	start := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC) // of synctest's clock
	p.RoleWritten = func(bool) time.Time { return start }
	p.Released = func() time.Time { return start }
	return p
}

// A "not found" error is retried only beside a new dependency, so a retried row has one and a returned row has none.
func TestEachObservedRefusalGetsItsTreatment(t *testing.T) {
	for _, r := range observed.All() {
		got := retriesOf(t, r, inDeploy(r, Classifier{NewDependency: always})).time
		ok := map[observed.Treatment]bool{
			observed.Returned:             retriesOf(t, r, inDeploy(r, Classifier{})).time == 0,
			observed.Retried:              got >= 30*time.Second,
			observed.Awaited:              got >= 20*time.Minute,
			observed.RetriedBesideNewRole: got == 0 && !deletes(r) && retriesOf(t, r, justAfterChange(r)).time >= 12*time.Second,
			observed.RetriedAfterUser:     got == 0 && deletes(r) && retriesOf(t, r, justAfterChange(r)).time >= 30*time.Second,
		}[r.Treatment]
		if !ok {
			t.Errorf("%+v: retried for %s", r, got)
		}
		if r.Source == "" {
			t.Errorf("%+v: no source", r)
		}
	}
}

func TestPermanentErrorWithTheCodeOfATemporaryOneIsNotRetried(t *testing.T) {
	for _, r := range observed.Terraform {
		if r.Message == "" || r.Treatment == observed.Returned {
			continue
		}
		r.Message = "The value is not allowed"
		if got := retriesOf(t, r, inDeploy(r, Classifier{NewDependency: always})).time; got > 0 {
			t.Errorf("%+v: retried for %s", r, got)
		}
	}
}

func TestEachRuleMatchesAnObservedRefusal(t *testing.T) {
	rows := observed.All()
	check := func(list string, rules []string, matches func(r observed.Refusal, rule string) bool) {
		for _, rule := range rules {
			if !slices.ContainsFunc(rows, func(r observed.Refusal) bool { return matches(r, rule) }) {
				t.Errorf("%s: %q matches no row of package observed", list, rule)
			}
		}
	}
	inText := func(r observed.Refusal, rule string) bool { return strings.Contains(r.Code+": "+r.Message, rule) }
	check("throttleCodes", throttleCodes, func(r observed.Refusal, rule string) bool { return r.Code == rule })
	check("transientPatterns", transientPatterns, inText)
	check("notFoundPatterns", notFoundPatterns, inText)
	check("malformedPatterns", malformedPatterns, inText)
	check("propagationPatterns", propagationPatterns, inText)
	check("cooldownPatterns", cooldownPatterns, inText)
	check("handlerCodes", slices.Collect(maps.Keys(handlerCodes)), func(r observed.Refusal, rule string) bool { return r.Handler != "" && r.Code == rule })
	inDelete := func(r observed.Refusal, rule string) bool { return deletes(r) && inText(r, rule) }
	check("blockedCodes", blockedCodes, inDelete)
	check("permanentBlocks", permanentBlocks, inDelete)

	decides := map[*rejection]bool{}
	for _, r := range rows {
		for _, l := range chain(errorOf(r)) {
			decides[rejectionOf(l)] = true
		}
	}
	for i, rule := range rejections {
		if !decides[&rejections[i]] {
			t.Errorf("rejections: %+v is the first match of no row of package observed", rule)
		}
	}
}

// These rules apply to every service. Do not change the digest: add a rule with a service to rejections.
func TestRulesWithoutAServiceAreFrozen(t *testing.T) {
	rules := fmt.Sprintf("%q %v", [][]string{throttleCodes, transientPatterns, notFoundPatterns, propagationPatterns, cooldownPatterns}, handlerCodes)
	for _, r := range rejections {
		if r.service == "" {
			rules += fmt.Sprintf(" %q %q", r.code, r.message)
		}
	}
	const want = "e9882740bda9fe86"
	if got := fmt.Sprintf("%.8x", sha256.Sum256([]byte(rules))); got != want {
		t.Errorf("the rules without a service have the digest %s, want %s", got, want)
	}
}

// The recording has the retries of a refusal alone, and beside a new role or in a destroy. A new row
// need not be recorded.
func TestRecordedRetryTimesAreUnchanged(t *testing.T) {
	const file = "testdata/times.txt"
	times := map[string]string{}
	for _, r := range observed.All() {
		other := ForCreate(Classifier{NewDependency: always, NewRole: always})
		if deletes(r) {
			other = ForDestroy(Classifier{})
		}
		key := fmt.Sprintf("%s %s %s: %.70s", r.Service, r.Operation, r.Code, r.Message)
		times[strings.TrimSpace(key)] = fmt.Sprint(retriesOf(t, r, inDeploy(r, Classifier{})), retriesOf(t, r, other))
	}
	if *update {
		var text strings.Builder
		for _, key := range slices.Sorted(maps.Keys(times)) {
			fmt.Fprintf(&text, "%s\t%s\n", key, times[key])
		}
		err := os.WriteFile(file, []byte(text.String()), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
	recorded, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(recorded)) {
		key, want, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if times[key] != want {
			t.Errorf("%s: got %q, want %q", key, times[key], want)
		}
	}
}

func (r retried) String() string {
	return "[" + strings.TrimSpace(fmt.Sprint(r.time, " ", r.reason)) + "]"
}
