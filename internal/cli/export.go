package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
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
	}
	describe := func(all []*engine.Exported) (r migrationReport) {
		for _, x := range all {
			r.add(exportedText(x), exportedJSON(x), x.Rehearsal, x.Done, x.Declined)
		}
		return r
	}
	all, err := s.engine.ExportStacks(ctx, opt, func(all []*engine.Exported) bool {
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
	if err != nil || app.Assembly != "" || len(s.in.Context) == 0 || s.in.AcceptContext || s.in.DryRun {
		return nil // errors are reported when the app runs
	}
	var keys []string
	for _, c := range s.in.Context {
		key, _, _ := strings.Cut(c, "=")
		keys = append(keys, key)
	}
	return &engine.InputError{
		What: "the app uses context that is set only for this run: " + strings.Join(keys, ", "),
		Next: "add it to cdk.json so that cdk deploy uses it too, or set accept-transient-context to true",
	}
}

// exportedText formats an export, one line per resource.
func exportedText(x *engine.Exported) string {
	var b strings.Builder
	if x.Already {
		return fmt.Sprintf("%s: nothing to export: the stack has no state, and CloudFormation stack %s exists\n", refText(x.Ref), report.Line(x.StackName))
	}
	imported := "would be imported"
	if x.Done {
		imported = "imported"
	}
	fmt.Fprintf(&b, "%s as CloudFormation stack %s: %d %s", refText(x.Ref), report.Line(x.StackName), x.Count(engine.ExportImported), imported)
	if n := x.Count(engine.ExportCreated); n > 0 {
		fmt.Fprintf(&b, ", %d recreated", n)
	}
	if x.Done {
		b.WriteString("; its state was removed")
	}
	if x.Obstacles != nil {
		fmt.Fprintf(&b, "; blocked by %s", amount.Of(len(x.Obstacles), "obstacle"))
	}
	b.WriteString("\n")
	writeExported(&b, x, "", !x.Done)
	return b.String()
}

func writeExported(b *strings.Builder, x *engine.Exported, below string, planned bool) {
	for _, r := range x.Resources {
		outcome := string(r.Outcome)
		if planned && r.Outcome != engine.ExportRefused {
			outcome = "would be " + outcome
		}
		fmt.Fprintf(b, "  %s%s (%s): %s", report.Line(below), report.Line(r.LogicalID), report.Line(r.Type), outcome)
		for _, key := range slices.Sorted(maps.Keys(r.Identifier)) {
			fmt.Fprintf(b, " %s=%s", report.Line(key), report.Line(r.Identifier[key]))
		}
		if r.Reason != "" {
			fmt.Fprintf(b, ": %s", report.Line(r.Reason))
		}
		b.WriteString("\n")
	}
	for _, n := range x.Nested {
		writeExported(b, n, stackname.LogicalID(n.Stack)+"/", planned)
	}
}

func exportedJSON(x *engine.Exported) *value.Object {
	resources, nested := []any{}, []any{}
	for _, r := range x.Resources {
		o := value.NewObject("logicalId", r.LogicalID, "resourceType", r.Type, "outcome", string(r.Outcome))
		if r.PhysicalID != "" {
			o.Set("physicalId", r.PhysicalID)
		}
		if len(r.Identifier) > 0 {
			identifier := value.NewObject()
			for _, key := range slices.Sorted(maps.Keys(r.Identifier)) {
				identifier.Set(key, r.Identifier[key])
			}
			o.Set("identifier", identifier)
		}
		if r.Reason != "" {
			o.Set("reason", r.Reason)
		}
		resources = append(resources, o)
	}
	for _, n := range x.Nested {
		nested = append(nested, exportedJSON(n))
	}
	return value.NewObject("stackName", x.Stack, "region", regionJSON(x.Ref), "cloudFormationStack", x.StackName, "exported", x.Done, "alreadyThere", x.Already,
		"resources", resources, "nested", nested)
}
