package plan

import "strings"

// GeneratedOutput reports whether the CDK generated an output or export for a reference from another
// stack. If so, source is the rest of its name: the logical ID and attribute that it publishes, and
// a hash.
func GeneratedOutput(name string) (source string, ok bool) {
	if _, export, ok := strings.Cut(name, ":"); ok {
		name = export
	}
	for _, prefix := range []string{"ExportsOutputRef", "ExportsOutputFnGetAtt", "ExportsOutput", "PublishOutputRef", "PublishOutputFnGetAtt"} {
		if source, ok := strings.CutPrefix(name, prefix); ok {
			return source, true
		}
	}
	return "", false
}
