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

// HideSecretVariables hides the values of the secrets among variables ("name=value") in later reports. It skips
// the names in public.
func (s *Surface) HideSecretVariables(variables, public []string) {
	for _, variable := range variables {
		name, v, _ := strings.Cut(variable, "=")
		if slices.Contains(public, name) {
			continue
		}
		for _, text := range secret.InVariable(name, v) {
			s.secretVariables.AddDerived(text)
			// The CDK builds some logical IDs from values, such as a subscription's from its URL.
			if inID := notInLogicalID.ReplaceAllString(text, ""); secret.IsDistinctive(inID) {
				s.secretVariables.AddDerived(inID)
			}
		}
	}
}

// HideJobSecrets is like [Surface.HideSecretVariables] for the job's variables and the context input.
func (s *Surface) HideJobSecrets(in *Inputs) {
	s.HideSecretVariables(slices.Concat(s.environ, in.Context), in.PublicVariables)
}

// ShowStackNames stops hiding the values of variables that are part of these names. In a command that a
// report advises, a mask would be a wildcard that selects other stacks.
func (s *Surface) ShowStackNames(names ...string) { s.secretVariables.AddPublic(names...) }

// scrubReport is like scrub, but also hides the values of secret variables.
func (s *Surface) scrubReport(text string) string { return s.secretVariables.Mask(s.scrub(text)) }
