package restype

import (
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

// OwnMembers returns the lists among properties by which a delete tells the resource's own attachments from
// those of others, such as a managed policy's Roles. driver may be nil.
func OwnMembers(driver *provider.Driver, properties *value.Object) *value.Object {
	lists := &value.Object{}
	if driver == nil || !driver.Resource().SparesOthers {
		return lists
	}
	for _, name := range driver.Resource().Strips {
		if members := properties.List(name); members != nil {
			lists.Set(name, members)
		}
	}
	return lists
}
