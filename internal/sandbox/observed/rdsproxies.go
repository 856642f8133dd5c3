package observed

// ProxyTargetGroupUnreadable is the answer for an AWS::RDS::DBProxyTargetGroup, whose identifier lacks
// the proxy's name.
var ProxyTargetGroupUnreadable = row(Refusal{
	Service: "CloudControl", Operation: "GetResource", Status: 400, Code: "GeneralServiceException",
	Message: "Handler returned status FAILED: 1 validation error detected: Value null at 'dBProxyName' failed to satisfy constraint: Member must not be null",
	Source:  "aws-cloudformation/cloudformation-coverage-roadmap issue 2132",
})
