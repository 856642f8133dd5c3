// Package commands tests the whole engine against the sandbox:
// planning, and commands across stacks and accounts.
package commands
