package catalog

func init() {
	register(entries{
		"AWS::CodeBuild::Project": {
			Name: Name{Property: "Name", Max: 150},
			ARN:  ARN{Service: "codebuild", Prefix: "project/"},
			Permissions: []Permission{
				{If: "VpcConfig", Actions: describeNetwork},
			},
			Removals: Removals{
				"AutoRetryLimit":                  keptOr(`0`, cdkd(8040)),
				"BadgeEnabled":                    resetTo(`false`, cdkd(8040)).differs(),
				"BuildBatchConfig":                clearWith(`{}`, cdkd(8040)),
				"Cache":                           keptOr(`{"Type": "NO_CACHE"}`, cdkd(8040)),
				"ConcurrentBuildLimit":            keptOr(`-1`, cdkd(8040)),
				"Description":                     keptOr(`""`, cdkd(8040)),
				"EncryptionKey":                   resetTo(`"alias/aws/s3"`, cdkd(8040)),
				"FileSystemLocations":             clearWith(`[]`, cdkd(8040)).differs(),
				"LogsConfig":                      kept(cdkd(8040)),
				"LogsConfig.CloudWatchLogs":       resetTo(`{"Status": "ENABLED"}`, Unverified),
				"LogsConfig.S3Logs":               resetTo(`{"Status": "DISABLED"}`, Unverified),
				"QueuedTimeoutInMinutes":          keptOr(`480`, cdkd(8040)),
				"ResourceAccessRole":              cleared(cdkd(8040)),
				"SecondaryArtifacts":              clearWith(`[]`, cdkd(8040)).differs(),
				"SecondarySourceVersions":         clearWith(`[]`, cdkd(8040)).differs(),
				"SecondarySources":                clearWith(`[]`, cdkd(8040)).differs(),
				"SourceVersion":                   clearWith(`""`, cdkd(8040)).differs(),
				"Tags":                            clearWith(`[]`, cdkd(8040)),
				"TimeoutInMinutes":                keptOr(`60`, cdkd(8040)),
				"Triggers":                        cleared(Unverified),
				"Triggers.BuildType":              resetTo(`"BUILD"`, cdkd(5627)).onlyIf("Triggers.Webhook", "true"),
				"Triggers.FilterGroups":           clearWith(`[]`, cdkd(5627)).onlyIf("Triggers.Webhook", "true"),
				"Triggers.PullRequestBuildPolicy": kept(cdkd(5627)).onlyIf("Triggers.Webhook", "true"),
				"Triggers.ScopeConfiguration":     irreversible(cdkd(5627)).onlyIf("Triggers.Webhook", "true"),
				"Triggers.Webhook":                cleared(cdkd(5627)),
				"Visibility":                      resetTo(`"PRIVATE"`, cdkd(8040)),
				"VpcConfig":                       clearWith(`{}`, cdkd(8040)).differs(),
			},
			PassedRoles: []string{"ServiceRole"},
			Handover:    DeleteFirst,
		},
		"AWS::CodeBuild::ReportGroup": {
			MayLackHandlers: true,
			Permissions:     []Permission{{OnDelete: true, If: "DeleteReports", Actions: "codebuild:DeleteReportGroup"}},
		},
		"AWS::CodeBuild::SourceCredential": {
			MayLackHandlers: true,
		},
	})
}
