package observed

// MissingProtocolVersion answers an update whose ViewerCertificate has no MinimumProtocolVersion.
// CreateDistribution accepts the same block. The refusal is permanent, but a new certificate has the same code.
var MissingProtocolVersion = row(Refusal{
	Service: "CloudFront", Operation: "UpdateDistribution", Status: 400, Code: "InvalidViewerCertificate",
	Message:   "You must specify MinimumProtocolVersion",
	Treatment: Retried, Source: "cdkd issue 7741", Date: "2026-12-05",
})
