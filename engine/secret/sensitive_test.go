package secret

import (
	"slices"
	"strings"
	"testing"
)

func TestVariablesNamedLikeStructuralMembersAreSensitive(t *testing.T) {
	for _, name := range slices.Concat(entryNameMembers, secretContainers) {
		if !Sensitive("AWS::Lambda::Function", []string{"Environment", "Variables", name}) {
			t.Errorf("a function's variable %s is shown", name)
		}
	}
	for _, container := range secretContainers {
		for _, name := range []string{"KEY", "Key", "key", "NAME", "TYPE", "NAMESPACE", "ENVIRONMENT"} {
			if !Sensitive("", []string{container, name}) {
				t.Errorf("%s.%s is shown", container, name)
			}
		}
	}
	for _, path := range []string{"Environment.Variables", "ContainerDefinitions.Environment.Name", "environment.name", "OptionSettings.OptionName"} {
		if Sensitive("", strings.Split(path, ".")) {
			t.Errorf("%s is hidden", path)
		}
	}
}
