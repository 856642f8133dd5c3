package awssdk

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

var update = flag.Bool("update", false, "rewrite golden files")

func TestTypeDefinitionsAreUniqueAndComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range Resources() {
		if seen[r.Type] {
			t.Errorf("%s is defined twice", r.Type)
		}
		seen[r.Type] = true
		if typ, _ := schema.Lookup(r.Type); r.Read == nil && !typ.Provisionable {
			t.Errorf("%s has no Read function, and Cloud Control cannot read it either", r.Type)
		}
		// Auto Scaling has no such codes: see scalingNotFound.
		if len(r.Gone) == 0 && !strings.HasPrefix(r.Type, "AWS::AutoScaling::") {
			t.Errorf("%s has no not-found codes in Gone", r.Type)
		}
	}
}

// The create of these types can succeed although a resource with the name already exists. Without a
// lookup by name beforehand, a deploy could silently take over someone else's resource.
func TestTypesWithIdempotentCreateCanBeLookedUpByName(t *testing.T) {
	for _, typ := range []string{
		"AWS::SQS::Queue", "AWS::SNS::Topic", "AWS::Logs::LogGroup", "AWS::CloudWatch::Alarm", "AWS::Events::Rule", "AWS::S3::Bucket",
		"AWS::ECS::Cluster", "AWS::ElasticLoadBalancingV2::LoadBalancer", "AWS::ElasticLoadBalancingV2::TargetGroup", "AWS::StepFunctions::StateMachine",
	} {
		if !slices.ContainsFunc(Resources(), func(r provider.Resource) bool { return r.Type == typ && r.Adopts }) {
			t.Errorf("%s does not declare that its create adopts", typ)
		}
	}
}

// The response to a create can be lost. Each type must then either be able to find the resource
// that was created, or have a create call that is safe to repeat.
func TestEveryCreateCanBeFoundOrRepeatedAfterLostResponse(t *testing.T) {
	repeatable := map[string]string{
		"AWS::ElasticLoadBalancingV2::ListenerCertificate": "a certificate is added once",

		"AWS::ApiGateway::Account":                        "a put",
		"AWS::CloudFront::Distribution":                   "the token is refused a second time, and the refusal names what the first made",
		"AWS::AppSync::GraphQLSchema":                     "a put",
		"AWS::CloudFront::CloudFrontOriginAccessIdentity": "the token gives the same identity",
		"AWS::ServiceDiscovery::HttpNamespace":            "the creator's request id gives the same operation",
		"AWS::ServiceDiscovery::PrivateDnsNamespace":      "the creator's request id gives the same operation",
		"AWS::ServiceDiscovery::PublicDnsNamespace":       "the creator's request id gives the same operation",
		"AWS::ServiceDiscovery::Service":                  "the creator's request id is refused a second time, and the refusal names what the first made",
		"AWS::Scheduler::Schedule":                        "the client token gives the same schedule",
		"AWS::CloudWatch::AnomalyDetector":                "a put",
		"AWS::CloudWatch::CompositeAlarm":                 "a put",
		"AWS::CloudWatch::Dashboard":                      "a put",
		"AWS::IAM::UserToGroupAddition":                   "a member is added once",
		"AWS::AutoScaling::LifecycleHook":                 "a put",
		"AWS::Scheduler::ScheduleGroup":                   "the client token gives the same group",
		"AWS::SecretsManager::ResourcePolicy":             "a put",
		"AWS::Logs::ResourcePolicy":                       "a put",
		"AWS::Logs::MetricFilter":                         "a put",
		"AWS::Logs::SubscriptionFilter":                   "a put",
		"AWS::CloudWatch::Alarm":                          "a put",
		"AWS::ECS::ClusterCapacityProviderAssociations":   "a put",
		"AWS::EC2::LaunchTemplate":                        "the client token gives the same template",
		"AWS::Events::Rule":                               "a put",
		"AWS::IAM::Policy":                                "a put on each principal",
		"AWS::Lambda::EventInvokeConfig":                  "a put",
		"AWS::Lambda::Version":                            "the same code and configuration give the same version",
		"AWS::Logs::LogGroup":                             "the name is taken by ourselves",
		"AWS::S3::Bucket":                                 "the name is taken by ourselves",
		"AWS::S3::BucketPolicy":                           "a put",
		"AWS::SNS::Subscription":                          "topic, protocol and endpoint give the same subscription",
		"AWS::SNS::Topic":                                 "the name gives the same topic",
		"AWS::SNS::TopicPolicy":                           "a put on each topic",
		"AWS::SQS::Queue":                                 "the name gives the same queue",
		"AWS::SQS::QueuePolicy":                           "a put on each queue",
		"AWS::StepFunctions::StateMachine":                "the name gives the same state machine",
	}
	lost := map[string]string{
		"AWS::IAM::ServiceLinkedRole": "takes no tags at the create: refused as a taken name, to be imported",
	}
	for _, r := range Resources() {
		_, again := repeatable[r.Type]
		_, known := lost[r.Type]
		found := r.Find != nil && !r.Idempotent || r.LookupProves || r.Candidates != nil && !again
		if n := count(found, again, known); n != 1 {
			t.Errorf("%s: findable %t, repeatable %t, listed as unrecoverable %t; want exactly one to be true", r.Type, found, again, known)
		}
	}
}

func count(facts ...bool) (n int) {
	for _, f := range facts {
		if f {
			n++
		}
	}
	return n
}
