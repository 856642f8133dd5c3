package sim

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine/state"
)

const stateKey = state.DefaultPrefix + "/" + stackName + "/" + region + "/" + stateFile

// A stackLife describes the state file of stack App after the last command.
type stackLife struct {
	exists bool
	// established means that an undisturbed deploy created the file and succeeded, and that no destroy has begun since.
	established bool
}

// checkStateFile checks that no command makes a state file look lost.
func (w *world) checkStateFile(p *process) {
	existed := w.life.exists
	_, w.life.exists = w.cloud.s3.Object(bucketName, stateKey)
	switch {
	case !w.life.exists, p.command == "destroy":
		w.life.established = false
	case !existed:
		w.life.established = p.faultedCall == nil && p.deployed(stackName)
	}
	if !w.life.exists && w.stateLooksLost() {
		w.violate(stateNotLost, nil, "the state file counts as missing after a %s", p.command)
	}
}

// loseState deletes the state file by hand, checks that this is noticed, and restores the file.
func (w *world) loseState() {
	saved, _ := w.cloud.s3.Object(bucketName, stateKey)
	if !w.life.established {
		return
	}
	w.counts["state files deleted by hand"]++
	if _, err := s3.NewFromConfig(w.direct().config()).DeleteObject(w.t.Context(), &s3.DeleteObjectInput{Bucket: new(bucketName), Key: new(stateKey)}); err != nil {
		w.t.Fatal(err)
	}
	if !w.stateLooksLost() {
		w.violate(stateUnnoticed, nil, "a deleted state file does not count as missing")
	}
	w.cloud.s3.PutObject(bucketName, stateKey, saved.Body)
}

// stateLooksLost asks the question on which the CLI refuses a stack.
func (w *world) stateLooksLost() bool {
	ctx := w.t.Context()
	store, err := state.Open(ctx, w.direct().config(), state.Options{Bucket: bucketName, Prefix: state.DefaultPrefix, Region: region})
	if err != nil {
		w.t.Fatal(err)
	}
	stack := store.Stack(stackName, region)
	present, err := stack.Presence(ctx)
	if err != nil {
		w.t.Fatal(err)
	}
	lost, err := stack.Missing(ctx, present, state.Deployments{})
	if err != nil {
		w.t.Fatal(err)
	}
	return lost != nil
}

// direct sends calls without latency, faults or checks.
func (w *world) direct() transport {
	return func(_ context.Context, c call) (any, error) { return c.apply(w.cloud) }
}
