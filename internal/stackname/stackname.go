// Package stackname builds and parses the names of nested stacks.
//
// A nested stack is named after its parent and its logical ID, as in Shop~Orders~Data. The cdkd CLI
// uses the same names in state. CloudFormation allows the separator in neither stack names nor
// logical IDs, and no other package handles it.
package stackname

import "strings"

const separator = "~"

// NestedType is the resource type with which a template declares a nested stack.
const NestedType = "AWS::CloudFormation::Stack"

// Child returns the name of the stack that parent declares under a logical ID.
func Child(parent, logicalID string) string { return parent + separator + logicalID }

// ChildPrefix returns the text that begins the name of every stack nested in parent.
func ChildPrefix(parent string) string { return parent + separator }

// Parent is the inverse of [Child]. For a top-level stack it returns "", name and false.
func Parent(name string) (parent, logicalID string, nested bool) {
	i := strings.LastIndex(name, separator)
	return name[:max(i, 0)], name[i+1:], i >= 0
}

// LogicalID returns a nested stack's logical ID in its parent.
func LogicalID(name string) string {
	_, id, _ := Parent(name)
	return id
}

// Top returns the top-level stack that contains the stack, or name if it is not nested.
func Top(name string) string {
	top, _, _ := strings.Cut(name, separator)
	return top
}

// Nested reports whether name is that of a nested stack.
func Nested(name string) bool { return strings.Contains(name, separator) }

// Within reports whether the stack is ancestor or is nested in it, at any depth.
func Within(name, ancestor string) bool { return name == ancestor || Below(name, ancestor) }

// Below reports whether the stack is nested in ancestor, at any depth.
func Below(name, ancestor string) bool { return strings.HasPrefix(name, ChildPrefix(ancestor)) }

// Relative returns the part of name that follows ancestor, or name if it is not nested in ancestor.
func Relative(name, ancestor string) string { return strings.TrimPrefix(name, ChildPrefix(ancestor)) }

// Split returns the top-level stack, followed by the logical ID at each level.
func Split(name string) []string { return strings.Split(name, separator) }

// Path returns the logical IDs below the top-level stack, as in Orders/Data. It is "" for a
// top-level stack.
func Path(name string) string { return strings.Join(Split(name)[1:], "/") }

// ToSlash returns the name with slashes, as in Shop/Orders/Data.
func ToSlash(name string) string { return strings.ReplaceAll(name, separator, "/") }

// FromSlash is the inverse of [ToSlash].
func FromSlash(path string) string { return strings.ReplaceAll(path, "/", separator) }

// Hyphenated returns the name as it appears in physical names, as in Shop-Orders-Data.
func Hyphenated(name string) string { return strings.ReplaceAll(name, separator, "-") }
