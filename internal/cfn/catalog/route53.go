package catalog

func init() {
	register(entries{
		"AWS::Route53::HostedZone": {
			Permissions: []Permission{
				{If: "VPCs", Actions: "ec2:DescribeVpcs"},
			},
			Removals: Removals{
				"HostedZoneConfig":                             cleared(cdkd(8040)),
				"HostedZoneFeatures":                           cleared(cdkd(8040)),
				"HostedZoneFeatures.ChangeGuardrails":          omitted(Unverified),
				"HostedZoneFeatures.EnableAcceleratedRecovery": omitted(Unverified),
				"HostedZoneFeatures.EnablePublicDNSFallback":   omitted(Unverified),
				"QueryLoggingConfig":                           cleared(cdkd(8040)),
				"VPCs":                                         cleared(cdkd(8040)).differs(),
			},
			Data:     Replaceable,
			DNSNames: []string{"Name"},
		},
		"AWS::Route53::RecordSet": {
			KeyHost: Target{Type: "AWS::Route53::HostedZone", Property: "HostedZoneId"},
			Keys:    []Key{{Property: "Name", Scope: []string{"HostedZoneId", "HostedZoneName", "Type", "SetIdentifier"}, Overlaps: ShareDomain, Excludes: incompatibleRecords, Upserts: upsertsRecord}},
			IDScope: []string{"SetIdentifier"},
			Removals: Removals{
				"*": cleared(Unverified),
			},
			ZeroIsSet: []string{"Weight"},
			DNSNames:  []string{"Name", "HostedZoneName", "AliasTarget/DNSName", "ResourceRecords/*"},
			Handover:  AdoptIdentical,

			Alternatives: []string{"AliasTarget", "ResourceRecords", "TTL"},
		},
		"AWS::Route53::RecordSetGroup": {
			Removals: Removals{
				"Comment":    omitted(Unverified),
				"RecordSets": cleared(Unverified),
			},
			Handover: DeleteFirst,
		},
	})
}
