package awssdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

var groupGone = []string{"InvalidGroup.NotFound", "InvalidGroupId.NotFound"}

var createSecurityGroupInput = bindTagged[ec2.CreateSecurityGroupInput](types.ResourceTypeSecurityGroup,
	provider.Rename{"GroupDescription": "Description"},
	provider.Finish(func(r *provider.Request, in *ec2.CreateSecurityGroupInput) error {
		if in.GroupName == nil {
			in.GroupName = aws.String(uniqueName(r, 255))
		}
		return nil
	}))

// uniqueName generates a name for a resource that is identified by ID. The name ends with part of
// the client token, so that a replacement does not collide with the old resource.
func uniqueName(r *provider.Request, maxLength int) string {
	name := stackname.Hyphenated(r.Stack.Name) + "-" + r.LogicalID
	suffix := ""
	if r.Token != "" {
		suffix = "-" + r.Token[:min(12, len(r.Token))]
	}
	return name[:min(len(name), maxLength-len(suffix))] + suffix
}

// A new security group allows all outbound and no inbound traffic. Declared egress rules replace
// the default rule.
func securityGroup() provider.Resource {
	return provider.Resource{
		Type:   "AWS::EC2::SecurityGroup",
		Inputs: []provider.Input{createSecurityGroupInput},
		Satellites: []provider.Satellite{
			{Properties: []string{ingress.property}, Put: func(ctx context.Context, r *provider.Request) error {
				return ingress.change(ctx, r, r.PhysicalID, r.Previous.List(ingress.property), r.Properties.List(ingress.property))
			}},
			{Properties: []string{egress.property}, Put: putEgress},
		},
		Tags: ec2TagOperations(physicalID),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, ec2Once, (*ec2.Client).CreateSecurityGroup, createSecurityGroupInput)
			if err != nil {
				return provider.Created{}, err
			}
			made := provider.Created{PhysicalID: aws.ToString(out.GroupId), Attributes: value.NewObject()}
			if id := text(r.Properties, "VpcId"); id != "" {
				made.Attributes.Set("VpcId", id)
			} else { // Ref of a group in the default VPC is its name
				made.Attributes.Set("GroupName", cmp.Or(text(r.Properties, "GroupName"), uniqueName(r, 255)))
			}
			return made, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			return deleteAfterLambdaENIs(ctx, r, "group-id", func() error {
				_, err := ec2Client(r.Session).DeleteSecurityGroup(ctx, &ec2.DeleteSecurityGroupInput{GroupId: &r.PhysicalID})
				return err
			})
		},
		Gone:      groupGone,
		Find:      byTag(findTagged),
		Adopt:     adoptGroup,
		Known:     idAs("GroupId", "Id"),
		Read:      readGroup,
		KeyLookup: securityGroupNamed,
	}
}

func securityGroupNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	if !r.Properties.Has("VpcId") {
		return nil, nil
	}
	filters := []types.Filter{ec2Filter("vpc-id", r.Properties.String("VpcId")), ec2Filter("group-name", r.Name)}
	out, err := ec2Client(r.Session).DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{Filters: filters})
	if err != nil {
		return nil, err
	}
	for _, group := range out.SecurityGroups {
		// Compare the names exactly, because the EC2 filter treats * and ? as wildcards.
		if aws.ToString(group.GroupName) == r.Name {
			return &provider.Holder{PhysicalID: aws.ToString(group.GroupId)}, nil
		}
	}
	return nil, nil
}

// allowAllEgress returns a new group's default egress rules. The second exists only in a VPC with
// IPv6.
func allowAllEgress() []any {
	return []any{
		value.NewObject("IpProtocol", "-1", "CidrIp", "0.0.0.0/0"),
		value.NewObject("IpProtocol", "-1", "CidrIpv6", "::/0"),
	}
}

// putEgress updates the egress rules, treating an empty list as absent. As in CloudFormation,
// removing the last rule does not restore the default allow-all rule. A rollback does restore it,
// if the group has no other egress rules. See
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-ec2-securitygroup.html
func putEgress(ctx context.Context, r *provider.Request) error {
	old, wanted := r.Previous.List(egress.property), r.Properties.List(egress.property)
	switch {
	case len(wanted) == 0 && len(old) == 0:
		return nil
	case r.Previous == nil:
		old = allowAllEgress()
	case (len(wanted) == 0 && r.Rollback) || len(old) == 0 || (len(wanted) > 0 && r.Unsure):
		live, err := readEgressRules(ctx, r, r.PhysicalID)
		if err != nil {
			return err
		}
		// Also revoke the default allow-all rules. The group may still have them if it declared no
		// egress rules before, or if an earlier run was interrupted.
		if len(wanted) > 0 {
			old = append(defaultEgress(live), old...)
		} else if len(difference(live.Keys(), egress.byKey(append(allowAllEgress(), old...)).Keys())) == 0 {
			wanted = allowAllEgress()[:1]
		}
	}
	return egress.change(ctx, r, r.PhysicalID, old, wanted)
}

// createEgress creates a standalone egress rule and revokes the group's default allow-all rules, as
// CloudFormation does. The CDK's allowAllOutbound: false relies on that:
// https://github.com/aws/aws-cdk/issues/987.
//
// The defaults are revoked first: if this run is killed and the next run finds the new rule, it
// considers the create complete. If the group existed before this run, the revoked rules are
// returned too, so that a rollback can restore them.
func createEgress(ctx context.Context, r *provider.Request) (_ []types.SecurityGroupRule, revoked []any, _ error) {
	group := ruleGroup(r)
	live, err := readEgressRules(ctx, r, group)
	if errors.Is(err, provider.ErrNotFound) {
		// A new group may not be visible yet, so return EC2's own "does not exist" error, which is
		// retried.
		err = &smithy.GenericAPIError{Code: groupGone[0], Message: "The security group '" + group + "' does not exist"}
	}
	if err != nil {
		return nil, nil, err
	}
	allowAll := defaultEgress(live)
	if err := egress.change(ctx, r, group, allowAll, nil); err != nil {
		return nil, nil, err
	}
	if allowAll != nil && r.Fresh != nil && !r.Fresh(group) {
		revoked = allowAll
		r.Notice("it replaces the default allow-all egress rule of " + group)
	}
	out, err := provider.Invoke(ctx, r, ec2Once, (*ec2.Client).AuthorizeSecurityGroupEgress, createEgressInput)
	if err == nil {
		return out.SecurityGroupRules, revoked, nil
	}
	if !provider.Ambiguous(err) {
		if restoreErr := egress.change(ctx, r, group, nil, revoked); restoreErr != nil {
			err = fmt.Errorf("%w; the default allow-all egress rule of %s was revoked and not restored: %v", err, group, restoreErr)
		}
	}
	return nil, nil, err
}

// revokedDefaultRules is the attribute in which a standalone egress rule stores the default allow-all
// rules that its create revoked. A rollback restores them. If AWS never answered the create, they are
// not stored, and a rollback can leave the group without outbound access.
const revokedDefaultRules = "cdkd-action:displaced"

// readEgressRules reads a group's egress rules, indexed by key.
func readEgressRules(ctx context.Context, r *provider.Request, group string) (*value.Object, error) {
	g, err := describeGroup(ctx, r, group)
	if err != nil {
		return nil, err
	}
	return egress.byKey(egress.rules(g.IpPermissionsEgress)), nil
}

// defaultEgress returns the default allow-all egress rules that a group still has. It skips an
// allow-all rule with a description, because a user must have added that rule.
func defaultEgress(live *value.Object) (rules []any) {
	for key := range egress.byKey(allowAllEgress()).All() {
		if rule := live.Object(key); rule != nil && text(rule, "Description") == "" {
			rules = append(rules, rule)
		}
	}
	return rules
}

func describeGroup(ctx context.Context, r *provider.Request, id string) (*types.SecurityGroup, error) {
	out, err := ec2Client(r.Session).DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{GroupIds: []string{id}})
	if err != nil {
		return singleResult[types.SecurityGroup](nil, err, groupGone)
	}
	return singleResult(out.SecurityGroups, nil, groupGone)
}

func readGroup(ctx context.Context, r *provider.Request) (*value.Object, error) {
	g, err := describeGroup(ctx, r, r.PhysicalID)
	if err != nil {
		return nil, err
	}
	props := ec2Properties(r.Type, g, g.Tags, provider.Rename{"GroupDescription": "Description"},
		provider.Skip(ingress.property, egress.property))
	for _, d := range []direction{ingress, egress} {
		added, err := d.undeclaredRules(r, g)
		if err != nil {
			return nil, err
		}
		if rules := append(d.inlineRules(r.Properties, d.rules(d.permissions(g))), added...); len(rules) > 0 {
			props.Set(d.property, rules)
		}
	}
	return props, nil
}
