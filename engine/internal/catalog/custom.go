package catalog

func init() {
	register(entries{
		"Custom::AWSCDK-EKS-Cluster": {
			Data: Replaceable,
		},
		"Custom::AmplifyDynamoDBTable": {
			WarnOnDelete: true,
		},
		"Custom::DynamoDBReplica": {
			Data: Replaceable,
		},
		"Custom::ECRAutoDeleteImages": {
			Clears: Target{Type: "AWS::ECR::Repository", Property: "RepositoryName"},
		},
		"Custom::LogRetention": {
			Retention: Retention{Property: "RetentionInDays", Default: Forever},
		},
		"Custom::S3AutoDeleteObjects": {
			Clears: Target{Type: "AWS::S3::Bucket", Property: "BucketName"},
		},
		"Custom::S3BucketNotifications": {
			Clears: Target{Type: "AWS::S3::Bucket", Property: "BucketName"},
		},
	})
}
