package naming

import "regexp"

var notInFilterName = regexp.MustCompile(`[^a-zA-Z0-9_.-]+`)

// FilterProperty is the name of a metric or subscription filter.
const FilterProperty = "FilterName"

// Filter returns the name of a filter that declares none.
func Filter(stack, logicalID string) string {
	return notInFilterName.ReplaceAllString(stack+"-"+logicalID, "-")
}
