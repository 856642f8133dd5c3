package macro

import "github.com/org/cdkd-action/engine/value"

// Includes returns the Parameters of each AWS::Include in a template's body. They are not copies.
func Includes(body *value.Object) (parameters []*value.Object) {
	add := func(transform any) {
		o, _ := transform.(*value.Object)
		if o.String("Name") == "AWS::Include" {
			parameters = append(parameters, o.Object("Parameters"))
		}
	}
	for _, transform := range value.AsList(body.Value("Transform")) {
		add(transform)
	}
	for name, o := range value.Find[*value.Object](body) {
		if name == "Fn::Transform" {
			add(o)
		}
	}
	return parameters
}
