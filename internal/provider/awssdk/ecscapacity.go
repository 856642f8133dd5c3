package awssdk

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ecs"
	"github.com/aws/aws-sdk-go-v2/service/ecs/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	putAssociationsInput   = provider.Bind[ecs.PutClusterCapacityProvidersInput](provider.Skip("Cluster"), provider.ID("Cluster"), requireCapacityLists)
	clearAssociationsInput = provider.Bind[ecs.PutClusterCapacityProvidersInput](provider.Only(), provider.ID("Cluster"), requireCapacityLists)
)

// clusterAttached waits for capacity providers to be attached or detached. ECS rejects further
// changes to them until then.
var clusterAttached = &provider.Waiter{
	From: provider.WaitNone, What: "the cluster's capacity providers to be attached",
	OK: []string{"", "UPDATE_COMPLETE"}, Failed: []string{"UPDATE_FAILED"},
	First: 500 * time.Millisecond, Cap: 5 * time.Second, Timeout: 10 * time.Minute,
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		c, err := describeCapacity(ctx, r)
		if err != nil {
			return "", "", err
		}
		return aws.ToString(c.AttachmentsStatus), "", nil
	},
}

func describeCapacity(ctx context.Context, r *provider.Request) (*types.Cluster, error) {
	out, err := ecsClient(r.Session).DescribeClusters(ctx, &ecs.DescribeClustersInput{Clusters: []string{r.PhysicalID}, Include: []types.ClusterField{types.ClusterFieldAttachments}})
	if err != nil {
		return nil, err
	}
	return singleResult(out.Clusters, nil, nil)
}

// A ClusterCapacityProviderAssociations resource is identified by its cluster.
// PutClusterCapacityProviders replaces all of the cluster's providers, so a create fails rather
// than overwrite providers that something else manages.
func capacityAssociations() provider.Resource {
	put := func(ctx context.Context, r *provider.Request, in *provider.Binding[ecs.PutClusterCapacityProvidersInput]) error {
		_, err := provider.Invoke(ctx, r, ecsClient, (*ecs.Client).PutClusterCapacityProviders, in)
		return err
	}
	read := func(ctx context.Context, r *provider.Request) (*value.Object, error) {
		c, err := describeCapacity(ctx, r)
		if err != nil {
			return nil, err
		}
		if len(c.CapacityProviders)+len(c.DefaultCapacityProviderStrategy) == 0 {
			return nil, provider.ErrNotFound
		}
		shape, _ := schema.Lookup(r.Type)
		props := provider.Unbind(c, shape)
		props.Set("Cluster", r.PhysicalID)
		return props, nil
	}
	return provider.Resource{
		Type:    "AWS::ECS::ClusterCapacityProviderAssociations",
		Inputs:  []provider.Input{putAssociationsInput},
		Updates: []provider.Input{putAssociationsInput},
		Handled: []string{"Cluster"},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			named := *r
			named.PhysicalID = text(r.Properties, "Cluster")
			now, err := describeCapacity(ctx, &named)
			if err != nil {
				return provider.Created{}, err
			}
			wanted, err := putAssociationsInput.Input(&named)
			if err != nil {
				return provider.Created{}, err
			}
			// Fail if the cluster has providers or a strategy that the template does not declare.
			// The declared values are allowed, because an earlier attempt of this create may have
			// set them.
			if len(difference(now.CapacityProviders, wanted.CapacityProviders)) > 0 ||
				(len(now.DefaultCapacityProviderStrategy) > 0 && !reflect.DeepEqual(now.DefaultCapacityProviderStrategy, wanted.DefaultCapacityProviderStrategy)) {
				return provider.Created{}, fmt.Errorf("cluster %s already has capacity providers that this stack does not manage; remove them first, or import %s", named.PhysicalID, r.LogicalID)
			}
			if err := put(ctx, &named, putAssociationsInput); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: named.PhysicalID}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			return provider.Updated{}, put(ctx, r, putAssociationsInput)
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			return put(ctx, r, clearAssociationsInput)
		},
		Gone: []string{clusterGone},
		Wait: clusterAttached,
		Read: read,
		Latest: func(ctx context.Context, r *provider.Request) (string, error) {
			named := *r
			named.PhysicalID = text(r.Properties, "Cluster")
			if _, err := read(ctx, &named); err != nil {
				return "", err
			}
			return named.PhysicalID, nil
		},
	}
}
