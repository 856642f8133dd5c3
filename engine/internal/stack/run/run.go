package run

import (
	"time"

	"github.com/org/cdkd-action/engine/internal/stack/origins"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/graph"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

// Options are the settings of a command that apply to all its stacks. Unless
// noted, each has the meaning of the deploy option of the same name.
type Options struct {
	DryRun                  bool
	PlanOnly                bool // the command ends with the plan, so its role may be unable to read secrets
	Quiet                   bool // emit no events
	NoRollback              bool
	SkipAssets              bool
	SkipFinalSnapshot       bool
	RemoveProtection        bool // disable deletion protection before a delete
	DeclaredOrder           bool
	NoCloudFormationExports bool
	GiveUpExports           bool
	StrictGetAtt            bool
	Baselines               bool
	SkipUnreadRollouts      bool // warn and continue if reading the status of a rollout is denied

	Wait   provider.WaitMode
	Router provider.RouterOptions
	// Described holds descriptions of the resource types whose schemas are not embedded in the
	// binary, by region and then by type.
	Described map[string]map[string]provider.Description

	LockWait        time.Duration
	ResourceTimeout time.Duration
	TypeTimeouts    map[string]time.Duration

	Concurrency int
	// Share limits concurrency across stacks. If nil, Concurrency applies to each stack.
	Share *graph.Share
}

// A Run is one command in one account.
type Run struct {
	ID      string // "" for commands that write no history
	Env     *Env
	Store   *state.Store
	Options Options
	// CleanupOf is the ID of the deploy whose postponed deletes this run performs, if any.
	CleanupOf string
	// OriginSwitches stays empty unless the run waits for rollouts.
	OriginSwitches *origins.Switches

	sent *SentSecrets
}

// New returns a Run.
func New(env *Env, store *state.Store, id string, options Options) *Run {
	return &Run{ID: id, Env: env, Store: store, Options: options, OriginSwitches: &origins.Switches{}, sent: &SentSecrets{}}
}

// With returns a view of the same run with edited options.
func (r *Run) With(edit func(*Options)) *Run {
	view := *r
	edit(&view.Options)
	return &view
}

// NewToken returns a random, unguessable idempotency token. All retries of one create call use the
// same token.
func NewToken() string { return retry.Token(16) }
