package catalog

// Only a comparison of templates sees SAM's types. A deploy sees the resources that they generate.
func init() {
	register(entries{
		"AWS::Serverless::LayerVersion": {
			Revision: true,
		},
		"AWS::Serverless::SimpleTable": {
			Data: Durable,
		},
	})
}
