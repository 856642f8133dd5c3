package ci

// A Source is where a command looks up the entries of the stacks input.
type Source int

// The sources of stacks.
const (
	// NoSource is for commands about an account and region, such as gc, or about previews.
	NoSource Source = iota
	FromApp
	// FromState takes names. The app is read only to resolve a construct path or a pattern.
	FromState
)

// Traits say how a command treats stacks. A dry run has those of its command, so that the two accept the
// same selections.
type Traits struct {
	Source Source
	// ReadOnly commands change neither AWS nor state.
	ReadOnly bool
	// Describes marks a command that is only about the app, and not about what is deployed.
	Describes bool
	// DefaultsToAll marks a command that covers every stack unless some are named.
	DefaultsToAll bool
	// One marks a command whose paths and patterns must resolve to a single stack in state.
	One bool
	// AllowsByName marks a command that must work without the app, so allowed-stacks matches names.
	AllowsByName bool
	Destroys     bool
	// Reports marks a command that ends with a report on stacks: in the log, the summary and the comment.
	Reports bool
}

// Traits returns those of the command, as the other inputs modify them.
func (in *Inputs) Traits() Traits {
	c, _ := commandNamed(in.Command) // the post step may have no command
	if c.modify != nil {
		c.modify(in, &c.traits)
	}
	return c.traits
}
