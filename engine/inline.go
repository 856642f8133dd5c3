package engine

import (
	"context"
	"maps"
	"slices"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// A rule of a security group, a role's policy and a subscription can be a resource of their own
// or a member of a list of what they are on. AWS has the one thing either way, so when an app
// goes from one spelling to the other, or a rollback does, the spelling that goes must not take
// it along.

// An inlining says where a type's resources can be written as members of a list.
type inlining struct {
	part, owner string
	on, list    string   // the part's property that names the owner, and the owner's list
	key         []string // what part and member have in common
}

var inlinings = []inlining{
	{"AWS::EC2::SecurityGroupIngress", "AWS::EC2::SecurityGroup", "GroupId", "SecurityGroupIngress",
		[]string{"IpProtocol", "FromPort", "ToPort", "CidrIp", "CidrIpv6", "SourceSecurityGroupId", "SourceSecurityGroupName", "SourcePrefixListId"}},
	{"AWS::IAM::Policy", "AWS::IAM::Role", "Roles", "Policies", []string{"PolicyName"}},
	{"AWS::IAM::Policy", "AWS::IAM::User", "Users", "Policies", []string{"PolicyName"}},
	{"AWS::IAM::Policy", "AWS::IAM::Group", "Groups", "Policies", []string{"PolicyName"}},
	{"AWS::SNS::Subscription", "AWS::SNS::Topic", "TopicArn", "Subscription", []string{"Protocol", "Endpoint"}},
}

// has tells whether a resource has in its list what a part of it is.
func (in inlining) has(owner, part *state.Resource) bool {
	if owner.ResourceType != in.owner || part.ResourceType != in.part {
		return false
	}
	_, on := apartFrom(part.Properties.Value(in.on), owner)
	return on && slices.ContainsFunc(owner.Properties.List(in.list), func(v any) bool {
		member, _ := v.(*value.Object)
		return !slices.ContainsFunc(in.key, func(name string) bool {
			a, _ := value.Text(member.Value(name))
			b, _ := value.Text(part.Properties.Value(name))
			return a != b || a == state.Masked
		})
	})
}

// rows are the rows of the record as it is now.
func (w *world) rows() map[string]*state.Resource {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.record.Resources)
}

// notInline is a row that is to be deleted without the resources that have it in their lists; nil if none is left.
func (d *deployment) notInline(part *state.Resource) *state.Resource {
	for _, in := range inlinings {
		if in.part != part.ResourceType {
			continue
		}
		for _, owner := range d.world.rows() {
			if !in.has(owner, part) {
				continue
			}
			rest, _ := apartFrom(part.Properties.Value(in.on), owner)
			if _, several := rest.([]any); !several {
				return nil
			}
			part = part.Clone()
			part.Properties = part.Properties.Clone()
			part.Properties.Set(in.on, rest)
		}
	}
	return part
}

// keepParts comes after an update of a resource that had other properties before. It puts
// again what the update took out of a list and is on record as a resource of its own.
func (d *deployment) keepParts(ctx context.Context, logicalID string, before *value.Object) error {
	owner := d.world.row(logicalID)
	was := owner.Clone()
	was.Properties = before
	for _, in := range inlinings {
		if in.owner != owner.ResourceType {
			continue
		}
		rows := d.world.rows()
		for _, id := range sortedKeys(rows) {
			if in.has(was, rows[id]) && !d.goes(id) && !in.has(owner, rows[id]) {
				if err := d.putAgain(ctx, id, rows[id], owner, logicalID+" had the same in its "+in.list); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
