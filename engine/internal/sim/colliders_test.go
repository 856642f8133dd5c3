package sim

import (
	"maps"
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	awscollision "github.com/org/cdkd-action/internal/testutil/collision"
)

// A subscription's create returns an identical subscription that already exists.
const subscriptionType = "AWS::SNS::Subscription"

// The app attaches resources to these, which are outside its stack.
const (
	outsideVPC   = "vpc-outside"
	outsideTopic = "arn:aws:sns:" + region + ":" + accountID + ":outside"
)

func outsideQueue(v variant) string { return queueURL(v.identity("outside-a", "outside-b")) }

// A collider is a resource that the app of a [collision] may declare, and that may already exist.
type collider struct {
	typ   string
	props func(variant) properties
	reads []string // the operations that can reveal an existing one
	// optionalRead is an operation whose denial does not stop the create.
	optionalRead string
	host         string // the property that names what it is attached to
}

var queueReads = []string{"GetQueueUrl", "GetQueueUrl", "GetQueueAttributes", "ListQueueTags"}

// colliders maps each word of a collision to its resource. The word is also its logical ID.
var colliders = map[string]collider{
	"parameter": {typ: parameterType, reads: []string{"ListTagsForResource", "GetResource"}, props: func(v variant) properties {
		return properties{"Name": v.identity("setting-a", "setting-b"), "Type": "String", "Value": v.setting("first", "second")}
	}},
	"stream": {typ: streamType, reads: []string{"DescribeStreamSummary", "ListTagsForStream"}, props: func(v variant) properties {
		return properties{"Name": v.identity("events-a", "events-b"), "RetentionPeriodHours": v.setting("24", "48")}
	}},
	"subnet": {typ: subnetType, reads: []string{"DescribeSubnets", "DescribeTags"}, props: func(v variant) properties {
		return properties{"VpcId": outsideVPC, "CidrBlock": v.identity("10.0.0.0/25", "10.0.1.0/25"), "AvailabilityZone": region + "a",
			"MapPublicIpOnLaunch": v.setting("false", "true")}
	}},
	"queue": {typ: queueType, reads: queueReads, props: func(v variant) properties {
		return properties{"QueueName": v.identity("jobs-a", "jobs-b"), "VisibilityTimeout": v.setting("40", "50")}
	}},
	"unnamed": {typ: queueType, reads: queueReads, optionalRead: "GetQueueUrl", props: func(v variant) properties {
		return properties{"VisibilityTimeout": v.setting("40", "50")}
	}},
	"policy": {typ: policyType, host: "Queues", reads: []string{"GetQueueAttributes"}, props: func(v variant) properties {
		return properties{"Queues": outsideQueue(v), "PolicyDocument": `{"Id":"` + v.setting("first", "second") + `"}`}
	}},
	"subscription": {typ: subscriptionType, host: "TopicArn", reads: []string{"ListSubscriptionsByTopic"}, optionalRead: "ListSubscriptionsByTopic", props: func(v variant) properties {
		return properties{"TopicArn": outsideTopic, "Protocol": "sqs", "RawMessageDelivery": v.setting("false", "true"),
			"Endpoint": "arn:aws:sqs:" + region + ":" + accountID + v.identity(":inbox-a", ":inbox-b")}
	}},
	"vpc": {typ: vpcType, reads: []string{"DescribeVpcs", "DescribeTags"}, props: func(v variant) properties {
		return properties{"CidrBlock": v.identity("10.0.0.0/16", "10.0.0.0/17")}
	}},
}

func TestCollidersHaveEveryKindOfCollision(t *testing.T) {
	simulated := map[awscollision.Kind]bool{}
	for _, res := range awssdk.Resources() {
		declared := slices.ContainsFunc(slices.Collect(maps.Values(colliders)), func(c collider) bool { return c.typ == res.Type })
		kind := awscollision.Of(res.Type)
		simulated[kind] = simulated[kind] || declared
	}
	for kind, ok := range simulated {
		if !ok {
			t.Errorf("no collider has a type whose create %s", kind)
		}
	}
}

// synthesizeColliders returns the declarations of a collision's deploy.
func synthesizeColliders(words release) *synthesis {
	s := &synthesis{}
	s.addParameter(stackName, "Anchor", literal("unused"))
	if words.has(lateHosts) {
		s.resources = append(s.resources, declaration{stackName, "Late", vpcType, terms{"CidrBlock": literal("10.9.0.0/16")}})
	}
	for _, word := range slices.Sorted(maps.Keys(colliders)) {
		if !words.has(word) {
			continue
		}
		props := terms{}
		for name, expression := range colliders[word].props(words[word]).object() {
			if name == colliders[word].host && words.has(lateHosts) {
				expression = knownLate(expression)
			}
			props[name] = term{expression: expression}
		}
		s.resources = append(s.resources, declaration{stackName, word, colliders[word].typ, props})
	}
	return s
}

// lateHosts is the word of a deploy that learns its hosts only once it has created another resource.
const lateHosts = "late"

// knownLate returns an expression for a host, or a list of one, that depends on the ID of the resource Late.
func knownLate(host any) any {
	if list, ok := host.([]any); ok {
		return []any{knownLate(list[0])}
	}
	joined := object{"Fn::Join": []any{"|", []any{host, object{"Ref": "Late"}}}}
	return object{"Fn::Select": []any{0, object{"Fn::Split": []any{"|", joined}}}}
}

// physicalID returns the ID of a resource with the given properties that someone creates by hand.
func (c *cloud) physicalID(word string, props properties) string {
	switch typ := colliders[word].typ; {
	case word == "unnamed":
		return queueURL(plan.PhysicalName(stackName, word, typ, nil).Value)
	case typ == queueType:
		return queueURL(props["QueueName"])
	case typ == subscriptionType:
		return c.newID(props["TopicArn"] + ":subscription")
	case props["Name"] != "":
		return props["Name"]
	}
	return c.newID(word)
}
