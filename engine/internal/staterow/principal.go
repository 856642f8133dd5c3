package staterow

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/state"
)

// AttachedToPrincipal returns the element that a resource adds to a list property of an IAM role,
// user or group. For example, a managed policy adds its ARN to a role's ManagedPolicyArns. property
// is "" if row adds nothing.
func AttachedToPrincipal(row, principal *state.Resource) (property, element string) {
	principals := strings.TrimPrefix(principal.ResourceType, "AWS::IAM::") + "s"
	switch {
	case !slices.Contains(row.Properties.List(principals), any(principal.PhysicalID)):
	case row.ResourceType == "AWS::IAM::ManagedPolicy":
		return "ManagedPolicyArns", row.PhysicalID
	case row.ResourceType == "AWS::IAM::UserToGroupAddition":
		return "Groups", row.Properties.String("GroupName")
	}
	return "", ""
}
