// Package compat tests that the program stays compatible with its earlier releases, which are the
// commits c9346ab, 8793a6f, f6be3eb7, 6740fd92, 3eaba9bd, 491a4102, 11dd8904, c98e0975, ebbe7358,
// cc0e93c7, d8fa85a0, a49f5373 and a01747fb. It covers the state buckets, plan comments, issues and workflows
// that they wrote; their commands, flags, inputs, outputs, exit codes and JSON fields; their exported Go API;
// and the IAM policies that they printed. Adding a feature does not fail the tests.
//
// The files in testdata/COMMIT were written by that release's code. When a test fails, fix the
// program, not the files. To cover another command or scenario, add it to the tests and run
// record.sh, which runs them in the release's source tree.
package compat
