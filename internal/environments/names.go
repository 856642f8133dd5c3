package environments

// Names returns the names of environments, in their order.
func Names(all []Environment) (names []string) {
	for _, e := range all {
		names = append(names, e.Name)
	}
	return names
}
