package observed

// refusedPatch adds the failure of a type's update handler.
func refusedPatch(typ, code, message, source string) Refusal {
	return row(Refusal{Handler: "AWS::" + typ, Operation: "UpdateResource", Code: code, Message: message, Source: source})
}

const (
	invalidRequest = "InvalidRequest"
	approximate    = "; the message is not on record"
	measuredUpdate = "cdkd's table of measured updates"
)

// These answer a patch that repeats a write-only value, even if it is unchanged.
var (
	ResentUpdatePolicy = refusedPatch("Batch::ComputeEnvironment", invalidRequest, "Cannot update these settings of a Fargate compute environment", "cdkd issue 6822"+approximate)
	ResentImportSource = refusedPatch("CloudFront::KeyValueStore", invalidRequest, "ImportSource cannot be updated", "cdkd issue 6788"+approximate)
	ResentShards       = refusedPatch("ElastiCache::ReplicationGroup", "NotUpdatable", "Immutable", "cdkd issues 8739 and 8750")
)

// DroppedReadOnlyMember answers a patch that overwrites or removes the object around a read-only value.
var DroppedReadOnlyMember = row(Refusal{
	Service: "CloudControl", Operation: "UpdateResource", Status: 400, Code: "ValidationException",
	Message: "Invalid patch update: readOnlyProperties [/properties/WorkGroupConfiguration/EngineVersion/EffectiveEngineVersion] cannot be updated",
	Source:  "cdkd issue 6561" + approximate,
})

// These answer a patch that keeps a value which the type's own read handler returned.
var (
	ReadCustomHeaders = refusedPatch("Amplify::App", invalidRequest, "Invalid spec, yaml parsing error: Invalid spec, top level must be key value pairs", "cdkd issue 8168")
	ReadEndTime       = refusedPatch("AutoScaling::ScheduledAction", unknownCode, "Text 'null' could not be parsed at index 0", "cdkd issue 7212")
	ReadDefinition    = refusedPatch("Bedrock::Flow", invalidRequest, "Only one source of the flow may be specified", measuredUpdate+approximate)
	ReadTrigger       = refusedPatch("CodePipeline::Pipeline", invalidRequest,
		"Value at 'pipeline.triggers.1.member.gitConfiguration.push.1.member.branches.excludes' failed to satisfy constraint: Member must have length greater than or equal to 1",
		"cdkd issue 8078"+approximate)
	ReadSchedule    = refusedPatch("DataSync::Task", invalidRequest, "Value null at 'schedule.scheduleExpression' failed to satisfy constraint", measuredUpdate)
	ReadIops        = refusedPatch("EC2::Volume", invalidRequest, "The parameter iops is not supported for gp2 volumes", "cdkd issue 7237")
	ReadStatement   = refusedPatch("Events::EventBusPolicy", invalidRequest, "Specify either Statement, or Action and Principal", "cdkd issue 8046"+approximate)
	ReadDataSources = refusedPatch("GuardDuty::Detector", invalidRequest, "The request failed because both data sources and features were provided.", "cdkd issue 4910")
	ReadAIMLOptions = refusedPatch("OpenSearchService::Domain", invalidRequest, "S3 Vectors Engine features are only supported with Opensearch Optimized instance types", measuredUpdate)
	ReadRouting     = refusedPatch("StepFunctions::StateMachineAlias", invalidRequest, "Specify exactly one of 'RoutingConfiguration' or 'DeploymentPreference'", "cdkd issue 6818")

	ReadEmptyTags = row(Refusal{
		Handler: anyType, Operation: "UpdateResource", Code: invalidRequest,
		Message: "Model validation failed (#/Tags: expected minimum item count: 1, found: 0)", Source: measuredUpdate,
	})
	ReadEmptyDescription = row(Refusal{
		Handler: anyType, Operation: "UpdateResource", Code: invalidRequest,
		Message: "Model validation failed (#/Description: failed validation constraint for keyword [pattern])", Source: measuredUpdate,
	})
)
