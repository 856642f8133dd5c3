package awssdk

import (
	"context"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var endpointGone = []string{"InvalidVpcEndpointId.NotFound", "InvalidVpcEndpoint.NotFound"}

// inboundOnly is the template value of PrivateDnsOnlyForInboundResolverEndpoint that means true.
// The property is a string in templates and a boolean in the API.
const inboundOnly = "OnlyInboundResolver"

func isInboundOnly(v any) (bool, error) { return v == inboundOnly, nil }

var (
	createEndpointInput = bindTagged[ec2.CreateVpcEndpointInput](types.ResourceTypeVpcEndpoint, provider.Token("ClientToken"),
		provider.JSON("PolicyDocument"), provider.Custom("DnsOptions.PrivateDnsOnlyForInboundResolverEndpoint", isInboundOnly))
	modifyEndpointInput = provider.Bind[ec2.ModifyVpcEndpointInput](provider.ID("VpcEndpointId"),
		provider.Only("DnsOptions", "IpAddressType", "PolicyDocument", "PrivateDnsEnabled"),
		provider.JSON("PolicyDocument"), provider.Custom("DnsOptions.PrivateDnsOnlyForInboundResolverEndpoint", isInboundOnly),
		defaults("AWS::EC2::VPCEndpoint"),
		provider.Finish(modifyEndpoint, "RouteTableIds", "SecurityGroupIds", "SubnetIds"))
	endpointLists = provider.Bind[ec2.CreateVpcEndpointInput](provider.Only("RouteTableIds", "SecurityGroupIds", "SubnetIds"))
)

// modifyEndpoint sends only changed settings, because some endpoint types reject some settings.
func modifyEndpoint(r *provider.Request, in *ec2.ModifyVpcEndpointInput) error {
	d := provider.Compare(r.Previous, r.Properties)
	if !d.Changed("DnsOptions") && !(d.Changed("PrivateDnsEnabled") && aws.ToBool(in.PrivateDnsEnabled)) {
		in.DnsOptions = nil
	}
	if !d.Changed("IpAddressType") {
		in.IpAddressType = ""
	}
	if !d.Changed("PrivateDnsEnabled") {
		in.PrivateDnsEnabled = nil
	}
	if !d.Changed("PolicyDocument") {
		in.PolicyDocument = nil
	} else if d.Removed("PolicyDocument") {
		in.ResetPolicy = aws.Bool(true)
	}
	change := func(property string) (add, remove []string) {
		old, wanted := texts(r.Previous, property), texts(r.Properties, property)
		return difference(wanted, old), difference(old, wanted)
	}
	in.AddRouteTableIds, in.RemoveRouteTableIds = change("RouteTableIds")
	in.AddSecurityGroupIds, in.RemoveSecurityGroupIds = change("SecurityGroupIds")
	in.AddSubnetIds, in.RemoveSubnetIds = change("SubnetIds")
	return nil
}

// A gateway endpoint is available immediately. Other types take a minute or more, and their network
// interfaces block the deletion of subnets and security groups.
func vpcEndpoint() provider.Resource {
	return provider.Resource{
		Type:      "AWS::EC2::VPCEndpoint",
		ReadFirst: []string{"RouteTableIds", "SecurityGroupIds", "SubnetIds"},
		Inputs:    []provider.Input{createEndpointInput},
		Updates:   []provider.Input{modifyEndpointInput, endpointLists},
		Tags:      ec2TagOperations(physicalID),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, ec2Client, (*ec2.Client).CreateVpcEndpoint, createEndpointInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: aws.ToString(out.VpcEndpoint.VpcEndpointId), Attributes: endpointAttributes(out.VpcEndpoint)}, nil
		},
		Update: updateBy(ec2Client, (*ec2.Client).ModifyVpcEndpoint, modifyEndpointInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			out, err := ec2Client(r.Session).DeleteVpcEndpoints(ctx, &ec2.DeleteVpcEndpointsInput{VpcEndpointIds: []string{r.PhysicalID}})
			if err != nil {
				return err
			}
			return batchItemError(out.Unsuccessful)
		},
		Gone: endpointGone,
		Find: byTag(findTagged),
		Wait: &provider.Waiter{
			From: provider.WaitDefault, What: "VPC endpoint available",
			OK: []string{"available", "pendingacceptance"}, Failed: []string{"failed", "rejected", "expired", "deleting", "deleted"},
			First: 3 * time.Second, Timeout: 15 * time.Minute,
			Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
				if isGatewayEndpoint(r) {
					return "available", "", nil
				}
				e, err := describeEndpoint(ctx, r)
				if err == provider.ErrNotFound {
					return provider.Invisible, "", nil
				} else if err != nil {
					return "", "", err
				}
				detail := aws.ToString(e.FailureReason)
				if e.LastError != nil {
					detail = aws.ToString(e.LastError.Message)
				}
				return endpointState(e), detail, nil
			},
			Command: func(r *provider.Request) string {
				if isGatewayEndpoint(r) {
					return ""
				}
				return "aws ec2 describe-vpc-endpoints --vpc-endpoint-ids " + r.PhysicalID + " --query 'VpcEndpoints[].State'"
			},
		},
		DeleteWait: &provider.Waiter{
			From: provider.WaitNone, What: "VPC endpoint deleted", OK: []string{"deleted"}, First: 3 * time.Second, Timeout: 15 * time.Minute,
			Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
				if isGatewayEndpoint(r) {
					return "deleted", "", nil
				}
				e, err := describeEndpoint(ctx, r)
				if err != nil {
					return "", "", err
				}
				return endpointState(e), "", nil
			},
		},
		// Read the endpoint again after the wait, because its network interfaces may not exist yet
		// when the create call returns.
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			if isGatewayEndpoint(r) {
				return nil, nil
			}
			e, err := describeEndpoint(ctx, r)
			if err == provider.ErrNotFound {
				// EC2 does not list the new endpoint yet, so keep the attributes from the create
				// response.
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			return endpointAttributes(e), nil
		},
		Read: readEndpoint,
	}
}

func isGatewayEndpoint(r *provider.Request) bool {
	kind := text(r.Properties, "VpcEndpointType")
	return kind == "" || kind == string(types.VpcEndpointTypeGateway)
}

// endpointState returns the state in lowercase, because EC2's responses and the SDK's constants are
// capitalized differently.
func endpointState(e *types.VpcEndpoint) string { return strings.ToLower(string(e.State)) }

func endpointAttributes(e *types.VpcEndpoint) *value.Object {
	var names []string
	for _, n := range e.DnsEntries {
		names = append(names, aws.ToString(n.HostedZoneId)+":"+aws.ToString(n.DnsName))
	}
	known := value.NewObject("Id", aws.ToString(e.VpcEndpointId), "DnsEntries", value.FromStrings(names), "NetworkInterfaceIds", value.FromStrings(e.NetworkInterfaceIds))
	if e.CreationTimestamp != nil {
		known.Set("CreationTimestamp", e.CreationTimestamp.UTC().Format(time.RFC3339))
	}
	return known
}

func describeEndpoint(ctx context.Context, r *provider.Request) (*types.VpcEndpoint, error) {
	out, err := ec2Client(r.Session).DescribeVpcEndpoints(ctx, &ec2.DescribeVpcEndpointsInput{VpcEndpointIds: []string{r.PhysicalID}})
	if err != nil {
		return singleResult[types.VpcEndpoint](nil, err, endpointGone)
	}
	return singleResult(out.VpcEndpoints, nil, endpointGone)
}

func readEndpoint(ctx context.Context, r *provider.Request) (*value.Object, error) {
	e, err := describeEndpoint(ctx, r)
	if err != nil {
		return nil, err
	}
	if s := endpointState(e); s == "deleting" || s == "deleted" {
		return nil, provider.ErrNotFound
	}
	props := ec2Properties(r.Type, e, e.Tags, provider.Skip("DnsOptions.PrivateDnsOnlyForInboundResolverEndpoint"))
	if o := e.DnsOptions; o != nil && o.PrivateDnsOnlyForInboundResolverEndpoint != nil && props.Object("DnsOptions") != nil {
		who := "AllResolvers"
		if *o.PrivateDnsOnlyForInboundResolverEndpoint {
			who = inboundOnly
		}
		props.Object("DnsOptions").Set("PrivateDnsOnlyForInboundResolverEndpoint", who)
	}
	if p := aws.ToString(e.PolicyDocument); p != "" {
		props.Set("PolicyDocument", parsed(p))
	}
	var groups []string
	for _, g := range e.Groups {
		groups = append(groups, aws.ToString(g.GroupId))
	}
	for name, ids := range map[string][]string{"SecurityGroupIds": groups, "SubnetIds": e.SubnetIds, "RouteTableIds": e.RouteTableIds} {
		props.Delete(name)
		if len(ids) > 0 {
			props.Set(name, value.FromStrings(ids))
		}
	}
	return props, nil
}
