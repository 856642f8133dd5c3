package awssdk

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	elbv2 "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

const targetGroupGone = "TargetGroupNotFound"

var (
	createTargetGroupInput = provider.Bind[elbv2.CreateTargetGroupInput](provider.Finish(func(r *provider.Request, in *elbv2.CreateTargetGroupInput) error {
		// For an HTTPS target group, CloudFormation defaults the health check protocol to HTTPS.
		// Send it explicitly, because the API's documented default is HTTP.
		if in.Protocol == types.ProtocolEnumHttps {
			in.HealthCheckProtocol = cmp.Or(in.HealthCheckProtocol, in.Protocol)
		}
		return nil
	}))
	modifyTargetGroupInput = provider.Bind[elbv2.ModifyTargetGroupInput](
		provider.Sparse(),
		provider.Together("HealthCheckEnabled", "HealthCheckProtocol", "HealthCheckPath", "Matcher"),
		provider.Together("HealthCheckIntervalSeconds", "HealthCheckTimeoutSeconds"),
		provider.ID("TargetGroupArn"))
	target = provider.Shape[types.TargetDescription](func(v any) any { return v })
)

// A target group is identified by its ARN. If one with the same name and settings already exists,
// CreateTargetGroup returns it instead of failing.
func targetGroup() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ElasticLoadBalancingV2::TargetGroup",
		Name:    "Name",
		Inputs:  []provider.Input{createTargetGroupInput},
		Updates: []provider.Input{modifyTargetGroupInput},
		Satellites: []provider.Satellite{
			elbAttributes("TargetGroupAttributes", func(ctx context.Context, r *provider.Request, list []types.TargetGroupAttribute) error {
				_, err := elbClient(r.Session).ModifyTargetGroupAttributes(ctx, &elbv2.ModifyTargetGroupAttributesInput{TargetGroupArn: &r.PhysicalID, Attributes: list})
				return err
			}, func(k, v string) types.TargetGroupAttribute { return types.TargetGroupAttribute{Key: &k, Value: &v} }),
			{Properties: []string{"Targets"}, Put: registerTargets},
		},
		Tags:   elbTags(),
		Adopts: true,
		Create: withTagFallback(func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, elbOnce, (*elbv2.Client).CreateTargetGroup, createTargetGroupInput)
			if err != nil {
				return provider.Created{}, err
			}
			g := out.TargetGroups[0]
			return provider.Created{PhysicalID: *g.TargetGroupArn, Attributes: value.NewObject("LoadBalancerArns", value.FromStrings(g.LoadBalancerArns))}, nil
		}),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			_, err := provider.Invoke(ctx, withHealthCheckDefaults(r), elbClient, (*elbv2.Client).ModifyTargetGroup, modifyTargetGroupInput)
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := elbClient(r.Session).DeleteTargetGroup(ctx, &elbv2.DeleteTargetGroupInput{TargetGroupArn: &r.PhysicalID})
			return err
		},
		Gone: []string{targetGroupGone},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			full := lastSegment(r.PhysicalID, ":") // targetgroup/name/id
			parts := strings.Split(full, "/")
			if len(parts) != 3 {
				return nil
			}
			return value.NewObject("TargetGroupArn", r.PhysicalID, "TargetGroupFullName", full, "TargetGroupName", parts[1])
		},
		Lookup:       provider.OneByOne(targetGroupNamed),
		LookupProves: true,
	}
}

// withHealthCheckDefaults returns a copy of the request with default values for the health check
// settings that were removed from the template.
//
// A deploy resets only HealthCheckPort, as CloudFormation does, because package catalog marks the
// other settings as keeping their value when removed. A rollback resets every setting that the
// failed deploy added, since any of them may have made the targets unhealthy.
func withHealthCheckDefaults(r *provider.Request) *provider.Request {
	props, resets := r.Properties.Clone(), healthCheckDefaults(r.Properties)
	for name, v := range resets {
		if v != "" && r.Previous.Has(name) && !props.Has(name) {
			props.Set(name, v)
		}
	}
	if r.Previous.Has("Matcher") && !props.Has("Matcher") {
		switch {
		case text(props, "ProtocolVersion") == "GRPC":
			props.Set("Matcher", value.NewObject("GrpcCode", "12"))
		case text(props, "Protocol") == "HTTP" || text(props, "Protocol") == "HTTPS" || text(props, "TargetType") == "lambda":
			props.Set("Matcher", value.NewObject("HttpCode", "200"))
		default:
			props.Set("Matcher", value.NewObject("HttpCode", "200-399"))
		}
	}
	c := *r
	c.Properties = props
	return &c
}

// registerTargets registers added targets, then deregisters removed ones.
func registerTargets(ctx context.Context, r *provider.Request) error {
	before, after := r.Previous.List("Targets"), r.Properties.List("Targets")
	added, err := targetsNotIn(after, before)
	if err != nil {
		return err
	}
	if len(added) > 0 {
		if _, err := elbClient(r.Session).RegisterTargets(ctx, &elbv2.RegisterTargetsInput{TargetGroupArn: &r.PhysicalID, Targets: added}); err != nil {
			return err
		}
	}
	taken, err := targetsNotIn(before, after)
	if err != nil || len(taken) == 0 {
		return err
	}
	_, err = elbClient(r.Session).DeregisterTargets(ctx, &elbv2.DeregisterTargetsInput{TargetGroupArn: &r.PhysicalID, Targets: taken})
	return err
}

func targetsNotIn(list, other []any) ([]types.TargetDescription, error) {
	there := map[string]bool{}
	for _, v := range other {
		there[provider.Itself(v)] = true
	}
	var out []types.TargetDescription
	for _, v := range list {
		if there[provider.Itself(v)] {
			continue
		}
		t, err := target(v)
		if err != nil {
			return nil, err
		}
		out = append(out, t)
	}
	return out, nil
}

func targetGroupNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	out, err := elbClient(r.Session).DescribeTargetGroups(ctx, &elbv2.DescribeTargetGroupsInput{Names: []string{r.Name}})
	if provider.HasCode(err, targetGroupGone) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if len(out.TargetGroups) == 0 {
		return nil, nil
	}
	id := aws.ToString(out.TargetGroups[0].TargetGroupArn)
	tags, err := elbTagsOf(ctx, r, id)
	return withTags(&provider.Holder{PhysicalID: id}, tags, err)
}
