package report

import (
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/remote"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
)

// sensitive reports whether values at path are hidden. path has member names but no list indexes.
func sensitive(resourceType string, path []string) bool {
	if (resourceType == "AWS::CloudFormation::Stack" || remote.Is(resourceType)) && len(path) == 2 && path[0] == "Parameters" {
		// Hide all parameters of a nested stack, because it is not known here which of them are
		// NoEcho.
		return true
	}
	return secret.Sensitive(resourceType, path)
}

// namesSecret reports whether o is a name-value pair whose name suggests a secret.
func namesSecret(o *value.Object) bool {
	for _, k := range []string{"Name", "Key", "ParameterKey", "HeaderName", "OptionName"} {
		if name, _ := templateText(joined(o.Value(k)), plan.Readable); name != "" && secret.SensitiveName(name) {
			return true
		}
	}
	return false
}
