package catalog

import (
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// caselessNames lists the types whose name AWS compares without case, with the property that has it.
// IAM keeps one inline policy for each name, under its first spelling (cdkd issues 6874 and 4152).
var caselessNames = map[string]string{
	"AWS::IAM::GroupPolicy": "PolicyName",
	"AWS::IAM::Policy":      "PolicyName",
	"AWS::IAM::RolePolicy":  "PolicyName",
	"AWS::IAM::UserPolicy":  "PolicyName",
}

// IDIgnoresCase reports whether two physical IDs of a type that differ only in case name one resource.
func IDIgnoresCase(typ string) bool { return caselessNames[typ] != "" }

// SameValue reports whether AWS takes two values of a property for the same.
func SameValue(typ, property string, a, b any) bool {
	first, isText := a.(string)
	second, bothText := b.(string)
	if isText && bothText && IDIgnoresCase(typ) && caselessNames[typ] == property {
		return strings.EqualFold(first, second)
	}
	return value.Equal(a, b)
}
