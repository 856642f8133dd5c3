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
				"AvailabilityZoneDistribution":     kept(Documented),
				"AvailabilityZoneIds":              omitted(Documented),
				"AvailabilityZoneImpairmentPolicy": kept(Documented),
				"AvailabilityZones":                omitted(Documented),
				"CapacityRebalance":                resetTo(`false`, cdkd(8040)).differs(),
				"CapacityReservationSpecification": kept(Documented),
				"Context":                          clearWith(`""`, Unverified),
				"Cooldown":                         resetTo(`300`, cdkd(8040)).differs(),
				"DefaultInstanceWarmup":            clearWith(`-1`, cdkd(8040)).differs(),
				"DeletionProtection":               keptOr(`"none"`, Unverified),
				"DesiredCapacity":                  omitted(Documented),
				"DesiredCapacityType":              kept(Documented),
				"HealthCheckGracePeriod":           resetTo(`0`, cdkd(8040)).differs(),
				"HealthCheckType":                  resetTo(`"EC2"`, cdkd(8040)).differs(),
				"InstanceLifecyclePolicy":          kept(Documented),
				"InstanceMaintenancePolicy":        clearWith(`{"MinHealthyPercentage": -1, "MaxHealthyPercentage": -1}`, Unverified),
				"LaunchConfigurationName":          omitted(Documented),
				"LaunchTemplate":                   omitted(Documented),
				"LifecycleHookSpecificationList":   cleared(Unverified),
				"LoadBalancerNames":                cleared(Unverified),
				"MaxInstanceLifetime":              resetTo(`0`, Unverified),
				"MetricsCollection":                cleared(Unverified),
				"MixedInstancesPolicy":             omitted(Documented),
				"NewInstancesProtectedFromScaleIn": keptOr(`false`, Unverified),
				"NotificationConfiguration":        cleared(Unverified),
				"NotificationConfigurations":       cleared(Unverified),
				"PlacementGroup":                   clearWith(`""`, Unverified),
				"ServiceLinkedRoleARN":             kept(Documented),
				"SkipZonalShiftValidation":         omitted(Unverified),
				"TargetGroupARNs":                  cleared(Unverified),
				"TerminationPolicies":              resetTo(`["Default"]`, cdkd(8040)).differs(),
				"TrafficSources":                   cleared(Unverified),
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
				"*": cleared(Unverified),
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
