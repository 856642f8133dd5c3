package awssdk

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/org/cdkd-action/engine/provider"
)

// Ids of resources that were made by CloudFormation, in the form that this
// engine records: a few types are recorded by more than CloudFormation's id, or
// by something else where that one means nothing outside of CloudFormation.

// adoptedBy is for types that are known by what their properties say.
func adoptedBy(id func(r *provider.Request) string) func(context.Context, *provider.Request) (string, error) {
	return func(_ context.Context, r *provider.Request) (string, error) {
		if own := id(r); own != "" {
			return own, nil
		}
		return r.PhysicalID, nil
	}
}

// adoptedWhole is for types that are recorded by several parts, of which
// CloudFormation's id is one.
func adoptedWhole(whole func(r *provider.Request) string) func(context.Context, *provider.Request) (string, error) {
	return adoptedBy(func(r *provider.Request) string {
		if r.PhysicalID == "" || strings.Contains(r.PhysicalID, "|") {
			return r.PhysicalID
		}
		return whole(r)
	})
}

// adoptAddress finds what an address has beside itself: its allocation.
func adoptAddress(ctx context.Context, r *provider.Request) (string, error) {
	in := &ec2.DescribeAddressesInput{}
	switch {
	case r.PhysicalID == "" || strings.Contains(r.PhysicalID, "|"):
		return r.PhysicalID, nil
	case strings.HasPrefix(r.PhysicalID, "eipalloc-"):
		in.AllocationIds = []string{r.PhysicalID}
	default:
		in.PublicIps = []string{r.PhysicalID}
	}
	out, err := ec2Client(r.Session).DescribeAddresses(ctx, in)
	if err != nil {
		return "", err
	}
	a, err := described(out.Addresses, nil, addressGone)
	if err != nil {
		return "", err
	}
	return aws.ToString(a.PublicIp) + "|" + aws.ToString(a.AllocationId), nil
}

// adoptGroup finds the id of a security group in the default VPC, which CloudFormation knows by name.
func adoptGroup(ctx context.Context, r *provider.Request) (string, error) {
	if r.PhysicalID == "" || strings.HasPrefix(r.PhysicalID, "sg-") || r.Properties.Has("VpcId") {
		return r.PhysicalID, nil
	}
	out, err := ec2Client(r.Session).DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{GroupNames: []string{r.PhysicalID}})
	if provider.HasCode(err, groupGone...) || err == nil && len(out.SecurityGroups) != 1 {
		return "", provider.ErrNotFound
	} else if err != nil {
		return "", err
	}
	return aws.ToString(out.SecurityGroups[0].GroupId), nil
}

// adoptRule makes a rule's ARN of its name, before which a bus may stand.
func adoptRule(_ context.Context, r *provider.Request) (string, error) {
	if r.PhysicalID == "" || strings.HasPrefix(r.PhysicalID, "arn:") {
		return r.PhysicalID, nil
	}
	named := *r
	named.Name = lastSegment(r.PhysicalID, "|")
	return ruleARN(&named), nil
}

// adoptRecord derives a record's ID from its properties. CloudFormation's ID is the domain
// name, which records of other types share.
func adoptRecord(ctx context.Context, r *provider.Request) (string, error) {
	if strings.Count(r.PhysicalID, "|") == 2 {
		return r.PhysicalID, nil
	}
	name := text(r.Properties, "Name")
	if !sameName(name, r.PhysicalID) {
		return "", provider.ErrNotFound
	}
	zone, err := recordZone(ctx, r)
	return zone + "|" + name + "|" + text(r.Properties, "Type"), err
}

// webACLARN converts CloudFormation's name|id|scope, and returns "" for any other ID.
func webACLARN(r *provider.Request) string {
	parts := strings.Split(r.PhysicalID, "|")
	if len(parts) != 3 {
		return ""
	}
	scope := "regional"
	if parts[2] == "CLOUDFRONT" {
		scope = "global"
	}
	return arn(r, "wafv2", scope+"/webacl/"+parts[0]+"/"+parts[1])
}
