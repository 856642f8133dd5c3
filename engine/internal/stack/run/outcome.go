package run

import (
	"cmp"
	"errors"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/guide"
)

// Classify returns the outcome that an error gives a run.
func (e *Env) Classify(err error) (result.Outcome, result.Reason) { return e.catalog.Classify(err) }

// Page returns the guide page for an error, or "".
func (e *Env) Page(err error) guide.Page { return e.catalog.Page(err) }

// PageURL returns the URL of the guide page for an error, or "".
func (e *Env) PageURL(err error) string { return e.Page(err).URL(e.Config.Version) }

// NewResult returns an empty result for a stack in this account.
func (e *Env) NewResult(s StackName) *result.Stack {
	return &result.Stack{Name: s.Name, Region: s.Region, Account: e.label, DisplayName: s.DisplayName, Environment: s.Environment}
}

// FailStack records the error that ended work on a stack.
func (e *Env) FailStack(s *result.Stack, err error) {
	s.Outcome, s.Reason = e.Classify(err)
	s.Message, s.Outage = e.Mask(err.Error()), s.Outcome == result.Failed && isOutage(err)
	e.Explain(err)
	if Is[*ResourcesError](err) && len(s.Failures) > 0 {
		s.Message = "" // the failures are listed individually
	}
	if len(s.Failures) == 0 {
		s.Remedy, s.Page, s.Kind = Remedy(err), e.PageURL(err), e.Page(err)
	}
	if held, ok := errors.AsType[*state.HeldError](err); ok {
		s.Lock = &result.Lock{
			Owner: held.Owner, Operation: held.Operation, Stack: held.Stack, Region: held.Region,
			RunURL: e.RunURL(held.Owner),
		}
		ordinary := held.Owner != "" && held.Refused == "" && !held.ExpiresAt.IsZero()
		s.Lock.CoversMessage = ordinary && err.Error() == held.Error()
		if !held.ExpiresAt.IsZero() {
			s.Lock.ExpiresAt = held.ExpiresAt.UnixMilli()
		}
	}
}

// SetOutcomePage links a result to the help page on incomplete rollbacks or leftover resources, if
// either applies. An existing link to the page for a specific error is kept.
func (e *Env) SetOutcomePage(s *result.Stack) {
	var page guide.Page
	switch {
	case s.RollbackIncomplete:
		page = guide.RollbackIncomplete
	case s.Outcome == result.Partial:
		page = guide.LeftOver
	}
	s.Page = cmp.Or(s.Page, page.URL(e.Config.Version))
}

// EndRun sets the outcome of a run and returns the command's error. err is a
// failure of the run as a whole, before work on any stack.
func (e *Env) EndRun(res *result.Run, err error) error {
	res.Version = e.Config.Version
	if err == nil {
		if res.Outcome == "" {
			res.Outcome = result.NoChange
		}
		return nil
	}
	if errors.Is(err, ErrNotPlanned) {
		return err // each stack's result already has the cause of the error
	}
	if e.Config.Window.Interrupted() && Cancelled(err) {
		err = &InterruptedError{Moved: res.Moved()}
	}
	res.Outcome, res.Reason = e.Classify(err)
	res.Message, res.Remedy, res.Page = e.Mask(err.Error()), e.RunRemedy(err), e.PageURL(err)
	res.Kind = e.Page(err)
	res.Outage = res.Outcome == result.Failed && isOutage(err)
	return err
}
