package awssdk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/elasticache"
	"github.com/aws/aws-sdk-go-v2/service/elasticache/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

func cacheClient(s *provider.Session) *elasticache.Client {
	return provider.Client(s, elasticache.NewFromConfig)
}

func cacheOnce(s *provider.Session) *elasticache.Client {
	return provider.OnceClient(s, elasticache.NewFromConfig)
}

func elastiCacheResources() []provider.Resource {
	return []provider.Resource{cacheSubnetGroup(), cacheCluster()}
}

var cacheGone = []string{"CacheClusterNotFound", "CacheClusterNotFoundFault", "CacheSubnetGroupNotFoundFault"}

// cacheARN builds an ElastiCache ARN. AWS stores names in lowercase.
func cacheARN(r *provider.Request, kind, name string) *string {
	return aws.String(arn(r, "elasticache", kind+":"+strings.ToLower(name)))
}

func cacheTags(kind string) provider.Tags {
	return provider.Tags{
		Property: "Tags", AtCreate: true,
		Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
			_, err := cacheClient(r.Session).AddTagsToResource(ctx, &elasticache.AddTagsToResourceInput{
				ResourceName: cacheARN(r, kind, r.PhysicalID), Tags: tagSlice(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }),
			})
			return err
		},
		Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
			_, err := cacheClient(r.Session).RemoveTagsFromResource(ctx, &elasticache.RemoveTagsFromResourceInput{ResourceName: cacheARN(r, kind, r.PhysicalID), TagKeys: keys})
			return err
		},
	}
}

func cacheTagsOf(ctx context.Context, r *provider.Request, kind, name string) (map[string]string, error) {
	out, err := cacheClient(r.Session).ListTagsForResource(ctx, &elasticache.ListTagsForResourceInput{ResourceName: cacheARN(r, kind, name)})
	if err != nil {
		return nil, err
	}
	return tagMap(out.TagList, func(t types.Tag) (k, v *string) { return t.Key, t.Value }), nil
}

// cacheHolder returns a function that finds the existing ElastiCache resource whose name is in the
// given property. kind is the resource type in its ARN.
func cacheHolder(property, kind string) func(context.Context, *provider.Request) (*provider.Holder, error) {
	return func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
		name := strings.ToLower(text(r.Properties, property))
		tags, err := cacheTagsOf(ctx, r, kind, name)
		if err != nil {
			return nil, ignoreNotFound(err, cacheGone)
		}
		return &provider.Holder{PhysicalID: name, Tags: tags}, nil
	}
}

// cacheProps converts a Describe result to properties and adds the tags.
func cacheProps(ctx context.Context, r *provider.Request, kind string, from any, opts ...provider.Option) (*value.Object, error) {
	shape, _ := schema.Lookup(r.Type)
	props := provider.Unbind(from, shape, opts...)
	tags, err := cacheTagsOf(ctx, r, kind, r.PhysicalID)
	if tags := tagList(tags); len(tags) > 0 {
		props.Set("Tags", tags)
	}
	return props, err
}

var (
	createCacheSubnetsInput = provider.Bind[elasticache.CreateCacheSubnetGroupInput](provider.Rename{"Description": "CacheSubnetGroupDescription"})
	modifyCacheSubnetsInput = provider.Bind[elasticache.ModifyCacheSubnetGroupInput](provider.ID("CacheSubnetGroupName"), provider.Sparse(), provider.Rename{"Description": "CacheSubnetGroupDescription"})
)

// A subnet group is identified by its name.
func cacheSubnetGroup() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ElastiCache::SubnetGroup",
		Name:    "CacheSubnetGroupName",
		Inputs:  []provider.Input{createCacheSubnetsInput},
		Updates: []provider.Input{modifyCacheSubnetsInput},
		Tags:    cacheTags("subnetgroup"),
		Create: createBy(cacheOnce, (*elasticache.Client).CreateCacheSubnetGroup, createCacheSubnetsInput, func(o *elasticache.CreateCacheSubnetGroupOutput) *string {
			return o.CacheSubnetGroup.CacheSubnetGroupName
		}),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			_, err := provider.Invoke(ctx, r, cacheClient, (*elasticache.Client).ModifyCacheSubnetGroup, modifyCacheSubnetsInput)
			return provider.Updated{}, ignoreUnchanged(r, d, err)
		},
		Delete:       provider.Call(cacheClient, (*elasticache.Client).DeleteCacheSubnetGroup, byID[elasticache.DeleteCacheSubnetGroupInput]("CacheSubnetGroupName")),
		Gone:         cacheGone,
		Lookup:       provider.OneByOne(cacheHolder("CacheSubnetGroupName", "subnetgroup")),
		LookupProves: true,
		KeyLookup:    cacheSubnetsNamed,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := cacheClient(r.Session).DescribeCacheSubnetGroups(ctx, &elasticache.DescribeCacheSubnetGroupsInput{CacheSubnetGroupName: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			group, err := singleResult(out.CacheSubnetGroups, nil, nil)
			if err != nil {
				return nil, err
			}
			props, err := cacheProps(ctx, r, "subnetgroup", group, provider.Rename{"Description": "CacheSubnetGroupDescription"})
			var ids []string
			for _, s := range group.Subnets {
				ids = append(ids, aws.ToString(s.SubnetIdentifier))
			}
			slices.Sort(ids)
			props.Set("SubnetIds", value.FromStrings(ids))
			return props, err
		},
	}
}

func cacheSubnetsNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	out, err := cacheClient(r.Session).DescribeCacheSubnetGroups(ctx, &elasticache.DescribeCacheSubnetGroupsInput{CacheSubnetGroupName: &r.Name})
	if err != nil || len(out.CacheSubnetGroups) == 0 {
		return nil, err
	}
	return &provider.Holder{PhysicalID: aws.ToString(out.CacheSubnetGroups[0].CacheSubnetGroupName)}, nil
}

var (
	cacheNames              = provider.Rename{"ClusterName": "CacheClusterId", "VpcSecurityGroupIds": "SecurityGroupIds"}
	createCacheClusterInput = provider.Bind[elasticache.CreateCacheClusterInput](cacheNames)
	modifyCacheClusterInput = provider.Bind[elasticache.ModifyCacheClusterInput](
		provider.Sparse(),
		provider.Together("NumCacheNodes", "AZMode", "PreferredAvailabilityZones"),
		provider.ID("CacheClusterId"), cacheNames,
		provider.Rename{"PreferredAvailabilityZones": "NewAvailabilityZones"},
		defaults("AWS::ElastiCache::CacheCluster"),
		provider.Finish(func(r *provider.Request, in *elasticache.ModifyCacheClusterInput) error {
			in.ApplyImmediately = aws.Bool(true)
			same := func(property string) bool {
				return value.Equal(r.Properties.Value(property), r.Previous.Value(property))
			}
			if r.Rollback {
				in.EngineVersion = nil // ElastiCache cannot downgrade a cache engine
			}
			if r.Previous.Has("NotificationTopicArn") && !r.Properties.Has("NotificationTopicArn") {
				in.NotificationTopicStatus = aws.String("inactive")
			} else if !same("NotificationTopicArn") {
				in.NotificationTopicStatus = aws.String("active")
			}
			in.LogDeliveryConfigurations = append(in.LogDeliveryConfigurations, disabledLogDeliveries(r)...)
			return resizeCacheNodes(r, in)
		}))
)

// disabledLogDeliveries returns the requests that disable log types removed from the template.
func disabledLogDeliveries(r *provider.Request) (off []types.LogDeliveryConfigurationRequest) {
	kept := keysIn(r.Properties.List("LogDeliveryConfigurations"), "LogType")
	for _, kind := range difference(keysIn(r.Previous.List("LogDeliveryConfigurations"), "LogType"), kept) {
		off = append(off, types.LogDeliveryConfigurationRequest{LogType: types.LogType(kind), Enabled: aws.Bool(false)})
	}
	return off
}

func keysIn(list []any, member string) (keys []string) {
	for _, e := range list {
		keys = append(keys, provider.Key(member)(e))
	}
	return keys
}

// resizeCacheNodes fills in the fields that ModifyCacheCluster needs to change the number of nodes.
// Scaling in removes the highest-numbered nodes. Availability Zones are sent only for new nodes.
func resizeCacheNodes(r *provider.Request, in *elasticache.ModifyCacheClusterInput) error {
	was, err := strconv.Atoi(cmp.Or(text(r.Previous, "NumCacheNodes"), "0"))
	if err != nil {
		return fmt.Errorf("NumCacheNodes of %s: %w", r.LogicalID, err)
	}
	wanted := int(aws.ToInt32(in.NumCacheNodes))
	if wanted == was {
		in.NumCacheNodes = nil
	}
	for n := was; wanted > 0 && n > wanted; n-- {
		in.CacheNodeIdsToRemove = append(in.CacheNodeIdsToRemove, fmt.Sprintf("%04d", n))
	}
	zones := in.NewAvailabilityZones
	in.NewAvailabilityZones = nil
	if wanted > was && len(zones) > was {
		in.NewAvailabilityZones = zones[was:min(wanted, len(zones))]
	}
	return nil
}

func describeCache(ctx context.Context, r *provider.Request) (*types.CacheCluster, error) {
	out, err := cacheClient(r.Session).DescribeCacheClusters(ctx, &elasticache.DescribeCacheClustersInput{CacheClusterId: &r.PhysicalID, ShowCacheNodeInfo: aws.Bool(true)})
	if err != nil {
		return nil, err
	}
	return singleResult(out.CacheClusters, nil, nil)
}

var cacheAvailable = &provider.Waiter{
	From: provider.WaitDefault, What: "the cache cluster to be available", OK: []string{"available"},
	Failed: []string{"create-failed", "deleted", "deleting", "incompatible-network", "restore-failed"},
	First:  5 * time.Second, Cap: 15 * time.Second, Timeout: time.Hour,
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		c, err := describeCache(ctx, r)
		if err != nil {
			return "", "", err
		}
		state = aws.ToString(c.CacheClusterStatus)
		p := c.PendingModifiedValues
		pending := p != nil && (p.CacheNodeType != nil || p.EngineVersion != nil || p.NumCacheNodes != nil)
		if state == "available" && r.Previous != nil && pending {
			state = "applying changes"
		}
		return state, "", nil
	},
	Command: func(r *provider.Request) string {
		return "aws elasticache wait cache-cluster-available --cache-cluster-id " + r.PhysicalID + " --region " + r.Stack.Region
	},
}

func updateCache(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	in, err := modifyCacheClusterInput.Input(r)
	if err != nil {
		return provider.Updated{}, err
	}
	if r.Rollback && d.Changed("EngineVersion") {
		live, err := describeCache(ctx, r)
		if err != nil {
			return provider.Updated{}, err
		}
		kept := []string{"EngineVersion"}
		if keepsUpgrade(r, live.EngineVersion) {
			in.CacheParameterGroupName, kept = nil, append(kept, "CacheParameterGroupName")
		}
		if len(difference(d.Properties(), kept)) == 0 { // ElastiCache rejects a request that changes nothing
			return provider.Updated{}, nil
		}
	}
	_, err = cacheClient(r.Session).ModifyCacheCluster(ctx, in)
	movesNodes := d.Changed("PreferredAvailabilityZones") && d.New.Has("PreferredAvailabilityZones") && !d.Changed("NumCacheNodes")
	if movesNodes && !r.Rollback { // the request has no zones for existing nodes, so AWS has not compared them
		return provider.Updated{}, err
	}
	return provider.Updated{}, ignoreUnchanged(r, d, err)
}

// A cache cluster is identified by its name, in lower case.
func cacheCluster() provider.Resource {
	return provider.Resource{
		Type:          "AWS::ElastiCache::CacheCluster",
		Name:          "ClusterName",
		Inputs:        []provider.Input{createCacheClusterInput},
		Updates:       []provider.Input{modifyCacheClusterInput},
		Tags:          cacheTags("cluster"),
		FinalSnapshot: true,
		Create:        createBy(cacheOnce, (*elasticache.Client).CreateCacheCluster, createCacheClusterInput, func(o *elasticache.CreateCacheClusterOutput) *string { return o.CacheCluster.CacheClusterId }),
		Update:        updateCache,
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := cacheClient(r.Session).DeleteCacheCluster(ctx, &elasticache.DeleteCacheClusterInput{CacheClusterId: &r.PhysicalID, FinalSnapshotIdentifier: optional(r.FinalSnapshot)})
			return err
		},
		Gone:         cacheGone,
		Wait:         cacheAvailable,
		DeleteWait:   asDeleteWaiter(cacheAvailable, "the cache cluster"),
		Lookup:       provider.OneByOne(cacheHolder("ClusterName", "cluster")),
		LookupProves: true,
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			c, err := describeCache(ctx, r)
			if err != nil {
				return nil, err
			}
			o := value.NewObject()
			endpoint := func(name string, e *types.Endpoint) {
				if e != nil {
					set(o, name+".Address", e.Address)
					o.Set(name+".Port", value.Int(aws.ToInt32(e.Port)))
				}
			}
			endpoint("ConfigurationEndpoint", c.ConfigurationEndpoint)
			if c.ConfigurationEndpoint == nil && len(c.CacheNodes) > 0 {
				endpoint("RedisEndpoint", c.CacheNodes[0].Endpoint)
			}
			return o, nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			c, err := describeCache(ctx, r)
			if err != nil {
				return nil, err
			}
			props, err := cacheProps(ctx, r, "cluster", c, provider.Skip("ConfigurationEndpoint", "RedisEndpoint", "CacheSecurityGroupNames"), provider.Rename{
				"ClusterName": "CacheClusterId", "CacheParameterGroupName": "CacheParameterGroup.CacheParameterGroupName",
				"NotificationTopicArn": "NotificationConfiguration.TopicArn",
			})
			var groups []string
			for _, g := range c.SecurityGroups {
				groups = append(groups, aws.ToString(g.SecurityGroupId))
			}
			if len(groups) > 0 {
				props.Set("VpcSecurityGroupIds", value.FromStrings(groups))
			}
			if len(c.CacheNodes) > 0 && c.CacheNodes[0].Endpoint != nil && c.CacheNodes[0].Endpoint.Port != nil {
				props.Set("Port", value.Int(*c.CacheNodes[0].Endpoint.Port))
			}
			return props, err
		},
	}
}
