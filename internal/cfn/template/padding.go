package template

import "strings"

// PaddedParameters returns the parameters in use whose values begin or end with the white space that
// CloudFormation removes. A scope keeps it, because deployed resources have it: trimming could
// regenerate a password or flip a condition of an app that nobody edited.
func (s *Scope) PaddedParameters() (names []string) {
	for _, p := range s.t.Parameters {
		bound := s.parameters[p.Name].value
		text, _ := bound.(string)
		if n, isNumber := bound.(number); isNumber {
			text = n.written
		}
		if text != strings.Trim(text, " \t\r\n") && s.t.used()[p.Name] {
			names = append(names, p.Name)
		}
	}
	return names
}
