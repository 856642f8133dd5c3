// Package move renames resources in state and moves them between stacks.
//
// A move is a state edit made before planning, so the planner and the executor see an ordinary
// resource. [Parse] reads the mapping file, [Resolve] turns it into ordered writes, and [Detect]
// suggests entries for it. A suggestion takes effect only if the user adds it to the file. A new
// revision, such as a Lambda version, is never a move.
//
// A rename within a stack takes one write. S3 has no transactions, so a move between stacks takes
// four, made while both stacks are locked:
//
//  1. Mark the resource's entry in the source stack's state as moving.
//  2. Copy the marked entry to the destination stack. This commits the move.
//  3. Remove the source entry.
//  4. Unmark the destination entry.
//
// After any write, at least one stack lists the resource, and if two do, both entries are marked. A
// stack with a marked entry rejects every other change. A marked entry also has the deletion policy
// Retain, so that tools which do not know the mark cannot delete the resource. Recovery from an
// interruption needs only the marks: it completes a committed move and cancels any other.
//
// All moves of a region take each step together, and the stacks of a step are written concurrently. They
// cannot be completed stack by stack: a logical ID may contain the old path of a construct in another stack,
// and only that stack's entries from before the move have the path.
//
// The rename of a whole stack expands into such moves. Write 2 also copies the stack's outputs, imports and
// ID, and a last write adds the old name to the new stack's former names. The entry is then spent, and the old
// name is free.
package move
