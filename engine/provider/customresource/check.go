package customresource

import "github.com/org/cdkd-action/engine/provider"

// Check returns the error with which a create or update is rejected before the handler
// is invoked, or nil.
func Check(r *provider.Request) error {
	_, err := budgetOf(r, event{properties: r.Properties})
	return err
}
