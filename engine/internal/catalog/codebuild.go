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
				"AutoRetryLimit":            resetTo(`0`, Unverified),
				"BadgeEnabled":              resetTo(`false`, Unverified),
				"BuildBatchConfig":          clearWith(`{}`, Unverified),
				"Cache":                     resetTo(`{"Type": "NO_CACHE"}`, Unverified),
				"ConcurrentBuildLimit":      clearWith(`-1`, Unverified),
				"Description":               clearWith(`""`, Unverified),
				"EncryptionKey":             resetTo(`"alias/aws/s3"`, Unverified),
				"FileSystemLocations":       clearWith(`[]`, Unverified),
				"LogsConfig":                cleared(Unverified),
				"LogsConfig.CloudWatchLogs": resetTo(`{"Status": "ENABLED"}`, Unverified),
				"LogsConfig.S3Logs":         resetTo(`{"Status": "DISABLED"}`, Unverified),
				"QueuedTimeoutInMinutes":    resetTo(`480`, Unverified),
				"ResourceAccessRole":        cleared(Unverified),
				"SecondaryArtifacts":        clearWith(`[]`, Unverified),
				"SecondarySourceVersions":   clearWith(`[]`, Unverified),
				"SecondarySources":          clearWith(`[]`, Unverified),
				"SourceVersion":             clearWith(`""`, Unverified),
				"Tags":                      clearWith(`[]`, Unverified),
				"TimeoutInMinutes":          resetTo(`60`, Unverified),
				"Triggers":                  cleared(Unverified),
				"Visibility":                resetTo(`"PRIVATE"`, Unverified),
				"VpcConfig":                 clearWith(`{}`, Unverified),
			},
			PassedRoles: []string{"ServiceRole"},
			Handover:    DeleteFirst,
		},
		"AWS::CodeBuild::ReportGroup": {
			MayLackHandlers: true,
		},
		"AWS::CodeBuild::SourceCredential": {
			MayLackHandlers: true,
		},
	})
}
