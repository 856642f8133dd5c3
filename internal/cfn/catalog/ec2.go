package catalog

import "time"

func init() {
	register(entries{
		"AWS::EC2::ClientVpnTargetNetworkAssociation": {
			MayLackHandlers: true,
		},
		"AWS::EC2::EIP": {
			Ref:            FirstPart,
			CreateDefaults: map[string]string{"Domain": "vpc"},
			DeletedAfter:   []DeleteOrder{after("", "AWS::EC2::NatGateway")},
			Removals: Removals{
				"Domain":         rejected(Unverified),
				"InstanceId":     cleared(cdkd(8040)),
				"PublicIpv4Pool": rejected(Unverified),
			},
		},
		"AWS::EC2::FlowLog": {
			CreateDefaults: map[string]string{"LogDestinationType": "cloud-watch-logs", "MaxAggregationInterval": "600"},
			Permissions: []Permission{
				{If: "LogDestination", Actions: "iam:CreateServiceLinkedRole logs:CreateLogDelivery"},
				{OnDelete: true, If: "LogDestination", Actions: "logs:DeleteLogDelivery"},
			},
			PassedRoles: []string{"DeliverLogsPermissionArn"},
		},
		"AWS::EC2::Instance": {
			IDAttribute: "InstanceId",
			Duration:    30 * time.Second,
			Protection:  Protection{Property: "DisableApiTermination", Off: `false`},
			Permissions: []Permission{
				{If: "LaunchTemplate", Actions: "ec2:DescribeLaunchTemplates"},
			},
			Removals: Removals{
				"AdditionalInfo":                    rejected(Unverified),
				"Affinity":                          clearWith(`"default"`, Unverified),
				"BlockDeviceMappings":               rejected(Unverified),
				"CreditSpecification":               cleared(cdkd(8040)).differs(),
				"DisableApiTermination":             keptOr(`false`, Unverified),
				"EbsOptimized":                      cleared(Unverified),
				"HostId":                            omitted(cdkd(8040)),
				"IamInstanceProfile":                cleared(cdkd(8040)),
				"InstanceInitiatedShutdownBehavior": resetTo(`"stop"`, Unverified),
				"InstanceType":                      omitted(Unverified),
				"KernelId":                          omitted(Unverified),
				"MetadataOptions":                   kept(cdkd(8040)),
				"Monitoring":                        resetTo(`false`, cdkd(8040)),
				"PrivateDnsNameOptions":             omitted(Unverified),
				"PropagateTagsToVolumeOnCreation":   omitted(Unverified),
				"RamdiskId":                         omitted(Unverified),
				"SecurityGroupIds":                  omitted(Unverified),
				"SourceDestCheck":                   resetTo(`true`, cdkd(8040)),
				"SsmAssociations":                   cleared(Unverified),
				"Tenancy":                           omitted(Unverified),
				"UserData":                          cleared(cdkd(8040)),
				"Volumes":                           cleared(cdkd(8040)),
			},
			Data:        Replaceable,
			Replacement: Replacement{Always: []string{"AvailabilityZone", "ImageId", "SubnetId", "KeyName", "NetworkInterfaces"}},

			HashedProperty: "UserData",
		},
		"AWS::EC2::InternetGateway": {
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::EC2::VPCGatewayAttachment", "AWS::EC2::NatGateway")},
		},
		"AWS::EC2::LaunchTemplate": {
			Keys:             []Key{{Property: "LaunchTemplateName", IsName: true}},
			IDAttribute:      "LaunchTemplateId",
			SearchProperties: []string{"LaunchTemplateName"},
			Resend:           ByToken,
			Removals: Removals{
				"TagSpecifications":  cleared(cdkd(8040)).differs(),
				"VersionDescription": cleared(Unverified),
			},

			RenewedAttributes: map[string]string{"LatestVersionNumber": "LaunchTemplateData"},
		},
		"AWS::EC2::NatGateway": {
			DeletedAfter: afterDraining,

			Keys:           []Key{{Property: "AllocationId", BlocksReplacement: true}},
			CreateDefaults: map[string]string{"AvailabilityMode": "zonal", "ConnectivityType": "public"},
			Duration:       2 * time.Minute,
			Removals: Removals{
				"AvailabilityZoneAddresses":      cleared(Unverified),
				"MaxDrainDurationSeconds":        omitted(Unverified),
				"SecondaryAllocationIds":         cleared(Unverified),
				"SecondaryPrivateIpAddressCount": cleared(cdkd(8040)),
				"SecondaryPrivateIpAddresses":    cleared(cdkd(8040)).differs(),
			},
			Introduced: []string{"AvailabilityMode"},
		},
		"AWS::EC2::NetworkAclEntry": {
			Parent:    "NetworkAclId",
			Identical: Identical{Host: Target{"AWS::EC2::NetworkAcl", "NetworkAclId"}},
			Part:      true,
			Removals: Removals{
				"*": cleared(Unverified),
			},
			Handover: DeleteFirst,

			Alternatives: []string{"CidrBlock", "Ipv6CidrBlock"},
		},
		"AWS::EC2::Route": {
			DeletedAfter: afterDraining,

			Parent:    "RouteTableId",
			Identical: Identical{Host: Target{"AWS::EC2::RouteTable", "RouteTableId"}, Rejected: true},
			Part:      true,
			Routing:   true,
			Removals: Removals{
				"*": cleared(Unverified),
			},

			Alternatives: []string{
				"CarrierGatewayId", "CoreNetworkArn", "EgressOnlyInternetGatewayId", "GatewayId", "InstanceId", "LocalGatewayId",
				"NatGatewayId", "NetworkInterfaceId", "TransitGatewayId", "VpcEndpointId", "VpcPeeringConnectionId",
			},
		},
		"AWS::EC2::RouteTable": {
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::EC2::Route", "AWS::EC2::SubnetRouteTableAssociation")},
		},
		"AWS::EC2::SecurityGroup": {
			Keys:         []Key{{Property: "GroupName", Scope: []string{"VpcId"}, IsName: true}},
			IDAttribute:  "GroupId",
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::EC2::SecurityGroupIngress", "AWS::EC2::SecurityGroupEgress", "AWS::Lambda::Function")},
			Removals: Removals{
				"SecurityGroupEgress":  cleared(cdkd(8040)),
				"SecurityGroupIngress": cleared(Unverified),
			},
		},
		"AWS::EC2::SecurityGroupEgress": {
			DeletedAfter: afterDraining,

			KeyHost:              Target{Type: "AWS::EC2::SecurityGroup", Property: "GroupId"},
			Parent:               "GroupId",
			DisplacesDefaultRule: true,
			Part:                 true,
			SearchProperties: []string{
				"GroupId", "IpProtocol", "FromPort", "ToPort",
				"CidrIp", "CidrIpv6", "DestinationPrefixListId", "DestinationSecurityGroupId",
			},
			Removals: Removals{
				"Description": cleared(cdkd(8040)),
			},
		},
		"AWS::EC2::SecurityGroupIngress": {
			DeletedAfter: afterDraining,

			KeyHost:      Target{Type: "AWS::EC2::SecurityGroup", Property: "GroupId"},
			RefAttribute: "Id",
			IDScope:      []string{"CidrIp", "CidrIpv6", "SourcePrefixListId", "SourceSecurityGroupId", "SourceSecurityGroupName"},
			Part:         true,
			SearchProperties: []string{
				"GroupId", "GroupName", "IpProtocol", "FromPort", "ToPort", "CidrIp", "CidrIpv6",
				"SourcePrefixListId", "SourceSecurityGroupId", "SourceSecurityGroupName", "SourceSecurityGroupOwnerId",
			},
			Removals: Removals{
				"Description": cleared(cdkd(8040)),
			},
		},
		"AWS::EC2::Subnet": {
			Keys:           []Key{{Property: "CidrBlock", Scope: []string{"VpcId"}, Overlaps: ShareAddresses, BlocksReplacement: true}},
			IDAttribute:    "SubnetId",
			CreateDefaults: map[string]string{"Ipv6Native": "false"},
			DeletedAfter:   []DeleteOrder{after(cdkdDeleteOrders, "AWS::EC2::SubnetRouteTableAssociation", "AWS::Lambda::Function")},
			Removals: Removals{
				"AssignIpv6AddressOnCreation":   resetTo(`false`, cdkd(8040)).differs(),
				"EnableDns64":                   resetTo(`false`, cdkd(8040)).differs(),
				"EnableLniAtDeviceIndex":        cleared(Unverified),
				"Ipv6CidrBlock":                 cleared(cdkd(8040)),
				"MapPublicIpOnLaunch":           resetTo(`false`, cdkd(8040)).differs(),
				"PrivateDnsNameOptionsOnLaunch": cleared(cdkd(8040)).differs(),
				"PrivateDnsNameOptionsOnLaunch.EnableResourceNameDnsAAAARecord": resetTo(`false`, Unverified),
				"PrivateDnsNameOptionsOnLaunch.EnableResourceNameDnsARecord":    resetTo(`false`, Unverified),
				"PrivateDnsNameOptionsOnLaunch.HostnameType":                    resetTo(`"ip-name"`, Unverified),
			},
			Replacement: Replacement{Always: []string{"VpcId", "CidrBlock", "AvailabilityZone"}},
		},
		"AWS::EC2::SubnetNetworkAclAssociation": {
			Parent:           "SubnetId",
			Keys:             []Key{{Property: "SubnetId", BlocksReplacement: true}},
			Part:             true,
			SearchProperties: []string{"SubnetId", "NetworkAclId"},
		},
		"AWS::EC2::SubnetRouteTableAssociation": {
			DeletedAfter: afterDraining,

			Slot:             Slot{ID: []string{"SubnetId"}},
			Part:             true,
			Routing:          true,
			SearchProperties: []string{"SubnetId", "RouteTableId"},
		},
		"AWS::EC2::VPC": {
			IDAttribute:        "VpcId",
			VolatileAttributes: true,
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::EC2::Subnet", "AWS::EC2::SecurityGroup", "AWS::EC2::InternetGateway",
				"AWS::EC2::EgressOnlyInternetGateway", "AWS::EC2::VPCGatewayAttachment", "AWS::EC2::RouteTable")},
			Removals: Removals{
				"EnableDnsHostnames": resetTo(`false`, cdkd(8040)),
				"EnableDnsSupport":   resetTo(`true`, cdkd(8040)),
				"InstanceTenancy":    resetTo(`"default"`, cdkd(8040)),
			},

			CreateDefaults:      map[string]string{"InstanceTenancy": "default"},
			DefaultsUnconfirmed: true,
		},
		"AWS::EC2::VPCCidrBlock": {
			Parent: "VpcId",
			Part:   true,
		},
		"AWS::EC2::VPCEndpoint": {
			DeletedAfter: afterDraining,

			CreateDefaults: map[string]string{"VpcEndpointType": "Gateway"},
			Permissions: []Permission{
				{Actions: describeNetwork},
				{If: "PrivateDnsEnabled", Actions: "route53:AssociateVPCWithHostedZone"},
				{OnDelete: true, If: "PrivateDnsEnabled", Actions: "route53:DisassociateVPCFromHostedZone"},
			},
			Removals: Removals{
				"IpAddressType":     resetTo(`"ipv4"`, cdkd(8040)).differs(),
				"PolicyDocument":    cleared(cdkd(8040)),
				"PrivateDnsEnabled": resetTo(`false`, cdkd(8040)).differs(),
				"RouteTableIds":     cleared(cdkd(8040)),
				"SecurityGroupIds":  cleared(Unverified),
				"SubnetIds":         cleared(cdkd(8040)),
			},
			Introduced: []string{"DnsOptions/PrivateDnsPreference"},
		},
		"AWS::EC2::VPCGatewayAttachment": {
			Parent:              "VpcId",
			Keys:                []Key{{Property: "InternetGatewayId", BlocksReplacement: true}, {Property: "VpnGatewayId", BlocksReplacement: true}},
			ExclusiveAttachment: true,
			Part:                true,
			SearchProperties:    []string{"VpcId", "InternetGatewayId", "VpnGatewayId"},
			// A gateway cannot be detached while anything in the VPC has a public address.
			DeletedAfter: []DeleteOrder{
				after(cdkdDeleteOrders, "AWS::EC2::NatGateway"),
				after("", "AWS::EC2::Instance", "AWS::EC2::EIPAssociation",
					"AWS::AutoScaling::AutoScalingGroup", "AWS::ECS::Service", "AWS::EKS::Nodegroup",
					"AWS::ElasticLoadBalancing::LoadBalancer", "AWS::ElasticLoadBalancingV2::LoadBalancer",
					"AWS::RDS::DBInstance", "AWS::RDS::DBCluster", "AWS::Redshift::Cluster", "AWS::RedshiftServerless::Workgroup"),
			},
			Removals: Removals{
				"InternetGatewayId": cleared(Unverified),
				"VpnGatewayId":      cleared(Unverified),
			},
		},
		"AWS::EC2::VPNConnection": {
			Credentials: []string{"VpnTunnelOptionsSpecifications"},
		},
		"AWS::EC2::VPNGatewayRoutePropagation": {
			MayLackHandlers: true,
		},
		"AWS::EC2::Volume": {
			RestoredFrom:   []string{"SnapshotId", "SourceVolumeId"},
			CreateDefaults: map[string]string{"Encrypted": "false"},
			Data:           Durable,
			FinalSnapshot:  true,
			Replacement:    Replacement{Always: []string{"AvailabilityZone", "AvailabilityZoneId", "Encrypted", "KmsKeyId", "OutpostArn", "SnapshotId"}},
			Unchangeable:   Unchangeable{Properties: []string{"AvailabilityZone", "AvailabilityZoneId", "Encrypted", "KmsKeyId", "OutpostArn", "SnapshotId"}},

			Storage: []string{"Size"},
		},
	})
}
