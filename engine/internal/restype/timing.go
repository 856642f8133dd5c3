package restype

import (
	"time"

	"github.com/org/cdkd-action/engine/provider"
	"github.com/org/cdkd-action/engine/provider/cloudcontrol"
	"github.com/org/cdkd-action/engine/state"
)

const (
	// TokenLifetime is how long a service is assumed to honor an idempotency token. Few document it.
	TokenLifetime = time.Hour
	// LateArrival is how long after a run has ended its last requests may still
	// arrive, or their results be missing from reads.
	LateArrival = 2 * time.Minute
	// SearchInterval is the time between searches for a result that is not visible yet.
	SearchInterval = 5 * time.Second
)

var durations = map[string]time.Duration{
	"AWS::CloudFormation::Stack":                20 * time.Second,
	"AWS::CloudFront::Distribution":             4 * time.Minute,
	"AWS::DynamoDB::Table":                      10 * time.Second,
	"AWS::EC2::Instance":                        30 * time.Second,
	"AWS::EC2::NatGateway":                      2 * time.Minute,
	"AWS::EKS::Cluster":                         10 * time.Minute,
	"AWS::ElastiCache::ReplicationGroup":        10 * time.Minute,
	"AWS::ElasticLoadBalancingV2::LoadBalancer": 2 * time.Minute,
	"AWS::IAM::Role":                            10 * time.Second, // propagation to other services
	"AWS::OpenSearchService::Domain":            15 * time.Minute,
	"AWS::RDS::DBCluster":                       8 * time.Minute,
	"AWS::RDS::DBInstance":                      10 * time.Minute,
	"AWS::Redshift::Cluster":                    10 * time.Minute,
}

// Duration returns the typical duration of an operation on a slow type, and 0 for other types.
func Duration(typ string) time.Duration { return durations[typ] }

// MinTimeout returns the time limit that an operation on the type needs at least.
func MinTimeout(router *provider.Router, typ string) time.Duration {
	switch {
	case typ == NestedStack:
		return 24 * time.Hour // its resources have their own limits
	case IsCustom(typ), Duration(typ) >= 4*time.Minute, cloudcontrol.Slow(typ), router.NeedsCloudFormation(typ):
		return max(time.Hour, cloudcontrol.Limit(typ, "CREATE"))
	}
	return 0
}

// NameLingers reports whether a name may appear taken for a while after its resource was deleted.
func NameLingers(typ string) bool { return typ == "AWS::SQS::Queue" || typ == "AWS::S3::Bucket" }

// Stabilizes reports whether a separate wait follows the response to a create.
func Stabilizes(router *provider.Router, typ, provisionedBy string) bool {
	driver := router.Driver(typ)
	return driver != nil && driver.Resource().Wait != nil && provisionedBy != state.ByCloudControl
}

// LookupConcurrency returns how many name lookups of a type may run at once in one account.
func LookupConcurrency(typ string) int {
	if typ == "AWS::SNS::Topic" {
		return 4
	}
	return 10
}
