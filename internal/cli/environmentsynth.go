package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/selection"
)

// synthesizeEnvironments runs the app once for each chosen environment, and returns the assembly that has
// them all. It has the layout of the synth action's.
func (s *step) synthesizeEnvironments(ctx context.Context, shared synth.Options) (*synth.Result, error) {
	var chosen []environments.Environment
	for _, e := range s.stacks.Chosen {
		resolved, err := s.resolveEnvironment(e)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, resolved)
	}
	if err := os.MkdirAll(shared.Output, 0o755); err != nil {
		return nil, fmt.Errorf("create the output directory: %w", err)
	}
	if err := s.claimOutput(shared.Output); err != nil {
		return nil, err
	}
	if err := assembly.Discard(shared.Output); err != nil {
		return nil, fmt.Errorf("remove the previous assembly: %w", err)
	}
	whole := &synth.Result{Dir: shared.Output}
	var folders []assembly.Environment
	for _, e := range chosen {
		s.log.Info().Msg("synthesizing the environment " + e.Name)
		opt, err := optionsFor(e, shared)
		if err != nil {
			return nil, err
		}
		opt.Validate = s.validatesTemplates(opt.Overrides)
		made, err := synth.SynthesizeInto(ctx, opt, e.Name)
		if err != nil {
			return nil, fmt.Errorf("environment %s: %w", e.Name, err)
		}
		whole.ContextFile, whole.Saved = made.ContextFile, append(whole.Saved, made.Saved...)
		if made.Failed != nil {
			earlier := cmp.Or(whole.Failed, &synth.LookupError{})
			whole.Failed = &synth.LookupError{Dir: made.Failed.Dir, Answers: slices.Concat(earlier.Answers, made.Failed.Answers)}
		}
		folders = append(folders, assembly.Environment{Name: e.Name, AccountID: e.Account, Region: e.Region})
	}
	// A later command may deploy the output of synth or diff, and then cannot run the app.
	if len(chosen) == 1 && (!s.stacks.ReadOnly || s.runs(ci.Synth, ci.Diff)) {
		if err := s.checkStacksAreOwn(ctx, chosen[0], shared); err != nil {
			return nil, err
		}
	}
	return whole, assembly.WriteEnvironments(shared.Output, folders)
}

// resolveEnvironment reads the variables that an environment refers to, and hides the secrets among its settings.
func (s *step) resolveEnvironment(e environments.Environment) (environments.Environment, error) {
	resolved, err := selection.Resolve(e, s.surface.Getenv)
	if err != nil {
		return e, err
	}
	s.surface.HideSecretVariables(slices.Concat(entriesOf(resolved.Variables), entriesOf(resolved.Context)), s.in.PublicVariables)
	return resolved, nil
}

// optionsFor adds the settings of a resolved environment to the options that all share.
func optionsFor(e environments.Environment, opt synth.Options) (synth.Options, error) {
	own, err := synth.ParseContext(entriesOf(e.Context))
	if err != nil {
		return opt, err
	}
	overrides := value.NewObject()
	for _, values := range []*value.Object{opt.Overrides, own} {
		for key, v := range values.All() {
			overrides.Set(key, v)
		}
	}
	opt.Overrides, opt.Claim = overrides, nil
	opt.DefaultAccount, opt.Region = e.Account, cmp.Or(e.Region, opt.Region)
	opt.Variables = map[string]string{}
	maps.Copy(opt.Variables, e.Variables)
	if e.Region != "" {
		opt.Variables["AWS_REGION"], opt.Variables["AWS_DEFAULT_REGION"] = e.Region, e.Region
	}
	return opt, nil
}

// entriesOf returns settings as sorted key=value entries.
func entriesOf(settings map[string]string) (entries []string) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		entries = append(entries, key+"="+settings[key])
	}
	return entries
}
