package provider

import (
	"context"
	"time"

	"github.com/org/cdkd-action/engine/value"
)

// A Resource describes how to create, update, delete and read one resource type through
// its service's API. Driver turns it into a Provider.
//
// Each function receives a Request whose Properties include the declared or generated
// name, and whose Session is in the stack's region. The functions only call AWS. They do
// not retry, wait for the resource, or set tags unless the create call accepts them.
type Resource struct {
	Type string // AWS::SQS::Queue

	// Name is the property that names the resource, "" when AWS names it.
	Name string

	// Inputs map template properties to the requests of Create. A resource with a property that no field here
	// covers is routed to Cloud Control.
	Inputs []Input
	// Updates do the same for Update. A change is rejected unless Updates, Satellites, Tags or Handled cover
	// it. If Updates is nil, Update accepts every change.
	Updates []Input
	// Handled lists the properties, or dotted paths, that Create and Update send without an Input.
	Handled []string

	// Recast converts the properties to another type's structure, so that both types can share functions.
	Recast *Recast

	// Exclusive lists groups of mutually exclusive properties.
	Exclusive [][]string
	// Unique lists groups of properties that act as a unique key. A replacement with the same values cannot be
	// created while the old resource exists.
	Unique [][]string

	// Satellites are properties that need their own API call, such as the versioning of a bucket.
	Satellites []Satellite
	Tags       Tags

	// Create creates the resource and returns as soon as its ID is known. If it fails after that point, it
	// returns the ID with the error.
	Create func(ctx context.Context, r *Request) (Created, error)
	// Untaken returns the properties that the create call does not accept. Update sends them once the resource
	// is ready.
	Untaken func(r *Request) []string
	// Update applies changes other than those of Satellites and Tags, and is called only if there are any. It
	// is nil if all such changes require replacement.
	Update func(ctx context.Context, r *Request, d Diff) (Updated, error)
	// CheckUpdate inspects an update without calling AWS, in the plan and again before
	// it is sent. Values may be unresolved in the plan, which shows the warning.
	CheckUpdate func(d Diff) (warning string, err error)
	// Delete deletes it. An error whose code is in Gone counts as success.
	Delete func(ctx context.Context, r *Request) error
	// Read returns the properties in CloudFormation's shape, or ErrNotFound. nil:
	// read through Cloud Control.
	Read func(ctx context.Context, r *Request) (*value.Object, error)

	// Gone are the error codes that say that this resource does not exist.
	Gone []string

	// Known computes the attributes that depend only on the name, region and account. It is also called before
	// the create, with an empty PhysicalID.
	Known func(r *Request) *value.Object
	// Attributes reads the other attributes after a create or update.
	Attributes func(ctx context.Context, r *Request) (*value.Object, error)
	// AttributesEarly allows that read as soon as the create call returns, concurrently with later calls.
	AttributesEarly bool

	// Wait polls until a create or update is complete, and DeleteWait until a delete is.
	Wait, DeleteWait *Waiter
	// Verify checks a resource that Create returned as Unsettled, after the stack's
	// other resources, so that dependents do not wait for it. A failed state is a SettleError.
	Verify func(ctx context.Context, r *Request) (ready bool, err error)

	// Lookup returns the existing resource named r.Name, or nil if there is none or it is being deleted. Types
	// whose create call succeeds on an existing name need it.
	Lookup func(ctx context.Context, r *Request) (*Holder, error)
	// Lookups is Lookup for up to Batch names in one request, with results in the same order. Derive Lookup
	// from it with [One].
	Lookups func(ctx context.Context, rs []*Request) ([]*Holder, error)
	Batch   int
	// Holder returns the existing resource with the requested name, or nil. It is for types whose create call
	// sets the ownership tag, and provides their Find.
	Holder func(ctx context.Context, r *Request) (*Holder, error)
	// Find recovers from a create whose response was lost. It searches by an exact key (a natural key,
	// idempotency token or ownership tag) and returns "" if there is no match. It returns ErrUntagged if it
	// needs the tag and the request has none.
	Find func(ctx context.Context, r *Request) (physicalID string, err error)
	// Candidates replaces Find for types without an exact key. It lists resources that resemble the request,
	// and may omit those created before since.
	Candidates func(ctx context.Context, r *Request, since time.Time) ([]Candidate, error)
	// Parent is the property that identifies the containing resource, if a resemblance within that parent is
	// sufficient proof. With Find, it allows deleting a resource that a killed run created in that parent and
	// that the app no longer declares.
	Parent string
	// Idempotent means that a repeated create returns the existing resource, so Find need not precede it.
	Idempotent bool
	// KnownBy lists the properties that Candidates compares, as "Name", "Object.Member" or "Name=default". If
	// nil, they are the properties that cannot be updated.
	KnownBy []string

	// PutOn is non-nil for types whose Create silently returns or overwrites an existing resource, such as a
	// bucket policy. It lists the properties that identify the target, such as Bucket. Types with a Lookup do
	// not need it.
	PutOn []string
	// GoesWith lists the properties that refer to resources whose deletion also deletes this one, so that it
	// must be applied again when they are recreated. It defaults to PutOn. Each property name must contain the
	// name of the type that it refers to, as FunctionName does.
	GoesWith []string
	// Outlives means that such a deletion only detaches this resource.
	Outlives bool
	// Strips lists the properties that Delete must clear first, such as the policies of a role. If the delete
	// then fails, Update can restore them.
	Strips []string
	// ReadFirst lists the properties whose update is not idempotent. If an earlier attempt may have applied
	// them, their live values are read before the update.
	ReadFirst []string
	// Leads lists the properties of a PutOn type that identify its destination. If the stack created the
	// destination, this resource cannot predate the stack.
	Leads []string
	// Latest is for a type with PutOn whose create returns the newest resource of its host
	// if nothing has changed. It returns that resource's ID, or "".
	Latest func(ctx context.Context, r *Request) (physicalID string, err error)

	// Adopt converts CloudFormation's physical ID and the properties to the ID in state, for an import. It is
	// nil if the IDs are the same.
	Adopt func(ctx context.Context, r *Request) (physicalID string, err error)

	// FinalSnapshot means that Delete supports Request.FinalSnapshot.
	FinalSnapshot bool

	// Unprotect switches deletion protection off, for a destroy that was asked to.
	Unprotect func(ctx context.Context, r *Request) error

	// Identifier converts the recorded physical id to Cloud Control's primary
	// identifier, for types where they differ.
	Identifier func(r *Request) string

	// SDKOnly, when not "", says why Cloud Control must not manage the type even
	// where a property is not covered.
	SDKOnly string
	// Replaces lists the error codes that mean that an update requires replacement.
	Replaces []string
}

// A Recast arranges properties anew before any function of the description, and
// anything that compares them, sees them.
type Recast struct {
	To func(props *value.Object) *value.Object // must not change its argument
	// Lost are the paths that To leaves out. Whoever uses one goes to Cloud Control.
	Lost []string
	// Beyond lists the properties whose values, which may still hold intrinsic
	// functions, are for Cloud Control.
	Beyond func(props *value.Object) []string
}

// A Holder is who has a name.
type Holder struct {
	PhysicalID string
	Created    time.Time         // zero: the service does not tell
	Tags       map[string]string // nil: they tell nothing
	Unread     error             // why the tags could not be read; nil: they were, or tell nothing
}

// A Candidate is what an unanswered create may have made.
type Candidate struct {
	PhysicalID string
	Created    time.Time // zero: the service does not tell
	Token      string    // that its create was sent with; "": the service does not tell
	Generated  bool      // its name is made of the stack's, by the type's own code
	Unlike     bool      // it is part of the same, and has other properties: an earlier app may have had those
	Secret     bool      // its id is a credential, or half of one
	Of         string    // where it is, for who has to look without the id
}

// A Satellite is a property, or a few that belong together, that a call of its
// own puts after the create and whenever it changes.
type Satellite struct {
	Properties []string
	// Input is the binding that Put uses; nil: Put covers the properties whole.
	Input Input
	// Put writes the properties' value. On an update r.Previous is set.
	Put func(ctx context.Context, r *Request) error
	// Reset undoes it when the last of the properties was removed. nil: Put is
	// called for that too, and finds them absent.
	Reset func(ctx context.Context, r *Request) error
	// After names properties whose satellites must be done first. Satellites
	// without an order between them are put side by side.
	After []string
	// Settled is set when the resource must have settled before (Resource.Wait).
	Settled bool
	// Serial keeps the satellite from running beside other serial ones, for
	// services that take one change at a time.
	Serial bool
}

// Tags say how the type is tagged.
type Tags struct {
	Property string // "": the type takes no tags
	// AtCreate is set when the create call takes them, through an Input.
	AtCreate bool
	// Add and Remove change single tags; Set puts the whole set instead (nil
	// tags: none are left).
	Add    func(ctx context.Context, r *Request, tags map[string]string) error
	Remove func(ctx context.Context, r *Request, keys []string) error
	Set    func(ctx context.Context, r *Request, tags map[string]string) error
}
