// Package sim tests the engine's lifecycle against an in-memory AWS account.
//
// A sequence is a list of deploys, rollbacks and destroys of a changing app, each with at most one
// fault. It runs through the real engine, providers and SDK retries on the virtual clock of
// testing/synctest. The invariants are checked against the account after every request.
//
// A history edits data stores over many commits. A series deploys releases with secret responses,
// outputs and bucket deployments.
//
// The package contains only tests. See docs/contributing/simulation.md.
package sim
