package app

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/macro"
	"github.com/org/cdkd-action/internal/cfn/remote"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

// ExpandMacros has CloudFormation expand the top-level templates that use macros, or
// rejects them if refuse is set. Nested templates are never expanded because their
// parameter values are not known yet.
func (s *Stacks) ExpandMacros(ctx context.Context, refuse bool) error {
	ctx, cancel := s.env.Config.Window.Interruptible(ctx)
	defer cancel()
	return s.EachAccount(func(a *AccountStacks) error {
		return concurrently(a.Targets, func(t *Target) error {
			switch macros := t.Template.Macros(); {
			case len(macros) == 0:
				return nil
			case refuse:
				return &template.MacroError{Template: t.Template.Name, Macros: macros}
			}
			return t.expandMacros(ctx, a.Env, a.Store)
		})
	})
}

func (t *Target) expandMacros(ctx context.Context, env *run.Env, store *state.Store) error {
	warn := func(text string) {
		env.Observe(run.Event{Kind: run.Warning, Stack: t.Name, Region: t.Region, Text: text})
	}
	x := macro.Expander{
		Client:  provider.Client(env.Session(t.Region), cloudformation.NewFromConfig),
		Upload:  env.Lender(store, warn),
		Wait:    func(ctx context.Context, d time.Duration) error { return provider.Sleep(ctx, nil, d) },
		Cleanup: env.Config.Window.Cleanup, Warn: warn,
	}
	env.Observe(run.Event{Kind: run.Detail, Stack: t.Name, Region: t.Region, Text: "expanding macros with CloudFormation"})
	expand := func(sent *template.Template) (*template.Template, error) {
		body, err := value.Marshal(sent.Body)
		if err != nil {
			return nil, err
		}
		return x.Expand(ctx, sent, body, t.Parameters)
	}
	expanded, err := expand(t.Template)
	if err != nil && ctx.Err() == nil {
		copies := &includedCopies{env: env, store: store, warn: warn}
		defer copies.remove()
		if lent, lendErr := copies.lend(ctx, t); lendErr != nil {
			warn(lendErr.Error())
		} else if lent != nil {
			expanded, err = expand(lent)
		}
	}
	if err != nil {
		return err
	}
	expanded, err = remote.MarkExpanded(t.Template, expanded, func(id string) bool { return t.Nested[id] != nil })
	if err != nil {
		return err
	}
	t.Template = expanded
	return nil
}
