package catalog

func init() {
	register(entries{
		"AWS::ApplicationAutoScaling::ScalingPolicy": {
			Parent: "ScalingTargetId",
		},
	})
}
