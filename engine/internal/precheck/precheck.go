// Package precheck predicts which planned changes AWS will reject.
//
// It looks only at changed resources and known values, and only reads, so a plan without
// changes costs no request. A false alarm is worse than a missing check: where the run itself
// may remove a cause, it stays quiet. A failed read is listed and fails nothing. The only
// finding that can refuse a change is a name that is certainly taken.
package precheck

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/internal/app"
	"github.com/org/cdkd-action/engine/internal/planner"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/routine"
)

// readTimeout limits the time that one check can add to a plan.
const readTimeout = 30 * time.Second

// A pass checks a top-level stack and its nested stacks.
type pass struct {
	env       *run.Env
	top       *planner.Plan
	stacks    *app.AccountStacks // may be nil
	upstream  []*plan.Plan       // with their nested stacks
	resources []*resource
	byType    map[string][]*resource

	reads     routine.Group
	mu        sync.Mutex
	findings  []finding
	unchecked map[string]string // the reason, by subject
}

type finding struct {
	of              *resource
	kind            result.RiskKind
	message, remedy string
	taken           error // set if the create must fail on its name
}

// Plan makes all checks for a diff or dry run, and adds the findings to the stack's result.
// upstream has the plans of the stacks that would be deployed first.
func Plan(ctx context.Context, p *planner.Plan, stacks *app.AccountStacks, upstream []*plan.Plan) {
	if !p.ChangesResources() {
		return
	}
	s := newPass(p)
	s.stacks, s.upstream = stacks, withNested(upstream)
	for _, r := range s.resources {
		if key, ok := r.newKey(); ok && !s.collides(r, key) {
			s.lookUp(ctx, r, key)
		}
		s.checkDelete(ctx, r)
		s.checkDefinition(ctx, r)
	}
	s.checkReferences(ctx)
	s.checkLimits()
	unchecked := s.finish()
	var risks []result.Risk
	for _, f := range s.findings {
		risks = append(risks, result.Risk{
			Kind: f.kind, Stack: f.of.location().Stack, LogicalID: f.of.LogicalID, Type: f.of.Type, Path: f.of.Path,
			Message: s.env.Mask(f.message), Remedy: s.env.Mask(s.env.Aim(f.remedy)),
		})
	}
	p.Stack().Report.Edit(func(res *result.Stack) { res.Risks, res.Unchecked = slices.Compact(risks), unchecked })
}

// Names makes the only check of a deploy: it refuses, or warns of, declared names that are taken.
func Names(ctx context.Context, p *planner.Plan) {
	if !p.ChangesResources() {
		return
	}
	s, report := newPass(p), p.Stack().Report
	for _, r := range s.resources {
		if key, ok := r.newKey(); ok && key.IsName && !s.collides(r, key) {
			s.lookUp(ctx, r, key)
		}
	}
	for _, text := range s.finish() {
		report.WarnOnce(text, "not checked: %s", text)
	}
	for _, f := range s.findings {
		if f.taken != nil && f.of.Refused == "" {
			report.Warn("%s (%s) is likely to fail: %s; behavior-version 3 stops before the first change", f.of.location(), f.of.Type, f.message)
		}
	}
}

func newPass(top *planner.Plan) *pass {
	s := &pass{env: top.Stack().Run.Env, top: top, byType: map[string][]*resource{}, unchecked: map[string]string{}}
	s.addResources(top, nil)
	return s
}

func withNested(plans []*plan.Plan) (all []*plan.Plan) {
	for _, p := range plans {
		all = append(append(all, p), withNested(p.Children)...)
	}
	return all
}

// read starts a check that calls the service of a type.
func (s *pass) read(ctx context.Context, what, typ string, check func(context.Context) error) {
	s.reads.Go(func() {
		slots := s.env.LookupSlots(typ)
		if slots.Acquire(ctx, 1) != nil {
			return
		}
		defer slots.Release(1)
		limited, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		if err := check(limited); err != nil && ctx.Err() == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.unchecked[what+" "+typ] = reason(err)
		}
	})
}

// reason describes a failed read in the same words for every resource.
func reason(err error) string {
	call, outcome := "the read", " failed"
	if operation, ok := errors.AsType[*smithy.OperationError](err); ok {
		call = operation.Operation()
	}
	if api, ok := errors.AsType[smithy.APIError](err); provider.AccessDenied(err) {
		outcome = " was denied"
	} else if ok {
		outcome += " with " + api.ErrorCode()
	}
	return call + outcome
}

func (s *pass) add(f finding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.findings = append(s.findings, f)
}

func (s *pass) likelyToFail(r *resource, message, remedy string) {
	s.add(finding{of: r, kind: result.LikelyToFail, message: message, remedy: remedy})
}

// finish waits for the reads, sorts the findings and applies the refusals. It returns the checks that failed.
func (s *pass) finish() (unchecked []string) {
	s.reads.Wait()
	slices.SortFunc(s.findings, func(a, b finding) int { return cmp.Or(a.of.order-b.of.order, cmp.Compare(a.message, b.message)) })
	for _, f := range s.findings {
		if f.taken != nil && s.top.Stack().Target.Features.RejectTakenNames {
			f.of.plan.Refuse(f.of.Change, "the name is taken", f.taken)
		}
	}
	for _, subject := range run.SortedKeys(s.unchecked) {
		unchecked = append(unchecked, subject+" ("+s.unchecked[subject]+")")
	}
	return unchecked
}
