package awssdk

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

func scalingClient(s *provider.Session) *autoscaling.Client {
	return provider.Client(s, autoscaling.NewFromConfig)
}

func scalingOnce(s *provider.Session) *autoscaling.Client {
	return provider.OnceClient(s, autoscaling.NewFromConfig)
}

func autoScalingResources() []provider.Resource {
	return []provider.Resource{scalingGroup(), lifecycleHook()}
}

// groupShape holds the binding options shared by create and update. The API expects subnets as one
// comma-separated string.
var groupShape = provider.Options(
	provider.Rename{"Cooldown": "DefaultCooldown"},
	provider.Skip("Tags"),
	provider.Custom("VPCZoneIdentifier", func(v any) (string, error) {
		subnets, _ := v.([]any)
		return strings.Join(scalars(subnets), ","), nil
	}))

var (
	createScalingInput = provider.Bind[autoscaling.CreateAutoScalingGroupInput](groupShape, provider.Finish(func(r *provider.Request, in *autoscaling.CreateAutoScalingGroupInput) error {
		in.Tags = groupTags(r, text(r.Properties, "AutoScalingGroupName"), r.Properties.List("Tags"))
		return nil
	}, "Tags"))
	updateScalingInput = provider.Bind[autoscaling.UpdateAutoScalingGroupInput](
		provider.Sparse(),
		provider.Together("AvailabilityZones", "VPCZoneIdentifier"),
		provider.Together("HealthCheckType", "HealthCheckGracePeriod"),
		provider.Together("AvailabilityZoneImpairmentPolicy", "SkipZonalShiftValidation"),
		groupShape, provider.ID("AutoScalingGroupName"), defaults("AWS::AutoScaling::AutoScalingGroup"))
	hookInput    = provider.Shape[autoscaling.PutLifecycleHookInput](asIs)
	metricsInput = provider.Shape[autoscaling.EnableMetricsCollectionInput](asIs)
	sourceInput  = provider.Shape[types.TrafficSourceIdentifier](asIs)
)

func groupTags(r *provider.Request, group string, tags []any) []types.Tag {
	var out []types.Tag
	for _, v := range tags {
		tag, _ := v.(*value.Object)
		out = append(out, types.Tag{
			ResourceId: &group, ResourceType: aws.String("auto-scaling-group"),
			Key: aws.String(text(tag, "Key")), Value: aws.String(text(tag, "Value")), PropagateAtLaunch: aws.Bool(isTrue(tag, "PropagateAtLaunch")),
		})
	}
	return out
}

// scalingNotFound converts the error for a missing group to ErrNotFound. It checks the message,
// because Auto Scaling has no error code for that case.
func scalingNotFound(err error) error {
	if provider.HasCode(err, "ValidationError") && strings.Contains(err.Error(), "not found") {
		return provider.ErrNotFound
	}
	return err
}

func describeScalingGroup(ctx context.Context, r *provider.Request, name string) (*types.AutoScalingGroup, error) {
	out, err := scalingClient(r.Session).DescribeAutoScalingGroups(ctx, &autoscaling.DescribeAutoScalingGroupsInput{AutoScalingGroupNames: []string{name}})
	if err != nil {
		return nil, err
	}
	return singleResult(out.AutoScalingGroups, nil, nil)
}

// groupInService waits until an Auto Scaling group has its desired capacity in service. Auto
// Scaling retries a failed launch forever, so a failure appears only as a timeout. To explain it,
// the error includes the message of the latest scaling activity.
var groupInService = &provider.Waiter{
	From: provider.WaitFull, What: "the group's instances to be in service", OK: []string{"in service"}, First: 5 * time.Second, Mendable: true,
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		g, err := describeScalingGroup(ctx, r, r.PhysicalID)
		if err != nil {
			return "", "", err
		}
		capacity, desired := 0, int(aws.ToInt32(g.DesiredCapacity))
		for _, i := range g.Instances {
			if i.LifecycleState == types.LifecycleStateInService {
				weight, _ := strconv.Atoi(aws.ToString(i.WeightedCapacity))
				capacity += max(weight, 1)
			}
		}
		if capacity >= desired {
			return "in service", "", nil
		}
		out, err := scalingClient(r.Session).DescribeScalingActivities(ctx, &autoscaling.DescribeScalingActivitiesInput{AutoScalingGroupName: &r.PhysicalID, MaxRecords: aws.Int32(1)})
		if err == nil && len(out.Activities) > 0 {
			detail = aws.ToString(out.Activities[0].StatusMessage)
		}
		return fmt.Sprintf("%d of %d", capacity, desired), detail, nil
	},
	Command: func(r *provider.Request) string {
		return "aws autoscaling describe-scaling-activities --auto-scaling-group-name" + advice.Words(r.PhysicalID) + " --region " + r.Stack.Region
	},
}

// An Auto Scaling group is identified by its name. Its tags include PropagateAtLaunch, so they are
// updated as list elements rather than as ordinary tags.
func scalingGroup() provider.Resource {
	name := func(r *provider.Request) *string { return &r.PhysicalID }
	return provider.Resource{
		Type:       "AWS::AutoScaling::AutoScalingGroup",
		Name:       "AutoScalingGroupName",
		Inputs:     []provider.Input{createScalingInput},
		Updates:    []provider.Input{updateScalingInput},
		Satellites: groupParts(name),
		Tags:       provider.Tags{Property: "Tags", AtCreate: true},
		Exclusive:  [][]string{{"NotificationConfiguration", "NotificationConfigurations"}},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if _, err := provider.Invoke(ctx, r, scalingOnce, (*autoscaling.Client).CreateAutoScalingGroup, createScalingInput); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: text(r.Properties, "AutoScalingGroupName")}, nil
		},
		Update: updateBy(scalingClient, (*autoscaling.Client).UpdateAutoScalingGroup, updateScalingInput),
		Delete: deleteScalingGroup,
		Wait:   groupInService,
		DeleteWait: &provider.Waiter{
			From: provider.WaitNone, What: "the group and its instances to be deleted", First: time.Second, Timeout: 15 * time.Minute,
			Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
				g, err := describeScalingGroup(ctx, r, r.PhysicalID)
				if err != nil {
					return "", "", err
				}
				return aws.ToString(g.Status), "", nil
			},
		},
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			g, err := describeScalingGroup(ctx, r, text(r.Properties, "AutoScalingGroupName"))
			if errors.Is(err, provider.ErrNotFound) {
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			return &provider.Holder{PhysicalID: *g.AutoScalingGroupName, Created: aws.ToTime(g.CreatedTime),
				Tags: tagMap(g.Tags, func(t types.TagDescription) (k, v *string) { return t.Key, t.Value })}, nil
		}),
		LookupProves: true,
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			if r.Attributes.Has("AutoScalingGroupARN") {
				return nil, nil
			}
			g, err := describeScalingGroup(ctx, r, r.PhysicalID)
			if err != nil {
				return nil, err
			}
			return value.NewObject("AutoScalingGroupARN", aws.ToString(g.AutoScalingGroupARN)), nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			g, err := describeScalingGroup(ctx, r, r.PhysicalID)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			props := provider.Unbind(g, shape, provider.Rename{"Cooldown": "DefaultCooldown"}, provider.Skip("VPCZoneIdentifier"))
			if subnets := aws.ToString(g.VPCZoneIdentifier); subnets != "" {
				props.Set("VPCZoneIdentifier", value.FromStrings(strings.Split(subnets, ",")))
			}
			return props, nil
		},
		Unprotect: func(ctx context.Context, r *provider.Request) error {
			_, err := scalingClient(r.Session).UpdateAutoScalingGroup(ctx, &autoscaling.UpdateAutoScalingGroupInput{
				AutoScalingGroupName: &r.PhysicalID, DeletionProtection: types.DeletionProtectionNone, NewInstancesProtectedFromScaleIn: aws.Bool(false),
			})
			return err
		},
	}
}

// groupParts defines the Auto Scaling group's properties that have their own API calls. If the
// create call also accepts a property, the separate call runs only on update.
func groupParts(name func(*provider.Request) *string) []provider.Satellite {
	later := func(s provider.Satellite) provider.Satellite {
		put := s.Put
		s.Put = func(ctx context.Context, r *provider.Request) error {
			if r.Previous == nil {
				return nil // CreateAutoScalingGroup has already set the property
			}
			return put(ctx, r)
		}
		return s
	}
	each := func(property string, add, remove func(ctx context.Context, c *autoscaling.Client, group *string, element any) error) provider.Satellite {
		return provider.Members(property, provider.Itself,
			func(ctx context.Context, r *provider.Request, e any) error {
				return add(ctx, scalingClient(r.Session), name(r), e)
			},
			func(ctx context.Context, r *provider.Request, e any) error {
				return remove(ctx, scalingClient(r.Session), name(r), e)
			})
	}
	hooks := provider.Members("LifecycleHookSpecificationList", provider.Key("LifecycleHookName"),
		func(ctx context.Context, r *provider.Request, e any) error {
			in, err := hookInput(e)
			if err != nil {
				return err
			}
			in.AutoScalingGroupName = name(r)
			_, err = scalingClient(r.Session).PutLifecycleHook(ctx, &in)
			return err
		},
		func(ctx context.Context, r *provider.Request, e any) error {
			hook, _ := e.(*value.Object)
			_, err := scalingClient(r.Session).DeleteLifecycleHook(ctx, &autoscaling.DeleteLifecycleHookInput{AutoScalingGroupName: name(r), LifecycleHookName: aws.String(text(hook, "LifecycleHookName"))})
			return err
		})
	return []provider.Satellite{
		later(hooks),
		later(each("TargetGroupARNs",
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				_, err := c.AttachLoadBalancerTargetGroups(ctx, &autoscaling.AttachLoadBalancerTargetGroupsInput{AutoScalingGroupName: group, TargetGroupARNs: []string{provider.Itself(e)}})
				return err
			},
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				_, err := c.DetachLoadBalancerTargetGroups(ctx, &autoscaling.DetachLoadBalancerTargetGroupsInput{AutoScalingGroupName: group, TargetGroupARNs: []string{provider.Itself(e)}})
				return err
			})),
		later(each("LoadBalancerNames",
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				_, err := c.AttachLoadBalancers(ctx, &autoscaling.AttachLoadBalancersInput{AutoScalingGroupName: group, LoadBalancerNames: []string{provider.Itself(e)}})
				return err
			},
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				_, err := c.DetachLoadBalancers(ctx, &autoscaling.DetachLoadBalancersInput{AutoScalingGroupName: group, LoadBalancerNames: []string{provider.Itself(e)}})
				return err
			})),
		later(each("TrafficSources",
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				source, err := sourceInput(e)
				if err == nil {
					_, err = c.AttachTrafficSources(ctx, &autoscaling.AttachTrafficSourcesInput{AutoScalingGroupName: group, TrafficSources: []types.TrafficSourceIdentifier{source}})
				}
				return err
			},
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				source, err := sourceInput(e)
				if err == nil {
					_, err = c.DetachTrafficSources(ctx, &autoscaling.DetachTrafficSourcesInput{AutoScalingGroupName: group, TrafficSources: []types.TrafficSourceIdentifier{source}})
				}
				return err
			})),
		later(provider.Members("Tags", provider.Key("Key"),
			func(ctx context.Context, r *provider.Request, e any) error {
				_, err := scalingClient(r.Session).CreateOrUpdateTags(ctx, &autoscaling.CreateOrUpdateTagsInput{Tags: groupTags(r, r.PhysicalID, []any{e})})
				return err
			},
			func(ctx context.Context, r *provider.Request, e any) error {
				tags := groupTags(r, r.PhysicalID, []any{e})
				tags[0].Value, tags[0].PropagateAtLaunch = nil, nil // AWS would keep a tag that no longer has these values
				_, err := scalingClient(r.Session).DeleteTags(ctx, &autoscaling.DeleteTagsInput{Tags: tags})
				return err
			})),
		each("MetricsCollection",
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				in, err := metricsInput(e)
				if err == nil {
					in.AutoScalingGroupName = group
					_, err = c.EnableMetricsCollection(ctx, &in)
				}
				return err
			},
			func(ctx context.Context, c *autoscaling.Client, group *string, e any) error {
				o, _ := e.(*value.Object)
				_, err := c.DisableMetricsCollection(ctx, &autoscaling.DisableMetricsCollectionInput{AutoScalingGroupName: group, Metrics: texts(o, "Metrics")})
				return err
			}),
		{Properties: []string{"NotificationConfiguration", "NotificationConfigurations"}, Put: putGroupNotifications},
	}
}

// putGroupNotifications updates the group's notification topics. Each put replaces all notification
// types of one topic.
func putGroupNotifications(ctx context.Context, r *provider.Request) error {
	wanted, had := groupTopics(r.Properties), groupTopics(r.Previous)
	c := scalingClient(r.Session)
	for topic := range had.All() {
		if wanted.Has(topic) {
			continue
		}
		_, err := c.DeleteNotificationConfiguration(ctx, &autoscaling.DeleteNotificationConfigurationInput{AutoScalingGroupName: &r.PhysicalID, TopicARN: &topic})
		absent := provider.HasCode(err, "ValidationError") && strings.Contains(err.Error(), "doesn't exist")
		if err != nil && !absent {
			return err
		}
	}
	for topic := range wanted.All() {
		if value.Equal(had.Value(topic), wanted.Value(topic)) {
			continue
		}
		_, err := c.PutNotificationConfiguration(ctx, &autoscaling.PutNotificationConfigurationInput{
			AutoScalingGroupName: &r.PhysicalID, TopicARN: &topic, NotificationTypes: texts(wanted, topic),
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// groupTopics returns the notification types by topic. TopicARN can be a string or a one-element
// list.
func groupTopics(props *value.Object) *value.Object {
	configurations := props.List("NotificationConfigurations")
	if one := props.Value("NotificationConfiguration"); one != nil {
		configurations = append(configurations, one)
	}
	topics := value.NewObject()
	for _, v := range configurations {
		o, _ := v.(*value.Object)
		kinds := o.List("NotificationTypes")
		if kinds == nil {
			kinds = []any{o.Value("NotificationTypes")}
		}
		for _, topic := range scalars(value.AsList(o.Value("TopicARN"))) {
			topics.Set(topic, kinds)
		}
	}
	return topics
}
