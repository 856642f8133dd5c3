package commands_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A resource added after the prompt is not deleted. An empty stack needs no confirmation.
func TestDestroyFailsIfAResourceIsAddedAfterThePrompt(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		shown, then []string
		asked       bool
		want        string // part of the error; "" if the destroy succeeds
	}{
		"nothing changed":                   {shown: []string{"A"}, then: []string{"A"}, asked: true},
		"resource removed meanwhile":        {shown: []string{"A", "B"}, then: []string{"A"}, asked: true},
		"resource added meanwhile":          {shown: []string{"A"}, then: []string{"A", "New"}, asked: true, want: "New is new"},
		"empty stack needs no confirmation": {},
	} {
		t.Run(name, func(t *testing.T) {
			e, aws := enginetest.NewEngine(t)
			aws.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord(tt.shown...))
			asked := false
			run, _ := e.StateDestroy(t.Context(), engine.RecordSelection{Stacks: []string{"Shop"}}, engine.DestroyOptions{
				ResourceTimeout: time.Minute,
				Consent: func(string, *plan.Plan) bool {
					asked = true
					aws.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord(tt.then...))
					return true
				},
			})
			if asked != tt.asked {
				t.Errorf("asked for confirmation: %t, want %t", asked, tt.asked)
			}
			_, left := aws.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
			switch message := run.Stacks[0].Message; {
			case tt.want == "" && (left || run.Outcome != result.Success):
				t.Errorf("outcome %s (%s), state exists: %t; want the state deleted: %v", run.Outcome, message, left, run.Stacks[0].Unaddressed)
			case tt.want != "" && (!left || run.Outcome != result.Failed || !strings.Contains(message, tt.want)):
				t.Errorf("outcome %s (%s), state exists: %t; want the destroy to fail with %q", run.Outcome, message, left, tt.want)
			}
			if _, locked := aws.S3.Object(enginetest.Bucket, enginetest.ShopKey+"lock.json"); locked {
				t.Error("the lock was not released")
			}
		})
	}
}

// Another run may lock or change the stack while the state orphan command waits for the user's
// confirmation.
func TestOrphanCommandFailsIfAnotherRunIntervenes(t *testing.T) {
	t.Parallel()
	const lock = `{"owner": "bob@laptop:1", "timestamp": 4000000000000, "expiresAt": 4000001800000, "operation": "deploy"}`
	for name, tt := range map[string]struct {
		meanwhile func(*sandbox.Sandbox)
		opt       engine.OrphanOptions
		refused   func(error) bool
	}{
		"locked": {
			func(aws *sandbox.Sandbox) {
				aws.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"lock.json", []byte(lock))
			}, engine.OrphanOptions{},
			func(err error) bool { return errors.As(err, new(*state.HeldError)) },
		},
		"deployed": {
			func(aws *sandbox.Sandbox) {
				aws.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord("A", "B"))
			}, engine.OrphanOptions{},
			func(err error) bool { return errors.As(err, new(*state.ConflictError)) },
		},
		"the resource was replaced": {
			func(aws *sandbox.Sandbox) {
				aws.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", []byte(strings.ReplaceAll(string(enginetest.ShopRecord("A")), "/shop/A", "/shop/A2")))
			},
			engine.OrphanOptions{Resources: []string{"A"}},
			func(err error) bool { return errors.As(err, new(*state.ConflictError)) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			e, aws := enginetest.NewEngine(t)
			aws.S3.PutObject(enginetest.Bucket, enginetest.ShopKey+"state.json", enginetest.ShopRecord("A"))
			tt.opt.Stacks = []string{"Shop"}
			tt.opt.Consent = func([]engine.Orphaned) bool { tt.meanwhile(aws); return true }
			done, err := e.StateOrphan(t.Context(), tt.opt)
			if !tt.refused(err) || len(done) > 0 {
				t.Errorf("orphaned %v, error %v; want a lock or conflict error and nothing orphaned", done, err)
			}
			if _, there := aws.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json"); !there {
				t.Error("the state file was deleted")
			}
		})
	}
}
