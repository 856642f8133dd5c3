package catalog

func init() {
	register(entries{
		"AWS::ECR::PublicRepository": {
			Data: Durable,
		},
		"AWS::ECR::Repository": {
			Name: Name{Property: "RepositoryName", Max: 256, Lower: true},
			ARN:  ARN{Service: "ecr", Prefix: "repository/"},
			Permissions: []Permission{
				{OnDelete: true, If: "KmsKey", Actions: "kms:RetireGrant"},
			},
			Removals: Removals{
				"EmptyOnDelete":                      omitted(Unverified),
				"ImageScanningConfiguration":         keptOr(`{"ScanOnPush": false}`, Handler),
				"ImageTagMutability":                 keptOr(`"MUTABLE"`, cdkd(8040)),
				"ImageTagMutabilityExclusionFilters": omitted(Unverified),
				"LifecyclePolicy":                    cleared(Handler),
				"RepositoryPolicyText":               cleared(Handler),
			},
			Data:        Durable,
			Expiry:      "LifecyclePolicy",
			Replacement: Replacement{Always: []string{"RepositoryName"}},
		},
	})
}
