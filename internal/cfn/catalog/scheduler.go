package catalog

func init() {
	register(entries{
		"AWS::Scheduler::Schedule": {
			Keys:             []Key{{Property: "Name", Scope: []string{"GroupName"}, IsName: true}},
			IDScope:          []string{"GroupName"},
			SearchProperties: []string{"Name", "GroupName"},
			Resend:           ByToken,
			// The SDK provider is required, because Cloud Control cannot identify a schedule that
			// is in a group. Its updates fail, and its deletes silently do nothing.
			CloudControl: Broken,
			Removals: Removals{
				"*":         cleared(Documented),
				"GroupName": rejected(Unverified),
			},
			OrderedLists: []string{"Target/EcsParameters/PlacementStrategy"},
			Preserved:    "State",
		},
		"AWS::Scheduler::ScheduleGroup": {
			Keys:   []Key{{Property: "Name", IsName: true}},
			Name:   Name{Property: "Name", Max: 64},
			Resend: ByToken,
			Permissions: []Permission{
				{OnDelete: true, Actions: "scheduler:DeleteSchedule"},
			},
		},
	})
}
