package catalog

func init() {
	restore := []RestoreStep{
		{Purpose: "Cancel the scheduled deletion of %s, to keep the data that it encrypts readable", Command: "aws kms cancel-key-deletion --key-id"},
		{Purpose: "Then enable %s again", Command: "aws kms enable-key --key-id", If: Setting{"Enabled", []string{"true", ""}}},
	}
	register(entries{
		"AWS::KMS::Alias": {
			Keys:             []Key{{Property: "AliasName", IsName: true}},
			SearchProperties: []string{"AliasName", "TargetKeyId"},
		},
		"AWS::KMS::Key": {
			IDAttribute:    "KeyId",
			ARN:            ARN{Service: "kms", Prefix: "key/"},
			CreateDefaults: map[string]string{"KeySpec": "SYMMETRIC_DEFAULT", "KeyUsage": "ENCRYPT_DECRYPT", "MultiRegion": "false", "Origin": "AWS_KMS"},
			Permissions: []Permission{
				{If: "MultiRegion", Actions: linkedRole},
			},
			Removals: Removals{
				"BypassPolicyLockoutSafetyCheck": omitted(Unverified),
				"Description":                    cleared(Handler),
				"EnableKeyRotation":              resetTo(`false`, Handler),
				"Enabled":                        resetTo(`true`, Handler),
				"KeyPolicy":                      cleared(cdkd(8040)),
				"KeySpec":                        rejected(Unverified),
				"KeyUsage":                       rejected(Unverified),
				"MultiRegion":                    rejected(Unverified),
				"Origin":                         rejected(Unverified),
				"PendingWindowInDays":            omitted(Handler),
				"RotationPeriodInDays":           cleared(Unverified),
			},
			Data:      Durable,
			Retention: Retention{Property: "PendingWindowInDays", Default: 30},

			Restore: restore,
		},
		"AWS::KMS::ReplicaKey": {
			Data: Durable,

			Restore: restore,
		},
	})
}
