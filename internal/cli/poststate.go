package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cli/container"
	"github.com/org/cdkd-action/internal/stackname"
)

// Keys of the values saved for the post step. Each is saved before the action that it describes, in
// case the process is killed.
const (
	keptOwner       = "owner"       // lock owner
	keptContainer   = "container"   // ID of the step's container
	keptRun         = "run"         // run ID
	keptBucket      = "bucket"      // state bucket
	keptStacks      = "stacks"      // stacks whose locks were requested
	keptFinished    = "finished"    // results of the stacks that ended before any signal
	keptInterrupted = "interrupted" // time of the first signal, in Unix milliseconds
	keptReported    = "reported"    // the outcome was fully reported
	keptDeployment  = "deployment"  // GitHub deployment that has no final status yet
	keptStatus      = "status"      // final status that the deployment is to get
	keptEnded       = "ended"       // the step exited normally
)

// postStateWriter saves values for the post step. Outside a workflow it saves nothing.
type postStateWriter struct {
	surface *ci.Surface
	check   func(error)

	mu       sync.Mutex
	stacks   []engine.Locked
	finished []finishedStack
}

// A finishedStack is the part of a stack's result that the post step reports.
type finishedStack struct {
	engine.Locked
	Outcome             result.Outcome
	Counts              result.Counts
	Changed, RolledBack bool
}

func (m *postStateWriter) keep(name, value string) { m.check(m.surface.SaveState(name, value)) }

// begin saves the lock owner and container ID.
func (m *postStateWriter) begin(owner string) {
	m.keep(keptOwner, owner)
	m.keep(keptContainer, container.ID())
}

func (m *postStateWriter) ended() { m.keep(keptEnded, "true") }

// deploymentStatus saves the final status of the deployment, in case GitHub does not accept it.
func (m *postStateWriter) deploymentStatus(status github.DeploymentStatus) {
	text, err := json.Marshal(status)
	m.check(err)
	m.keep(keptStatus, string(text))
}

func (m *postStateWriter) interrupted(at time.Time) {
	m.keep(keptInterrupted, strconv.FormatInt(at.UnixMilli(), 10))
}

// observe saves the run ID, bucket, and locked and finished stacks from engine events.
func (m *postStateWriter) observe(ev engine.Event, e *engine.Engine) {
	switch ev.Kind {
	case engine.RunStarted:
		m.keep(keptRun, ev.RunID)
	case engine.StackFinished:
		if res := ev.Result; res.Outcome != result.Cancelled {
			m.mu.Lock()
			defer m.mu.Unlock()
			ref := engine.Locked{Ref: state.Ref{Stack: ev.Stack, Region: ev.Region}, Account: ev.Account}
			if !slices.Contains(m.stacks, ref) {
				return
			}
			m.finished = append(m.finished, finishedStack{ref, res.Outcome, res.Counts, res.Changed, res.RolledBack})
			text, err := json.Marshal(m.finished)
			m.check(err)
			m.keep(keptFinished, string(text))
		}
	case engine.LockRequested:
		m.mu.Lock()
		defer m.mu.Unlock()
		ref := engine.Locked{Ref: state.Ref{Stack: ev.Stack, Region: ev.Region}, Account: ev.Account}
		if slices.Contains(m.stacks, ref) {
			return
		}
		if ev.Account == "" && !slices.ContainsFunc(m.stacks, func(s engine.Locked) bool { return s.Account == "" }) {
			m.keep(keptBucket, e.StateBucket(""))
		}
		m.stacks = append(m.stacks, ref)
		text, err := json.Marshal(m.stacks)
		m.check(err)
		m.keep(keptStacks, string(text))
	}
}

// postState holds the saved values, as read by the post step.
type postState struct {
	owner, container, run, bucket string
	stacks                        []engine.Locked
	finished                      []finishedStack
	interrupted                   time.Time // zero if no interruption was saved
	reported, ended               bool
	deployment                    int64                    // 0 if none is in progress
	status                        *github.DeploymentStatus // nil if the step ended before it knew the deployment's final status
}

func readPostState(getenv func(string) string) (postState, error) {
	get := func(name string) string { return getenv("STATE_" + name) }
	m := postState{
		owner: get(keptOwner), container: get(keptContainer), run: get(keptRun), bucket: get(keptBucket),
		reported: get(keptReported) == "true", ended: get(keptEnded) == "true",
	}
	if ms, err := strconv.ParseInt(get(keptInterrupted), 10, 64); err == nil {
		m.interrupted = time.UnixMilli(ms)
	}
	m.deployment, _ = strconv.ParseInt(get(keptDeployment), 10, 64)
	var err error
	if stacks := get(keptStacks); stacks != "" {
		err = json.Unmarshal([]byte(stacks), &m.stacks)
	}
	if json.Unmarshal([]byte(get(keptFinished)), &m.finished) != nil {
		m.finished = nil // the locks must still be released
	}
	if json.Unmarshal([]byte(get(keptStatus)), &m.status) != nil {
		m.status = nil
	}
	// Validate the values: any process in the step can write the GITHUB_STATE file.
	switch {
	case !state.OwnerOf(m.owner, getenv):
		return postState{}, fmt.Errorf("%q is not a lock owner of this run; cleanup skipped", m.owner)
	case m.container != "" && !container.IsID(m.container):
		return postState{}, fmt.Errorf("%q is not a container ID; cleanup skipped", m.container)
	}
	return m, err
}

// resultOf returns the result of a stack's top-level stack, or nil if that had not finished.
func (m postState) resultOf(ref engine.Locked) *result.Stack {
	ref.Stack = stackname.Top(ref.Stack)
	for _, f := range slices.Backward(m.finished) {
		if f.Locked != ref {
			continue
		}
		st := &result.Stack{Name: ref.Stack, Region: ref.Region, Account: ref.Account, Outcome: f.Outcome, Counts: f.Counts, Changed: f.Changed, RolledBack: f.RolledBack}
		if f.Outcome.ExitCode() != 0 {
			st.Outcome, st.Message = result.Failed, "it had already ended with the outcome "+string(f.Outcome)+"; the step's log has the cause"
		}
		return st
	}
	return nil
}
