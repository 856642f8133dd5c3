package report

import (
	"fmt"
	"slices"
	"strings"
)

// Users can reveal values at sensitive paths with the input show-values, whose entries have the
// form Subject:Path. The subject is a construct path, a logical ID, a resource type, "Outputs" or
// * for any of them. The path is a dotted list of member names, in which * matches any one name, and
// covers everything below it. In a list of names and values, the last member can be an entry's name.
//
// Known secrets and apparent credentials stay hidden.

// CheckShowValues returns an error for the first entry that is not of the form Subject:Path.
func CheckShowValues(entries []string) error {
	for _, e := range entries {
		if subject, path := parseShowValue(e); subject == "" || slices.Contains(path, "") {
			return fmt.Errorf("%q is not of the form Subject:Path, for example Function:Environment.Variables.LOG_LEVEL", e)
		}
	}
	return nil
}

// parseShowValue splits an entry at its last single colon. Resource types contain double colons.
func parseShowValue(entry string) (subject string, path []string) {
	i := strings.LastIndexByte(entry, ':')
	if i <= 0 || entry[i-1] == ':' {
		return "", nil
	}
	return entry[:i], strings.Split(entry[i+1:], ".")
}

// permitted returns the paths of the show-values entries that apply to one of subjects.
func permitted(entries []string, subjects ...string) [][]string {
	var paths [][]string
	for _, e := range entries {
		subject, path := parseShowValue(e)
		named := subject != "" && slices.Contains(subjects, subject)
		if named || subject == "*" {
			paths = append(paths, path)
		}
	}
	return paths
}

// permits reports whether the user asked, with the input show-values, to see the value at path.
// path has member names but no list indexes.
func (r *redactor) permits(path []string) bool {
	return slices.ContainsFunc(r.permitted, func(p []string) bool {
		return len(p) <= len(path) && slices.EqualFunc(p, path[:len(p)], func(want, name string) bool { return want == "*" || want == name })
	})
}
