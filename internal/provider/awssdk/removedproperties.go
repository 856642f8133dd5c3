package awssdk

import (
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// defaults returns a binding option that resets each property removed from the template to its
// default value in package catalog.
func defaults(typ string) provider.Option { return provider.Defaults(catalog.Of(typ).Removals) }

func noticeKeptValues(r *provider.Request, names []string) {
	if len(names) > 0 && r.Notice != nil {
		r.Notice(r.LogicalID + ": removed from the template but unchanged in AWS: " + strings.Join(names, ", ") + "; declare the intended value")
	}
}

// reportIrreversible tells the user about a change that a rollback cannot undo, such as a database
// engine upgrade.
func reportIrreversible(r *provider.Request, format string, args ...any) {
	if r.Stays != nil {
		r.Stays(fmt.Sprintf(format, args...))
	}
}

// keepsUpgrade reports whether the database engine has already been upgraded, so that a rollback
// must keep the new version. Neither RDS nor ElastiCache can downgrade.
func keepsUpgrade(r *provider.Request, live *string) bool {
	version, wanted := aws.ToString(live), text(r.Properties, "EngineVersion")
	upgraded := matchesVersion(version, text(r.Previous, "EngineVersion")) && !matchesVersion(version, wanted)
	if upgraded {
		reportIrreversible(r, "EngineVersion stays %s: the engine cannot be downgraded", version)
	}
	return upgraded
}

// matchesVersion reports whether a live version, such as 8.0.45, satisfies a declared
// one, such as 8.0.
func matchesVersion(live, declared string) bool {
	return live == declared || strings.HasPrefix(live, declared+".")
}
