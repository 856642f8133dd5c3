package awssdk

import (
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// DirectUpdate updates a resource that Cloud Control manages by calling the service's own API. It
// is the fallback for a change that no Cloud Control patch can make, and supports OpenSearch
// domains, EventBridge pipes and the target groups of RDS proxies. If it cannot apply every change,
// it sends nothing and returns [errors.ErrUnsupported].
func DirectUpdate(ctx context.Context, r *provider.Request) error {
	var res provider.Resource
	switch r.Type {
	case "AWS::OpenSearchService::Domain":
		res = searchDomainUpdates()
	case "AWS::Pipes::Pipe":
		res = pipeUpdates()
	case "AWS::RDS::DBProxyTargetGroup":
		res = proxyTargetGroupUpdates()
	default:
		return errors.ErrUnsupported
	}
	res.Type = r.Type
	typ, _ := schema.Lookup(r.Type)
	driver := provider.Drive(res, nil)
	unsent := slices.Concat(res.Coverage(typ).Unhandled, driver.Unknown(r.Properties))
	sent := provider.Without(r.Properties, unsent)
	for _, name := range provider.Compare(r.Previous, r.Properties).Properties() {
		if !value.Equal(sent.Value(name), r.Properties.Value(name)) {
			return errors.ErrUnsupported
		}
	}
	_, err := driver.Update(ctx, r)
	return err
}
