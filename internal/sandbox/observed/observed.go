// Package observed lists the refusals that AWS is known to give. Each is one row, with its source.
//
// The strict fake and the scripts of tests answer from these rows, never from the product's retry
// rules. The package imports nothing from the product.
package observed

import "slices"

// A Refusal is an error with which AWS answered a call.
type Refusal struct {
	Service   string // the SDK's service ID, such as "API Gateway"
	Operation string
	Status    int
	Code      string
	Message   string // {} stands for the resource's name
	Treatment Treatment
	Source    string // such as "cdkd issue 7741"
	Date      string // when it was observed or published, as YYYY-MM-DD, if the source says
}

// A Treatment is what a deploy is expected to do about a refusal.
type Treatment int

const (
	Returned Treatment = iota // the retry policy returns it at once: it is permanent, or the provider handles it
	Retried                   // it passes with time, so the call is repeated
)

var rows []Refusal

// row adds a refusal to the table, and returns it so that a variable can name it.
func row(r Refusal) Refusal {
	rows = append(rows, r)
	return r
}

// All returns every row.
func All() []Refusal { return slices.Clone(rows) }
