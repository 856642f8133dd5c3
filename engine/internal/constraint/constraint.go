// Package constraint has the rules of AWS that a resource's properties alone can be checked against:
// unique keys, size limits, and updates that a service rejects.
//
// Plans against state and comparisons of templates both use it, and each decides what a rule means for
// its order of operations. The package does no I/O. An unknown value never violates a rule.
package constraint

// A Violation explains why AWS rejects a change, and what to do instead.
type Violation struct{ Message, Remedy string }
