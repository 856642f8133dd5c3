package cdksupport

// A row assigns a class to a group of CDK features. scopes and names are space-separated lists, and
// empty scopes match any scope. [Of] uses the first row that matches.
type row struct {
	class                 Class
	scopes, names, advice string
}

const (
	noAllowances  = "--require-approval and --fail-on apply to every change; remove it"
	noChangeSets  = "there are no change sets; use --dry-run for a preview"
	noStackEvents = "there are no CloudFormation stack events; see the events command"
	noLookups     = "to forbid lookups, run cdk synth --no-lookups and pass --app cdk.out"
	noPlugins     = "plugins of the cdk CLI are not loaded; credentials come from the environment, a profile or role-arn"
	stackTags     = "use Tags.of(app).add() in the app"
	remove        = "remove the flag"
)

var table = map[Kind][]row{
	Command: {
		{Applied, "", "bootstrap deploy destroy diff doctor drift gc import init list orphan publish-assets refactor rollback synth", ""},
		{Reported, "", "acknowledge cli-telemetry context diagnose docs explore flags lsp metadata migrate notices validate watch", ""},
	},

	Flag: {
		{Reported, "rollback", "all", "name the stack to roll back"},
		{Applied, "", "app context ignore-errors output profile region role-arn strict verbose yes all exclusively json parameters", ""},
		{Applied, "deploy", `asset-prebuild concurrency outputs-file previous-parameters rollback tags
			progress progress=bar progress=events progress=errors-only require-approval
			require-approval=never require-approval=any-change require-approval=broadening require-approval=destructive`, ""},
		{Applied, "destroy", "concurrency", ""},
		{Applied, "bootstrap destroy import refactor rollback", "force", ""},
		{Applied, "diff", "fail fail-on fail-on=never fail-on=any-change fail-on=broadening fail-on=destructive", ""},
		{Applied, "import", "record-resource-mapping resource-mapping resource-mapping-inline", ""},
		{Applied, "deploy", "rollback-trigger-alarm-arns monitoring-time-minutes", ""},
		{Applied, "list", "long show-dependencies", ""},
		{Applied, "refactor", "dry-run override-file", ""},
		{Applied, "rollback", "orphan", ""},
		{Applied, "synth", "quiet", ""},

		{Harmless, "", "ci color no-color notices", ""},
		{Harmless, "deploy", "asset-parallelism force method method=direct method=change-set", ""},
		{Harmless, "diff", "change-set", ""},

		{Reported, "bootstrap", `apply-permissions-boundary-to-all-roles bootstrap-bucket-name
			cloudformation-execution-policies custom-permissions-boundary deny-external-id example-permissions-boundary execute express
			import-existing-resources previous-parameters public-access-block-configuration qualifier show-template template
			termination-protection trust trust-for-lookup untrust`, "this command creates state and asset storage; use cdk bootstrap for the CDK's stack"},
		{Reported, "bootstrap", "bootstrap-customer-key bootstrap-kms-key-id tags", "create the buckets and the repository with your own tools, then run bootstrap --force"},
		{Reported, "init", "from-path generate-only language lib-version list package-manager project-name template-path",
			"this command adds workflows to an app; use cdk init to create one"},
		{Reported, "gc", "action confirm created-buffer-days rollback-buffer-days type", "see --dry-run, --older-than and --yes"},
		{Reported, "deploy diff", "allow-change", noAllowances},
		{Reported, "deploy", "asset-build-concurrency", "use --image-build-concurrency"},
		{Reported, "deploy", "build-exclude", "published assets are never rebuilt; remove the flag"},
		{Reported, "deploy", "ignore-no-stacks", "an app without stacks is an error"},
		{Reported, "deploy", "revert-drift", "run drift --revert --declared-only"},
		{Reported, "diff", "context-lines include-moves method processed quiet security-only template", "diff always shows the whole plan against state; remove the flag"},
		{Reported, "drift", "fail", "drift always fails if it finds any; remove the flag"},
		{Reported, "import", "rollback", remove},
		{Reported, "publish-assets", "concurrency", "use --asset-publish-concurrency"},
		{Reported, "publish-assets", "force", "published assets are never uploaded again"},
		{Reported, "refactor", "additional-stack-name revert", "list the moves in the mapping file"},
		{Reported, "synth", "validation", "use --synth-validation and --ignore-errors"},
		{Reported, "", "hotswap", "every deploy already calls AWS directly; remove the flag to deploy all changes"},
		{Reported, "", `express hotswap-fallback hotswap-ecs-maximum-healthy-percent hotswap-ecs-minimum-healthy-percent
			hotswap-ecs-stabilization-timeout-seconds`, "every deploy already calls AWS directly; remove the flag"},
		{Reported, "", "watch", "run deploy from a file watcher"},
		{Reported, "", "execute method=prepare-change-set method=execute-change-set", noChangeSets},
		{Reported, "", "change-set-name", "there are no change sets; use --approved-plan to deploy a reviewed plan"},
		{Reported, "", "tags", stackTags},
		{Reported, "", "notification-arns", noStackEvents},
		{Reported, "", "bootstrap-stack-name toolkit-stack-name validate-bootstrap-version", "the bootstrap stack is not read; remove the flag"},
		{Reported, "", "import-existing-resources", "run the import command first"},
		{Reported, "", "lookups", noLookups},
		{Reported, "", "plugin", noPlugins},
		{Reported, "", "version-reporting", "set versionReporting in cdk.json"},
		{Reported, "", "path-metadata", "set pathMetadata in cdk.json"},
		{Reported, "", "asset-metadata", "set assetMetadata in cdk.json"},
		{Reported, "", "build", "set build in cdk.json"},
		{Reported, "", "proxy", "set HTTPS_PROXY"},
		{Reported, "", "ca-bundle-path", "set AWS_CA_BUNDLE"},
		{Reported, "", "debug debug-app debug-cli trace", "use --verbose, and CDK_DEBUG=true for the app"},
		{Reported, "", "ec2creds logs staging telemetry-file unstable", remove},
	},

	Setting: {
		{Applied, "", "app assetMetadata build context output outputsFile pathMetadata profile region requireApproval rollback validation versionReporting", ""},
		// These settings affect only display, speed, or commands that cdkd-action does not have.
		{Harmless, "", "assetParallelism browser debug hotswap language notices outdir progress quiet toolkitBucket toolkitStackName unstable watch", ""},
		// The cdk CLI ignores these settings too, because the defaults of its flags override them.
		{Harmless, "", "assetBuildConcurrency assetPrebuild bundlingStacks debugApp debugCli ignoreNoStacks lookups staging verbose", ""},
		{Reported, "", "allowChange", noAllowances},
		{Reported, "", "caBundlePath", "set AWS_CA_BUNDLE"},
		{Reported, "", "plugin", noPlugins},
		{Reported, "", "proxy", "set HTTPS_PROXY"},
		{Reported, "", "tags", stackTags},
	},

	Field: {
		// These fields name the CDK's bootstrap stack and its roles. cdkd-action ignores them,
		// because it calls AWS with the run's own credentials.
		{Harmless, "", `assumeRoleAdditionalOptions assumeRoleArn assumeRoleExternalId bootstrapStackVersionSsmParameter
			cloudFormationExecutionRoleArn lookupRoleArn lookupRoleExternalId requiresBootstrapStackVersion`, ""},

		{Applied, "BootstrapRole", "arn", ""},
		{Applied, "AssemblyManifest", "artifacts missing version", ""},
		{Harmless, "AssemblyManifest", "minimumCliVersion runtime", ""},
		{Applied, "ArtifactManifest", "additionalMetadataFile dependencies displayName environment metadata properties type", ""},
		{Applied, "ArtifactType", "aws:cloudformation:stack cdk:asset-manifest cdk:cloud-assembly", ""},
		{Harmless, "ArtifactType", "cdk:feature-flag-report cdk:tree none", ""},
		{Applied, "AwsCloudFormationStackProperties", "lookupRole stackName tags templateFile terminationProtection", ""},
		{Harmless, "AwsCloudFormationStackProperties", "stackTemplateAssetObjectUrl validateOnSynth", ""},
		// The schema lacks this field. The CDK also lists its entries in the artifact's dependencies.
		{Harmless, "AwsCloudFormationStackProperties", "additionalDependencies", ""},
		{Reported, "AwsCloudFormationStackProperties", "notificationArns", noStackEvents},
		{Reported, "AwsCloudFormationStackProperties", "parameters", "use the parameters input"},
		{Applied, "AssetManifestProperties NestedCloudAssemblyProperties", "directoryName file", ""},
		{Harmless, "NestedCloudAssemblyProperties FileAsset DockerImageAsset", "displayName", ""},
		{Harmless, "TreeArtifactProperties FeatureFlagReportProperties PropertyMutationMetadataEntry", "file flags module propertyName stackTrace", ""},
		{Applied, "MetadataEntry Tag", "data key trace type value", ""},
		{Applied, "FileAssetMetadataEntry", "artifactHashParameter id packaging path s3BucketParameter s3KeyParameter sourceHash", ""},
		// Container image assets of the CDK's legacy stack synthesizer are not supported. These
		// fields need no advice, because the image as a whole gets a warning.
		{Reported, "ContainerImageAssetMetadataEntry", `buildArgs buildContexts buildSecrets buildSsh cacheDisabled cacheFrom cacheTo file id
			imageNameParameter imageTag networkMode outputs packaging path platform repositoryName sourceHash target`, ""},

		{Applied, "AssetManifest FileAsset DockerImageAsset", "destinations dockerImages files source version", ""},
		{Applied, "FileSource FileDestination", "bucketName executable objectKey packaging path", ""},
		// A link that points outside the assembly fails the upload in every mode, with its own advice.
		{Reported, "FileSource", "symlinks", ""},
		{Applied, "DockerImageSource DockerCacheOption DockerImageDestination", `cacheDisabled cacheFrom cacheTo directory dockerBuildArgs
			dockerBuildContexts dockerBuildSecrets dockerBuildSsh dockerBuildTarget dockerFile dockerOutputs executable imageTag networkMode
			params platform repositoryName type`, ""},

		{Applied, "", "account region", ""},
		{Applied, "MissingContext", "key props provider", ""},
		{Applied, "ContextProvider", `ami availability-zones cc-api-provider endpoint-service-availability-zones hosted-zone key-provider
			load-balancer load-balancer-listener security-group ssm vpc-provider`, ""},
		{Reported, "ContextProvider PluginContextQuery", "plugin pluginName", ""},
		{Applied, "AmiContextQuery", "filters owners", ""},
		{Applied, "CcApiContextQuery", "dummyValue exactIdentifier expectedMatchCount ignoreErrorOnMissingContext propertiesToReturn propertyMatch resourceModel typeName", ""},
		{Applied, "EndpointServiceAvailabilityZonesContextQuery KeyContextQuery SSMParameterContextQuery", "aliasName parameterName serviceName", ""},
		{Applied, "HostedZoneContextQuery", "domainName privateZone vpcId", ""},
		{Applied, "LoadBalancerContextQuery LoadBalancerListenerContextQuery LoadBalancerType",
			"application listenerArn listenerPort listenerProtocol loadBalancerArn loadBalancerTags loadBalancerType network", ""},
		{Applied, "SecurityGroupContextQuery", "securityGroupId securityGroupName vpcId", ""},
		{Applied, "VpcContextQuery", "filter returnAsymmetricSubnets returnVpnGateways subnetGroupNameTag", ""},

		{Applied, "PolicyValidationReportJson PluginReportJson", "conclusion metadata pluginName pluginReports violations", ""},
		{Harmless, "PolicyValidationReportJson PluginReportJson", "pluginVersion suppressedViolations title version", ""},
		{Applied, "PolicyViolationJson ViolatingConstructJson", "constructPath description ruleName severity stackTraces suggestedFix violatingConstructs", ""},
		{Harmless, "PolicyViolationJson ViolatingConstructJson", "cloudFormationResource constructFqn customSeverity libraryVersion ruleMetadata", ""},
		{Applied, "PolicyValidationReportConclusion PolicyViolationSeverity", "custom error failure fatal info success warning", ""},
	},
}
