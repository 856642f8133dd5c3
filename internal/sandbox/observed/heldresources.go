package observed

// A delete is refused for a short time after an earlier operation.
var (
	// AWS counts a reference for some seconds after it was removed.
	RuleGroupStillReferenced = row(Refusal{
		Service: "CloudControl", Operation: "DeleteResource", Handler: "AWS::NetworkFirewall::RuleGroup", Code: unknownCode,
		Message:   "Unable to delete the object because it is still in use",
		Treatment: RetriedAfterUser, Source: "cdkd issue 9887",
	})
	// CloudFormation retries this for about two minutes.
	KubernetesClusterBeingUpdated = row(Refusal{
		Service: "CloudControl", Operation: "DeleteResource", Handler: "AWS::EKS::Cluster", Code: "ResourceConflict",
		Treatment: Retried, Source: "cdkd issue 10014",
	})
)
