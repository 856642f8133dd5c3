package awssdk

import (
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

var aclGone = []string{"InvalidNetworkAclID.NotFound", "InvalidNetworkAclEntry.NotFound", "InvalidAssociationID.NotFound"}

var createACLInput = bindTagged[ec2.CreateNetworkAclInput](types.ResourceTypeNetworkAcl, provider.Token("ClientToken"))

// describeACL returns the first network ACL that matches the input, or ErrNotFound.
func describeACL(ctx context.Context, r *provider.Request, in *ec2.DescribeNetworkAclsInput) (*types.NetworkAcl, error) {
	out, err := ec2Client(r.Session).DescribeNetworkAcls(ctx, in)
	if err != nil {
		return singleResult[types.NetworkAcl](nil, err, aclGone)
	}
	return singleResult(out.NetworkAcls, nil, aclGone)
}

// A new network ACL has no custom entries and denies all traffic.
func networkACL() provider.Resource {
	return provider.Resource{
		Type:   "AWS::EC2::NetworkAcl",
		Inputs: []provider.Input{createACLInput},
		Tags:   ec2TagOperations(physicalID),
		Create: createBy(ec2Client, (*ec2.Client).CreateNetworkAcl, createACLInput, func(o *ec2.CreateNetworkAclOutput) *string { return o.NetworkAcl.NetworkAclId }),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := ec2Client(r.Session).DeleteNetworkAcl(ctx, &ec2.DeleteNetworkAclInput{NetworkAclId: &r.PhysicalID})
			return err
		},
		Gone:  aclGone,
		Find:  byTag(findTagged),
		Known: idAs("Id"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			acl, err := describeACL(ctx, r, &ec2.DescribeNetworkAclsInput{NetworkAclIds: []string{r.PhysicalID}})
			if err != nil {
				return nil, err
			}
			return ec2Properties(r.Type, acl, acl.Tags), nil
		},
	}
}

// entryShape is the binding option shared by all ACL entry inputs.
var entryShape = provider.Rename{"Icmp": "IcmpTypeCode"}

var (
	createACLEntryInput = provider.Bind[ec2.CreateNetworkAclEntryInput](entryShape,
		provider.Finish(func(r *provider.Request, in *ec2.CreateNetworkAclEntryInput) error {
			orElse(&in.Egress, false)
			return nil
		}))
	replaceACLEntryInput = provider.Bind[ec2.ReplaceNetworkAclEntryInput](entryShape)
)

// An entry is identified by its network ACL, its number and its direction, as acl|number|egress.
func networkACLEntry() provider.Resource {
	k := composite{"NetworkAclId", "RuleNumber", "Egress=false"}
	return childResource(k, provider.Resource{
		Type:    "AWS::EC2::NetworkAclEntry",
		SDKOnly: "Cloud Control cannot read network ACL entries",
		Inputs:  []provider.Input{createACLEntryInput},
		Updates: []provider.Input{replaceACLEntryInput},
		Create:  k.creator(provider.Call(ec2Once, (*ec2.Client).CreateNetworkAclEntry, createACLEntryInput)),
		Update:  updateBy(ec2Client, (*ec2.Client).ReplaceNetworkAclEntry, replaceACLEntryInput),
		Delete:  provider.Call(ec2Client, (*ec2.Client).DeleteNetworkAclEntry, provider.Bind[ec2.DeleteNetworkAclEntryInput]()),
		Gone:    aclGone,
		Known:   idAs("Id"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			acl, err := describeACL(ctx, r, &ec2.DescribeNetworkAclsInput{NetworkAclIds: []string{text(r.Properties, "NetworkAclId")}})
			if err != nil {
				return nil, err
			}
			for _, e := range acl.Entries {
				if fmt.Sprint(aws.ToInt32(e.RuleNumber)) != text(r.Properties, "RuleNumber") || aws.ToBool(e.Egress) != isTrue(r.Properties, "Egress") {
					continue
				}
				props := ec2Properties(r.Type, e, nil, entryShape)
				set(props, "NetworkAclId", acl.NetworkAclId)
				return props, nil
			}
			return nil, provider.ErrNotFound
		},
	})
}

// A subnet always has exactly one network ACL, initially the VPC's default. The association ID
// changes whenever the ACL does.
func networkACLAssociation() provider.Resource {
	replace := func(ctx context.Context, r *provider.Request, id, acl *string) (*string, error) {
		out, err := ec2Once(r.Session).ReplaceNetworkAclAssociation(ctx, &ec2.ReplaceNetworkAclAssociationInput{AssociationId: id, NetworkAclId: acl})
		if err != nil {
			return nil, err
		}
		return out.NewAssociationId, nil
	}
	return provider.Resource{
		Type:    "AWS::EC2::SubnetNetworkAclAssociation",
		Handled: []string{"NetworkAclId", "SubnetId"},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			subnet := text(r.Properties, "SubnetId")
			var acl *types.NetworkAcl
			var now *types.NetworkAclAssociation
			notFound := func(err error) bool { return errors.Is(err, provider.ErrNotFound) }
			// Retry, because EC2 may not list the association of a new subnet yet.
			err := retry.UntilVisible(ctx, notFound, func(ctx context.Context) (err error) {
				acl, now, err = aclAssociation(ctx, r, ec2Filter("association.subnet-id", subnet))
				return err
			})
			if err != nil {
				return provider.Created{}, fmt.Errorf("find the network ACL of %s: %w", subnet, err)
			}
			if !aws.ToBool(acl.IsDefault) {
				// If a replacement has just deleted the subnet's old association, the read above
				// may still show it. Use an AlreadyExists code, so that the engine retries as it
				// does for a name that is not free yet.
				return provider.Created{}, &smithy.GenericAPIError{Code: "AssociationAlreadyExists",
					Message: fmt.Sprintf("%s is already associated with the non-default network ACL %s; remove that association first", subnet, *acl.NetworkAclId)}
			}
			id, err := replace(ctx, r, now.NetworkAclAssociationId, aws.String(text(r.Properties, "NetworkAclId")))
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: aws.ToString(id)}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			acl, _, err := aclAssociation(ctx, r, ec2Filter("association.association-id", r.PhysicalID))
			if err != nil {
				return err
			}
			standard, err := describeACL(ctx, r, &ec2.DescribeNetworkAclsInput{Filters: []types.Filter{ec2Filter("vpc-id", aws.ToString(acl.VpcId)), ec2Filter("default", "true")}})
			if err != nil {
				return err
			}
			_, err = replace(ctx, r, &r.PhysicalID, standard.NetworkAclId)
			return err
		},
		Gone:  aclGone,
		Known: idAs("AssociationId"),
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			acl, now, err := aclAssociation(ctx, r, ec2Filter("association.subnet-id", text(r.Properties, "SubnetId")))
			if err == provider.ErrNotFound || (err == nil && aws.ToString(acl.NetworkAclId) != text(r.Properties, "NetworkAclId")) {
				return "", nil
			} else if err != nil {
				return "", err
			}
			return aws.ToString(now.NetworkAclAssociationId), nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			_, a, err := aclAssociation(ctx, r, ec2Filter("association.association-id", r.PhysicalID))
			if err != nil {
				return nil, err
			}
			return value.NewObject("NetworkAclId", aws.ToString(a.NetworkAclId), "SubnetId", aws.ToString(a.SubnetId)), nil
		},
	}
}

// aclAssociation finds an association by ID or subnet, and returns it with its ACL.
func aclAssociation(ctx context.Context, r *provider.Request, by types.Filter) (*types.NetworkAcl, *types.NetworkAclAssociation, error) {
	acl, err := describeACL(ctx, r, &ec2.DescribeNetworkAclsInput{Filters: []types.Filter{by}})
	if err != nil {
		return nil, nil, err
	}
	for _, a := range acl.Associations {
		if aws.ToString(a.SubnetId) == by.Values[0] || aws.ToString(a.NetworkAclAssociationId) == by.Values[0] {
			return acl, &a, nil
		}
	}
	return nil, nil, provider.ErrNotFound
}
