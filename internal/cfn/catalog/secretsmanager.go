package catalog

func init() {
	register(entries{
		"AWS::SecretsManager::ResourcePolicy": {
			Slot:   Slot{ID: []string{"SecretId"}, Exclusive: true},
			Resend: "the request overwrites the secret's only policy",
			Part:   true,
			Removals: Removals{
				"BlockPublicPolicy": omitted(Unverified),
			},
		},
		"AWS::SecretsManager::Secret": {
			Keys:                []Key{{Property: "Name", IsName: true}},
			Name:                Name{Property: "Name", Max: 512, Also: "/_", OneHyphen: true},
			UncheckedUniqueName: true,
			ComparesSecretValue: true,
			ValueProperties:     []string{"SecretString", "GenerateSecretString"},
			Removals: Removals{
				"Description":          clearWith(`""`, cdkd(8040)).differs(),
				"GenerateSecretString": omitted(Unverified),
				"KmsKeyId":             clearWith(`""`, cdkd(8040)).differs(),
				"ReplicaRegions":       cleared(cdkd(8040)),
				"SecretString":         omitted(Unverified),
				"Type":                 omitted(cdkd(8040)),
			},
			Data:        Durable,
			Replicas:    "ReplicaRegions",
			Replacement: Replacement{Always: []string{"Name"}},
			Credentials: []string{"SecretString", "GenerateSecretString"},
			ID:          ARNWithRandomEnd,

			HashedProperty: "GenerateSecretString",

			Restore: []RestoreStep{{Purpose: "Cancel the scheduled deletion of %s, to keep its value", Command: "aws secretsmanager restore-secret --secret-id"}},
		},
		"AWS::SecretsManager::RotationSchedule": {
			Parent:   "SecretId",
			Restated: []string{"RotationRules/AutomaticallyAfterDays", "RotationRules/ScheduleExpression"},
		},
		"AWS::SecretsManager::SecretTargetAttachment": {
			Parent: "SecretId",
		},
	})
}
