package catalog

func init() {
	register(entries{
		"AWS::StepFunctions::StateMachine": {
			Name:           Name{Property: "StateMachineName", Max: 80},
			CreateDefaults: map[string]string{"StateMachineType": "STANDARD"},
			Removals: Removals{
				"Definition":              omitted(Unverified),
				"DefinitionS3Location":    omitted(Unverified),
				"DefinitionString":        omitted(Unverified),
				"DefinitionSubstitutions": cleared(Unverified),
				"EncryptionConfiguration": resetTo(`{"Type": "AWS_OWNED_KEY"}`, Unverified),
				"LoggingConfiguration":    resetTo(`{"Level": "OFF"}`, Differs),
				"TracingConfiguration":    resetTo(`{"Enabled": false}`, Unverified),
			},
			Replacement: Replacement{Always: []string{"StateMachineName", "StateMachineType"}},
			ID:          ARNWithColon,
			NamedARN:    ARN{Service: "states", Prefix: "stateMachine:"},
		},
		"AWS::StepFunctions::StateMachineVersion": {
			CapturesContent: true,
			Revision:        true,
		},
	})
}
