package observed

// ReportGroupNotEmpty is the answer even if the group declares DeleteReports, because Cloud Control gives a
// delete handler only the identifier.
var ReportGroupNotEmpty = row(Refusal{
	Handler: "AWS::CodeBuild::ReportGroup", Operation: "DeleteResource", Code: unknownCode,
	Message: "Report group could only be deleted after its reports are deleted", Source: "cdkd issue 7515",
})
