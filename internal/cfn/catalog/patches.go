package catalog

import (
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// SentOnChange returns the write-only properties that a Cloud Control patch omits while they are
// unchanged, because the handler was measured to fail or to restart the resource (cdkd issue 6788).
// Other handlers can clear a value that a patch omits. Passwords and keys are [Type.Credentials] instead.
func SentOnChange(typ string, properties *value.Object) []string {
	switch typ {
	case "AWS::AmazonMQ::Broker":
		return []string{"Configuration", "EngineVersion"}
	case "AWS::Batch::ComputeEnvironment":
		// On EC2, these say how to apply the update.
		kind := properties.Object("ComputeResources").String("Type")
		if strings.HasPrefix(strings.ToUpper(kind), "FARGATE") {
			return []string{"ReplaceComputeEnvironment", "UpdatePolicy"}
		}
	case "AWS::CloudFront::KeyValueStore":
		return []string{"ImportSource"}
	case "AWS::ElastiCache::ReplicationGroup":
		return []string{"NodeGroupConfiguration", "NumNodeGroups"}
	}
	return nil
}

// RespelledReads returns the [RefusedRead] properties in which a read returns a declared value in another form.
func RespelledReads(typ string, properties *value.Object) []RefusedRead {
	switch typ {
	case "AWS::Amplify::App":
		// The YAML is read as JSON. An update that omits the headers keeps them (cdkd issue 8168).
		return []RefusedRead{{Property: "CustomHeaders"}}
	case "AWS::Bedrock::Flow":
		if properties.Has("DefinitionString") || properties.Has("DefinitionS3Location") {
			return []RefusedRead{{Property: "Definition"}}
		}
	}
	return nil
}

// ComputedReads returns the top-level properties that every Cloud Control patch removes unless the
// template declares them, because a read returns a value that no update may keep.
func ComputedReads(typ string) []string { return computedReads[typ] }

var computedReads = map[string][]string{
	// A read has the old schedule's next run, and the text "null" if there is no end (cdkd issue 7212).
	"AWS::AutoScaling::ScheduledAction": {"StartTime", "EndTime"},
}
