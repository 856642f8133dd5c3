package provider

// A ForceError means that a Delete kept its resource, because it lacks [Request.Force].
type ForceError struct {
	Loss string // what a forced delete would also remove, such as "its message archive"
	// Alternative, if not empty, is another way to make the delete succeed.
	Alternative string
	// Stripped, if not empty, is what the Delete has removed nevertheless, such as "its policies".
	Stripped string
}

func (e *ForceError) Error() string {
	text := "deleting it would also remove " + e.Loss
	if e.Stripped != "" {
		text += "; it stays without " + e.Stripped
	}
	return text
}
