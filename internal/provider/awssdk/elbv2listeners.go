package awssdk

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	elbv2 "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createListenerInput = provider.Bind[elbv2.CreateListenerInput]()
	modifyListenerInput = provider.Bind[elbv2.ModifyListenerInput](
		provider.Sparse("Protocol", "Port", "Certificates", "SslPolicy", "AlpnPolicy"),
		provider.Together("Protocol", "MutualAuthentication"),
		provider.ID("ListenerArn"),
		defaults("AWS::ElasticLoadBalancingV2::Listener"),
		provider.Finish(func(r *provider.Request, in *elbv2.ModifyListenerInput) error {
			if in.Protocol == types.ProtocolEnumHttps || in.Protocol == types.ProtocolEnumTls {
				return nil
			}
			// Other listeners have no TLS settings, so AWS drops the old ones without a reset.
			in.SslPolicy = nil
			if len(in.Certificates) == 0 {
				in.Certificates = nil
			}
			if slices.Equal(in.AlpnPolicy, []string{"None"}) {
				in.AlpnPolicy = nil
			}
			return nil
		}))
)

// A listener is identified by its ARN.
func listener() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ElasticLoadBalancingV2::Listener",
		PutOn:   []string{"LoadBalancerArn"},
		Inputs:  []provider.Input{createListenerInput},
		Updates: []provider.Input{modifyListenerInput},
		Satellites: []provider.Satellite{
			elbAttributes("ListenerAttributes", func(ctx context.Context, r *provider.Request, list []types.ListenerAttribute) error {
				_, err := elbClient(r.Session).ModifyListenerAttributes(ctx, &elbv2.ModifyListenerAttributesInput{ListenerArn: &r.PhysicalID, Attributes: list})
				return err
			}, func(k, v string) types.ListenerAttribute { return types.ListenerAttribute{Key: &k, Value: &v} }),
		},
		Tags: elbTags(),
		Create: withTagFallback(func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, elbOnce, (*elbv2.Client).CreateListener, createListenerInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.Listeners[0].ListenerArn}, nil
		}),
		Update: updateBy(elbClient, (*elbv2.Client).ModifyListener, modifyListenerInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := elbClient(r.Session).DeleteListener(ctx, &elbv2.DeleteListenerInput{ListenerArn: &r.PhysicalID})
			return err
		},
		Gone:  []string{"ListenerNotFound"},
		Known: knownID("ListenerArn"),
		// Find the listener by its port and protocol, which are unique within the load balancer.
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			pages := elbv2.NewDescribeListenersPaginator(elbClient(r.Session), &elbv2.DescribeListenersInput{
				LoadBalancerArn: aws.String(text(r.Properties, "LoadBalancerArn")),
			})
			want, err := createListenerInput.Input(r)
			if err != nil {
				return "", err
			}
			for page, err := range paging.All(ctx, pages) {
				if err != nil {
					return "", ignoreNotFound(err, []string{"LoadBalancerNotFound", "ListenerNotFound"})
				}
				for _, l := range page.Listeners {
					if aws.ToInt32(l.Port) == aws.ToInt32(want.Port) && l.Protocol == want.Protocol {
						return aws.ToString(l.ListenerArn), nil
					}
				}
			}
			return "", nil
		},
	}
}

var (
	createRuleInput = provider.Bind[elbv2.CreateRuleInput]()
	modifyRuleInput = provider.Bind[elbv2.ModifyRuleInput](
		provider.Sparse(),
		provider.Together("Conditions", "Transforms"),
		provider.ID("RuleArn"),
		provider.Finish(func(r *provider.Request, in *elbv2.ModifyRuleInput) error {
			if r.Previous.Has("Transforms") && len(r.Properties.List("Transforms")) == 0 {
				in.Transforms, in.ResetTransforms = nil, aws.Bool(true)
			}
			return nil
		}))
	rulePriorityInput = provider.Bind[types.RulePriorityPair](provider.ID("RuleArn"), provider.Only("Priority"))
)

// A rule is identified by its ARN.
func listenerRule() provider.Resource {
	return provider.Resource{
		Type:      "AWS::ElasticLoadBalancingV2::ListenerRule",
		ReadFirst: []string{"Priority"},
		Inputs:    []provider.Input{createRuleInput},
		Updates:   []provider.Input{modifyRuleInput, rulePriorityInput},
		Tags:      elbTags(),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, elbOnce, (*elbv2.Client).CreateRule, createRuleInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.Rules[0].RuleArn}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			if d.Changed("Priority") {
				pair, err := rulePriorityInput.Input(r)
				if err != nil {
					return provider.Updated{}, err
				}
				_, err = elbClient(r.Session).SetRulePriorities(ctx, &elbv2.SetRulePrioritiesInput{RulePriorities: []types.RulePriorityPair{*pair}})
				if err != nil {
					return provider.Updated{}, err
				}
			}
			if !modifyRuleInput.Changed(d) {
				return provider.Updated{}, nil
			}
			_, err := provider.Invoke(ctx, r, elbClient, (*elbv2.Client).ModifyRule, modifyRuleInput)
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := elbClient(r.Session).DeleteRule(ctx, &elbv2.DeleteRuleInput{RuleArn: &r.PhysicalID})
			return err
		},
		Gone: []string{"RuleNotFound", "ListenerNotFound"},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("RuleArn", r.PhysicalID, "IsDefault", false)
		},
		// Find the rule by its priority, which is unique within the listener.
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			pages := elbv2.NewDescribeRulesPaginator(elbClient(r.Session), &elbv2.DescribeRulesInput{
				ListenerArn: aws.String(text(r.Properties, "ListenerArn")),
			})
			for page, err := range paging.All(ctx, pages) {
				if err != nil {
					return "", ignoreNotFound(err, []string{"ListenerNotFound", "RuleNotFound"})
				}
				for _, rule := range page.Rules {
					if aws.ToString(rule.Priority) == text(r.Properties, "Priority") {
						return aws.ToString(rule.RuleArn), nil
					}
				}
			}
			return "", nil
		},
	}
}
