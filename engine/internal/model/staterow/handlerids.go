package staterow

import (
	"regexp"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// ReturnedNewID reports whether a custom resource's handler answered op's Update with a new physical ID.
func ReturnedNewID(op *state.Operation) bool {
	return isMarkedInPlace(op) && restype.IsCustom(op.ResourceType) && op.Previous != nil && op.Previous.PhysicalID != op.PhysicalID
}

func isMarkedInPlace(op *state.Operation) bool { return op.WasReplaced != nil && !*op.WasReplaced }

// logStream matches the name of a function's log stream, which is the default physical ID of cfn-response.
var logStream = regexp.MustCompile(`^\d{4}/\d\d/\d\d/[\w-]*\[[^\]]+\]`)

// namesSecondObject reports whether the new ID that a handler returned stands for another object than the old
// ID. If not, the handler has changed the only object, and only another Update changes it back.
func namesSecondObject(op *state.Operation) bool {
	old := op.Previous
	cleared, _ := restype.ClearedBy(op.ResourceType)
	if cleared != "" || logStream.MatchString(old.PhysicalID) || logStream.MatchString(op.PhysicalID) {
		return false
	}
	if !declaresID(op.Properties) {
		return true
	}
	before, deletedBefore := restype.NamedTarget(old.ResourceType, old.PhysicalID, old.Properties)
	after, deletedAfter := restype.NamedTarget(op.ResourceType, op.PhysicalID, op.Properties)
	return deletedBefore && deletedAfter && before != after
}

// declaresID reports whether properties are those of an AwsCustomResource whose ID is a literal of the app, such
// as a timestamp, and not a part of the response to its call.
func declaresID(properties *value.Object) bool {
	call, _ := value.ParseObject([]byte(properties.String("Update")))
	// A mask or a reference to a secret can hide the call, but not the other property.
	isSDKCall := call.Has("action") || properties.Has("InstallLatestAwsSdk")
	return isSDKCall && !call.Object("physicalResourceId").Has("responsePath")
}
