package catalog

func init() {
	register(entries{
		"AWS::StepFunctions::StateMachine": {
			Name:           Name{Property: "StateMachineName", Max: 80},
			CreateDefaults: map[string]string{"StateMachineType": "STANDARD"},
			Removals: Removals{
				"Definition":              omitted(Handler),
				"DefinitionS3Location":    omitted(Handler),
				"DefinitionString":        omitted(Handler),
				"DefinitionSubstitutions": cleared(Handler),
				"EncryptionConfiguration": resetTo(`{"Type": "AWS_OWNED_KEY"}`, cdkd(8040)).differs(),
				"LoggingConfiguration":    resetTo(`{"Level": "OFF"}`, cdkd(8040)).differs(),
				"TracingConfiguration":    resetTo(`{"Enabled": false}`, cdkd(8040)).differs(),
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
