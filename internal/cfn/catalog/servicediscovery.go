package catalog

func init() {
	register(entries{
		"AWS::ServiceDiscovery::HttpNamespace": {
			IDAttribute: "Id",
			ARN:         ARN{Service: "servicediscovery", Prefix: "namespace/"},
			Resend:      ByToken,
			Removals: Removals{
				"Description": clearWith(`""`, cdkd(8040)),
			},
			Handover: Irreplaceable,
		},
		"AWS::ServiceDiscovery::Instance": {
			MayLackHandlers: true,
		},
		"AWS::ServiceDiscovery::PrivateDnsNamespace": {
			IDAttribute: "Id",
			ARN:         ARN{Service: "servicediscovery", Prefix: "namespace/"},
			Resend:      ByToken,
			Permissions: []Permission{
				{Actions: "ec2:DescribeRegions ec2:DescribeVpcs"},
				{Actions: "route53:CreateHostedZone route53:GetHostedZone route53:ListHostedZonesByName"},
				{OnDelete: true, Actions: "route53:DeleteHostedZone"},
			},
			Removals: Removals{
				"Description": clearWith(`""`, cdkd(8040)),
				"Properties":  resetTo(`{"DnsProperties": {"SOA": {"TTL": 15}}}`, cdkd(8040)),
			},
			Handover: Irreplaceable,
		},
		"AWS::ServiceDiscovery::PublicDnsNamespace": {
			IDAttribute: "Id",
			ARN:         ARN{Service: "servicediscovery", Prefix: "namespace/"},
			Resend:      ByToken,
			Permissions: []Permission{
				{Actions: "route53:CreateHostedZone route53:GetHostedZone route53:ListHostedZonesByName"},
				{OnDelete: true, Actions: "route53:DeleteHostedZone"},
			},
			Removals: Removals{
				"Description": clearWith(`""`, cdkd(8040)),
				"Properties":  resetTo(`{"DnsProperties": {"SOA": {"TTL": 60}}}`, cdkd(8040)),
			},
			Handover: Irreplaceable,
		},
		"AWS::ServiceDiscovery::Service": {
			Name:          Name{Property: "Name", Max: 63},
			IDAttribute:   "Id",
			ARN:           ARN{Service: "servicediscovery", Prefix: "service/"},
			NameAttribute: "Name",
			Resend:        ByToken,
			Removals: Removals{
				"Description":       clearWith(`""`, cdkd(8559)),
				"DnsConfig":         cleared(Documented),
				"HealthCheckConfig": cleared(Documented),
				"ServiceAttributes": cleared(cdkd(8040)),
			},
			Handover: Irreplaceable,
		},
	})
}
