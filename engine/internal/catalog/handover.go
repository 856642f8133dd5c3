package catalog

// A Handover is how an export passes a resource to CloudFormation when CloudFormation
// cannot import it. AWS keeps adding import support, which takes precedence.
type Handover int

// The handovers. A type without one is treated as Duplicate.
const (
	Duplicate      Handover = iota + 1 // CloudFormation creates a second resource
	Overwrite                          // its create writes over the existing resource
	AdoptIdentical                     // its create adopts a resource that matches the template (coverage roadmap issue 560)
	CopyFirst                          // its create fails on an existing resource; a temporary copy prevents an interruption
	DeleteFirst                        // its create fails on an existing resource, unless the name is generated
	Irreplaceable                      // a new resource would lack the data or the registrations
	ImportRejected                     // Irreplaceable, and the import fails although the registry lists an identifier (go-to-k/cdkd#3416)
)
