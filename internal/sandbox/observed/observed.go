// Package observed lists the refusals that AWS is known to give. Each is one row, with its source.
//
// The strict fake and the scripts of tests answer from these rows, never from the product's retry
// rules. The package imports nothing from the product. A test in package retry sends every row through the
// retry policy, and fails for a rule that matches no row.
//
// In a source, "API" is the service's API reference, "Terraform" is hashicorp/terraform-provider-aws, "cdkd"
// is go-to-k/cdkd, and "recorded" is a real AWS response in LocalStack's snapshot tests. "ACK 148" is the
// measurement DDB-TABLE-148 in docs/api-quirks of aws-controllers-k8s/dynamodb-controller, and "suite" is a
// check of aws/aws-emulator-evaluation-suite. A message that was not recorded or measured only approximates
// AWS's wording, or is a part of it.
package observed

import "slices"

// A Refusal is an error with which AWS answered a call.
type Refusal struct {
	Service   string // the SDK's service ID, such as "API Gateway"; "" if any or unknown
	Operation string // one of the operations that are refused so; "" if any or unknown
	// Handler is the resource type whose Cloud Control handler failed the operation. Code is then the
	// handler's error code, and there is no Status.
	Handler   string
	Status    int
	Code      string
	Message   string // {} stands for the resource's name
	Treatment Treatment
	Source    string // such as "cdkd issue 7741"
	Date      string // when it was observed or published, as YYYY-MM-DD, if the source says
}

// These values stand for what a source does not say.
const (
	unknownCode = "Unknown"
	anyType     = "AWS::Any::Type"
	unsourced   = "none"
)

// A Treatment is what a deploy is expected to do about a refusal.
type Treatment int

const (
	Returned Treatment = iota // the retry policy returns it at once: it is permanent, or the provider handles it
	Retried                   // it passes with time, so the call is repeated
	Awaited                   // it can last for minutes, so the call is repeated until the resource's timeout
	// RetriedBesideNewRole is returned at once, unless the run has just written a role or policy of the resource.
	RetriedBesideNewRole
	// RetriedAfterUser is returned at once, unless the run has just updated or deleted a user of the resource.
	RetriedAfterUser
)

var rows []Refusal

// row adds a refusal to the table, and returns it so that a variable can name it.
func row(r Refusal) Refusal {
	rows = append(rows, r)
	return r
}

// All returns every row.
func All() []Refusal { return slices.Clone(rows) }
