// Package move renames resources in state and moves them between stacks.
//
// A move is a state edit made before planning, so the planner and the executor see
// an ordinary resource. [Parse] reads the mapping file, [Resolve] turns it into
// ordered writes, and [Detect] suggests entries for it. Only entries are applied,
// never suggestions. A new revision, such as a Lambda version, is never a move.
//
// A rename within a stack is one write. S3 has no transactions, so a move between
// stacks is four, made under the locks of both:
//
//  1. Mark the source row.
//  2. Copy the marked row to the destination. This commits the move.
//  3. Remove the source row.
//  4. Unmark the destination row.
//
// After any write, at least one stack lists the resource, and if two do, both rows
// are marked. A stack with a marked row rejects every other change. A marked row also
// has the policy Retain, for programs that do not know the mark. Recovery needs only
// the marks: it completes a committed move and cancels any other.
package move
