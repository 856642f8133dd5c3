package catalog

func init() {
	register(entries{
		"AWS::SSM::Document": {
			Name: Name{Property: "Name", Max: 128, Reserved: []string{"aws", "amazon", "amzn"}},
			Removals: Removals{
				"Attachments":    omitted(Unverified),
				"DocumentFormat": omitted(Unverified),
				"Requires":       rejected(Unverified),
				"TargetType":     omitted(Unverified),
				"UpdateMethod":   omitted(Unverified),
				"VersionName":    omitted(Unverified),
			},
		},
		"AWS::SSM::Parameter": {
			Name: Name{Property: "Name", Max: 2048, Reserved: []string{"aws", "ssm"}},
			Removals: Removals{
				"AllowedPattern": clearWith(`""`, Unverified),
				"DataType":       omitted(Unverified),
				"Description":    clearWith(`""`, Unverified),
				"Policies":       clearWith(`"[{}]"`, Unverified),
				"Tier":           omitted(Unverified),
			},
			Data:        Reproducible,
			Replacement: Replacement{Always: []string{"Name"}},
		},
	})
}
