// Package planner compares a stack's template with its state and decides what a deploy changes.
//
// An [Evaluator] answers the template's references from the stack's inventory and from other
// stacks. A [Planner] uses it to compute a [Plan], which includes the plans of nested stacks. While
// the plan is applied, [Plan.Resolve] and [Plan.Replan] decide each change again with the values
// that are known by then.
//
// The package saves none of the stack's objects. It loads and corrects the inventory in memory, and
// the deploy decides when to save that. Planning changes no resource either. A change that is known
// to fail is marked as refused, so that the deploy stops before its first step.
//
// State stores a fixed placeholder, the mask, in place of a secret. Two masks may hide different
// values, so the planner compares the inputs that the secrets were derived from, or refuses the
// change.
package planner
