package run

import (
	"context"
	"io"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/synth"
)

// Config configures an engine.
type Config struct {
	// AWS holds the credentials. Its region is the default for stacks that specify none, and may be
	// "" if every stack specifies a region.
	AWS aws.Config
	// ProjectRegion is the region of cdk.json, unless this run chose that region too. Commands that
	// read the app reject a stack in it that has state only in another region.
	ProjectRegion string
	// RoleARN is the role of the credentials, recorded in rollback journals; "" for none.
	RoleARN string
	// SessionName names the sessions of roles that the engine assumes; "" means cdkd-action.
	SessionName string
	// Others holds credentials for stacks in other accounts. Each account keeps
	// its state in its own default bucket.
	Others []Account

	Bucket state.Wanted // state bucket; zero selects the account's default
	// Prefix is the key prefix in the bucket, usually state.DefaultPrefix. Trailing slashes are
	// ignored, unless state already exists under the untrimmed prefix.
	Prefix string
	// CDKStorage publishes assets to the buckets and repositories that the CDK app names, even in
	// regions that have cdkd's own asset storage.
	CDKStorage bool

	// Owner uniquely identifies this process in locks.
	Owner string
	// NoOwnerTag omits the ownership tag from new resources. That tag lets a later run prove that a
	// resource came from one of the stack's own create calls.
	NoOwnerTag bool
	// RunsURL, if set, is the page of the repository's workflow runs:
	// https://github.com/OWNER/REPO/actions/runs.
	RunsURL string
	// Version is recorded in the event history. If it is a number such as 1.2.3 or cdkd-action/1.2.3,
	// links lead to the documentation of that release of cdkd-action, and otherwise to the main branch.
	Version string
	// Caller describes the command and who runs it, for the history.
	Caller Caller
	// CheckStack, if set, can reject a stack before a command works on it, for example because its
	// state file is missing. It may be called concurrently and several times for one stack. It is
	// called both under the stack's lock and, as for plans and reports, without it.
	CheckStack func(StackStatus) (warnings []error, refusal error)
	// OwnsFormer, if set, reports whether a stack that has left the app certainly was one of an environment. A
	// new stack of that environment then needs consent to start empty in its place. It may be called concurrently.
	// former.Declared describes the new stack. environment is "" if the assembly has none.
	OwnsFormer func(ctx context.Context, environment string, former StackStatus) bool
	// AppFlags are flag and value pairs that are added to the commands suggested in messages, if
	// those commands read the app. --profile is added to the other commands too. A command that needs
	// --context, --parameters or a masked value is described instead of printed.
	AppFlags [][2]string
	// RepeatedFlags has further pairs for the suggested commands that repeat or continue the run, by the
	// command's name. A flag that takes no separate value has an empty one.
	RepeatedFlags map[string][][2]string
	// StackArgument, if set, returns the argument by which a suggested command selects a stack, such as
	// prod/Api for Api. The account and region are "" if unknown.
	StackArgument func(name, account, region string) string
	// OmitRoleInAdvice keeps RoleARN out of suggested commands, because their readers cannot assume it.
	// The commands name the state bucket instead.
	OmitRoleInAdvice bool

	// Environ is the unfiltered environment for programs that build assets.
	Environ []string
	// Environment controls how Environ is filtered.
	Environment synth.EnvironmentOptions

	// HandlerRetries is the raw value of CDKD_CR_AUTHZ_MAX_RETRIES: how often a
	// custom resource handler is invoked again after it was denied access.
	HandlerRetries string
	// RecycleHandlers forces a cold start of a custom resource's Lambda function before retrying it
	// after an access-denied error.
	RecycleHandlers bool

	AssetPublishes int  // concurrent publishes; 0 means 8
	ImageBuilds    int  // concurrent builds; 0 means 4
	ImageCache     bool // reuse the layers of deployed images
	PrebuildAssets bool // a deploy finishes all builds before its first change
	// Children, if set, receives the output of programs that build assets.
	Children io.Writer

	// Window signals cancellation. If it is nil, only a command's context ends the command.
	Window Window
	// Observe, if set, receives events. It is called concurrently.
	Observe func(Event)
	// ContainerLogs enables ResourceLog events. They can contain unmasked secrets, so set it only
	// if the log is private.
	ContainerLogs bool
	// Secrets collects the plaintext secrets that the run encounters, for masking.
	Secrets *secret.Set
}

// An Account holds the credentials for an account other than that of Config.AWS.
type Account struct {
	ID      string
	AWS     aws.Config
	RoleARN string // the role of the credentials; "" for none
}

// A Window tells the engine about the phases of a graceful shutdown after a signal. signals.Window
// implements it.
type Window interface {
	// Draining closes when no new work may start and waits should end.
	Draining() <-chan struct{}
	// Interrupted reports whether Draining is closed.
	Interrupted() bool
	// Seal ends the draining phase of a shutdown, by declaring that no API call is in progress any
	// more.
	Seal()
	// Context returns the context for calls whose response must not be lost during a shutdown, such
	// as a create. Interruptible is for calls that are safe to abandon, such as reads. Cleanup is
	// for saving state and releasing locks.
	Context(context.Context) (context.Context, context.CancelFunc)
	Interruptible(context.Context) (context.Context, context.CancelFunc)
	Cleanup(time.Duration) (context.Context, context.CancelFunc)
}

// uninterrupted is the Window of a process that handles no signals.
type uninterrupted struct{}

func (uninterrupted) Draining() <-chan struct{} { return nil }
func (uninterrupted) Interrupted() bool         { return false }
func (uninterrupted) Seal()                     {}

func (uninterrupted) Context(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithCancel(ctx)
}

func (uninterrupted) Interruptible(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithCancel(ctx)
}

func (uninterrupted) Cleanup(timeout time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), timeout)
}

// CleanupTimeout limits each write to the state bucket at the end of a run. Saving the state file
// has its own, longer limit.
const CleanupTimeout = 15 * time.Second
