package awssdk

import (
	"context"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

var subnetGone = []string{"InvalidSubnetID.NotFound"}

var (
	createSubnetInput = bindTagged[ec2.CreateSubnetInput](types.ResourceTypeSubnet)
	subnetBlock       = provider.Bind[ec2.AssociateSubnetCidrBlockInput](provider.ID("SubnetId"), provider.Only("Ipv6CidrBlock"))

	assignIPv6 = subnetFlag("AssignIpv6AddressOnCreation", func(in *ec2.ModifySubnetAttributeInput, on bool) { in.AssignIpv6AddressOnCreation = boxedBool(on) })
	dns64      = subnetFlag("EnableDns64", func(in *ec2.ModifySubnetAttributeInput, on bool) { in.EnableDns64 = boxedBool(on) })
)

// Subnet attributes are modified sequentially, one per call.
func subnet() provider.Resource {
	return provider.Resource{
		Type:    "AWS::EC2::Subnet",
		Inputs:  []provider.Input{createSubnetInput},
		Updates: []provider.Input{subnetBlock},
		Satellites: []provider.Satellite{
			subnetFlag("MapPublicIpOnLaunch", func(in *ec2.ModifySubnetAttributeInput, on bool) { in.MapPublicIpOnLaunch = boxedBool(on) }),
			assignIPv6, dns64,
			{Properties: []string{"EnableLniAtDeviceIndex"}, Serial: true, Put: putLocalInterfaces},
			{Properties: []string{"PrivateDnsNameOptionsOnLaunch"}, Serial: true, Put: putSubnetNames},
		},
		Tags: ec2TagOperations(physicalID),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, ec2Once, (*ec2.Client).CreateSubnet, createSubnetInput)
			if err != nil {
				return provider.Created{}, err
			}
			s := out.Subnet
			known := value.NewObject("SubnetId", aws.ToString(s.SubnetId))
			set(known, "AvailabilityZone", s.AvailabilityZone)
			set(known, "AvailabilityZoneId", s.AvailabilityZoneId)
			set(known, "CidrBlock", s.CidrBlock)
			set(known, "OutpostArn", s.OutpostArn)
			set(known, "VpcId", s.VpcId)
			// Store the Ipv6CidrBlocks attribute only if it is not empty, because a separate
			// resource may associate a block later.
			var blocks []string
			for _, a := range s.Ipv6CidrBlockAssociationSet {
				blocks = append(blocks, aws.ToString(a.Ipv6CidrBlock))
			}
			if len(blocks) > 0 {
				known.Set("Ipv6CidrBlocks", value.FromStrings(blocks))
			}
			created := *r
			created.PhysicalID = aws.ToString(s.SubnetId)
			// Wait until the IPv6 CIDR block is associated, because the calls that follow, such as
			// enabling DNS64, require it.
			err = awaitSubnetBlock(ctx, &created, blockAssociation(s, ""), "associated")
			return provider.Created{PhysicalID: created.PhysicalID, Attributes: known}, err
		},
		Update: updateSubnet,
		Delete: func(ctx context.Context, r *provider.Request) error {
			return deleteAfterLambdaENIs(ctx, r, "subnet-id", func() error {
				_, err := ec2Client(r.Session).DeleteSubnet(ctx, &ec2.DeleteSubnetInput{SubnetId: &r.PhysicalID})
				return err
			})
		},
		Gone: subnetGone,
		Find: byTag(findTagged),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			s, err := describeSubnet(ctx, r)
			if err != nil {
				return nil, err
			}
			props := ec2Properties(r.Type, s, s.Tags)
			if block := blockAssociation(s, ""); block != nil {
				set(props, "Ipv6CidrBlock", block.Ipv6CidrBlock)
			}
			return props, nil
		},
		KeyLookup: overlappingSubnet,
	}
}

func overlappingSubnet(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	out, err := ec2Client(r.Session).DescribeSubnets(ctx, &ec2.DescribeSubnetsInput{Filters: []types.Filter{ec2Filter("vpc-id", r.Properties.String("VpcId"))}})
	if err != nil {
		return nil, err
	}
	for _, subnet := range out.Subnets {
		if id := aws.ToString(subnet.SubnetId); id != r.PhysicalID && catalog.ShareAddresses(aws.ToString(subnet.CidrBlock), r.Name) {
			return &provider.Holder{PhysicalID: id}, nil
		}
	}
	return nil, nil
}

func modifySubnet(ctx context.Context, r *provider.Request, in *ec2.ModifySubnetAttributeInput) error {
	in.SubnetId = &r.PhysicalID
	_, err := ec2Client(r.Session).ModifySubnetAttribute(ctx, in)
	return err
}

// subnetFlag defines the separate API call that sets a boolean subnet attribute whose default is
// false.
func subnetFlag(property string, put func(in *ec2.ModifySubnetAttributeInput, on bool)) provider.Satellite {
	return provider.Satellite{
		Properties: []string{property}, Serial: true,
		Put: func(ctx context.Context, r *provider.Request) error {
			on := isTrue(r.Properties, property)
			if !on && r.Previous == nil {
				return nil
			}
			in := &ec2.ModifySubnetAttributeInput{}
			put(in, on)
			return modifySubnet(ctx, r, in)
		},
	}
}

func putLocalInterfaces(ctx context.Context, r *provider.Request) error {
	if !r.Properties.Has("EnableLniAtDeviceIndex") {
		return modifySubnet(ctx, r, &ec2.ModifySubnetAttributeInput{DisableLniAtDeviceIndex: boxedBool(true)})
	}
	in, err := localInterfaces.Input(r)
	if err != nil {
		return err
	}
	return modifySubnet(ctx, r, in)
}

var localInterfaces = provider.Bind[ec2.ModifySubnetAttributeInput](provider.Only("EnableLniAtDeviceIndex"))

// putSubnetNames applies the changed fields of PrivateDnsNameOptionsOnLaunch, one per call. An
// absent field counts as having its default value.
func putSubnetNames(ctx context.Context, r *provider.Request) error {
	old, wanted := r.Previous.Object("PrivateDnsNameOptionsOnLaunch"), r.Properties.Object("PrivateDnsNameOptionsOnLaunch")
	hostname := func(o *value.Object) types.HostnameType {
		if t := text(o, "HostnameType"); t != "" {
			return types.HostnameType(t)
		}
		return types.HostnameTypeIpName
	}
	if h := hostname(wanted); h != hostname(old) {
		if err := modifySubnet(ctx, r, &ec2.ModifySubnetAttributeInput{PrivateDnsHostnameTypeOnLaunch: h}); err != nil {
			return err
		}
	}
	if on := isTrue(wanted, "EnableResourceNameDnsARecord"); on != isTrue(old, "EnableResourceNameDnsARecord") {
		if err := modifySubnet(ctx, r, &ec2.ModifySubnetAttributeInput{EnableResourceNameDnsARecordOnLaunch: boxedBool(on)}); err != nil {
			return err
		}
	}
	if on := isTrue(wanted, "EnableResourceNameDnsAAAARecord"); on != isTrue(old, "EnableResourceNameDnsAAAARecord") {
		return modifySubnet(ctx, r, &ec2.ModifySubnetAttributeInput{EnableResourceNameDnsAAAARecordOnLaunch: boxedBool(on)})
	}
	return nil
}

func describeSubnet(ctx context.Context, r *provider.Request) (*types.Subnet, error) {
	out, err := ec2Client(r.Session).DescribeSubnets(ctx, &ec2.DescribeSubnetsInput{SubnetIds: []string{r.PhysicalID}})
	if err != nil {
		return singleResult[types.Subnet](nil, err, subnetGone)
	}
	return singleResult(out.Subnets, nil, subnetGone)
}

// blockAssociation returns the subnet's association with the given IPv6 CIDR block, or with any
// IPv6 CIDR block if block is "".
func blockAssociation(s *types.Subnet, block string) *types.SubnetIpv6CidrBlockAssociation {
	for i, a := range s.Ipv6CidrBlockAssociationSet {
		gone := a.Ipv6CidrBlockState != nil && a.Ipv6CidrBlockState.State == types.SubnetCidrBlockStateCodeDisassociated
		if !gone && (block == "" || aws.ToString(a.Ipv6CidrBlock) == block) {
			return &s.Ipv6CidrBlockAssociationSet[i]
		}
	}
	return nil
}

// updateSubnet replaces the subnet's single IPv6 CIDR block.
func updateSubnet(ctx context.Context, r *provider.Request, _ provider.Diff) (provider.Updated, error) {
	if err := removeSubnetBlock(ctx, r); err != nil {
		return provider.Updated{}, err
	}
	block := text(r.Properties, "Ipv6CidrBlock")
	if block == "" {
		return provider.Updated{Attributes: value.NewObject("Ipv6CidrBlocks", []any{})}, nil
	}
	if err := addSubnetBlock(ctx, r, block); err != nil {
		return provider.Updated{}, err
	}
	return provider.Updated{Attributes: value.NewObject("Ipv6CidrBlocks", []any{block})}, putIPv6Flags(ctx, r)
}

// putIPv6Flags sets AssignIpv6AddressOnCreation and EnableDns64 to their values in r.Properties,
// if they were enabled before the update. Both need an IPv6 block, so they are turned off while the
// block is replaced and restored afterwards.
func putIPv6Flags(ctx context.Context, r *provider.Request) error {
	for _, s := range []provider.Satellite{assignIPv6, dns64} {
		if isTrue(r.Previous, s.Properties[0]) {
			if err := s.Put(ctx, r); err != nil {
				return err
			}
		}
	}
	return nil
}

func removeSubnetBlock(ctx context.Context, r *provider.Request) error {
	block := text(r.Previous, "Ipv6CidrBlock")
	if block == "" {
		return nil
	}
	s, err := describeSubnet(ctx, r)
	if err != nil {
		return err
	}
	association := blockAssociation(s, block)
	if association == nil {
		return nil
	}
	off := *r
	off.Properties = nil
	// Turn off the subnet's IPv6 settings first. While they are on, EC2 reports the block as in
	// use.
	if err := putIPv6Flags(ctx, &off); err != nil {
		return err
	}
	out, err := ec2Client(r.Session).DisassociateSubnetCidrBlock(ctx, &ec2.DisassociateSubnetCidrBlockInput{AssociationId: association.AssociationId})
	if err != nil {
		return err
	}
	return awaitSubnetBlock(ctx, r, out.Ipv6CidrBlockAssociation, "disassociated")
}

func addSubnetBlock(ctx context.Context, r *provider.Request, block string) error {
	// The IPv6 CIDR block may already be associated with the subnet, for example in the rollback of
	// an update that failed to remove it.
	if r.Unsure {
		if s, err := describeSubnet(ctx, r); err != nil || blockAssociation(s, block) != nil {
			return err
		}
	}
	out, err := provider.Invoke(ctx, r, ec2Client, (*ec2.Client).AssociateSubnetCidrBlock, subnetBlock)
	if err != nil {
		return err
	}
	return awaitSubnetBlock(ctx, r, out.Ipv6CidrBlockAssociation, "associated")
}

func awaitSubnetBlock(ctx context.Context, r *provider.Request, changing *types.SubnetIpv6CidrBlockAssociation, want string) error {
	state := func(a *types.SubnetIpv6CidrBlockAssociation) string {
		if a == nil || a.Ipv6CidrBlockState == nil {
			return "disassociated"
		}
		return string(a.Ipv6CidrBlockState.State)
	}
	if !strings.HasSuffix(state(changing), "associating") {
		return nil
	}
	waiter := provider.Waiter{
		What: "the subnet's IPv6 block to be " + want, OK: []string{want}, Failed: []string{"failed"}, Timeout: 3 * time.Minute,
		Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
			s, err := describeSubnet(ctx, r)
			if err == provider.ErrNotFound {
				return provider.Invisible, "", nil
			} else if err != nil {
				return "", "", err
			}
			return state(blockAssociation(s, aws.ToString(changing.Ipv6CidrBlock))), "", nil
		},
	}
	return waiter.Wait(ctx, r)
}
