// Package transfer implements import and export, which change who manages a
// resource. Only resources that CloudFormation cannot import are changed, as the
// catalog's Handover describes.
//
// Both plan first and write nothing if a requested resource is rejected. A migration
// from or to CloudFormation rehearses all its stacks before it changes one. While both
// tools have a stack, each step is recorded before it starts, so running the command
// again resumes it, and other commands refuse the stack until then.
package transfer
