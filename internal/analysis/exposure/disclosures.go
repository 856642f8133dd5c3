package exposure

import (
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/internal/cfn/catalog"
)

// stateReaders is the principal that can read what state has in plain text.
const stateReaders = "anyone who can read state"

// disclosedSecrets returns a rule for each reader that puts a secret of c's resource into state in plain text.
func disclosedSecrets(p *plan.Plan, c *plan.Change) (out []Rule) {
	for _, d := range c.Facts.Disclosures {
		secret, reader := "the secret "+d.Attribute, "${"+d.Resource+"}"
		if d.Attribute == "" {
			secret = "a secret"
		}
		_, generated := plan.GeneratedOutput(d.Output)
		switch resource := p.Change(d.Resource); {
		case generated:
			reader = "another stack"
		case d.Output != "":
			reader = "output " + d.Output
		case resource != nil && resource.Type == catalog.CrossRegionWriter:
			reader = "another region"
		}
		r := Rule{Change: c, Kind: Permission, Added: true, Who: stateReaders, On: "${" + c.LogicalID + "}"}
		out = append(out, r.with(Secret, secret+" in plain text (needed by "+reader+")"))
	}
	return out
}
