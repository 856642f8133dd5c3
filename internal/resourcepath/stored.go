package resourcepath

import "strings"

// Below returns a stored path if it lies below the current path of its top-level stack, and otherwise "".
// A stack keeps its state when its construct is renamed or moved, so the path may name another Stage.
func Below(stack, stored string) string {
	if !strings.HasPrefix(stored, stack+"/") {
		return ""
	}
	return stored
}
