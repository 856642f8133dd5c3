package awssdk

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

var ruleGone = []string{"InvalidPermission.NotFound", "InvalidSecurityGroupRuleId.NotFound", "InvalidGroup.NotFound", "InvalidGroupId.NotFound"}

// These bindings send the rule in IpPermissions, because the calls' top-level fields, such as
// CidrIp, cannot express every kind of source or destination.
var (
	createIngressInput = provider.Bind[ec2.AuthorizeSecurityGroupIngressInput](provider.Finish(
		func(r *provider.Request, in *ec2.AuthorizeSecurityGroupIngressInput) error {
			*in = ec2.AuthorizeSecurityGroupIngressInput{
				GroupId: in.GroupId, GroupName: in.GroupName, IpPermissions: []types.IpPermission{ingress.permission(r.Properties)},
			}
			return nil
		}, "CidrIpv6", "Description", "SourcePrefixListId", "SourceSecurityGroupId"))
	createEgressInput = provider.Bind[ec2.AuthorizeSecurityGroupEgressInput](provider.Finish(
		func(r *provider.Request, in *ec2.AuthorizeSecurityGroupEgressInput) error {
			*in = ec2.AuthorizeSecurityGroupEgressInput{
				GroupId: in.GroupId, IpPermissions: []types.IpPermission{egress.permission(r.Properties)},
			}
			return nil
		}, "CidrIpv6", "Description", "DestinationPrefixListId", "DestinationSecurityGroupId"))
	describeRuleInput = provider.Bind[ec2.UpdateSecurityGroupRuleDescriptionsIngressInput](provider.Only("Description"),
		provider.Finish(func(*provider.Request, *ec2.UpdateSecurityGroupRuleDescriptionsIngressInput) error { return nil }, "Description"))
)

// groupRule defines a standalone security group rule. An ingress rule's physical ID is
// group|protocol|from|to. That ID omits the traffic source and is not unique, so lookups compare
// the whole rule. An egress rule's physical ID is its rule ID.
func groupRule(d direction) provider.Resource {
	typ, input, parent := "AWS::EC2::SecurityGroupIngress", provider.Input(createIngressInput), "GroupId"
	if d.outbound {
		// Leave [provider.Resource.Parent] empty for egress rules. If it were set, the engine would
		// take any matching rule in the group for the result of an interrupted create, and that
		// rule could be the group's default allow-all rule.
		typ, input, parent = "AWS::EC2::SecurityGroupEgress", createEgressInput, ""
	}
	return provider.Resource{
		Type:    typ,
		Parent:  parent,
		Inputs:  []provider.Input{input},
		Updates: []provider.Input{describeRuleInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			rules, revoked, err := d.create(ctx, r)
			if err != nil {
				return provider.Created{}, err
			}
			made := provider.Created{}
			for _, rule := range rules {
				made.PhysicalID = aws.ToString(rule.SecurityGroupRuleId)
				made.Attributes = value.NewObject("Id", made.PhysicalID)
				if revoked != nil {
					made.Attributes.Set(revokedDefaultRules, revoked)
				}
			}
			if !d.outbound {
				made.PhysicalID = ingressID(r)
			}
			return made, nil
		},
		Update: func(ctx context.Context, r *provider.Request, _ provider.Diff) (provider.Updated, error) {
			return provider.Updated{}, d.updateDescriptions(ctx, r, ruleGroup(r), []types.IpPermission{d.permission(r.Properties)})
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			if revoked := r.Attributes.List(revokedDefaultRules); r.Rollback && revoked != nil {
				r.Notice(ruleGroup(r) + " allows all outbound traffic again, as before the deploy")
				return d.change(ctx, r, ruleGroup(r), []any{r.Properties}, revoked)
			}
			if id := ruleID(r); id != "" {
				return d.revokeByID(ctx, r, id)
			}
			return d.revoke(ctx, r, ruleGroup(r), []types.IpPermission{d.permission(r.Properties)})
		},
		Gone: ruleGone,
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			rule, _, err := d.find(ctx, r)
			switch {
			case err != nil:
				return "", ignoreNotFound(err, nil)
			case d.outbound:
				return aws.ToString(rule.SecurityGroupRuleId), nil
			}
			return ingressID(r), nil
		},
		// The rule ID normally comes from the create response. Look it up if that response was lost
		// or the rule was imported.
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			if id := ruleID(r); id != "" {
				return value.NewObject("Id", id), nil
			}
			rule, _, err := d.find(ctx, r)
			if err != nil {
				return nil, err
			}
			return value.NewObject("Id", aws.ToString(rule.SecurityGroupRuleId)), nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			_, props, err := d.find(ctx, r)
			return props, err
		},
	}
}

// ruleID returns the security group rule ID, or "" if state lacks it.
func ruleID(r *provider.Request) string {
	if strings.HasPrefix(r.PhysicalID, "sgr-") {
		return r.PhysicalID
	}
	return r.Attributes.String("Id")
}

// ruleGroup returns the ID of the rule's group, or its name, which the default VPC also accepts.
func ruleGroup(r *provider.Request) string {
	if group, _, ok := strings.Cut(r.PhysicalID, "|"); ok {
		return group
	}
	return declaredGroup(r)
}

func declaredGroup(r *provider.Request) string {
	return cmp.Or(text(r.Properties, "GroupId"), text(r.Properties, "GroupName"))
}

// groupIDOrName returns group as a name if it is the resource's GroupName property, and otherwise
// as an ID. EC2 takes them in separate fields, and a name cannot start with "sg-".
func groupIDOrName(r *provider.Request, group string) (id, name *string) {
	if group == text(r.Properties, "GroupName") && !strings.HasPrefix(group, "sg-") {
		return nil, &group
	}
	return &group, nil
}

func ingressID(r *provider.Request) string {
	port := func(name string) string {
		if p := text(r.Properties, name); p != "" {
			return p
		}
		return "-1"
	}
	return strings.Join([]string{declaredGroup(r), text(r.Properties, "IpProtocol"), port("FromPort"), port("ToPort")}, "|")
}

func (d direction) create(ctx context.Context, r *provider.Request) (_ []types.SecurityGroupRule, revoked []any, _ error) {
	if d.outbound {
		return createEgress(ctx, r)
	}
	out, err := provider.Invoke(ctx, r, ec2Once, (*ec2.Client).AuthorizeSecurityGroupIngress, createIngressInput)
	if err != nil {
		return nil, nil, err
	}
	return out.SecurityGroupRules, nil, nil
}

func (d direction) revokeByID(ctx context.Context, r *provider.Request, id string) (err error) {
	group := ruleGroup(r)
	if d.outbound {
		_, err = ec2Client(r.Session).RevokeSecurityGroupEgress(ctx, &ec2.RevokeSecurityGroupEgressInput{GroupId: &group, SecurityGroupRuleIds: []string{id}})
	} else {
		groupID, groupName := groupIDOrName(r, group)
		_, err = ec2Client(r.Session).RevokeSecurityGroupIngress(ctx, &ec2.RevokeSecurityGroupIngressInput{GroupId: groupID, GroupName: groupName, SecurityGroupRuleIds: []string{id}})
	}
	return err
}

// find looks up the rule by ID if that is known, and otherwise by its content.
func (d direction) find(ctx context.Context, r *provider.Request) (*types.SecurityGroupRule, *value.Object, error) {
	in := &ec2.DescribeSecurityGroupRulesInput{}
	id := ruleID(r)
	if id != "" {
		in.SecurityGroupRuleIds = []string{id}
	} else {
		in.Filters = []types.Filter{ec2Filter("group-id", ruleGroup(r))}
	}
	for page, err := range paging.All(ctx, ec2.NewDescribeSecurityGroupRulesPaginator(ec2Client(r.Session), in)) {
		if provider.HasCode(err, ruleGone...) {
			return nil, nil, provider.ErrNotFound
		} else if err != nil {
			return nil, nil, err
		}
		for _, rule := range page.SecurityGroupRules {
			props := d.properties(rule)
			if aws.ToBool(rule.IsEgress) == d.outbound && (id != "" || d.key(props) == d.key(r.Properties)) {
				return &rule, props, nil
			}
		}
	}
	return nil, nil, provider.ErrNotFound
}

// properties converts an SDK rule to the properties of a standalone rule.
func (d direction) properties(rule types.SecurityGroupRule) *value.Object {
	props := value.NewObject("GroupId", aws.ToString(rule.GroupId), "IpProtocol", aws.ToString(rule.IpProtocol))
	if aws.ToString(rule.IpProtocol) != "-1" {
		if rule.FromPort != nil {
			props.Set("FromPort", value.Int(*rule.FromPort))
		}
		if rule.ToPort != nil {
			props.Set("ToPort", value.Int(*rule.ToPort))
		}
	}
	set(props, "CidrIp", rule.CidrIpv4)
	set(props, "CidrIpv6", rule.CidrIpv6)
	set(props, d.peer+"PrefixListId", rule.PrefixListId)
	if g := rule.ReferencedGroupInfo; g != nil {
		set(props, d.peer+"SecurityGroupId", g.GroupId)
	}
	set(props, "Description", rule.Description)
	return props
}
