package sim

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/kinesis"
	kinesistypes "github.com/aws/aws-sdk-go-v2/service/kinesis/types"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

var errNoFake = errors.New("services_test.go has no fake of this operation")

// serve executes an SDK operation on the fake services, and returns its output struct.
func (c *cloud) serve(input any) (any, error) {
	switch in := input.(type) {
	case *sts.GetCallerIdentityInput:
		return &sts.GetCallerIdentityOutput{Account: new(accountID), Arn: new("arn:aws:iam::" + accountID + ":user/deployer")}, nil
	case *cloudformation.DescribeStacksInput:
		return nil, badRequest("ValidationError", "Stack with id %s does not exist", *in.StackName)
	case *cloudformation.ListExportsInput:
		return &cloudformation.ListExportsOutput{}, nil
	case *cloudformation.DescribeStackResourcesInput:
		if in.StackName != nil {
			return nil, badRequest("ValidationError", "Stack with id %s does not exist", *in.StackName)
		}
		return nil, badRequest("ValidationError", "Stack for %s does not exist", *in.PhysicalResourceId)
	case *lambda.GetFunctionConfigurationInput:
		return &lambda.GetFunctionConfigurationOutput{State: "Active"}, nil
	case *lambda.InvokeInput:
		return &lambda.InvokeOutput{StatusCode: 200}, c.handleCustomResource(in.Payload)
	}
	for _, service := range []func(any) (any, error){c.serveVPCs, c.serveSubnets, c.serveQueues, c.serveParameters, c.serveStreams, c.serveSubscriptions} {
		if out, err := service(input); err != errNoFake {
			return out, err
		}
	}
	return nil, errNoFake
}

var notFoundCodes = map[string]string{
	vpcType:          "InvalidVpcID.NotFound",
	subnetType:       "InvalidSubnetID.NotFound",
	queueType:        "AWS.SimpleQueueService.NonExistentQueue",
	parameterType:    "ParameterNotFound",
	streamType:       "ResourceNotFoundException",
	subscriptionType: "NotFound",
}

// with calls operation on the resource with the given type and ID, or returns the service's
// not-found error.
func (c *cloud) with(typ, id string, operation func(*resource) (any, error)) (any, error) {
	if r := c.visible(typ, id); r != nil {
		return operation(r)
	}
	return nil, badRequest(notFoundCodes[typ], "%s does not exist", id)
}

func (c *cloud) visible(typ, id string) *resource {
	for _, r := range c.deleting {
		if r.typ == typ && r.id == id && time.Now().Before(r.busyUntil) {
			return r
		}
	}
	return c.find(typ, id)
}

func (c *cloud) serveVPCs(input any) (any, error) {
	describe := func(r *resource) ec2types.Vpc {
		return ec2types.Vpc{VpcId: &r.id, CidrBlock: new(r.props["CidrBlock"]), State: "available", Tags: ec2Tags(r)}
	}
	switch in := input.(type) {
	case *ec2.CreateVpcInput:
		r := c.create(&resource{typ: vpcType, id: c.newID("vpc"), props: properties{"CidrBlock": *in.CidrBlock}, tags: specifiedTags(in.TagSpecifications)})
		return &ec2.CreateVpcOutput{Vpc: new(describe(r))}, nil
	case *ec2.DescribeVpcsInput:
		return c.with(vpcType, in.VpcIds[0], func(r *resource) (any, error) {
			return &ec2.DescribeVpcsOutput{Vpcs: []ec2types.Vpc{describe(r)}}, nil
		})
	case *ec2.DeleteVpcInput:
		return c.with(vpcType, *in.VpcId, func(r *resource) (any, error) {
			if c.first(func(s *resource) bool { return s.props["VpcId"] == r.id }) != nil {
				return nil, badRequest("DependencyViolation", "The vpc '%s' has dependencies and cannot be deleted.", r.id)
			}
			c.delete(r)
			return &ec2.DeleteVpcOutput{}, nil
		})
	case *ec2.DescribeNetworkInterfacesInput:
		return &ec2.DescribeNetworkInterfacesOutput{}, nil
	case *ec2.DescribeVpcAttributeInput:
		return &ec2.DescribeVpcAttributeOutput{}, nil
	case *ec2.DescribeSecurityGroupsInput:
		return &ec2.DescribeSecurityGroupsOutput{SecurityGroups: []ec2types.SecurityGroup{{GroupId: new("sg-default"), GroupName: new("default")}}}, nil
	case *ec2.DescribeNetworkAclsInput:
		return &ec2.DescribeNetworkAclsOutput{NetworkAcls: []ec2types.NetworkAcl{{NetworkAclId: new("acl-default")}}}, nil
	case *ec2.DescribeTagsInput:
		filter, out := map[string]string{}, &ec2.DescribeTagsOutput{}
		for _, f := range in.Filters {
			filter[*f.Name] = f.Values[0]
		}
		for _, r := range c.resources {
			if v, ok := r.tags[filter["key"]]; ok && v == filter["value"] {
				out.Tags = append(out.Tags, ec2types.TagDescription{ResourceId: &r.id})
			}
		}
		return out, nil
	}
	return nil, errNoFake
}

func (c *cloud) serveSubnets(input any) (any, error) {
	describe := func(r *resource) ec2types.Subnet {
		return ec2types.Subnet{SubnetId: &r.id, VpcId: new(r.props["VpcId"]), CidrBlock: new(r.props["CidrBlock"]), State: "available",
			AvailabilityZone: new(r.props["AvailabilityZone"]), MapPublicIpOnLaunch: new(r.props["MapPublicIpOnLaunch"] == "true"), Tags: ec2Tags(r)}
	}
	switch in := input.(type) {
	case *ec2.CreateSubnetInput:
		return c.with(vpcType, *in.VpcId, func(vpc *resource) (any, error) {
			if c.first(func(s *resource) bool { return s.uses(vpc) && s.props["CidrBlock"] == *in.CidrBlock }) != nil {
				return nil, badRequest("InvalidSubnet.Conflict", "The CIDR '%s' conflicts with another subnet", *in.CidrBlock)
			}
			r := c.create(&resource{typ: subnetType, id: c.newID("subnet"), tags: specifiedTags(in.TagSpecifications), props: properties{
				"VpcId": vpc.id, "CidrBlock": *in.CidrBlock, "AvailabilityZone": aws.ToString(in.AvailabilityZone), "MapPublicIpOnLaunch": "false"}})
			return &ec2.CreateSubnetOutput{Subnet: new(describe(r))}, nil
		})
	case *ec2.DescribeSubnetsInput:
		if len(in.Filters) == 1 && *in.Filters[0].Name == "vpc-id" {
			out := &ec2.DescribeSubnetsOutput{}
			for _, r := range c.resources {
				if r.typ == subnetType && r.props["VpcId"] == in.Filters[0].Values[0] {
					out.Subnets = append(out.Subnets, describe(r))
				}
			}
			return out, nil
		}
		return c.with(subnetType, in.SubnetIds[0], func(r *resource) (any, error) {
			return &ec2.DescribeSubnetsOutput{Subnets: []ec2types.Subnet{describe(r)}}, nil
		})
	case *ec2.ModifySubnetAttributeInput:
		return c.with(subnetType, *in.SubnetId, func(r *resource) (any, error) {
			c.update(r, properties{"MapPublicIpOnLaunch": strconv.FormatBool(*in.MapPublicIpOnLaunch.Value)})
			return &ec2.ModifySubnetAttributeOutput{}, nil
		})
	case *ec2.DeleteSubnetInput:
		return c.with(subnetType, *in.SubnetId, func(r *resource) (any, error) {
			c.delete(r)
			return &ec2.DeleteSubnetOutput{}, nil
		})
	}
	return nil, errNoFake
}

func specifiedTags(specifications []ec2types.TagSpecification) map[string]string {
	tags := map[string]string{}
	for _, s := range specifications {
		for _, tag := range s.Tags {
			tags[*tag.Key] = *tag.Value
		}
	}
	return tags
}

func ec2Tags(r *resource) (tags []ec2types.Tag) {
	for k, v := range r.tags {
		tags = append(tags, ec2types.Tag{Key: &k, Value: &v})
	}
	return tags
}

func queueURL(name string) string {
	return "https://sqs." + region + ".amazonaws.com/" + accountID + "/" + name
}

func (c *cloud) serveQueues(input any) (any, error) {
	switch in := input.(type) {
	case *sqs.CreateQueueInput:
		r := c.find(queueType, queueURL(*in.QueueName))
		if r == nil {
			props := properties{"QueueName": *in.QueueName}
			maps.Copy(props, in.Attributes)
			r = c.create(&resource{typ: queueType, id: queueURL(*in.QueueName), props: props, tags: maps.Clone(in.Tags)})
		}
		for name, v := range in.Attributes {
			if r.props[name] != v {
				return nil, badRequest("QueueAlreadyExists", "A queue already exists with the same name and a different value for attribute %s", name)
			}
		}
		// SQS also rejects the create if the existing queue has different tags. The API reference
		// does not say so; see https://github.com/Bogdanp/dramatiq_sqs/pull/13.
		if len(in.Tags) > 0 && !maps.Equal(in.Tags, r.tags) {
			return nil, badRequest("QueueAlreadyExists", "A queue already exists with the same name and different tags")
		}
		return &sqs.CreateQueueOutput{QueueUrl: &r.id}, nil
	case *sqs.GetQueueUrlInput:
		return c.with(queueType, queueURL(*in.QueueName), func(r *resource) (any, error) { return &sqs.GetQueueUrlOutput{QueueUrl: &r.id}, nil })
	case *sqs.GetQueueAttributesInput:
		return c.with(queueType, *in.QueueUrl, func(r *resource) (any, error) {
			attributes := maps.Clone(r.props)
			if r.items > 0 {
				attributes["ApproximateNumberOfMessages"] = fmt.Sprint(r.items)
			}
			attributes["CreatedTimestamp"] = fmt.Sprint(r.created.Unix())
			attributes["QueueArn"] = "arn:aws:sqs:" + region + ":" + accountID + ":" + path.Base(r.id)
			return &sqs.GetQueueAttributesOutput{Attributes: attributes}, nil
		})
	case *sqs.SetQueueAttributesInput:
		return c.with(queueType, *in.QueueUrl, func(r *resource) (any, error) {
			c.update(r, in.Attributes)
			return &sqs.SetQueueAttributesOutput{}, nil
		})
	case *sqs.ListQueueTagsInput:
		return c.with(queueType, *in.QueueUrl, func(r *resource) (any, error) { return &sqs.ListQueueTagsOutput{Tags: maps.Clone(r.tags)}, nil })
	case *sqs.TagQueueInput:
		return c.with(queueType, *in.QueueUrl, func(r *resource) (any, error) {
			maps.Copy(r.tags, in.Tags)
			c.update(r, nil)
			return &sqs.TagQueueOutput{}, nil
		})
	case *sqs.DeleteQueueInput:
		return c.with(queueType, *in.QueueUrl, func(r *resource) (any, error) {
			c.delete(r)
			return &sqs.DeleteQueueOutput{}, nil
		})
	}
	return nil, errNoFake
}

func (c *cloud) serveParameters(input any) (any, error) {
	switch in := input.(type) {
	case *ssm.PutParameterInput:
		props := properties{"Name": *in.Name, "Type": string(in.Type), "Value": *in.Value}
		switch r := c.find(parameterType, *in.Name); {
		case in.DataType != nil && *in.DataType != "text":
			return nil, badRequest("ValidationException", "The following data type is not supported: %s", *in.DataType)
		case r == nil:
			tags := map[string]string{}
			for _, tag := range in.Tags {
				tags[*tag.Key] = *tag.Value
			}
			c.create(&resource{typ: parameterType, id: *in.Name, props: props, tags: tags})
		case aws.ToBool(in.Overwrite):
			c.update(r, props)
		default:
			return nil, badRequest("ParameterAlreadyExists", "The parameter already exists.")
		}
		return &ssm.PutParameterOutput{}, nil
	case *ssm.ListTagsForResourceInput:
		r, out := c.find(parameterType, *in.ResourceId), &ssm.ListTagsForResourceOutput{}
		if r == nil {
			return nil, badRequest("InvalidResourceId", "")
		}
		for k, v := range r.tags {
			out.TagList = append(out.TagList, ssmtypes.Tag{Key: &k, Value: &v})
		}
		return out, nil
	case *ssm.DeleteParameterInput:
		return c.with(parameterType, *in.Name, func(r *resource) (any, error) {
			c.delete(r)
			return &ssm.DeleteParameterOutput{}, nil
		})
	}
	return nil, errNoFake
}

func (c *cloud) serveStreams(input any) (any, error) {
	// Kinesis accepts a change only while the stream is ACTIVE.
	transition := func(name *string, status string, out any, apply func(*resource)) (any, error) {
		return c.with(streamType, *name, func(r *resource) (any, error) {
			if time.Now().Before(r.busyUntil) {
				return nil, badRequest("ResourceInUseException", "Stream %s under account %s not ACTIVE, instead in state %s", r.id, accountID, r.status)
			}
			r.status, r.busyUntil = status, time.Now().Add(c.streamDelay)
			apply(r)
			return out, nil
		})
	}
	retention := func(hours *int32) func(*resource) {
		return func(r *resource) { c.update(r, properties{"RetentionPeriodHours": fmt.Sprint(*hours)}) }
	}
	switch in := input.(type) {
	case *kinesis.CreateStreamInput:
		if c.visible(streamType, *in.StreamName) != nil {
			return nil, badRequest("ResourceInUseException", "Stream %s under account %s already exists.", *in.StreamName, accountID)
		}
		c.create(&resource{typ: streamType, id: *in.StreamName, tags: maps.Clone(in.Tags), status: "CREATING", busyUntil: time.Now().Add(c.streamDelay),
			props: properties{"Name": *in.StreamName, "RetentionPeriodHours": "24"}})
		return &kinesis.CreateStreamOutput{}, nil
	case *kinesis.IncreaseStreamRetentionPeriodInput:
		return transition(in.StreamName, "UPDATING", &kinesis.IncreaseStreamRetentionPeriodOutput{}, retention(in.RetentionPeriodHours))
	case *kinesis.DecreaseStreamRetentionPeriodInput:
		return transition(in.StreamName, "UPDATING", &kinesis.DecreaseStreamRetentionPeriodOutput{}, retention(in.RetentionPeriodHours))
	case *kinesis.DeleteStreamInput:
		return transition(in.StreamName, "DELETING", &kinesis.DeleteStreamOutput{}, func(r *resource) {
			c.deleting = append(c.deleting, r)
			c.delete(r)
		})
	case *kinesis.DescribeStreamSummaryInput:
		return c.with(streamType, *in.StreamName, func(r *resource) (any, error) {
			hours, err := strconv.ParseInt(r.props["RetentionPeriodHours"], 10, 32)
			s := &kinesistypes.StreamDescriptionSummary{StreamName: &r.id, StreamStatus: "ACTIVE", StreamCreationTimestamp: &r.created, RetentionPeriodHours: new(int32(hours))}
			if time.Now().Before(r.busyUntil) {
				s.StreamStatus = kinesistypes.StreamStatus(r.status)
			}
			return &kinesis.DescribeStreamSummaryOutput{StreamDescriptionSummary: s}, err
		})
	case *kinesis.ListTagsForStreamInput:
		return c.with(streamType, *in.StreamName, func(r *resource) (any, error) {
			out := &kinesis.ListTagsForStreamOutput{}
			for _, k := range slices.Sorted(maps.Keys(r.tags)) {
				out.Tags = append(out.Tags, kinesistypes.Tag{Key: &k, Value: new(r.tags[k])})
			}
			return out, nil
		})
	}
	return nil, errNoFake
}
