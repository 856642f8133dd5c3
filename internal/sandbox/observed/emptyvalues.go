package observed

// These answer a request with an empty value that CloudFormation omits or fills in.
var (
	EmptyRoutingRules = row(Refusal{
		Service: "S3", Operation: "PutBucketWebsite", Status: 400, Code: "MalformedXML",
		Message: "The XML you provided was not well-formed or did not validate against our published schema",
		Source:  "crossplane-contrib/provider-aws pull request 1156", Date: "2022-02-18",
	})
	EmptyGlobalIndexes = row(Refusal{
		Service: "DynamoDB", Operation: "CreateTable", Status: 400, Code: "ValidationException",
		Message: "One or more parameter values were invalid: List of GlobalSecondaryIndexes is empty",
		Source:  "cdkd issues 9986 and 9990; the message is moto's",
	})
	CanaryWithoutDeployment = row(Refusal{
		Service: "API Gateway", Operation: "CreateStage", Status: 400, Code: "BadRequestException",
		Message: "Deployment id must be non-empty",
		Source:  "cdkd issue 8647",
	})
)
