// Package driftview gives the CLI the terminal layout of drift, which is not part of ci/report's exported API.
package driftview

import "github.com/org/cdkd-action/engine/result"

// A Terminal lays out one run of the drift command. It remembers what it has shown.
type Terminal interface {
	// Prompt renders a stack's drift before the question whether to revert or accept it.
	Prompt(*result.DriftRun, *result.DriftedStack) string
	// Report renders the result. For a stack that a prompt has shown, it only says what was changed.
	Report(*result.DriftRun) string
}

// New returns a Terminal that wraps sentences at width columns. Importing ci/report sets it.
var New func(width int) Terminal
