package catalog

func init() {
	register(entries{
		"AWS::AutoScaling::*": {
			Permissions: []Permission{
				{Actions: linkedRole},
			},
		},
		"AWS::AutoScaling::AutoScalingGroup": {
			OrderedLists: []string{"TerminationPolicies"},
			Name:         Name{Property: "AutoScalingGroupName", Max: 255},
			Permissions: []Permission{
				{If: "LaunchTemplate", Actions: "ec2:CreateTags ec2:DescribeLaunchTemplateVersions ec2:DescribeLaunchTemplates ec2:RunInstances"},
			},
			Removals: Removals{
				"AvailabilityZoneDistribution":     kept(cdkd(8040)).differs(),
				"AvailabilityZoneIds":              omitted(Documented),
				"AvailabilityZoneImpairmentPolicy": kept(cdkd(8040)).differs(),
				"AvailabilityZones":                omitted(Documented),
				"CapacityRebalance":                resetTo(`false`, cdkd(8040)).differs(),
				"CapacityReservationSpecification": kept(cdkd(8040)).differs(),
				"Context":                          clearWith(`""`, Unverified),
				"Cooldown":                         resetTo(`300`, cdkd(8040)).differs(),
				"DefaultInstanceWarmup":            clearWith(`-1`, cdkd(8040)).differs(),
				"DeletionProtection":               keptOr(`"none"`, cdkd(8040)),
				"DesiredCapacity":                  omitted(Documented),
				"DesiredCapacityType":              kept(Documented),
				"HealthCheckGracePeriod":           resetTo(`0`, cdkd(8040)).differs(),
				"HealthCheckType":                  resetTo(`"EC2"`, cdkd(8040)).differs(),
				"InstanceLifecyclePolicy":          kept(Documented),
				"InstanceMaintenancePolicy":        clearWith(`{"MinHealthyPercentage": -1, "MaxHealthyPercentage": -1}`, cdkd(8040)),
				"LaunchConfigurationName":          omitted(Documented),
				"LaunchTemplate":                   omitted(Documented),
				"LifecycleHookSpecificationList":   cleared(cdkd(8040)),
				"LoadBalancerNames":                cleared(cdkd(8040)),
				"MaxInstanceLifetime":              resetTo(`0`, cdkd(8040)),
				"MetricsCollection":                cleared(cdkd(8040)),
				"MixedInstancesPolicy":             omitted(Documented),
				"NewInstancesProtectedFromScaleIn": keptOr(`false`, cdkd(8040)),
				"NotificationConfiguration":        cleared(cdkd(8040)),
				"NotificationConfigurations":       cleared(cdkd(8040)),
				"PlacementGroup":                   clearWith(`""`, cdkd(8040)),
				"ServiceLinkedRoleARN":             kept(Documented),
				"SkipZonalShiftValidation":         omitted(Unverified),
				"TargetGroupARNs":                  cleared(cdkd(8040)),
				"TerminationPolicies":              resetTo(`["Default"]`, cdkd(8040)).differs(),
				"TrafficSources":                   cleared(cdkd(8040)),
				"VPCZoneIdentifier":                omitted(Documented),
			},
			// CloudFormation replaces the group for these properties only under the UpdatePolicy
			// AutoScalingReplacingUpdate, which package rollout implements with an instance refresh.
			Replacement: Replacement{Never: []string{"LaunchConfigurationName", "LaunchTemplate", "MixedInstancesPolicy", "VPCZoneIdentifier"}},
			Introduced:  []string{"InstanceLifecyclePolicy"},
			Restated:    []string{"LaunchTemplate/LaunchTemplateId", "LaunchTemplate/LaunchTemplateName", "MixedInstancesPolicy/LaunchTemplate/LaunchTemplateSpecification/LaunchTemplateId", "MixedInstancesPolicy/LaunchTemplate/LaunchTemplateSpecification/LaunchTemplateName"},

			Alternatives: []string{"LaunchConfigurationName", "LaunchTemplate", "MixedInstancesPolicy"},
		},
		"AWS::AutoScaling::LaunchConfiguration": {
			Revision: true,
		},
		"AWS::AutoScaling::LifecycleHook": {
			Parent: "AutoScalingGroupName",
			Slot:   Slot{ID: []string{"AutoScalingGroupName", "LifecycleHookName"}},
			Name:   Name{Property: "LifecycleHookName", Max: 255},
			Resend: "the request overwrites the hook of that name",
			Removals: Removals{
				"*":                     cleared(Unverified),
				"DefaultResult":         cleared(cdkd(8040)).differs(),
				"HeartbeatTimeout":      cleared(cdkd(8040)).differs(),
				"NotificationMetadata":  cleared(cdkd(8040)).differs(),
				"NotificationTargetARN": cleared(cdkd(8040)).differs(),
			},
		},
		"AWS::AutoScaling::ScalingPolicy": {
			Parent: "AutoScalingGroupName",
		},
		"AWS::AutoScaling::ScheduledAction": {
			Parent: "AutoScalingGroupName",
		},
	})
}
