package catalog

func init() {
	register(entries{
		"AWS::ECS::*": {
			Permissions: []Permission{
				{Actions: linkedRole},
			},
		},
		"AWS::ECS::Cluster": {
			Name: Name{Property: "ClusterName", Max: 255},
			ARN:  ARN{Service: "ecs", Prefix: "cluster/"},
			Removals: Removals{
				"CapacityProviders":               cleared(cdkd(8040)),
				"ClusterSettings":                 resetTo(`[{"Name": "containerInsights", "Value": "disabled"}]`, cdkd(8040)).differs(),
				"Configuration":                   clearWith(`{}`, cdkd(8040)).differs(),
				"DefaultCapacityProviderStrategy": cleared(cdkd(8040)),
				"ServiceConnectDefaults":          clearWith(`{"Namespace": ""}`, cdkd(7505)).differs(),
			},
			ID: ARNWithSlash,
		},
		"AWS::ECS::ClusterCapacityProviderAssociations": {
			Parent:    "Cluster",
			Identical: Identical{Host: Target{"AWS::ECS::Cluster", "Cluster"}, Rejected: true},
			Resend:    "the request overwrites a single setting",
			Part:      true,
			Removals: Removals{
				"CapacityProviders": cleared(cdkd(8040)),
			},
		},
		"AWS::ECS::Gateway": {
			Protection: Protection{Property: "DeletionProtection", Off: `false`},
		},
		"AWS::ECS::Service": {
			Keys:             []Key{{Property: "ServiceName", Scope: []string{"Cluster"}, IsName: true}},
			Name:             Name{Property: "ServiceName", Max: 255},
			Ref:              FirstPart,
			CreateDefaults:   map[string]string{"SchedulingStrategy": "REPLICA"},
			SearchProperties: []string{"Cluster"},
			Removals: Removals{
				"AvailabilityZoneRebalancing":                                             kept(Documented),
				"CapacityProviderStrategy":                                                clearWith(`[]`, cdkd(8040)).differs(),
				"DeploymentConfiguration":                                                 omitted(cdkd(8040)),
				"DeploymentConfiguration.Alarms":                                          clearWith(`{"AlarmNames": [], "Enable": false, "Rollback": false}`, Unverified),
				"DeploymentConfiguration.BakeTimeInMinutes":                               resetTo(`0`, cdkd(9756)).except(resetTo(`15`, cdkd(9756)), "DeploymentConfiguration.Strategy", "BLUE_GREEN", "CANARY", "LINEAR"),
				"DeploymentConfiguration.DeploymentCircuitBreaker":                        keptOr(`{"Enable": false, "Rollback": false}`, Unverified),
				"DeploymentConfiguration.DeploymentCircuitBreaker.ResetOnHealthyTask":     resetTo(`true`, cdkd(1861)),
				"DeploymentConfiguration.DeploymentCircuitBreaker.ThresholdConfiguration": resetTo(`{"Type": "BOUNDED_PERCENT", "Value": 50}`, cdkd(1861)),
				"DeploymentConfiguration.LifecycleHooks":                                  clearWith(`[]`, Unverified),
				"DeploymentConfiguration.MaximumPercent":                                  keptOr(`200`, Unverified),
				"DeploymentConfiguration.MinimumHealthyPercent":                           keptOr(`100`, Unverified),
				"DeploymentConfiguration.Strategy":                                        resetTo(`"ROLLING"`, cdkd(9756)),
				"DeploymentController":                                                    kept(cdkd(8040)),
				"DesiredCount":                                                            kept(Documented),
				"EnableECSManagedTags":                                                    resetTo(`false`, cdkd(8040)).differs(),
				"EnableExecuteCommand":                                                    resetTo(`false`, cdkd(8040)).differs(),
				"ForceNewDeployment":                                                      omitted(Unverified),
				"HealthCheckGracePeriodSeconds":                                           resetTo(`0`, cdkd(8040)).differs(),
				"LaunchType":                                                              fixed(cdkd(8040)).except(omitted(Documented), "CapacityProviderStrategy"),
				"LoadBalancers":                                                           clearWith(`[]`, cdkd(8040)).differs(),
				"NetworkConfiguration":                                                    omitted(cdkd(8040)),
				"PlacementConstraints":                                                    clearWith(`[]`, cdkd(8040)).differs(),
				"PlacementStrategies":                                                     clearWith(`[]`, cdkd(8040)).differs(),
				"PlatformVersion":                                                         resetTo(`"LATEST"`, cdkd(8040)).differs(),
				"PropagateTags":                                                           resetTo(`"NONE"`, cdkd(8040)).differs(),
				"ServiceConnectConfiguration":                                             resetTo(`{"Enabled": false}`, Unverified),
				"ServiceRegistries":                                                       clearWith(`[]`, cdkd(8040)).differs(),
				"TaskDefinition":                                                          omitted(cdkd(8040)),
				"VolumeConfigurations":                                                    clearWith(`[]`, Documented).differs(),
				"VpcLatticeConfigurations":                                                clearWith(`[]`, cdkd(8040)),
			},
			Replacement: Replacement{NotOnRemoval: []string{"LaunchType"}},
			PassedRoles: []string{"Role"},
			// The logs are read to show why the service's containers stopped.
			Permissions: []Permission{{Actions: "logs:GetLogEvents"}},
			Introduced:  []string{"DeploymentConfiguration/BakeTimeInMinutes", "DeploymentConfiguration/Strategy"},
		},
		"AWS::ECS::TaskDefinition": {
			SearchProperties: []string{"Family"},
			PassedRoles:      []string{"ExecutionRoleArn", "TaskRoleArn"},
			Replacement:      Replacement{AllExcept: []string{"Tags"}},
			OrderedLists:     []string{"ContainerDefinitions/*/DnsSearchDomains", "ContainerDefinitions/*/DnsServers"},
			Revision:         true,
		},
	})
}
