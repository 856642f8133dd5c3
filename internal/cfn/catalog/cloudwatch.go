package catalog

func init() {
	register(entries{
		"AWS::CloudWatch::Alarm": {
			Name: Name{Property: "AlarmName", Max: 256},
			ARN:  ARN{Service: "cloudwatch", Prefix: "alarm:"},
			Removals: Removals{
				"*": cleared(Documented),
			},
			Replacement: Replacement{Always: []string{"AlarmName"}},

			Alternatives: []string{"ExtendedStatistic", "Metrics", "Statistic"},
		},
		"AWS::CloudWatch::AnomalyDetector": {
			Slot:   Slot{Subject: []string{"Dimensions", "MetricMathAnomalyDetector", "MetricName", "Namespace", "SingleMetricAnomalyDetector", "Stat"}},
			Resend: "the request overwrites the metric's detector",
			Removals: Removals{
				"Configuration": cleared(Unverified),
			},
			Handover: Overwrite,
		},
		"AWS::CloudWatch::CompositeAlarm": {
			Name: Name{Property: "AlarmName", Max: 255},
			ARN:  ARN{Service: "cloudwatch", Prefix: "alarm:"},
			Removals: Removals{
				"*":              cleared(Documented),
				"ActionsEnabled": omitted(cdkd(8040)),
			},
		},
		"AWS::CloudWatch::Dashboard": {
			Name:       Name{Property: "DashboardName", Max: 255},
			GlobalName: true,
		},
	})
}
