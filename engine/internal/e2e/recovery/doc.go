// Package recovery tests the whole engine against the sandbox:
// locks, rollback, and recovery from interrupted runs.
package recovery
