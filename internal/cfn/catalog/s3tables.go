package catalog

func init() {
	register(entries{
		"AWS::S3Tables::Namespace": {
			Ref: LastPart,
		},
		"AWS::S3Tables::Table": {
			RefAttribute: "TableARN", // the cdkd CLI's physical ID is not the ARN
			Data:         Durable,
			OrderedLists: []string{"IcebergMetadata/IcebergPartitionSpec/Fields", "IcebergMetadata/IcebergSortOrder/Fields"},
		},
		"AWS::S3Tables::TableBucket": {
			Data: Durable,
		},
	})
}
