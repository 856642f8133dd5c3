package exposure

import "github.com/org/cdkd-action/engine/plan"

// stateReaders is the principal that can read what state has in plain text.
const stateReaders = "readers of the state bucket"

// disclosedSecrets returns a rule for each reader that puts a secret of c's resource into state in plain text.
func disclosedSecrets(c *plan.Change) (out []Rule) {
	for _, d := range c.Facts.Disclosures {
		secret, reader := "the secret "+d.Attribute, "${"+d.Resource+"}"
		if d.Attribute == "" {
			secret = "a secret"
		}
		if d.Output != "" {
			reader = "output " + d.Output
		}
		what := "read " + secret + " in plain text (needed by " + reader + ")"
		out = append(out, Rule{Change: c, Kind: Permission, Added: true, Who: stateReaders, What: what, On: "${" + c.LogicalID + "}"})
	}
	return out
}
