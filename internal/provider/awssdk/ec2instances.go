package awssdk

import (
	"context"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var instanceGone = []string{"InvalidInstanceID.NotFound"}

// instanceStructFields maps the instance properties that the API wraps in a struct.
var instanceStructFields = provider.Rename{
	"IamInstanceProfile": "IamInstanceProfile.Name", "Monitoring": "Monitoring.Enabled",
}

// placementFields maps the instance properties that the API groups under Placement.
var placementFields = provider.Rename{
	"Affinity": "Placement.Affinity", "AvailabilityZone": "Placement.AvailabilityZone", "HostId": "Placement.HostId",
	"HostResourceGroupArn": "Placement.HostResourceGroupArn", "PlacementGroupName": "Placement.GroupName", "Tenancy": "Placement.Tenancy",
}

var (
	runInstanceInput = bindTagged[ec2.RunInstancesInput](types.ResourceTypeInstance, provider.Token("ClientToken"), instanceStructFields, placementFields,
		provider.Rename{
			"ElasticGpuSpecifications": "ElasticGpuSpecification", "NetworkInterfaces.GroupSet": "Groups",
		},
		provider.Custom("BlockDeviceMappings.NoDevice", func(any) (string, error) { return "", nil }),
		provider.Finish(func(r *provider.Request, in *ec2.RunInstancesInput) error {
			in.MinCount, in.MaxCount = aws.Int32(1), aws.Int32(1)
			if isTrue(r.Properties, "PropagateTagsToVolumeOnCreation") {
				tags := provider.TagMap(r.Properties.Value("Tags"))
				// Do not copy the ownership tag to the volumes, because a search by that tag must
				// find only the instance.
				delete(tags, provider.OwnerTagKey)
				in.TagSpecifications = append(in.TagSpecifications, specifyTags(types.ResourceTypeVolume, tags)...)
			}
			return nil
		}, "PropagateTagsToVolumeOnCreation"))

	// updatableWhileRunning lists the properties that updateInstance can change on a running instance.
	// updatableWhileStopped lists the properties that require stopping the instance.
	updatableWhileRunning = []string{
		"CreditSpecification", "DisableApiTermination", "IamInstanceProfile", "InstanceInitiatedShutdownBehavior",
		"MetadataOptions", "Monitoring", "SecurityGroupIds",
	}
	updatableWhileStopped = []string{
		"Affinity", "EbsOptimized", "HostId", "InstanceType", "KernelId", "PrivateDnsNameOptions", "RamdiskId", "Tenancy", "UserData",
	}
	updateInstanceInput = provider.Bind[ec2.RunInstancesInput](provider.Only(slices.Concat(updatableWhileRunning, updatableWhileStopped)...), instanceStructFields, placementFields)
)

// An EC2 instance is ready once it is running and has its instance profile. Elastic IPs and target
// groups require a running instance. The profile is checked because EC2 may launch the instance
// without it if the profile was only just created.
func instance() provider.Resource {
	volumes := provider.Members("Volumes", provider.Key("VolumeId"), attachVolume, detachVolume)
	volumes.Settled = true
	return provider.Resource{
		Type:    "AWS::EC2::Instance",
		Inputs:  []provider.Input{runInstanceInput},
		Updates: []provider.Input{updateInstanceInput},
		// This property applies only at launch, so an update accepts a change and sends nothing.
		Handled: []string{"PropagateTagsToVolumeOnCreation"},
		Satellites: []provider.Satellite{volumes, instanceAssociations(), {
			Properties: []string{"SourceDestCheck"}, Settled: true,
			Put: func(ctx context.Context, r *provider.Request) error {
				on := !r.Properties.Has("SourceDestCheck") || isTrue(r.Properties, "SourceDestCheck")
				if on && r.Previous == nil {
					return nil
				}
				return modifyInstance(ctx, r, &ec2.ModifyInstanceAttributeInput{SourceDestCheck: boxedBool(on)})
			},
		}},
		Tags: ec2TagOperations(physicalID),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, ec2Client, (*ec2.Client).RunInstances, runInstanceInput)
			if err != nil || len(out.Instances) == 0 {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: aws.ToString(out.Instances[0].InstanceId)}, nil
		},
		Update: updateInstance,
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := ec2Client(r.Session).TerminateInstances(ctx, &ec2.TerminateInstancesInput{InstanceIds: []string{r.PhysicalID}})
			return err
		},
		Gone:  instanceGone,
		Find:  byTag(findTagged),
		Known: idAs("InstanceId"),
		Wait: &provider.Waiter{
			From: provider.WaitDefault, What: "instance running", OK: []string{"running", "stopped"},
			Failed: []string{"shutting-down", "terminated"},
			First:  2 * time.Second, Growth: 1.02, Cap: 5 * time.Second, Timeout: 5 * time.Minute, Read: runningWithProfile,
			Command: func(r *provider.Request) string {
				return "aws ec2 describe-instances --instance-ids " + r.PhysicalID + " --query 'Reservations[].Instances[].[State.Name,IamInstanceProfile.Arn]'"
			},
		},
		DeleteWait: &provider.Waiter{
			From: provider.WaitNone, What: "instance terminated", OK: []string{"terminated"}, First: 2 * time.Second,
			Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
				i, err := describeInstance(ctx, r)
				if err != nil {
					return "", "", err
				}
				return instanceState(i), "", nil
			},
		},
		Attributes: instanceAttributes,
		Read:       readInstance,
		Unprotect: func(ctx context.Context, r *provider.Request) error {
			return modifyInstance(ctx, r, &ec2.ModifyInstanceAttributeInput{DisableApiTermination: boxedBool(false)})
		},
		// EC2 returns this code for an instance that cannot be stopped, so the update needs a
		// replacement.
		Replaces: []string{"UnsupportedOperation"},
	}
}

func describeInstance(ctx context.Context, r *provider.Request) (*types.Instance, error) {
	out, err := ec2Client(r.Session).DescribeInstances(ctx, &ec2.DescribeInstancesInput{InstanceIds: []string{r.PhysicalID}})
	if err != nil {
		return singleResult[types.Instance](nil, err, instanceGone)
	}
	for _, reservation := range out.Reservations {
		if len(reservation.Instances) > 0 {
			return &reservation.Instances[0], nil
		}
	}
	return nil, provider.ErrNotFound
}

func instanceState(i *types.Instance) string {
	if i.State == nil {
		return ""
	}
	return string(i.State.Name)
}

// runningWithProfile reads the instance state, and associates the instance profile if a running
// instance lacks it.
func runningWithProfile(ctx context.Context, r *provider.Request) (state, detail string, err error) {
	i, err := describeInstance(ctx, r)
	if err == provider.ErrNotFound {
		return provider.Invisible, "", nil
	} else if err != nil {
		return "", "", err
	}
	if i.StateReason != nil {
		detail = aws.ToString(i.StateReason.Message)
	}
	profile := text(r.Properties, "IamInstanceProfile")
	if state = instanceState(i); state != "running" || profile == "" || i.IamInstanceProfile != nil {
		return state, detail, nil
	}
	err = associateProfile(ctx, r, profile)
	// Keep polling if an association is already in progress, or if EC2 cannot see the new profile
	// yet.
	if provider.HasCode(err, "IncorrectState", "InvalidParameterValue") {
		detail, err = err.Error(), nil
	}
	return "running without its instance profile", detail, err
}

func instanceAttributes(ctx context.Context, r *provider.Request) (*value.Object, error) {
	i, err := describeInstance(ctx, r)
	if err == provider.ErrNotFound {
		// EC2 does not list the new instance yet. Its attributes are read later, when they are
		// needed.
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	known := value.NewObject()
	if i.Placement != nil {
		set(known, "AvailabilityZone", i.Placement.AvailabilityZone)
	}
	set(known, "VpcId", i.VpcId)
	set(known, "PrivateDnsName", i.PrivateDnsName)
	set(known, "PrivateIp", i.PrivateIpAddress)
	set(known, "PublicDnsName", i.PublicDnsName)
	set(known, "PublicIp", i.PublicIpAddress)
	// A running instance without a public address will not get one later, so store empty values.
	if instanceState(i) == "running" {
		for _, name := range []string{"PublicDnsName", "PublicIp"} {
			if !known.Has(name) {
				known.Set(name, "")
			}
		}
	}
	return known, nil
}

func attachVolume(ctx context.Context, r *provider.Request, element any) error {
	v, _ := element.(*value.Object)
	_, err := ec2Client(r.Session).AttachVolume(ctx, &ec2.AttachVolumeInput{
		InstanceId: &r.PhysicalID, VolumeId: aws.String(text(v, "VolumeId")), Device: aws.String(text(v, "Device")),
	})
	return err
}

func detachVolume(ctx context.Context, r *provider.Request, element any) error {
	v, _ := element.(*value.Object)
	_, err := ec2Client(r.Session).DetachVolume(ctx, &ec2.DetachVolumeInput{
		InstanceId: &r.PhysicalID, VolumeId: aws.String(text(v, "VolumeId")),
	})
	if provider.HasCode(err, "IncorrectState", "InvalidVolume.NotFound", "InvalidAttachment.NotFound") {
		return nil
	} else if err != nil {
		return err
	}
	if !slices.Contains(keysIn(r.Properties.List("Volumes"), "Device"), text(v, "Device")) {
		return nil
	}
	// The new template attaches another volume under the same device name, so wait for the detach
	// to finish.
	deviceFree := provider.Waiter{
		What: "volume " + text(v, "VolumeId") + " to be detached", OK: []string{"detached"}, Timeout: 5 * time.Minute,
		Read: func(ctx context.Context, r *provider.Request) (string, string, error) {
			i, err := describeInstance(ctx, r)
			if err != nil {
				return "", "", err
			}
			for _, m := range i.BlockDeviceMappings {
				if m.Ebs != nil && aws.ToString(m.Ebs.VolumeId) == text(v, "VolumeId") {
					return string(m.Ebs.Status), "", nil
				}
			}
			return "detached", "", nil
		},
	}
	return deviceFree.Wait(ctx, r)
}

func readInstance(ctx context.Context, r *provider.Request) (*value.Object, error) {
	i, err := describeInstance(ctx, r)
	if err != nil {
		return nil, err
	}
	if s := instanceState(i); s == "terminated" || s == "shutting-down" {
		return nil, provider.ErrNotFound
	}
	// Skip block devices and network interfaces. The live lists include entries that the template
	// does not declare, such as the AMI's volumes and the subnet's default interface.
	props := ec2Properties(r.Type, i, i.Tags, placementFields, provider.Skip("BlockDeviceMappings", "NetworkInterfaces", "SecurityGroups", "Monitoring", "IamInstanceProfile"))
	if i.Monitoring != nil {
		props.Set("Monitoring", i.Monitoring.State == types.MonitoringStateEnabled || i.Monitoring.State == types.MonitoringStatePending)
	}
	if i.IamInstanceProfile != nil {
		props.Set("IamInstanceProfile", lastSegment(aws.ToString(i.IamInstanceProfile.Arn), "/"))
	}
	var groups []string
	for _, g := range i.SecurityGroups {
		groups = append(groups, aws.ToString(g.GroupId))
	}
	if len(groups) > 0 && !r.Properties.Has("NetworkInterfaces") {
		props.Set("SecurityGroupIds", value.FromStrings(groups))
	}
	attributeNames := []types.InstanceAttributeName{
		types.InstanceAttributeNameDisableApiTermination, types.InstanceAttributeNameInstanceInitiatedShutdownBehavior, types.InstanceAttributeNameUserData,
	}
	responses := make([]*ec2.DescribeInstanceAttributeOutput, len(attributeNames))
	err = forEach(ctx, []int{0, 1, 2}, func(ctx context.Context, n int) (err error) {
		responses[n], err = ec2Client(r.Session).DescribeInstanceAttribute(ctx, &ec2.DescribeInstanceAttributeInput{InstanceId: &r.PhysicalID, Attribute: attributeNames[n]})
		return err
	})
	if err != nil {
		return nil, err
	}
	if b := responses[0].DisableApiTermination; b != nil {
		props.Set("DisableApiTermination", aws.ToBool(b.Value))
	}
	if b := responses[1].InstanceInitiatedShutdownBehavior; b != nil {
		set(props, "InstanceInitiatedShutdownBehavior", b.Value)
	}
	if b := responses[2].UserData; b != nil {
		set(props, "UserData", b.Value)
	}
	return props, nil
}
