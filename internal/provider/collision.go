package provider

// The questions below are how other packages learn what a type does with existing resources. A nil
// Driver, which stands for a type without an SDK provider, answers no to each of them.

// Adopts reports whether the type's create takes over an existing resource that has its name.
func (d *Driver) Adopts() bool { return d != nil && d.res.Adopts }

// IsAttachment reports whether the type's create returns or overwrites what is already attached to
// another resource. See [Resource.PutOn].
func (d *Driver) IsAttachment() bool { return d != nil && d.res.PutOn != nil }

// FoundByName reports whether the engine looks the type's resources up by name, with [Driver.Holder].
func (d *Driver) FoundByName() bool { return d != nil && (d.Adopts() || d.res.LookupProves) }

// LooksUpInBatches reports whether one request can look up several names.
func (d *Driver) LooksUpInBatches() bool { return d != nil && d.res.Batch > 1 }

// CanFind reports whether [Driver.Find] has an exact key to search by.
func (d *Driver) CanFind() bool { return d != nil && d.res.Find != nil }

// CanFindTagged reports whether the type supports [Driver.FindTagged].
func (d *Driver) CanFindTagged() bool { return d != nil && d.res.FindTagged != nil }

// ListsCandidates reports whether the type supports [Driver.Candidates].
func (d *Driver) ListsCandidates() bool { return d != nil && d.res.Candidates != nil }

// ReturnsLatest reports whether the type's create returns the newest existing resource if nothing
// has changed. See [Resource.Latest].
func (d *Driver) ReturnsLatest() bool { return d != nil && d.res.Latest != nil }
