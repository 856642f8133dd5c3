package catalog

func init() {
	register(entries{
		"AWS::AppSync::ApiKey": {
			Parent:       "ApiId",
			RefAttribute: "Arn",
			Part:         true,
			Removals: Removals{
				"Description": clearWith(`""`, cdkd(8040)).differs(),
				"Expires":     omitted(cdkd(8040)),
			},
		},
		"AWS::AppSync::DataSource": {
			Parent:       "ApiId",
			Keys:         []Key{{Property: "Name", Scope: []string{"ApiId"}, IsName: true}},
			RefAttribute: "DataSourceArn",
			Part:         true,
			Removals: Removals{
				"*":           omitted(Unverified),
				"Description": clearWith(`""`, cdkd(8040)),
			},
		},
		"AWS::AppSync::FunctionConfiguration": {
			Part: true,
			Removals: Removals{
				"*": omitted(Unverified),
			},
		},
		"AWS::AppSync::GraphQLApi": {
			IDAttribute:    "ApiId",
			ARN:            ARN{Service: "appsync", Prefix: "apis/"},
			CreateDefaults: map[string]string{"ApiType": "GRAPHQL", "Visibility": "GLOBAL"},
			Permissions: []Permission{
				{If: "XrayEnabled", Actions: linkedRole},
			},
			Removals: Removals{
				"AdditionalAuthenticationProviders": omitted(cdkd(8040)).inDeploy(Clear),
				"EnhancedMetricsConfig":             omitted(cdkd(8040)),
				"EnvironmentVariables":              cleared(cdkd(8040)),
				"IntrospectionConfig":               resetTo(`"ENABLED"`, cdkd(8040)),
				"LambdaAuthorizerConfig":            omitted(Unverified),
				"LogConfig":                         omitted(cdkd(8040)),
				"MergedApiExecutionRoleArn":         omitted(cdkd(8040)),
				"OpenIDConnectConfig":               omitted(Unverified),
				"OwnerContact":                      clearWith(`""`, cdkd(8040)),
				"QueryDepthLimit":                   omitted(cdkd(8040)),
				"ResolverCountLimit":                omitted(cdkd(8040)),
				"UserPoolConfig":                    omitted(Unverified),
				"XrayEnabled":                       omitted(cdkd(8040)),
			},
			Replacement:  Replacement{Always: []string{"ApiType", "Visibility"}},
			Handover:     ImportRejected,
			Unchangeable: Unchangeable{Properties: []string{"ApiType", "Visibility"}},
		},
		"AWS::AppSync::GraphQLSchema": {
			Parent: "ApiId",
			Resend: "the request overwrites the API's only schema",
			Part:   true,
			Removals: Removals{
				"*": omitted(Unverified),
			},
			Handover: Overwrite,
		},
		"AWS::AppSync::Resolver": {
			Parent:       "ApiId",
			Keys:         []Key{{Property: "FieldName", Scope: []string{"ApiId", "TypeName"}}},
			RefAttribute: "ResolverArn",
			Part:         true,
			Removals: Removals{
				"*": omitted(Unverified),
			},
			OrderedLists: []string{"PipelineConfig/Functions"},
		},
	})
}
