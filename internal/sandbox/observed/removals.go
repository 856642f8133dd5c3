package observed

// Refusals of a request that undoes a setting.
var (
	VersioningIsLocked = row(Refusal{
		Service: "S3", Operation: "PutBucketVersioning", Status: 409, Code: "InvalidBucketState",
		Message: "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.",
		Source:  "terraform-aws-modules/terraform-aws-s3-bucket issue 90", Date: "2021-04-30",
	})
	NoSuchBusStatement = row(Refusal{
		Service: "EventBridge", Operation: "RemovePermission", Status: 400, Code: "ResourceNotFoundException",
		Message: "Statement with the provided id does not exist.",
		Source:  "LocalStack's EventBridge provider",
	})
)
