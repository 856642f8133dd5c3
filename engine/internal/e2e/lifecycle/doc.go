// Package lifecycle tests the whole engine against the sandbox:
// the creation, replacement, ownership and deletion of resources.
package lifecycle
