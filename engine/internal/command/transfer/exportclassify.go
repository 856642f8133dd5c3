package transfer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/remote"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/stackname"
)

const (
	notImportable    = "CloudFormation cannot import it"
	includeRemedy    = "set include-non-importable to let CloudFormation recreate these resources; a dry run with it describes the effect on each"
	interruptRemedy  = "set include-non-importable and allow-interruption to accept the interruption"
	interruptionText = "it is deleted first, and is unavailable until CloudFormation has recreated it"
)

// classify decides for each resource whether CloudFormation imports it, recreates it or cannot take
// it over.
func (x *exporter) classify(ctx context.Context) error {
	var typs []string
	for _, r := range x.compared.Scope.Resources() {
		if !remote.Is(r.Type) && catalog.Of(r.Type).Handover != catalog.ImportRejected {
			typs = run.AppendUnique(typs, r.Type)
		}
	}
	keys, err := x.cfn.Identifiers(ctx, typs)
	if err != nil {
		return err
	}
	for _, r := range x.stack.Target.Template.Resources {
		// Omit the resources that were never deployed: AWS::CDK::Metadata, and those whose
		// condition is false.
		x.omitted[r.LogicalID] = x.compared.Scope.Resource(r.LogicalID) == nil
	}
	for _, r := range x.compared.Scope.Resources() {
		row := x.before.Record.Row(r.LogicalID)
		x.out.Resources = append(x.out.Resources, ExportedResource{LogicalID: r.LogicalID, Type: r.Type, PhysicalID: row.PhysicalID, Outcome: ExportImported})
		switch found := &x.out.Resources[len(x.out.Resources)-1]; {
		case r.Type == stackname.NestedType:
			found.PhysicalID = ""
			if err := x.planNested(ctx, r); err != nil {
				return err
			}
		case row.ProvisionedBy == state.ByCloudFormation:
			x.refuse(found, cloud.ViaCloudFormation, removalSteps("deploy"))
		default:
			x.identify(ctx, found, keys[r.Type])
		}
	}
	x.markPoliciesOverQuota(ctx)
	for n, r := range x.out.Resources {
		if r.Outcome == ExportCreated {
			x.planRecreation(&x.out.Resources[n])
		}
	}
	return nil
}

func (x *exporter) refuse(r *ExportedResource, reason, remedy string) {
	r.Outcome, r.Reason = ExportRefused, reason
	x.refusals[remedy] = append(x.refusals[remedy], fmt.Sprintf("%s (%s): %s", strings.TrimPrefix(x.path()+"/"+r.LogicalID, "/"), r.Type, reason))
}

// identify finds the identifier with which CloudFormation imports a resource. If there is none, it
// decides how CloudFormation recreates the resource.
func (x *exporter) identify(ctx context.Context, r *ExportedResource, alternatives []string) {
	row, req := x.before.Record.Row(r.LogicalID), x.request(r.LogicalID)
	driver := x.driver(row)
	if r.Identifier = importIdentifier(req, driver, alternatives); r.Identifier == nil && alternatives != nil {
		// State lacks part of the identifier, so read the resource's attributes from AWS. If that
		// fails, Attributes logs the error and the missing identifier is handled below.
		read, _ := x.client.Attributes(ctx, r.LogicalID, row)
		req.Attributes = staterow.Merge(x.client.RedactAttributes(row, read), req.Attributes)
		r.Identifier = importIdentifier(req, driver, alternatives)
	}
	x.identifier[r.LogicalID] = r.Identifier
	name := plan.PhysicalName(x.out.Stack, r.LogicalID, r.Type, row.Properties)
	switch actual := r.Identifier[name.Property]; {
	// Early versions of cdkd prefixed explicit names with the stack name.
	case !name.Generated && actual == x.out.Stack+"-"+name.Value:
		x.refuse(r, fmt.Sprintf("its %s is %s, but the template declares %s", name.Property, actual, name.Value), removalSteps("deploy"))
	case r.Identifier != nil:
		x.checkStableIdentifier(r)
	case alternatives != nil && catalog.Of(r.Type).Handover == 0:
		x.refuse(r, "its state lacks "+strings.Join(alternatives, " or ")+", which CloudFormation needs to import it", removalSteps("deploy"))
	default:
		r.Outcome, x.omitted[r.LogicalID], x.handovers[r.LogicalID] = ExportCreated, true, handoverOf(row)
	}
}

// checkStableIdentifier rejects a resource whose name is built from AWS::StackId, or from
// AWS::StackName if the export renames the stack. In CloudFormation the template would evaluate to
// a different name.
func (x *exporter) checkStableIdentifier(r *ExportedResource) {
	changing := []string{"AWS::StackId"}
	if x.client.Environment().StackName != x.out.StackName {
		changing = append(changing, "AWS::StackName")
	}
	for _, key := range run.SortedKeys(r.Identifier) {
		declared := value.JSON(x.compared.Scope.Resource(r.LogicalID).Properties.Value(key))
		if n := slices.IndexFunc(changing, func(name string) bool { return strings.Contains(declared, name) }); n >= 0 && !x.exported(r.LogicalID) {
			x.refuse(r, fmt.Sprintf("its %s, %s, depends on %s, which the export changes", key, r.Identifier[key], changing[n]),
				"declare the current name as a literal, for example with addPropertyOverride")
		}
	}
}

// driver returns a resource's SDK provider, or nil.
func (x *exporter) driver(row *state.Resource) *provider.Driver {
	if row.ProvisionedBy == state.ByCloudControl {
		return nil
	}
	return x.client.Router().Driver(row.ResourceType)
}

// handoverOf returns the method by which CloudFormation takes over a resource that it cannot
// import, such as creating a duplicate.
func handoverOf(row *state.Resource) catalog.Handover {
	entry := catalog.Of(row.ResourceType)
	if entry.Handover == catalog.DeleteFirst && entry.Name.Property != "" && !row.Properties.Has(entry.Name.Property) {
		return catalog.Duplicate
	}
	return cmp.Or(entry.Handover, catalog.Duplicate)
}

// pending returns the state entries of the resources that CloudFormation still has to take over in
// the way that h names, such as by creating a duplicate.
func (x *exporter) pending(h catalog.Handover) map[string]*state.Resource {
	rows := map[string]*state.Resource{}
	for id, handover := range x.handovers {
		if handover == h && !x.exported(id) {
			rows[id] = x.before.Record.Row(id)
		}
	}
	return rows
}

// exported reports whether CloudFormation already has a resource.
func (x *exporter) exported(logicalID string) bool {
	return x.existing != nil && x.existing.Resource(logicalID) != nil
}

// markPoliciesOverQuota finds the inline policies for which IAM quotas leave no room for a temporary
// copy. They are marked for deletion without a copy, so their permissions lapse until
// CloudFormation recreates them.
func (x *exporter) markPoliciesOverQuota(ctx context.Context) {
	var policies awssdk.InlinePolicies
	for _, id := range run.SortedKeys(x.pending(catalog.CopyFirst)) {
		policies = append(policies, x.request(id))
	}
	ids, err := policies.OverQuota(ctx)
	// Block the export, because copying the policies would later fail with the same error.
	if err != nil {
		x.rehearsal.block(&run.RemedyError{Err: err, Next: "grant the permissions printed by `cdkd-action permissions --for export`, and check that the principal exists"})
	}
	for _, id := range ids {
		x.handovers[id] = catalog.DeleteFirst
	}
}

// planRecreation sets r.Reason to the effect of recreating a resource that CloudFormation cannot
// import. It rejects the resource if recreating it is unsafe or the options do not allow it.
func (x *exporter) planRecreation(r *ExportedResource) {
	row, handover := x.before.Record.Row(r.LogicalID), x.handovers[r.LogicalID]
	var obstacle string
	switch {
	case restype.IsCustom(r.Type):
		r.Reason = "its handler will receive another Create request, and no Delete request for the existing resource"
	case handover == catalog.Irreplaceable, handover == catalog.ImportRejected, plan.HoldsData(r.Type):
		obstacle = "a new one would not have its data or its address"
	case handover == catalog.Overwrite, handover == catalog.AdoptIdentical:
		r.Reason = "CloudFormation writes the same settings again, without an interruption"
	case handover == catalog.CopyFirst:
		r.Reason = "a temporary copy keeps its permissions in effect until CloudFormation has recreated it"
	case handover == catalog.Duplicate:
		r.Reason, obstacle = "CloudFormation creates a second one; delete "+row.PhysicalID+" once nothing uses it", x.duplicateObstacle(r.LogicalID, row)
	case staterow.Masked(row.Properties):
		obstacle = "it has NoEcho values, so it could not be restored after being deleted"
	case handoverOf(row) == catalog.CopyFirst:
		r.Reason = "IAM's quotas leave no room for a temporary copy, so " + interruptionText
	default:
		r.Reason = interruptionText
	}
	switch {
	case x.exported(r.LogicalID):
	case obstacle != "":
		x.refuse(r, notImportable+", and "+obstacle, removalSteps("deploy"))
	case handover == catalog.DeleteFirst && !x.opt.AllowInterruption:
		x.refuse(r, notImportable+": "+r.Reason, interruptRemedy)
	case !x.opt.IncludeNonImportable:
		x.refuse(r, notImportable, includeRemedy)
	}
}

// duplicateObstacle returns the reason why CloudFormation cannot safely create a second copy of a
// resource and point its dependents at the copy, or "" if it can.
func (x *exporter) duplicateObstacle(logicalID string, row *state.Resource) string {
	for _, property := range []string{catalog.Of(row.ResourceType).Name.Property, restype.Identifier(row.ResourceType)} {
		if row.Properties.Has(property) {
			return "a second one cannot have the same " + property
		}
	}
	for _, r := range x.compared.Scope.Resources() {
		typ, known := schema.Lookup(r.Type)
		if known && !x.omitted[r.LogicalID] && slices.ContainsFunc(x.compared.Scope.References(r.LogicalID), func(ref template.Reference) bool {
			return ref.LogicalID == logicalID && typ.Replaces(ref.Property) != schema.InPlace
		}) {
			return "switching to a second one could replace " + r.LogicalID
		}
	}
	return ""
}
