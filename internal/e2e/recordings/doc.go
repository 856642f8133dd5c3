// Package recordings tests the engine against responses recorded from AWS.
//
// CDKD_RECORDINGS names a directory with resources.jsonl (resources that CloudFormation
// deployed, with their Cloud Control models) and cloudformation.jsonl (templates, with their
// change sets and results). Without it the tests are skipped. Run with -v for the figures.
package recordings
