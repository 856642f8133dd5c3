//lint:file-ignore SA1019 templates may have the settings that CloudFront calls deprecated

package awssdk

import (
	"cmp"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudfront/types"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// distributionNames maps template properties to the CloudFront API fields that have a different
// name or nesting. The API wraps each list in a struct with Items and Quantity. Where that struct
// has other fields too, as AllowedMethods does, the list is mapped to Items here and
// completeDistribution sets Quantity.
var distributionNames = provider.Rename{
	"DistributionConfig.IPV6Enabled":                           "IsIPV6Enabled",
	"DistributionConfig.Origins.OriginCustomHeaders":           "CustomHeaders",
	"DistributionConfig.Restrictions.GeoRestriction.Locations": "Items",
	"DistributionConfig.DefaultCacheBehavior.AllowedMethods":   "AllowedMethods.Items",
	"DistributionConfig.DefaultCacheBehavior.CachedMethods":    "AllowedMethods.CachedMethods",
	"DistributionConfig.DefaultCacheBehavior.TrustedKeyGroups": "TrustedKeyGroups.Items",
	"DistributionConfig.DefaultCacheBehavior.TrustedSigners":   "TrustedSigners.Items",
	"DistributionConfig.CacheBehaviors.AllowedMethods":         "AllowedMethods.Items",
	"DistributionConfig.CacheBehaviors.CachedMethods":          "AllowedMethods.CachedMethods",
	"DistributionConfig.CacheBehaviors.TrustedKeyGroups":       "TrustedKeyGroups.Items",
	"DistributionConfig.CacheBehaviors.TrustedSigners":         "TrustedSigners.Items",
}

// completeDistribution sets list quantities and fills in defaults. An update replaces the whole
// configuration, and CloudFront rejects it if existing fields are omitted.
func completeDistribution(c *types.DistributionConfig) {
	orElse(&c.Comment, "")
	if g := c.Restrictions; g != nil && g.GeoRestriction != nil {
		g.GeoRestriction.Quantity = count32(g.GeoRestriction.Items)
	}
	if c.Logging != nil {
		orElse(&c.Logging.Enabled, true)
		orElse(&c.Logging.IncludeCookies, false)
		orElse(&c.Logging.Bucket, "")
		orElse(&c.Logging.Prefix, "")
	}
	// A multi-tenant distribution rejects many standard settings, so their defaults are set only
	// for other distributions.
	singleTenant := c.ConnectionMode != types.ConnectionModeTenantOnly
	if c.DefaultCacheBehavior != nil {
		completeBehavior((*behavior)(c.DefaultCacheBehavior), singleTenant)
	}
	if c.CacheBehaviors != nil {
		for i := range c.CacheBehaviors.Items {
			b := &c.CacheBehaviors.Items[i]
			same := ofCacheBehavior(b)
			completeBehavior(same, singleTenant)
			b.AllowedMethods, b.TrustedKeyGroups, b.TrustedSigners = same.AllowedMethods, same.TrustedKeyGroups, same.TrustedSigners
			b.ForwardedValues, b.MinTTL, b.SmoothStreaming, b.Compress = same.ForwardedValues, same.MinTTL, same.SmoothStreaming, same.Compress
			b.LambdaFunctionAssociations, b.FunctionAssociations = same.LambdaFunctionAssociations, same.FunctionAssociations
			b.FieldLevelEncryptionId, b.DefaultTTL, b.MaxTTL = same.FieldLevelEncryptionId, same.DefaultTTL, same.MaxTTL
		}
	}
	if c.Origins != nil {
		for i := range c.Origins.Items {
			completeOrigin(&c.Origins.Items[i])
		}
	}
	if c.CustomErrorResponses != nil {
		for i := range c.CustomErrorResponses.Items {
			e := &c.CustomErrorResponses.Items[i]
			orElse(&e.ResponseCode, "")
			orElse(&e.ResponsePagePath, "")
			orElse(&e.ErrorCachingMinTTL, int64(300))
		}
	}
	if singleTenant {
		orElse(&c.ViewerCertificate, types.ViewerCertificate{CloudFrontDefaultCertificate: aws.Bool(true)})
	}
	if v := c.ViewerCertificate; v != nil && !isCustomCertificate(v) {
		// An update needs a version, and CloudFormation sends this one.
		v.MinimumProtocolVersion = cmp.Or(v.MinimumProtocolVersion, types.MinimumProtocolVersionTLSv1)
	}
	if !singleTenant {
		return
	}
	orElse(&c.Aliases, types.Aliases{Quantity: aws.Int32(0)})
	orElse(&c.CacheBehaviors, types.CacheBehaviors{Quantity: aws.Int32(0)})
	orElse(&c.CustomErrorResponses, types.CustomErrorResponses{Quantity: aws.Int32(0)})
	orElse(&c.OriginGroups, types.OriginGroups{Quantity: aws.Int32(0)})
	orElse(&c.DefaultRootObject, "")
	orElse(&c.IsIPV6Enabled, false)
	orElse(&c.WebACLId, "")
	orElse(&c.Logging, types.LoggingConfig{
		Enabled: aws.Bool(false), IncludeCookies: aws.Bool(false), Bucket: aws.String(""), Prefix: aws.String(""),
	})
	orElse(&c.Restrictions, types.Restrictions{GeoRestriction: &types.GeoRestriction{
		RestrictionType: types.GeoRestrictionTypeNone, Quantity: aws.Int32(0),
	}})
	if c.PriceClass == "" {
		c.PriceClass = types.PriceClassPriceClassAll
	}
	if c.HttpVersion == "" {
		c.HttpVersion = types.HttpVersionHttp11 // CloudFormation's default
	}
}

func isCustomCertificate(v *types.ViewerCertificate) bool {
	return v != nil && aws.ToString(v.ACMCertificateArn)+aws.ToString(v.IAMCertificateId) != ""
}

// A behavior holds the fields that default and path cache behaviors share.
type behavior types.DefaultCacheBehavior

func ofCacheBehavior(b *types.CacheBehavior) *behavior {
	return &behavior{
		AllowedMethods: b.AllowedMethods, TrustedKeyGroups: b.TrustedKeyGroups, TrustedSigners: b.TrustedSigners,
		ForwardedValues: b.ForwardedValues, MinTTL: b.MinTTL, SmoothStreaming: b.SmoothStreaming, Compress: b.Compress,
		LambdaFunctionAssociations: b.LambdaFunctionAssociations, FunctionAssociations: b.FunctionAssociations,
		FieldLevelEncryptionId: b.FieldLevelEncryptionId, DefaultTTL: b.DefaultTTL, MaxTTL: b.MaxTTL,
		CachePolicyId: b.CachePolicyId,
	}
}

func completeBehavior(b *behavior, singleTenant bool) {
	if singleTenant {
		orElse(&b.AllowedMethods, types.AllowedMethods{})
		orElse(&b.TrustedSigners, types.TrustedSigners{})
		orElse(&b.SmoothStreaming, false)
	}
	if m := b.AllowedMethods; m != nil {
		reads := []types.Method{types.MethodHead, types.MethodGet}
		if m.Items == nil {
			m.Items = reads
		}
		m.Quantity = count32(m.Items)
		orElse(&m.CachedMethods, types.CachedMethods{Items: reads, Quantity: count32(reads)})
	}
	if s := b.TrustedSigners; s != nil {
		s.Enabled, s.Quantity = aws.Bool(len(s.Items) > 0), count32(s.Items)
	}
	orElse(&b.TrustedKeyGroups, types.TrustedKeyGroups{})
	b.TrustedKeyGroups.Enabled, b.TrustedKeyGroups.Quantity = aws.Bool(len(b.TrustedKeyGroups.Items) > 0), count32(b.TrustedKeyGroups.Items)
	orElse(&b.Compress, false)
	orElse(&b.LambdaFunctionAssociations, types.LambdaFunctionAssociations{Quantity: aws.Int32(0)})
	orElse(&b.FunctionAssociations, types.FunctionAssociations{Quantity: aws.Int32(0)})
	orElse(&b.FieldLevelEncryptionId, "")
	// ForwardedValues and the TTLs are the legacy alternative to a cache policy. Beside a policy,
	// CloudFront rejects them and CloudFormation ignores them (cfn-lint, rule W3704).
	if aws.ToString(b.CachePolicyId) != "" {
		b.ForwardedValues, b.MinTTL, b.DefaultTTL, b.MaxTTL = nil, nil, nil, nil
	}
	if f := b.ForwardedValues; f != nil {
		orElse(&f.QueryString, false)
		orElse(&f.Cookies, types.CookiePreference{Forward: types.ItemSelectionNone})
		orElse(&f.Headers, types.Headers{Quantity: aws.Int32(0)})
		orElse(&f.QueryStringCacheKeys, types.QueryStringCacheKeys{Quantity: aws.Int32(0)})
		const day = 24 * 60 * 60
		orElse(&b.MinTTL, int64(0))
		orElse(&b.MaxTTL, max(365*day, *b.MinTTL, aws.ToInt64(b.DefaultTTL)))
		orElse(&b.DefaultTTL, min(max(day, *b.MinTTL), *b.MaxTTL))
	}
}

func completeOrigin(o *types.Origin) {
	orElse(&o.OriginPath, "")
	orElse(&o.CustomHeaders, types.CustomHeaders{Quantity: aws.Int32(0)})
	orElse(&o.ConnectionAttempts, int32(3))
	orElse(&o.ConnectionTimeout, int32(10))
	orElse(&o.OriginAccessControlId, "")
	if s := o.OriginShield; s == nil {
		o.OriginShield = &types.OriginShield{Enabled: aws.Bool(false)}
	}
	if s := o.S3OriginConfig; s != nil {
		orElse(&s.OriginAccessIdentity, "")
	}
	if s := o.CustomOriginConfig; s != nil {
		orElse(&s.HTTPPort, int32(80))
		orElse(&s.HTTPSPort, int32(443))
		orElse(&s.OriginKeepaliveTimeout, int32(5))
		orElse(&s.OriginReadTimeout, int32(30))
	}
}

// copyLiveSettings copies the values that an update requires from the live configuration to c: the
// caller reference and, if the template omits them, a custom certificate's minimum protocol version
// and each origin's SSL protocols.
func copyLiveSettings(c, now *types.DistributionConfig) {
	c.CallerReference = now.CallerReference
	if v := c.ViewerCertificate; isCustomCertificate(v) {
		if isCustomCertificate(now.ViewerCertificate) {
			v.MinimumProtocolVersion = cmp.Or(v.MinimumProtocolVersion, now.ViewerCertificate.MinimumProtocolVersion)
		}
		// A first certificate gets the CDK's default, because the default certificate's TLSv1 would weaken it.
		v.MinimumProtocolVersion = cmp.Or(v.MinimumProtocolVersion, types.MinimumProtocolVersionTLSv122021)
	}
	if c.Origins == nil || now.Origins == nil {
		return
	}
	for i := range c.Origins.Items {
		o := &c.Origins.Items[i]
		for _, was := range now.Origins.Items {
			if o.CustomOriginConfig != nil && was.CustomOriginConfig != nil && aws.ToString(o.Id) == aws.ToString(was.Id) &&
				o.CustomOriginConfig.OriginSslProtocols == nil {
				o.CustomOriginConfig.OriginSslProtocols = was.CustomOriginConfig.OriginSslProtocols
			}
		}
		// UpdateDistribution requires OriginSslProtocols. For a new origin, use the defaults that
		// CreateDistribution applies.
		if o.CustomOriginConfig != nil {
			protocols := []types.SslProtocol{types.SslProtocolTLSv1, types.SslProtocolTLSv11, types.SslProtocolTLSv12}
			orElse(&o.CustomOriginConfig.OriginSslProtocols, types.OriginSslProtocols{Items: protocols, Quantity: count32(protocols)})
		}
	}
}

// keepUndeclaredIPv6 copies the live IPv6 setting to c if neither template declares it. Earlier
// releases created such distributions without IPv6, and an unrelated edit must not turn it on.
func keepUndeclaredIPv6(r *provider.Request, c, now *types.DistributionConfig) {
	const path = "DistributionConfig.IPV6Enabled"
	declared := catalog.At(r.Previous, path) != nil || catalog.At(r.Properties, path) != nil
	if !declared && c.ConnectionMode != types.ConnectionModeTenantOnly {
		c.IsIPV6Enabled = cmp.Or(now.IsIPV6Enabled, c.IsIPV6Enabled)
	}
}

// orElse sets *p to a default if it is nil.
func orElse[T any](p **T, otherwise T) {
	if *p == nil {
		*p = &otherwise
	}
}

func count32[T any](list []T) *int32 { return aws.Int32(int32(len(list))) }
