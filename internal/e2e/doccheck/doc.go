// Package doccheck tests the documentation: its links resolve, and its workflow
// examples use only inputs and commands that exist.
package doccheck
