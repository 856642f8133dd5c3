package observed

const systemTagsMessage = "Caller is an end user and not allowed to mutate system tags"

// These answer an update whose tag set lacks the aws: tags that the resource has.
var (
	PoolSystemTags = row(Refusal{
		Service: "Cognito Identity Provider", Operation: "UpdateUserPool", Status: 400, Code: "InvalidParameterException",
		Message: systemTagsMessage, Source: "cdkd issue 9552",
	})
	ProjectSystemTags = row(Refusal{
		Service: "CodeBuild", Operation: "UpdateProject", Status: 400, Code: "InvalidInputException",
		Message: systemTagsMessage, Source: "cdkd issue 9552",
	})
)
