package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/guide"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

func (s *step) importStack(ctx context.Context) error {
	mapping, err := s.mapping()
	if err != nil {
		return s.refuse(err)
	}
	router, err := s.routerOptions()
	if err != nil {
		return s.refuse(err)
	}
	sel, err := s.selectionAndState(ctx)
	if err != nil {
		return s.refuse(err)
	}
	opt := engine.ImportOptions{
		Selection: sel, Parameters: s.in.Parameters, Router: router, NoMacros: !s.in.ExpandMacros,
		Resources: mapping, Auto: s.in.Auto, Force: s.in.Force, DryRun: s.in.DryRun,
		FromCloudFormation: s.in.FromCloudFormation, StackName: s.in.CFNStackName,
		Found: s.recordMapping, Tagged: s.tagged(),
	}
	if s.in.FromCloudFormation {
		return s.migrateStacks(ctx, opt)
	}
	if !s.in.Yes {
		opt.Consent = func(i *engine.Imported) bool {
			s.surface.Print(importedText(i, true))
			return s.confirm(ctx, "Import these resources?", false)
		}
	}
	i, err := s.engine.Import(ctx, opt)
	if err != nil && (i == nil || !i.Saved) {
		return s.refuse(err)
	}
	text := importedText(i, s.in.DryRun)
	s.check(s.surface.SetSummary(report.Block(text)))
	shown := s.show(importedJSON(i), text)
	switch {
	case err != nil:
		return s.refuseAfterOutput(err)
	case i.Declined:
		s.surface.Print("declined: nothing was changed")
	}
	s.done(i.Saved)
	if failed := i.Count(engine.ImportFailed); failed > 0 {
		s.surface.Warning(ci.Annotation{Title: "Stack " + refText(i.Ref), Message: fmt.Sprintf("%s could not be imported; see the log for details", amount.Of(failed, "resource")), Page: guide.ImportRefused.URL(version)})
		return cmp.Or(shown, s.partial(result.ReasonResource))
	}
	return shown
}

// mapping combines all sources of the import's resource mapping. Direct inputs override the file.
func (s *step) mapping() (map[string]string, error) {
	mapping := map[string]string{}
	body, source := []byte(s.in.ResourceMappingInline), "resource-mapping-inline"
	if file := s.in.ResourceMapping; file != "" {
		var err error
		if body, err = os.ReadFile(s.path(file)); err != nil {
			return nil, &engine.InputError{What: fmt.Sprintf("resource-mapping: %v", err), Next: "specify an existing file"}
		}
		source = file
	}
	if s.in.ResourceMapping != "" || s.in.ResourceMappingInline != "" {
		// Reject an empty mapping, which may be the output of a failed script. Treating it as no
		// mapping would import every resource that can be found.
		if len(bytes.TrimSpace(body)) == 0 {
			body = []byte("{}")
		}
		parsed, err := engine.ParseMapping(body)
		if err == nil && len(parsed) == 0 {
			return nil, &engine.InputError{What: source + ": the mapping is empty", Next: "add resources to the mapping, or omit it to import all resources that can be found"}
		}
		if err != nil {
			return nil, &engine.InputError{What: fmt.Sprintf("%s: %v", source, err), Next: "pass a JSON object such as {\"Queue\": \"https://sqs.eu-west-1.amazonaws.com/111122223333/orders\"}"}
		}
		mapping = parsed
	}
	named := map[string]bool{}
	for _, entry := range s.in.Resources {
		id, physical, _ := strings.Cut(entry, "=")
		if named[id] {
			return nil, &engine.InputError{What: fmt.Sprintf("resource: %s is specified more than once", id), Next: "specify one physical ID per logical ID"}
		}
		named[id] = true
		mapping[id] = physical
	}
	return mapping, nil
}

// tagged returns the tag filter for finding resources, or nil.
func (s *step) tagged() *engine.Tagged {
	if len(s.in.Tags) == 0 {
		return nil
	}
	t := &engine.Tagged{With: map[string]string{}, By: s.in.LogicalIDTag}
	for _, tag := range s.in.Tags {
		key, v, _ := strings.Cut(tag, "=")
		t.With[key] = v
	}
	return t
}

// path resolves a path relative to the working directory.
func (s *step) path(file string) string {
	if filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(s.in.WorkingDirectory, file)
}

// recordMapping writes the resulting mapping to record-resource-mapping, if that is set.
func (s *step) recordMapping(i *engine.Imported) error {
	if s.in.RecordResourceMapping == "" {
		return nil
	}
	for _, nested := range i.Nested {
		s.log.Warn().Msgf("the mapping omits nested stack %s: import it by name, or use --auto with the mapping", report.Line(nested.Stack))
	}
	o := value.NewObject()
	for _, r := range i.Resources {
		if id, ok := i.Mapping()[r.LogicalID]; ok {
			o.Set(r.LogicalID, id)
		}
	}
	b, err := value.MarshalIndent(o)
	if err != nil {
		return err
	}
	if err := s.write(s.path(s.in.RecordResourceMapping), append(b, '\n')); err != nil {
		return &engine.InputError{What: fmt.Sprintf("record-resource-mapping: %v", err), Next: "specify a writable file"}
	}
	return nil
}

// importedText formats an import, one line per resource. If planned is true, the text says what
// would be imported.
func importedText(i *engine.Imported, planned bool) string {
	switch {
	case i.AlreadyThere:
		return fmt.Sprintf("%s: nothing to import: the stack already has state, and CloudFormation stack %s no longer exists\n", refText(i.Ref), report.Line(i.CloudFormation))
	case i.CancelsExport && i.Saved:
		return fmt.Sprintf("%s: cancelled the export; the stack can be deployed again\n", refText(i.Ref))
	case i.CancelsExport:
		return fmt.Sprintf("%s: would cancel the export, deleting CloudFormation stack %s and retaining its resources\n", refText(i.Ref), report.Line(i.CloudFormation))
	case i.Ending && i.Saved:
		return fmt.Sprintf("%s: finished the earlier import; CloudFormation stack %s no longer exists\n", refText(i.Ref), report.Line(i.CloudFormation))
	case i.Ending:
		return fmt.Sprintf("%s: would finish the earlier import; CloudFormation stack %s no longer exists\n", refText(i.Ref), report.Line(i.CloudFormation))
	}
	var b strings.Builder
	n := i.Count(engine.ImportDone)
	done := "imported"
	if planned || !i.Saved && n > 0 {
		done = "would be imported"
	}
	fmt.Fprintf(&b, "%s: %d %s", refText(i.Ref), n, done)
	for _, o := range []engine.ImportOutcome{engine.SkippedNotFound, engine.SkippedNoImpl, engine.ImportFailed} {
		if n := i.Count(o); n > 0 {
			fmt.Fprintf(&b, ", %d %s", n, o)
		}
	}
	switch {
	case i.Obstacles != nil:
		fmt.Fprintf(&b, "; blocked by %s", amount.Of(len(i.Obstacles), "obstacle"))
	case i.Retired:
		fmt.Fprintf(&b, "; CloudFormation stack %s no longer exists", report.Line(i.CloudFormation))
	case i.CloudFormation != "":
		fmt.Fprintf(&b, "; CloudFormation stack %s will then be deleted, retaining its resources", report.Line(i.CloudFormation))
	}
	b.WriteString("\n")
	writeImported(&b, i, "", planned || !i.Saved)
	return b.String()
}

func writeImported(b *strings.Builder, i *engine.Imported, below string, planned bool) {
	for _, r := range i.Resources {
		if r.Outcome == engine.SkippedOutOfScope {
			continue
		}
		outcome := string(r.Outcome)
		if planned && r.Outcome == engine.ImportDone {
			outcome = "would be " + outcome
		}
		fmt.Fprintf(b, "  %s%s (%s): %s", report.Line(below), report.Line(r.LogicalID), report.Line(r.Type), outcome)
		if r.PhysicalID != "" {
			fmt.Fprintf(b, " %s", report.Line(r.PhysicalID))
		}
		if r.Reason != "" {
			fmt.Fprintf(b, ": %s", report.Line(r.Reason))
		}
		b.WriteString("\n")
		if r.Differs != nil {
			fmt.Fprintf(b, "    differs from the template: %s. Run drift to inspect, revert or accept the differences\n", report.Line(strings.Join(r.Differs, ", ")))
			if plan.HoldsData(r.Type) {
				b.WriteString("    drift --revert applies any declared TTL, retention period or expiration rule to the existing data\n")
			}
		}
		if r.Immutable != nil {
			fmt.Fprintf(b, "    can never be applied to this resource: %s. Declare the values that it has, and import it again with --force\n", report.Line(strings.Join(r.Immutable, ", ")))
		}
		if r.Undeclared != nil {
			fmt.Fprintf(b, "    not declared, and still in effect: %s\n", report.Line(strings.Join(r.Undeclared, ", ")))
		}
		if r.Untold != nil {
			fmt.Fprintf(b, "    declared, but not set in or not returned by AWS: %s\n", report.Line(strings.Join(r.Untold, ", ")))
		}
	}
	dropped := "dropped"
	if planned {
		dropped = "would be dropped"
	}
	for _, id := range i.Dropped {
		fmt.Fprintf(b, "  %s%s: %s from state and left in AWS\n", report.Line(below), report.Line(id), dropped)
	}
	for _, n := range i.Nested {
		writeImported(b, n, stackname.LogicalID(n.Stack)+"/", planned)
	}
}

func importedJSON(i *engine.Imported) *value.Object {
	resources, nested, dropped := []any{}, []any{}, []any{}
	for _, r := range i.Resources {
		o := value.NewObject("logicalId", r.LogicalID, "resourceType", r.Type, "outcome", string(r.Outcome))
		if r.PhysicalID != "" {
			o.Set("physicalId", r.PhysicalID)
		}
		if r.Reason != "" {
			o.Set("reason", r.Reason)
		}
		for _, name := range r.Differs {
			o.Set("differs", append(o.List("differs"), name))
		}
		if r.Immutable != nil {
			o.Set("immutable", texts(r.Immutable))
		}
		if r.Undeclared != nil {
			o.Set("undeclared", texts(r.Undeclared))
		}
		for _, name := range r.Untold {
			o.Set("untold", append(o.List("untold"), name))
		}
		resources = append(resources, o)
	}
	for _, n := range i.Nested {
		nested = append(nested, importedJSON(n))
	}
	for _, id := range i.Dropped {
		dropped = append(dropped, id)
	}
	o := value.NewObject("stackName", i.Stack, "region", regionJSON(i.Ref), "saved", i.Saved,
		"resources", resources, "dropped", dropped, "nested", nested)
	if i.CloudFormation != "" {
		o.Set("cloudFormationStack", i.CloudFormation)
		o.Set("retired", i.Retired)
		o.Set("alreadyThere", i.AlreadyThere)
	}
	return o
}
