package cli

import (
	"context"
	"strings"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/cli/format"
)

func (s *step) export(ctx context.Context) error {
	router, err := s.routerOptions()
	if err != nil {
		return s.refuse(err)
	}
	if err := s.checkTransientContext(); err != nil {
		return s.refuse(err)
	}
	sel, err := s.selectionAndState(ctx)
	if err != nil {
		return s.refuse(err)
	}
	opt := engine.ExportOptions{
		Selection: sel, Parameters: s.in.Parameters, Router: router, NoMacros: !s.in.ExpandMacros,
		StackName: s.in.CFNStackName, ChildNames: s.in.CFNChildStackNames, StrictReferences: s.in.StrictCrossStack,
		IncludeNonImportable: s.in.IncludeNonImportable, AllowInterruption: s.in.AllowInterruption, DryRun: s.in.DryRun,
		StackConcurrency: s.in.StackConcurrency,
	}
	describe := func(all []*engine.Exported) (r migrationReport) {
		for _, x := range all {
			r.add(format.ExportedText(x), format.ExportedJSON(x), x.Rehearsal, x.Done, x.Declined)
		}
		return r
	}
	all, err := s.engine.Export(ctx, opt, func(all []*engine.Exported) bool {
		return s.confirmMigration(ctx, describe(all), "Export the "+amount.Form(len(all), "stack to CloudFormation and remove its", "stacks to CloudFormation and remove their")+" state?")
	})
	r := describe(all)
	// If the export failed, clear r.changed. finishMigration then prints only the error, so the
	// JSON output holds the error instead of the report.
	r.changed = r.changed && err == nil
	return s.finishMigration(r, err)
}

// checkTransientContext rejects an export if the app is given context only for this run, because
// the next cdk deploy would synthesize a different template.
func (s *step) checkTransientContext() error {
	app, err := s.resolveApp()
	if err != nil || app.Assembly != "" || len(s.stacks.Context) == 0 || s.in.AcceptContext || s.in.DryRun {
		return nil // errors are reported when the app runs
	}
	var keys []string
	for _, c := range s.stacks.Context {
		key, _, _ := strings.Cut(c, "=")
		keys = append(keys, key)
	}
	return &engine.InputError{
		What: "the app uses context that is set only for this run: " + strings.Join(keys, ", "),
		Next: "add it to cdk.json so that cdk deploy uses it too, or set accept-transient-context to true",
	}
}
