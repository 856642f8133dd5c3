// Package interop tests that cdkd-action continues from the cdkd CLI's state, and leaves state that
// the CLI can read.
//
// CDKD_INTEROP names a directory with the state buckets that cdkd 0.284.40 wrote against an
// emulator, their cloud assemblies, and the CLI's JSON output (*.out). The tests skip without it.
// It has three apps:
//
//   - messaging: a queue, a topic, a subscription and exports
//   - nested: a stack with a nested stack
//   - mutate: one stack in the revisions 1 (create), 2 (update), 3 (replace),
//     4 (delete), 4rp (only removal policies change) and 5 (a create fails)
//
// The state buckets of mutate are in directories named NN-bucket, where NN is:
//
//	32  the replacement of revision 3 was refused
//	53  revision 4 is deployed
//	60  revision 5 failed and was rolled back
//	61  revision 5 failed without a rollback
//	63  61 after a rollback
//	83  interrupted by SIGINT
//	84  83 after a rollback
//	85  interrupted twice; the lock remains
//	89  interrupted by SIGTERM
//	93  destroyed
package interop
