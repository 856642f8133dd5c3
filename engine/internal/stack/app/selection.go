package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/model/stacktags"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/routine"
)

// A Selection names a cloud assembly and stacks in it.
type Selection struct {
	Assembly string // directory of the cloud assembly
	assembly.Selection

	// Strict and IgnoreErrors apply to the app's construct annotations. Strict fails on warnings as
	// well as errors. IgnoreErrors continues despite errors, unless Strict is set.
	Strict, IgnoreErrors bool

	OmittedParameters OmittedParameters
	Features          StackFeatures

	// FailedLookups is the [synth.Result.Failed] of the assembly, if known. It only improves errors.
	FailedLookups *synth.LookupError

	parsed *assembly.Assembly // see InParsed

	deploying           bool // see Deploying
	besideFailedLookups bool // see BesideFailedLookups
	anyLookupAccount    bool // see WithLookupsInAnyAccount
	destroying          bool // see Destroying
	asWritten           bool // see ForCloudFormation
	anyParameters       bool // see WithAnyParameters
	anyRegion           bool // see InAnyRegion
	applyingTags        bool // see ApplyingTags

	besideFailedAccounts bool // see BesideFailedAccounts
}

// ApplyingTags marks the selection of a command that deploys stack tags, or predicts such a deploy. It
// rejects invalid tags. Other commands accept them, so that such a stack can still be destroyed.
func ApplyingTags(s Selection) Selection {
	s.applyingTags = true
	return s
}

// InParsed returns a selection in an assembly that was already read. No command changes it, so several may share it.
func InParsed(s Selection, a *assembly.Assembly) Selection {
	s.Assembly, s.parsed = a.Dir, a
	return s
}

// InAnyRegion returns a selection that accepts stacks which lack a region. It is for commands that do not
// look for the deployed stacks.
func InAnyRegion(s Selection) Selection {
	s.anyRegion = true
	return s
}

// WithAnyParameters returns a selection that accepts parameters which no selected stack has.
func WithAnyParameters(s Selection) Selection {
	s.anyParameters = true
	return s
}

// ForCloudFormation returns a selection whose templates are read with [assembly.ReadAsWritten].
func ForCloudFormation(s Selection) Selection {
	s.asWritten = true
	return s
}

// StackFeatures overrides what a deploy takes from the app.
type StackFeatures struct {
	// Tags replace the stack tags of the assembly, which a deploy adds to every taggable resource.
	Tags map[string]string
	// IgnoreHelperScripts only warns of a plan that relies on cfn-init or cfn-signal, instead of
	// failing it.
	IgnoreHelperScripts bool
}

// A SynthError reports that the app did not produce a usable assembly.
type SynthError struct {
	What string
	Next string
	Err  error
}

func (e *SynthError) Error() string {
	if e.Err == nil {
		return e.What
	}
	return fmt.Sprintf("%s: %v", e.What, e.Err)
}

func (e *SynthError) Unwrap() error { return e.Err }

// Remedy suggests how to resolve the error.
func (e *SynthError) Remedy() string { return e.Next }

// Open selects stacks and concurrently opens the state bucket of each account.
func Open(ctx context.Context, env *run.Env, s Selection, parameters map[string]string) (*Stacks, error) {
	ctx, cancel := env.Config.Window.Interruptible(ctx)
	defer cancel()
	var wg routine.Group
	var storeErr error
	wg.Go(func() { _, storeErr = env.Store(ctx) })

	stacks, err := Select(env, s, parameters)
	if err != nil {
		cancel()
		wg.Wait()
		return nil, err
	}
	warnOfOtherRegion(env, stacks.targets)
	// Load providers and schemas while waiting for the bucket.
	env.Types()
	for _, t := range stacks.targets {
		for _, r := range t.Declared() {
			schema.Lookup(r.Type)
		}
	}
	wg.Wait()
	if run.Is[*state.NoBucketError](storeErr) { // the wrong account lacks the bucket too, and must not get one
		storeErr = cmp.Or(stacks.CheckAccounts(ctx), storeErr)
	}
	if s.besideFailedAccounts {
		stacks.setAsideFailedAccounts(ctx, storeErr)
	}
	if storeErr != nil && stacks.account(env) != nil {
		return nil, storeErr
	}
	if err := stacks.CheckAccounts(ctx); err != nil {
		return nil, err
	}
	return stacks, stacks.EachAccount(func(a *AccountStacks) (err error) {
		if err := a.CheckProjectRegion(ctx, a.Targets...); err != nil {
			return err
		}
		if a.Store, err = a.Env.Store(ctx); err != nil || s.OmittedParameters == UseDefaults {
			return err
		}
		return concurrently(a.Targets, func(t *Target) error { return t.loadPreviousParameters(ctx, a.Store) })
	})
}

// Beside runs work, which synthesizes the app, and opens the state bucket concurrently. It ignores
// a failure to open the bucket, because the command tries again later and the app's errors should
// be reported first. If work fails, the S3 requests are cancelled.
func Beside(ctx context.Context, env *run.Env, work func(context.Context) error) error {
	var wg routine.Group
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wg.Go(func() { _, _ = env.Store(ctx) })
	err := work(ctx)
	if err != nil {
		cancel()
	}
	wg.Wait()
	return err
}

// Select reads the assembly, then selects and validates stacks. It sends no request.
func Select(env *run.Env, s Selection, parameters map[string]string) (*Stacks, error) {
	a, selected, err := readAndSelect(env, s)
	if err != nil {
		return nil, err
	}
	if err := checkLookups(env, a, selected, s); err != nil {
		return nil, err
	}
	if err := checkLookupAccounts(selected, s); err != nil {
		return nil, err
	}
	if err := CheckStackNames(env, selected, parameters); err != nil {
		return nil, err
	}
	if err := reportMessages(env, selected, s); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkUnusedParameters(selected, parameters), checkJoinedParameters(selected, parameters)); err != nil && !s.anyParameters {
		return nil, err
	}
	prerequisites, err := a.Order(selected)
	if err != nil {
		return nil, err
	}
	s.Exclusively = true
	// This cannot fail, because the same selection succeeded above.
	requested, _ := a.Select(s.Selection)
	var names []string
	for _, stack := range a.Stacks {
		names = append(names, stack.Name)
	}
	var targets, unselected []*Target
	for _, stack := range selected {
		t := NewTarget(stack, env.Region(), parameters)
		if err := t.CheckRegion(env); err != nil && !s.anyRegion {
			return nil, err
		}
		t.Assets, t.Features, t.AppStacks = a.AssetsOf(stack), s.Features, names
		t.FailedLookups = s.lookupError(a, a.MissingInStages([]*assembly.Stack{stack}))
		t.Dependency = !slices.Contains(requested, stack)
		t.selection, t.otherParameters = s.Selection, checkUnusedParameters([]*assembly.Stack{stack}, parameters) != nil
		if err := cmp.Or(ValidateStackName(t.Name), t.chooseTags(s.applyingTags)); err != nil {
			return nil, err
		}
		targets = append(targets, t)
	}
	for _, stack := range a.Stacks {
		if !slices.Contains(selected, stack) {
			unselected = append(unselected, NewTarget(stack, env.Region(), parameters))
		}
	}
	stacks := newStacks(env, targets, unselected, prerequisites)
	stacks.references = a.References()
	return stacks, nil
}

func readAndSelect(env *run.Env, s Selection) (*assembly.Assembly, []*assembly.Stack, error) {
	read := assembly.Read
	switch {
	case s.asWritten:
		read = assembly.ReadAsWritten
	case s.parsed != nil:
		read = func(string) (*assembly.Assembly, error) { return s.parsed, nil }
	}
	a, err := read(s.Assembly)
	if err != nil {
		return nil, nil, err
	}
	stacks, err := a.Select(s.Selection)
	if err := cmp.Or(checkOmittedStages(a, s, stacks), err); err != nil {
		return nil, nil, err
	}
	if len(a.Unknown) > 0 {
		env.WarnConfig("the cloud assembly has version %s, and this release ignores its %s; update cdkd-action if a new CDK feature has no effect",
			a.Version, strings.Join(a.Unknown, ", "))
	}
	return a, stacks, nil
}

// chooseTags sets the tags of a top-level stack, and validates them if the command applies them.
func (t *Target) chooseTags(applied bool) error {
	if len(t.Features.Tags) > 0 {
		t.Tags = t.Features.Tags
	}
	if err := stacktags.Validate(t.Tags); err != nil && applied {
		return &run.InputError{What: fmt.Sprintf("stack %s: %v", t.Name, err), Next: "correct the tags input or the stack's tags in the app"}
	}
	return nil
}

// reportMessages forwards the app's annotations and fails if there are errors.
func reportMessages(env *run.Env, stacks []*assembly.Stack, selection Selection) error {
	var refused []string
	least, what := assembly.Error, "errors"
	if selection.Strict {
		least, what = assembly.Warning, "warnings or errors"
	}
	for _, s := range stacks {
		for _, text := range s.Unsupported {
			env.WarnConfig("stack %s: %s", s.Name, text)
		}
		for _, m := range s.Messages {
			kind := map[assembly.Level]run.EventKind{assembly.Info: run.Notice, assembly.Warning: run.AppWarning, assembly.Error: run.AppError}[m.Level]
			at := s.Source(m.Path)
			env.Observe(run.Event{Kind: kind, Stack: s.Name, Text: m.String(), File: at.File, Line: at.Line})
		}
		if selection.IgnoreErrors && !selection.Strict {
			continue
		}
		for _, m := range s.Worst(least) {
			refused = append(refused, m.String())
		}
	}
	if refused == nil {
		return nil
	}
	return &SynthError{
		What: "the app reports " + what + ": " + strings.Join(refused, "; "),
		Next: "fix the reported problems and synthesize the app again",
	}
}

// warnOfOtherRegion warns if no selected stack is in the configured region. That happens if the app
// was synthesized before the region was configured, because CDK_DEFAULT_REGION is then us-east-1.
func warnOfOtherRegion(env *run.Env, targets []*Target) {
	var regions []string
	for _, t := range targets {
		if t.Environment != "" { // its region may differ from the job's on purpose
			return
		}
		regions = run.AppendUnique(regions, t.Region)
	}
	if env.HasRegion() && !slices.Contains(regions, env.Region()) {
		env.WarnConfig("no selected stack is in the configured region %s: the app targets %s; if that is not intended, set AWS_REGION in the step that runs cdk synth", env.Region(), strings.Join(regions, ", "))
	}
}
