package awssdk

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/provider"
)

// unchangedRefusals lists the answers to an update whose values AWS already has. That happens whenever
// state is behind AWS: after a declared default, a manual change or a lost response.
var unchangedRefusals = []struct{ code, message string }{
	{"BadRequest", "are the same as the current mode and value"},       // EFS
	{"InvalidParameterCombination", "No modifications were requested"}, // RDS and ElastiCache clusters
	{"InvalidParameterValue", "No modifications were requested"},       // ElastiCache subnet groups
}

// ignoreUnchanged returns nil if err says that AWS already has the values of an update, and otherwise err.
// RDS and ElastiCache give the same answer to an empty list that they ignore. That stays an error, except in
// a rollback, which restores what it can.
func ignoreUnchanged(r *provider.Request, d provider.Diff, err error) error {
	emptiesList := slices.ContainsFunc(d.Properties(), func(name string) bool {
		list, isList := d.New.Value(name).([]any)
		return isList && len(list) == 0 && len(d.Old.List(name)) > 0
	})
	if emptiesList && !r.Rollback {
		return err
	}
	for _, refusal := range unchangedRefusals {
		if provider.HasCode(err, refusal.code) && strings.Contains(err.Error(), refusal.message) {
			return nil
		}
	}
	return err
}
