package catalog

// This file has the facts about registry types that were measured on AWS and that the embedded schemas
// lack. go-to-k/cdkd reports the measurements.

// A RefusedRead is a top-level property whose value Cloud Control reads from the service, and which the
// service then refuses in an update, with a message that does not name the property.
type RefusedRead struct {
	Property string
	// IfUnused is true if only the value that stands for an unused feature is refused.
	IfUnused bool
}

// RefusedReads returns a type's [RefusedRead] properties.
func RefusedReads(typ string) []RefusedRead { return refusedReads[typ] }

var refusedReads = map[string][]RefusedRead{
	"AWS::DataSync::Task": {{Property: "Schedule", IfUnused: true}},
	// A read returns both properties and every feature, including two that exclude each other. An
	// update leaves the features that it omits as they are.
	"AWS::GuardDuty::Detector":       {{Property: "DataSources"}, {Property: "Features"}},
	"AWS::OpenSearchService::Domain": {{Property: "AIMLOptions", IfUnused: true}},
}
