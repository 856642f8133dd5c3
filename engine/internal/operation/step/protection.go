package step

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
)

// removeProtection disables deletion protection and reports whether it did. A failure causes only a
// warning, because the delete is sent anyway and its error explains any refusal.
func (x *Executor) removeProtection(ctx context.Context, call permit, decision provider.Decision, req *provider.Request) bool {
	if err := call.unprotect(ctx, req, decision.Route.ProvisionedBy); err != nil {
		x.report.Warn("%s (%s): disable deletion protection: %v", req.LogicalID, req.Type, err)
		return false
	}
	return canUnprotect(x.router, req.Type)
}

func canUnprotect(router *provider.Router, typ string) bool {
	driver := router.Driver(typ)
	return cloudcontrol.Protects(typ) || (driver != nil && driver.Resource().Unprotect != nil)
}

// deleteRemedies maps the error codes of rejected deletes to advice for the user.
var deleteRemedies = []struct {
	codes  []string
	remedy string
}{
	{[]string{"BucketNotEmpty"}, "empty the bucket, including all object versions (Empty in the S3 console)"},
	{[]string{"RepositoryNotEmptyException"}, "delete its images, or force-delete the repository (`aws ecr delete-repository --force --repository-name NAME`)"},
	{[]string{"HostedZoneNotEmpty"}, "delete all records in the zone, including delegations to subdomains, except the NS and SOA records of its own name"},
	{[]string{"ServerlessCacheSnapshotAlreadyExistsFault"}, "an earlier snapshot has the declared FinalSnapshotName: take one manually under another name and set skip-final-snapshot"},
	{[]string{"DependencyViolation", "DeleteConflict", "DeleteConflictException", "ResourceInUse", "ResourceInUseException", "ResourceInUseFault", "InUseException"},
		"remove the dependent resource outside this stack"},
}

// withDeleteRemedy adds advice for the user to the error of a failed delete, unless it has some.
// Deletion protection is recognized from the properties in state, because every service reports it
// with a different error.
func (x *Executor) withDeleteRemedy(row *state.Resource, err error) error {
	if err == nil || run.Remedy(err) != "" || x.abandoned(err) {
		return err
	}
	if !x.stack.Run.Options.RemoveProtection && (isProtected(row.Properties) || isProtected(row.Observed)) && canUnprotect(x.router, row.ResourceType) {
		return &run.RemedyError{Next: "disable its deletion protection (destroy does this with remove-protection)", Err: err}
	}
	for _, known := range deleteRemedies {
		if provider.HasCode(err, known.codes...) {
			return &run.RemedyError{Next: known.remedy, Err: err}
		}
	}
	return err
}

// isProtected reports whether deletion protection is enabled, by a property or by an
// entry in a list, such as a load balancer's attributes or a table's replicas.
func isProtected(properties *value.Object) bool {
	for name, v := range properties.All() {
		if isProtectionSetting(name) && isEnabled(v) {
			return true
		}
		list, _ := v.([]any)
		for _, entry := range list {
			o, _ := entry.(*value.Object)
			if o != nil && ((isProtectionSetting(o.String("Key")) && isEnabled(o.Value("Value"))) || isProtected(o)) {
				return true
			}
		}
	}
	return false
}

func isProtectionSetting(name string) bool {
	name = strings.ToLower(strings.NewReplacer(".", "", "_", "").Replace(name))
	return slices.ContainsFunc([]string{"deletionprotect", "deleteprotect", "terminationprotect", "disableapitermination"}, func(part string) bool {
		return strings.HasPrefix(name, part)
	})
}

func isEnabled(v any) bool {
	if o, ok := v.(*value.Object); ok {
		v = o.Value("Mode")
	}
	text, _ := value.Text(v)
	return !slices.Contains([]string{"", "false", "inactive", "disabled", "none"}, strings.ToLower(text))
}
