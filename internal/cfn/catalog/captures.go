package catalog

import "slices"

// Captures describes the content of a capture, such as a REST API's deployment.
type Captures struct {
	// Host is the property that names the API or function, in the capture and in the parts of an API.
	Host string
	// Properties has the captured properties of each captured type, or nil for all of them.
	Properties map[string][]string
}

// Has reports whether the capture covers a property of a type.
func (c Captures) Has(typ, property string) bool {
	names, listed := c.Properties[typ]
	return listed && (names == nil || slices.Contains(names, property))
}
