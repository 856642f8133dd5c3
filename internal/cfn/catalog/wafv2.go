package catalog

func init() {
	register(entries{
		"AWS::WAFv2::RuleGroup": {
			Replacement: Replacement{Always: []string{"Capacity"}}, // cdkd issue 9049
		},
		"AWS::WAFv2::WebACL": {
			Keys: []Key{{Property: "Name", Scope: []string{"Scope"}, IsName: true}},
			Name: Name{Property: "Name", Max: 128},
			Removals: Removals{
				"*": cleared(Documented),
			},
		},
	})
}
