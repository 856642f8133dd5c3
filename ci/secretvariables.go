package ci

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/secret"
)

// An app may have copied a secret from the job's variables into a template, so reports hide those values.
// They are not masks, which would change state and withhold outputs.

var notInLogicalID = regexp.MustCompile(`[^A-Za-z0-9]`)

// SetPublicVariables names the variables that are not secrets, whatever [secret.IsSecretVariable] says.
func (s *Surface) SetPublicVariables(public []string) {
	secrets := &secret.Set{}
	for _, variable := range s.environ {
		name, v, _ := strings.Cut(variable, "=")
		if !secret.IsSecretVariable(name, v) || slices.Contains(public, name) {
			continue
		}
		secrets.AddDerived(v)
		// The CDK builds some logical IDs from values, such as a subscription's from its URL.
		if inID := notInLogicalID.ReplaceAllString(v, ""); secret.IsSecretVariable(name, inID) {
			secrets.AddDerived(inID)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.secretVariables = secrets
}

// scrubReport is like scrub, but also hides the values of secret variables.
func (s *Surface) scrubReport(text string) string { return s.secretVariables.Mask(s.scrub(text)) }
