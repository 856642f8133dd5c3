package catalog

func init() {
	register(entries{
		"AWS::Events::Archive": {
			Data:      Durable,
			Retention: Retention{Property: "RetentionDays", Default: Forever},
		},
		"AWS::Events::EventBus": {
			Keys:         []Key{{Property: "Name", IsName: true}},
			Name:         Name{Property: "Name", Max: 256},
			ARN:          ARN{Service: "events", Prefix: "event-bus/"},
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::Events::Rule")},
			Removals: Removals{
				"DeadLetterConfig": clearWith(`{"Arn": ""}`, cdkd(7773)),
				"Description":      clearWith(`""`, cdkd(8040)),
				"EventSourceName":  rejected(Unverified),
				"KmsKeyIdentifier": clearWith(`""`, cdkd(8040)),
				"LogConfig":        resetTo(`{"Level": "OFF", "IncludeDetail": "NONE"}`, cdkd(8040)),
				"Policy":           cleared(cdkd(8040)).differs(),
			},
		},
		"AWS::Events::Rule": {
			Keys:           []Key{{Property: "Name", Scope: []string{"EventBusName"}}},
			Name:           Name{Property: "Name", Max: 64},
			NameScope:      "EventBusName",
			CreateDefaults: map[string]string{"EventBusName": "default"},
			JSONText:       []string{"EventPattern"},
			Removals: Removals{
				"*": cleared(Documented),
			},
			ZeroIsSet:   []string{"Targets.*.RetryPolicy.MaximumRetryAttempts"},
			Replacement: Replacement{Always: []string{"Name", "EventBusName"}},
			ID:          ARNOrPair,
			Preserved:   "State",
		},
	})
}
