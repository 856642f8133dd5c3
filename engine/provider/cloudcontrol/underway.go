package cloudcontrol

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/org/cdkd-action/engine/provider"
)

// A run that is killed does not write down the tokens of its requests. Cloud Control lists
// those that it still works on:
// https://docs.aws.amazon.com/cloudcontrolapi/latest/APIReference/API_ListResourceRequests.html

// AwaitCreates waits for the creates of the request's type that are under way, whoever sent
// them, and tells whether there were any. Who may not list them sees none.
func (p *Provider) AwaitCreates(ctx context.Context, r *provider.Request) (waited bool, err error) {
	waited, err = p.awaitRequests(ctx, r, types.OperationCreate, "")
	return waited, unlessUnlisted(r, err)
}

// AwaitDelete is AwaitCreates for a delete of the request's resource.
func (p *Provider) AwaitDelete(ctx context.Context, r *provider.Request) error {
	_, err := p.awaitRequests(ctx, r, types.OperationDelete, Identifier(r))
	return unlessUnlisted(r, err)
}

var errUnlisted = errors.New("whether Cloud Control still works on it is not known, without cloudformation:ListResourceRequests")

// unlessUnlisted says errUnlisted, and passes other errors on.
func unlessUnlisted(r *provider.Request, err error) error {
	if !errors.Is(err, errUnlisted) {
		return err
	}
	notice(r, fmt.Sprintf("%s (%s): %v", r.LogicalID, r.Type, err))
	return nil
}

// awaitUpdates is AwaitDelete for updates: until they end, a read does not show what they bring.
func (p *Provider) awaitUpdates(ctx context.Context, r *provider.Request) error {
	_, err := p.awaitRequests(ctx, r, types.OperationUpdate, Identifier(r))
	if open, ok := errors.AsType[*OpenError](err); ok { // its token is not that of the update to come
		return fmt.Errorf("wait for an earlier update of it: %w", open.Err)
	}
	return err
}

func (p *Provider) awaitRequests(ctx context.Context, r *provider.Request, op types.Operation, identifier string) (waited bool, err error) {
	pages := cloudcontrol.NewListResourceRequestsPaginator(client(r), &cloudcontrol.ListResourceRequestsInput{
		ResourceRequestStatusFilter: &types.ResourceRequestStatusFilter{
			Operations:        []types.Operation{op},
			OperationStatuses: []types.OperationStatus{types.OperationStatusPending, types.OperationStatusInProgress},
		},
	})
	var open []types.ProgressEvent // all of them first: the list shrinks as they end
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if provider.AccessDenied(err) {
			return false, errUnlisted
		} else if err != nil {
			return false, fmt.Errorf("list the requests that Cloud Control works on: %w", err)
		}
		open = append(open, page.ResourceRequestStatusSummaries...)
	}
	for _, e := range open {
		if aws.ToString(e.TypeName) != r.Type || identifier != "" && aws.ToString(e.Identifier) != identifier {
			continue
		}
		if identifier == "" {
			notice(r, fmt.Sprintf("%s (%s): Cloud Control is at work on a create of this type, which may be an earlier run's: waiting for it", r.LogicalID, r.Type))
		}
		// It is only watched: it may be another's, and is not cancelled when it takes too long.
		_, err := p.poll(ctx, r, &e, "", Limit(r.Type, op), false)
		if errors.As(err, new(*OpenError)) || errors.As(err, new(*TimeoutError)) {
			return true, err
		}
		waited = true
	}
	return waited, nil
}
