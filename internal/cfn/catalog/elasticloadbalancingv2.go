package catalog

import "time"

func init() {
	register(entries{
		"AWS::ElasticLoadBalancingV2::Listener": {
			Keys:         []Key{{Property: "Port", Scope: []string{"LoadBalancerArn"}, Idempotent: true}},
			AmbiguousKey: true,
			Parent:       "LoadBalancerArn",
			Identical:    Identical{Host: Target{"AWS::ElasticLoadBalancingV2::LoadBalancer", "LoadBalancerArn"}},
			// Cloud Control is slower for this type, and leaves a removed attribute at its old
			// value.
			CloudControl: Inferior,
			Permissions: []Permission{
				{If: "AuthenticateCognitoConfig", Actions: "cognito-idp:DescribeUserPoolClient"},
			},
			Removals: Removals{
				"AlpnPolicy":           resetTo(`["None"]`, cdkd(8040)).differs(),
				"Certificates":         omitted(cdkd(8040)),
				"ListenerAttributes":   cleared(cdkd(8040)).differs(),
				"MutualAuthentication": keptOr(`{"Mode": "off"}`, cdkd(8040)),
				"Port":                 omitted(cdkd(8040)),
				"Protocol":             omitted(cdkd(8040)),
				"SslPolicy":            kept(cdkd(8040)),
			},
			// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_ListenerAttribute.html
			AttributeList: AttributeList{
				Property: "ListenerAttributes",
				Defaults: map[string]string{
					"routing.http.response.server.enabled": "true",
					"tcp.idle_timeout.seconds":             "350",
				},
			},
			Restated: []string{"DefaultActions/*/ForwardConfig", "DefaultActions/*/TargetGroupArn"},
		},
		"AWS::ElasticLoadBalancingV2::ListenerCertificate": {
			Parent:   "ListenerArn",
			Resend:   "adding a certificate twice has no effect",
			Part:     true,
			Spread:   Spread{Key: "ListenerArn", Targets: []string{"Certificates"}},
			Handover: Overwrite,
		},
		"AWS::ElasticLoadBalancingV2::ListenerRule": {
			Keys:         []Key{{Property: "Priority", Scope: []string{"ListenerArn"}}},
			AmbiguousKey: true,
			Parent:       "ListenerArn",
			Permissions: []Permission{
				{If: "AuthenticateCognitoConfig", Actions: "cognito-idp:DescribeUserPoolClient"},
			},
			Removals: Removals{
				"Transforms": cleared(cdkd(8040)),
			},
			Restated: []string{"Actions/*/ForwardConfig", "Actions/*/TargetGroupArn", "Conditions/*/HostHeaderConfig", "Conditions/*/PathPatternConfig", "Conditions/*/Values"},
		},
		"AWS::ElasticLoadBalancingV2::LoadBalancer": {
			Name:           Name{Property: "Name", Max: 32, Reserved: []string{"internal-"}},
			CreateDefaults: map[string]string{"Scheme": "internet-facing", "Type": "application"},
			Duration:       2 * time.Minute,
			Permissions: []Permission{
				{Actions: describeNetwork},
				{Actions: "ec2:DescribeAccountAttributes ec2:DescribeAddresses ec2:DescribeInternetGateways ec2:GetSecurityGroupsForVpc iam:CreateServiceLinkedRole"},
			},
			Removals: Removals{
				"EnableCapacityReservationProvisionStabilize":          omitted(Unverified),
				"EnablePrefixForIpv6SourceNat":                         resetTo(`"off"`, cdkd(8040)).differs(),
				"EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic": resetTo(`"on"`, cdkd(8040)).differs(),
				"IpAddressType":               resetTo(`"ipv4"`, cdkd(8040)),
				"Ipv4IpamPoolId":              cleared(cdkd(8040)),
				"LoadBalancerAttributes":      cleared(cdkd(8040)).differs(),
				"MinimumLoadBalancerCapacity": cleared(Unverified),
				"SecurityGroups":              kept(Unverified),
				"SubnetMappings":              omitted(Unverified),
				"Subnets":                     omitted(Unverified),
			},
			// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_LoadBalancerAttribute.html
			AttributeList: AttributeList{
				Property: "LoadBalancerAttributes",
				Defaults: map[string]string{
					"access_logs.s3.enabled":                                   "false",
					"client_keep_alive.seconds":                                "3600",
					"connection_logs.s3.enabled":                               "false",
					"deletion_protection.enabled":                              "false",
					"dns_record.client_routing_policy":                         "any_availability_zone",
					"health_check_logs.s3.enabled":                             "false",
					"idle_timeout.timeout_seconds":                             "60",
					"routing.http.desync_mitigation_mode":                      "defensive",
					"routing.http.drop_invalid_header_fields.enabled":          "false",
					"routing.http.preserve_host_header.enabled":                "false",
					"routing.http.x_amzn_tls_version_and_cipher_suite.enabled": "false",
					"routing.http.xff_client_port.enabled":                     "false",
					"routing.http.xff_header_processing.mode":                  "append",
					"routing.http2.enabled":                                    "true",
					"secondary_ips.auto_assigned.per_subnet":                   "0",
					"waf.fail_open.enabled":                                    "false",
					"zonal_shift.config.enabled":                               "false",
				},
				DefaultsByType: map[string]map[string]string{
					"network": {"load_balancing.cross_zone.enabled": "false"},
					"gateway": {"load_balancing.cross_zone.enabled": "false"},
				},
				Kept: []string{"deletion_protection.enabled", "routing.http.desync_mitigation_mode", "routing.http.drop_invalid_header_fields.enabled"},
			},
			ID: ARNWithID,

			GeneratedAttributes: []string{"DNSName", "LoadBalancerFullName"},
		},
		"AWS::ElasticLoadBalancingV2::TargetGroup": {
			Name:           Name{Property: "Name", Max: 32},
			CreateDefaults: map[string]string{"TargetType": "instance", "IpAddressType": "ipv4", "ProtocolVersion": "HTTP1"},
			// Attributes are read at the create, before a listener can refer to the group.
			EmptyAttributes: map[string]string{"LoadBalancerArns": "the load balancer"},
			Permissions: []Permission{
				{If: "VpcId", Actions: "ec2:DescribeInstances ec2:DescribeInternetGateways ec2:DescribeVpcs"},
			},
			Removals: Removals{
				"HealthCheckEnabled":         kept(cdkd(8040)),
				"HealthCheckIntervalSeconds": kept(cdkd(8040)),
				"HealthCheckPath":            kept(cdkd(8040)),
				"HealthCheckPort":            cleared(cdkd(8040)),
				"HealthCheckProtocol":        kept(cdkd(8040)),
				"HealthCheckTimeoutSeconds":  kept(cdkd(8040)),
				"HealthyThresholdCount":      kept(cdkd(8040)),
				"Matcher":                    kept(cdkd(8040)),
				"TargetControlPort":          rejected(Unverified),
				"TargetGroupAttributes":      cleared(cdkd(8040)).differs(),
				"Targets":                    cleared(cdkd(8040)),
				"UnhealthyThresholdCount":    kept(cdkd(8040)),
			},
			// https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_TargetGroupAttribute.html
			AttributeList: AttributeList{
				Property: "TargetGroupAttributes",
				Defaults: map[string]string{
					"deregistration_delay.timeout_seconds":                                           "300",
					"lambda.multi_value_headers.enabled":                                             "false",
					"load_balancing.algorithm.anomaly_mitigation":                                    "off",
					"load_balancing.algorithm.type":                                                  "round_robin",
					"load_balancing.cross_zone.enabled":                                              "use_load_balancer_configuration",
					"proxy_protocol_v2.enabled":                                                      "false",
					"slow_start.duration_seconds":                                                    "0",
					"stickiness.app_cookie.duration_seconds":                                         "86400",
					"stickiness.enabled":                                                             "false",
					"stickiness.lb_cookie.duration_seconds":                                          "86400",
					"target_failover.on_deregistration":                                              "no_rebalance",
					"target_failover.on_unhealthy":                                                   "no_rebalance",
					"target_group_health.dns_failover.minimum_healthy_targets.count":                 "1",
					"target_group_health.dns_failover.minimum_healthy_targets.percentage":            "off",
					"target_group_health.unhealthy_state_routing.minimum_healthy_targets.count":      "1",
					"target_group_health.unhealthy_state_routing.minimum_healthy_targets.percentage": "off",
					"target_health_state.unhealthy.connection_termination.enabled":                   "true",
					"target_health_state.unhealthy.draining_interval_seconds":                        "0",
				},
			},
			ID: ARNWithID,

			GeneratedAttributes: []string{"TargetGroupFullName"},
		},
	})
}
