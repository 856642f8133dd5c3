package awssdk

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/retry"
)

var internetGatewayGone = []string{"InvalidInternetGatewayID.NotFound"}

var createInternetGatewayInput = bindTagged[ec2.CreateInternetGatewayInput](types.ResourceTypeInternetGateway)

func internetGateway() provider.Resource {
	return provider.Resource{
		Type:   "AWS::EC2::InternetGateway",
		Inputs: []provider.Input{createInternetGatewayInput},
		Tags:   ec2TagOperations(physicalID),
		Create: createBy(ec2Once, (*ec2.Client).CreateInternetGateway, createInternetGatewayInput, func(o *ec2.CreateInternetGatewayOutput) *string { return o.InternetGateway.InternetGatewayId }),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := ec2Client(r.Session).DeleteInternetGateway(ctx, &ec2.DeleteInternetGatewayInput{InternetGatewayId: &r.PhysicalID})
			return err
		},
		Gone:  internetGatewayGone,
		Find:  byTag(findTagged),
		Known: idAs("InternetGatewayId"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			g, err := describeInternetGateway(ctx, r, r.PhysicalID)
			if err != nil {
				return nil, err
			}
			return ec2Properties(r.Type, g, g.Tags), nil
		},
	}
}

// idAs returns a [provider.Resource.Known] function that makes the physical ID available to
// Fn::GetAtt under each of the given attribute names.
func idAs(attributes ...string) func(r *provider.Request) *value.Object {
	return func(r *provider.Request) *value.Object {
		if r.PhysicalID == "" {
			return nil
		}
		known := value.NewObject()
		for _, a := range attributes {
			known.Set(a, r.PhysicalID)
		}
		return known
	}
}

func describeInternetGateway(ctx context.Context, r *provider.Request, id string) (*types.InternetGateway, error) {
	out, err := ec2Client(r.Session).DescribeInternetGateways(ctx, &ec2.DescribeInternetGatewaysInput{InternetGatewayIds: []string{id}})
	if err != nil {
		return singleResult[types.InternetGateway](nil, err, internetGatewayGone)
	}
	return singleResult(out.InternetGateways, nil, internetGatewayGone)
}

var (
	attachInternetGateway = provider.Bind[ec2.AttachInternetGatewayInput](provider.Only("InternetGatewayId", "VpcId"))
	attachVPNGateway      = provider.Bind[ec2.AttachVpnGatewayInput](provider.Only("VpnGatewayId", "VpcId"))
)

// An attachment is identified by its gateway and its VPC, as gateway|vpc.
func gatewayAttachment() provider.Resource {
	return provider.Resource{
		Type:    "AWS::EC2::VPCGatewayAttachment",
		Inputs:  []provider.Input{attachInternetGateway, attachVPNGateway},
		Updates: []provider.Input{attachInternetGateway, attachVPNGateway},
		// Only a VPN gateway needs this wait. An internet gateway attaches immediately.
		Wait: &provider.Waiter{
			What: "VPN gateway to be attached", OK: []string{"attached"}, From: provider.WaitNone,
			Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
				if text(r.Properties, "VpnGatewayId") == "" {
					return "attached", "", nil
				}
				return vpnAttachment(ctx, r, r.PhysicalID)
			},
		},
		Exclusive: [][]string{{"InternetGatewayId", "VpnGatewayId"}},
		Create:    attachGateway,
		// A VPC can have one gateway of each type, so detach the old one first.
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			// If the gateway and VPC are unchanged, this update is finishing an interrupted create.
			// Keep the attachment if it exists.
			if r.PhysicalID == attachmentID(r) {
				if _, err := readAttachment(ctx, r); !errors.Is(err, provider.ErrNotFound) {
					return provider.Updated{Attributes: attachmentAttributes(r)}, err
				}
			}
			if err := detachGateway(ctx, r); err != nil && !provider.HasCode(err, attachmentGone...) {
				return provider.Updated{}, err
			}
			// EC2 may not know a new gateway yet, which does not mean that the attachment is gone.
			var made provider.Created
			isNew := func(err error) bool { return provider.HasCode(err, internetGatewayGone...) }
			err := retry.UntilVisible(ctx, isNew, func(ctx context.Context) (err error) {
				made, err = attachGateway(ctx, r)
				return err
			})
			return provider.Updated{PhysicalID: made.PhysicalID, Attributes: made.Attributes}, err
		},
		Delete: detachGateway,
		Gone:   attachmentGone,
		// CloudFormation's ID has the gateway type instead of the gateway ID.
		Adopt: adoptedBy(func(r *provider.Request) string {
			if kind, vpc, _ := strings.Cut(r.PhysicalID, "|"); kind == "IGW" || kind == "VGW" {
				return text(r.Properties, "InternetGatewayId") + text(r.Properties, "VpnGatewayId") + "|" + vpc
			}
			return ""
		}),
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			c := *r
			c.PhysicalID = attachmentID(r)
			if _, err := readAttachment(ctx, &c); err != nil {
				return "", ignoreNotFound(err, nil)
			}
			return c.PhysicalID, nil
		},
		Read: readAttachment,
	}
}

var attachmentGone = []string{"Gateway.NotAttached", "InvalidVpnGatewayAttachment.NotFound", "InvalidInternetGatewayID.NotFound", "InvalidVpnGatewayID.NotFound", "InvalidVpcID.NotFound"}

func attachmentID(r *provider.Request) string {
	return text(r.Properties, "InternetGatewayId") + text(r.Properties, "VpnGatewayId") + "|" + text(r.Properties, "VpcId")
}

func isVPN(gateway string) bool { return strings.HasPrefix(gateway, "vgw-") }

func attachmentAttributes(r *provider.Request) *value.Object {
	if r.Properties.Has("VpnGatewayId") {
		return value.NewObject("AttachmentType", "VGW")
	}
	return value.NewObject("AttachmentType", "IGW")
}

func attachGateway(ctx context.Context, r *provider.Request) (provider.Created, error) {
	made := provider.Created{PhysicalID: attachmentID(r), Attributes: attachmentAttributes(r)}
	var err error
	if r.Properties.Has("VpnGatewayId") {
		_, err = provider.Invoke(ctx, r, ec2Once, (*ec2.Client).AttachVpnGateway, attachVPNGateway)
	} else {
		_, err = provider.Invoke(ctx, r, ec2Once, (*ec2.Client).AttachInternetGateway, attachInternetGateway)
	}
	if err != nil {
		return provider.Created{}, err
	}
	return made, nil
}

func detachGateway(ctx context.Context, r *provider.Request) error {
	gateway, vpc, _ := strings.Cut(r.PhysicalID, "|")
	if isVPN(gateway) {
		_, err := ec2Client(r.Session).DetachVpnGateway(ctx, &ec2.DetachVpnGatewayInput{VpnGatewayId: &gateway, VpcId: &vpc})
		if err != nil {
			return err
		}
		return vpnDetached.Wait(ctx, r)
	}
	_, err := ec2Client(r.Session).DetachInternetGateway(ctx, &ec2.DetachInternetGatewayInput{InternetGatewayId: &gateway, VpcId: &vpc})
	return withInterfaces(ctx, r, err, ec2Filter("vpc-id", vpc), ec2Filter("association.public-ip", "*.*"))
}

// vpnDetached waits until a VPN gateway is detached. Until then, it can be neither deleted nor
// attached.
var vpnDetached = &provider.Waiter{
	What: "VPN gateway to be detached", OK: []string{"detached"}, First: 2 * time.Second, Timeout: 30 * time.Minute,
	Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
		return vpnAttachment(ctx, r, r.PhysicalID)
	},
}

func vpnAttachment(ctx context.Context, r *provider.Request, id string) (state, detail string, err error) {
	gateway, vpc, _ := strings.Cut(id, "|")
	out, err := ec2Client(r.Session).DescribeVpnGateways(ctx, &ec2.DescribeVpnGatewaysInput{VpnGatewayIds: []string{gateway}})
	if err != nil {
		return "", "", err
	}
	for _, g := range out.VpnGateways {
		for _, a := range g.VpcAttachments {
			if aws.ToString(a.VpcId) == vpc {
				return string(a.State), "", nil
			}
		}
	}
	return "detached", "", nil
}

func readAttachment(ctx context.Context, r *provider.Request) (*value.Object, error) {
	gateway, vpc, _ := strings.Cut(r.PhysicalID, "|")
	if isVPN(gateway) {
		state, _, err := vpnAttachment(ctx, r, r.PhysicalID)
		switch {
		case provider.HasCode(err, attachmentGone...) || (err == nil && state != "attached" && state != "attaching"):
			return nil, provider.ErrNotFound
		case err != nil:
			return nil, err
		}
		return value.NewObject("VpnGatewayId", gateway, "VpcId", vpc), nil
	}
	g, err := describeInternetGateway(ctx, r, gateway)
	if err != nil {
		return nil, err
	}
	for _, a := range g.Attachments {
		if aws.ToString(a.VpcId) == vpc {
			return value.NewObject("InternetGatewayId", gateway, "VpcId", vpc), nil
		}
	}
	return nil, provider.ErrNotFound
}

var natGone = []string{"NatGatewayNotFound"}

var createNATInput = bindTagged[ec2.CreateNatGatewayInput](types.ResourceTypeNatgateway, provider.Token("ClientToken"))

// A NAT gateway takes a minute or two to become available. It must be fully deleted before its
// subnet, Elastic IP and internet gateway.
func natGateway() provider.Resource {
	state := func(ctx context.Context, r *provider.Request) (string, string, error) {
		g, err := describeNAT(ctx, r)
		if err != nil {
			return "", "", err
		}
		return string(g.State), aws.ToString(g.FailureMessage), nil
	}
	return provider.Resource{
		Type:      "AWS::EC2::NatGateway",
		ReadFirst: []string{"SecondaryAllocationIds", "SecondaryPrivateIpAddresses"},
		Inputs:    []provider.Input{createNATInput},
		Updates:   []provider.Input{natAddresses},
		// updateNAT sends this property when it removes addresses.
		Handled: []string{"MaxDrainDurationSeconds"},
		Tags:    ec2TagOperations(physicalID),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, ec2Client, (*ec2.Client).CreateNatGateway, createNATInput)
			if err != nil {
				return provider.Created{}, err
			}
			g := out.NatGateway
			known := value.NewObject("NatGatewayId", aws.ToString(g.NatGatewayId))
			set(known, "AutoProvisionZones", (*string)(&g.AutoProvisionZones))
			set(known, "AutoScalingIps", (*string)(&g.AutoScalingIps))
			set(known, "RouteTableId", g.RouteTableId)
			return provider.Created{PhysicalID: aws.ToString(g.NatGatewayId), Attributes: known}, nil
		},
		Update: updateNAT,
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := ec2Client(r.Session).DeleteNatGateway(ctx, &ec2.DeleteNatGatewayInput{NatGatewayId: &r.PhysicalID})
			return err
		},
		Gone: natGone,
		Find: byTag(findTagged),
		Wait: &provider.Waiter{
			From: provider.WaitDefault, What: "NAT gateway available",
			OK: []string{"available"}, Failed: []string{"failed", "deleting", "deleted"},
			First: 5 * time.Second, Growth: 1, Timeout: 15 * time.Minute,
			Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
				s, detail, err := state(ctx, r)
				if provider.HasCode(err, natGone...) || err == provider.ErrNotFound {
					return provider.Invisible, "", nil
				}
				return s, detail, err
			},
			Command: func(r *provider.Request) string {
				return "aws ec2 describe-nat-gateways --nat-gateway-ids " + r.PhysicalID + " --query 'NatGateways[].State'"
			},
		},
		DeleteWait: &provider.Waiter{
			From: provider.WaitNone, What: "NAT gateway deleted", OK: []string{"deleted", "failed"}, // EC2 removes a failed gateway by itself
			First: 5 * time.Second, Growth: 1, Timeout: 15 * time.Minute, Read: state,
		},
		Read: readNAT,
	}
}

func describeNAT(ctx context.Context, r *provider.Request) (*types.NatGateway, error) {
	out, err := ec2Client(r.Session).DescribeNatGateways(ctx, &ec2.DescribeNatGatewaysInput{NatGatewayIds: []string{r.PhysicalID}})
	if err != nil {
		return singleResult[types.NatGateway](nil, err, natGone)
	}
	return singleResult(out.NatGateways, nil, natGone)
}

func readNAT(ctx context.Context, r *provider.Request) (*value.Object, error) {
	g, err := describeNAT(ctx, r)
	if err != nil {
		return nil, err
	}
	if g.State == types.NatGatewayStateDeleted || g.State == types.NatGatewayStateDeleting {
		return nil, provider.ErrNotFound
	}
	props := ec2Properties(r.Type, g, g.Tags)
	var allocations, addresses []string
	for i, a := range g.NatGatewayAddresses {
		switch {
		case aws.ToBool(a.IsPrimary) || (a.IsPrimary == nil && i == 0):
			set(props, "AllocationId", a.AllocationId)
			set(props, "PrivateIpAddress", a.PrivateIp)
		case a.AllocationId != nil:
			allocations = append(allocations, *a.AllocationId)
		default:
			addresses = append(addresses, aws.ToString(a.PrivateIp))
		}
	}
	if len(allocations) > 0 && !r.Properties.Has("AvailabilityZoneAddresses") {
		props.Set("SecondaryAllocationIds", value.FromStrings(allocations))
	}
	if len(addresses) > 0 {
		props.Set("SecondaryPrivateIpAddresses", value.FromStrings(addresses))
	}
	return props, nil
}
