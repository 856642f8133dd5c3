package catalog

func init() {
	register(entries{
		"AWS::SSM::Document": {
			Keys: []Key{{Property: "Name", IsName: true}},
			Name: Name{Property: "Name", Max: 128, Reserved: []string{"aws", "amazon", "amzn"}},
			Removals: Removals{
				"Attachments":    omitted(Handler),
				"DocumentFormat": omitted(Handler),
				"Requires":       rejected(Unverified),
				"TargetType":     omitted(Handler),
				"UpdateMethod":   omitted(Unverified),
				"VersionName":    omitted(Handler),
			},

			CreateDefaults:      map[string]string{"DocumentFormat": "JSON"},
			DefaultsUnconfirmed: true,
		},
		"AWS::SSM::Parameter": {
			Name: Name{Property: "Name", Max: 2048, Reserved: []string{"aws", "ssm"}},
			Removals: Removals{
				"AllowedPattern": clearWith(`""`, Handler).differs(),
				"DataType":       omitted(Handler),
				"Description":    clearWith(`""`, Handler).differs(),
				"Policies":       clearWith(`"[{}]"`, Handler).differs(),
				"Tier":           omitted(Handler),
			},
			Data:        Reproducible,
			Replacement: Replacement{Always: []string{"Name"}},

			ValueProperties: []string{"Value"},
			Preserved:       "Value",
		},
	})
}
