package planner

// warnOfPaddedParameters names the parameters to which CloudFormation would give another value. The
// warnings contain no values.
func (p *Plan) warnOfPaddedParameters() {
	for _, name := range p.Scope.PaddedParameters() {
		p.warnings = append(p.warnings, "the value of parameter "+name+" begins or ends with white space, which is kept; CloudFormation would remove it")
	}
}
