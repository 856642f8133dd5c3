package lifecycle_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

var accessDenied = &smithy.GenericAPIError{Code: "AccessDeniedException", Message: "not authorized"}

// refuseWith returns the error with which AWS was observed to answer.
func refuseWith(r observed.Refusal) error {
	return &smithy.GenericAPIError{Code: r.Code, Message: r.Message}
}

func isCall[Input any](input any) bool {
	_, is := input.(*Input)
	return is
}

// withTimedNetwork is like withTimed, on an emulator that has VPCs. Its functions start at once.
func withTimedNetwork(t *testing.T, test func(*timedAccount)) {
	withScriptedOn(t, enginetest.WithMoto, func(s *scriptedAccount) {
		a := &timedAccount{scriptedAccount: s}
		s.transport = &http.Transport{DisableKeepAlives: true}
		s.answers = append(s.answers, a.record, a.unemulated)
		test(a)
	})
}

// script adds answers that take precedence over all others.
func (a *timedAccount) script(answer func(input any) any) {
	a.answers = append([]func(any) any{a.record, answer}, a.answers[1:]...)
}

func (a *timedAccount) tearDown(want result.Outcome) *result.Stack {
	a.t.Helper()
	a.sent = map[string][]time.Duration{}
	options := engine.DestroyOptions{Selection: a.options.Selection, ResourceTimeout: a.options.ResourceTimeout}
	run, err := a.engine().Destroy(a.t.Context(), options)
	if err != nil || run.Outcome != want {
		a.t.Fatalf("got %s, %v; want %s\n%s", run.Outcome, err, want, a.log(a.elapsed()))
	}
	return run.Stacks[0]
}

// waysToDelete has the commands that delete resources. Each creates them first, and keeps the staying ones if it can.
var waysToDelete = map[string]func(a *timedAccount, staying, leaving []string){
	"a destroy": func(a *timedAccount, staying, leaving []string) {
		a.release(result.Success, 0, append(leaving, staying...)...)
		a.tearDown(result.Success)
	},
	"a deploy": func(a *timedAccount, staying, leaving []string) {
		a.release(result.Success, 0, append(leaving, staying...)...)
		a.release(result.Success, 0, staying...)
	},
	"a rollback": func(a *timedAccount, staying, leaving []string) {
		a.release(result.Success, 0, staying...)
		a.release(result.Failed, 0, append(enginetest.ThenQueue(leaving...), staying...)...)
	},
}
