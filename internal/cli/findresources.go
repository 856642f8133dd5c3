package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cli/format"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// findResources lists the resources of several stacks, or those with the given identifiers.
func (s *step) findResources(ctx context.Context) error {
	stacks, err := s.engine.StateSurvey(ctx)
	if err != nil {
		return s.refuse(err)
	}
	var text strings.Builder
	table, list, paths := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0), []any{}, s.newPathFinder()
	for _, stack := range stacks {
		top := stackname.Top(stack.Stack)
		selected := s.stacks.Entries == nil || slices.Contains(s.stacks.Entries, top) || slices.Contains(s.stacks.Entries, stack.Stack)
		if !selected || (s.stacks.Region != "" && !strings.EqualFold(s.stacks.Region, stack.Region)) {
			continue
		}
		if stack.Err != nil {
			s.surface.Warning(ci.Annotation{Title: "State", Message: stack.Err.Error()})
		}
		for _, id := range format.SortedIDs(stack.Record) {
			row := stack.Record.Row(id)
			if s.in.Resources != nil && !slices.ContainsFunc(s.in.Resources, func(given string) bool { return identifies(given, row) }) {
				continue
			}
			path := paths.of(stack.Ref, id, row.ConstructPath)
			paths.adviseIfUnknown(path)
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", format.RefText(stack.Ref), report.Line(id), report.Line(row.ResourceType), report.Line(row.PhysicalID), report.Line(path))
			list = append(list, value.NewObject("stackName", stack.Stack, "region", format.RegionJSON(stack.Ref), "logicalId", id,
				"resourceType", row.ResourceType, "physicalId", row.PhysicalID, "constructPath", path))
		}
	}
	if len(list) == 0 && s.in.Resources != nil {
		return s.refuse(&engine.InputError{
			What: "found no resource " + report.Line(strings.Join(s.in.Resources, ", ")) + " in state",
			Next: "check the account and state-prefix; retained and orphaned resources are in no stack", Page: guide.UnknownResource,
		})
	}
	table.Flush() // cannot fail on a strings.Builder
	return s.show(list, text.String())
}

// identifies reports whether text is the physical ID, name or ARN of a resource.
func identifies(text string, row *state.Resource) bool {
	name := state.NameIn(row.ResourceType, row.PhysicalID)
	if text == name || state.SameResource(row.ResourceType, text, row.PhysicalID) {
		return true
	}
	given, err := arn.Parse(strings.TrimSuffix(text, ":*")) // a log group's ARN may end in ":*"
	parts := strings.Split(row.ResourceType, "::")
	if err != nil || len(parts) != 3 || arn.IsARN(row.PhysicalID) {
		return false
	}
	if own := cmp.Or(row.Attributes.String("Arn"), row.Attributes.String(parts[2]+"Arn")); own != "" {
		return strings.TrimSuffix(own, ":*") == given.String()
	}
	// Many types, such as those of EC2, have no ARN among their attributes.
	return strings.EqualFold(given.Service, parts[1]) && (strings.HasSuffix(text, "/"+name) || strings.HasSuffix(text, ":"+name))
}
