package catalog

import "time"

func init() {
	register(entries{
		"AWS::CloudFront::CachePolicy": {
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::CloudFront::Distribution")},
		},
		"AWS::CloudFront::CloudFrontOriginAccessIdentity": {
			Resend: ByToken,
		},
		"AWS::CloudFront::Distribution": {
			Keys:     []Key{{Property: "DistributionConfig.Aliases", Overlaps: ShareDomain}},
			Resend:   ByToken,
			Duration: 4 * time.Minute,
			Permissions: []Permission{
				{If: "AcmCertificateArn", Actions: "acm:DescribeCertificate acm:ListCertificates"},
				{If: "ConnectionMode", Actions: "cloudfront:CreateConnectionGroup"},
				{If: "LambdaFunctionAssociations", Actions: "iam:CreateServiceLinkedRole lambda:DisableReplication* lambda:EnableReplication* lambda:GetFunction"},
				{If: "Logging", Actions: "s3:GetBucketAcl s3:PutBucketAcl"},
				{If: "WebACLId", Actions: "wafv2:GetWebACL"},
			},
			Removals: Removals{
				// Undeclared, it is on in a new distribution, but off in one that an earlier release created.
				"DistributionConfig.IPV6Enabled": preset(`false`, Unverified),
			},
			Data: Removable,
		},
		"AWS::CloudFront::KeyValueStore": {
			Data: Durable,
		},
		"AWS::CloudFront::OriginAccessControl": {
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::CloudFront::Distribution")},
			Removals: Removals{
				"OriginAccessControlConfig.Description": clearWith(`""`, Unverified),
			},
		},
		"AWS::CloudFront::ResponseHeadersPolicy": {
			DeletedAfter: []DeleteOrder{after(cdkdDeleteOrders, "AWS::CloudFront::Distribution")},
		},
	})
}
