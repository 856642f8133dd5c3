package run

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/awserror"
)

// Advice for the user that several packages attach to their errors.
const (
	RetryDeleteRemedy = "the next successful deploy or destroy retries the deletion"
	RetryLookupRemedy = "fix the lookup failure and rerun the command; `cdkd-action permissions` prints the required permissions"
)

type remedied interface {
	error
	Remedy() string
}

// Remedy returns the advice for an error, or "". A cancelled call has none,
// because the operation itself was not at fault.
func Remedy(err error) string {
	if errors.Is(err, context.Canceled) {
		return ""
	}
	if Is[*tls.CertificateVerificationError](err) {
		return "the server's certificate is not trusted; for a corporate CA, set SSL_CERT_FILE to a PEM file that includes it (on macOS, add it to the keychain). " +
			"AWS_CA_BUNDLE takes precedence for AWS, and does not apply to GitHub"
	}
	if source, ok := errors.AsType[*awserror.SourceError](err); ok {
		return source.Remedy()
	}
	if role, ok := errors.AsType[*RoleError](err); ok {
		return role.Remedy()
	}
	r, ok := errors.AsType[remedied](err)
	switch {
	case ok && !(Is[*state.RequestError](r) && CredentialsRefused(err)):
		return r.Remedy()
	case CredentialsRefused(err):
		return renewCredentials
	case Unreachable(err):
		return "AWS could not be reached: check the network and proxy settings, then rerun the command"
	}
	return cooldownRemedy(err)
}

// A RemedyError adds advice to an error, such as how to unblock a refused delete.
type RemedyError struct {
	Next string
	Err  error
	// Orphans is the logical ID of the resource that Next advises removing from state, if any.
	Orphans string
	// NeedsConsent is set if listing the resource in force-stateful-recreation lifts the error.
	NeedsConsent bool
}

func (e *RemedyError) Error() string { return e.Err.Error() }
func (e *RemedyError) Unwrap() error { return e.Err }

// Remedy returns the advice for the user.
func (e *RemedyError) Remedy() string { return e.Next }

// HistoryName returns the name under which the stack's event history stores this error's type. The
// name is part of the stored format, so it need not match the Go type.
func (*RemedyError) HistoryName() string { return "*engine.keptError" }

// Aim completes the commands that text suggests, by adding the flags for the run's app
// and for this account's role, state bucket and prefix.
func (e *Env) Aim(text string) string { return e.aimIn("", text) }

// aimIn is like [Env.Aim], and also adds a stack's region to suggested AWS CLI commands.
func (e *Env) aimIn(region, text string) string { return e.adviceInputs(region).Complete(text) }

func (e *Env) adviceInputs(region string) advice.Inputs {
	in := advice.Inputs{Flags: slices.Clip(e.Config.AppFlags), Repeated: e.Config.RepeatedFlags, Region: region, Mask: e.Mask}
	in.StackArgument, in.Account, in.StackRegion = e.Config.StackArgument, e.AccountID(), region
	bucket := e.Config.Bucket.Input
	switch {
	case e.Config.RoleARN == "":
	case e.Config.OmitRoleInAdvice: // the bucket then identifies the account
		bucket = cmp.Or(bucket, e.BucketChoice().Bucket)
	default:
		in.Flags = append(in.Flags, [2]string{"--role-arn", e.Config.RoleARN})
	}
	if bucket != "" {
		in.Flags = append(in.Flags, [2]string{"--state-bucket", bucket})
	}
	if e.Config.Prefix != state.DefaultPrefix {
		in.Flags = append(in.Flags, [2]string{"--state-prefix", e.Config.Prefix})
	}
	return in
}

// Printable masks text and completes the commands that it suggests. It masks before, because a flag
// added inside a secret would prevent the match, and after, because a flag may contain a secret.
func (e *Env) Printable(region, text string) string { return e.Mask(e.aimIn(region, e.Mask(text))) }

// RunRemedy returns the advice for a failure of the whole run. If the run has several accounts,
// suggested commands get no role or state bucket flags, because it is unknown which account failed.
func (e *Env) RunRemedy(err error) string {
	if len(e.Config.Others) > 0 {
		return advice.Inputs{Flags: e.Config.AppFlags, Repeated: e.Config.RepeatedFlags, Mask: e.Mask, StackArgument: e.Config.StackArgument}.Complete(Remedy(err))
	}
	return e.Aim(Remedy(err))
}

// AimAll adds the run's flags to the suggested commands in a result. See [Env.Aim].
func (e *Env) AimAll(s *result.Stack) {
	aim := func(text *string) { *text = e.aimIn(s.Region, *text) }
	aim(&s.Remedy)
	aim(&s.NextStep)
	for i := range s.Failures {
		aim(&s.Failures[i].Remedy)
		aim(&s.Failures[i].Orphan)
	}
	for i := range s.Unaddressed {
		aim(&s.Unaddressed[i].Reason)
		aim(&s.Unaddressed[i].Remedy)
	}
	for i := range s.Unawaited {
		aim(&s.Unawaited[i].Command)
	}
}
