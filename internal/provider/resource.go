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
	Type string // such as AWS::SQS::Queue

	// Name is the property that names the resource, "" when AWS names it.
	Name string

	// Inputs map template properties to the SDK requests that Create sends (see [Binding]). They
	// also declare which properties the type handles. A resource is routed to Cloud Control if it
	// uses a property that no part of this definition handles.
	Inputs []Input
	// Updates map template properties to the SDK requests that Update sends. The driver rejects a
	// change to a property that is not in Updates, Satellites, Tags or Handled. If Updates is nil,
	// the driver skips that check.
	Updates []Input
	// Handled lists the properties, or dotted paths, that Create and Update send with their own
	// code instead of through Inputs or Updates.
	Handled []string

	// Recast converts the properties to another type's structure, so that both types can share
	// functions, as DynamoDB's GlobalTable and Table do.
	Recast *Recast

	// Exclusive lists groups of mutually exclusive properties.
	Exclusive [][]string

	// Satellites are properties that need their own API call, such as the versioning of a bucket.
	Satellites []Satellite
	Tags       Tags

	// Adopts means that Create can return or reconfigure the resource that has the name, as CreateQueue and
	// PutRule do. The type needs a Lookup, with which the engine checks who owns the name before a create,
	// and before a rollback deletes the result.
	Adopts bool
	// Create creates the resource and returns as soon as its ID is known. If it fails after that point, it
	// returns the ID with the error.
	Create func(ctx context.Context, r *Request) (Created, error)
	// Untaken returns the properties that the create call does not accept. Update sends them once the resource
	// is ready.
	Untaken func(r *Request) []string
	// Update applies changes other than those of Satellites and Tags, and is called only if there are any. It
	// is nil if all such changes require replacement.
	Update func(ctx context.Context, r *Request, d Diff) (Updated, error)
	// CheckUpdate validates an update without calling AWS. It runs during planning, when values may
	// still be unresolved, and again before the update is sent. An error rejects the update, and a
	// warning is shown in the plan.
	CheckUpdate func(d Diff) (warning string, err error)
	// Inspect compares an update with the resource in AWS, for a type that refuses to set a value twice.
	// Update and the Satellites then receive only what the resource lacks. Inspect changes nothing, and
	// fails if the update would replace something that the app never declared. A plan does not call it.
	Inspect func(ctx context.Context, r *Request) (LiveUpdate, error)
	// Delete deletes the resource. An error whose code is in Gone counts as success.
	Delete func(ctx context.Context, r *Request) error
	// Read returns the properties in CloudFormation's shape, or ErrNotFound. If it is nil, the
	// resource is read through Cloud Control.
	Read func(ctx context.Context, r *Request) (*value.Object, error)

	// Gone lists the service's not-found error codes for this resource.
	Gone []string

	// Known computes the attributes that depend only on the name, region and account. It is also called before
	// the create, with an empty PhysicalID.
	Known func(r *Request) *value.Object
	// Attributes reads, after a create or update, the attributes that Known cannot compute.
	Attributes func(ctx context.Context, r *Request) (*value.Object, error)
	// AttributesEarly lets Attributes run as soon as the create call returns, concurrently with the
	// calls that configure the new resource.
	AttributesEarly bool

	// Wait polls until a create or update is complete, and DeleteWait until a delete is.
	Wait, DeleteWait *Waiter
	// Verify checks the status of a new resource that Create did not wait for (see
	// Created.Unsettled), such as a Lambda function. It runs after the stack's other resources are
	// deployed, so that it does not delay dependents. It returns a *SettleError if the resource is
	// in a failed state.
	Verify func(ctx context.Context, r *Request) (ready bool, err error)

	// Lookup returns, in the order of the requests, the existing resource that has each name, or nil
	// if there is none or it is being deleted. It decides nothing: Adopts and LookupProves say
	// what the engine uses it for. Use [OneByOne] if the service reads one name at a time.
	Lookup func(ctx context.Context, rs []*Request) ([]*Holder, error)
	// Batch is the number of names that Lookup can send in one request, if that is more than one.
	Batch int
	// LookupProves means that the create call sets the ownership tag and Lookup returns it. The
	// driver then derives Find from Lookup, by checking that tag on the result.
	LookupProves bool
	// KeyLookup returns the existing resource that has the value of the type's key in the catalog,
	// such as a name or a CIDR block, which is in r.Name. If there is none, it returns nil or a
	// not-found error. If several can match, it skips r.PhysicalID. It serves only to predict and
	// explain a conflict, so its actions are optional in printed policies.
	KeyLookup func(ctx context.Context, r *Request) (*Holder, error)
	// Find recovers from a create whose response was lost. It searches by an exact key (a natural key,
	// idempotency token or ownership tag) and returns "" if there is no match. It returns ErrUntagged if it
	// needs the tag and the request has none.
	Find func(ctx context.Context, r *Request) (physicalID string, err error)
	// FindTagged is like Find, but also requires the request's ownership tag. It is for a type whose
	// key does not show who created the resource.
	FindTagged func(ctx context.Context, r *Request) (physicalID string, err error)
	// Candidates replaces Find for types without an exact key. It lists resources that resemble the request,
	// and may omit those created before since.
	Candidates func(ctx context.Context, r *Request, since time.Time) ([]Candidate, error)
	// Parent is the property that identifies the containing resource, such as the FunctionName of a
	// Lambda permission. It is used after a create whose outcome is unknown. Set it only if a
	// matching resource in a parent that the stack owns can safely be taken as that create's
	// result. Together with Find, it lets the engine delete a resource that a killed run created
	// and that the app no longer declares.
	Parent string
	// Idempotent means that repeating the create call returns the same resource, so a create can be
	// retried without calling Find first.
	Idempotent bool
	// KnownBy lists the properties that Candidates compares to recognize a resource. An entry is a
	// property name, a nested path ("Object.Member"), or a name with the value to assume if it is
	// absent ("Name=default"). If KnownBy is nil, the properties that cannot be updated identify
	// the resource.
	KnownBy []string

	// PutOn marks a type that is attached to another resource, and whose Create silently returns or
	// overwrites an existing attachment. It lists the properties that identify the other resource,
	// such as Bucket for a bucket policy. It is nil for other types, and types that adopt by name
	// do not need it.
	PutOn []string
	// GoesWith lists the properties that refer to resources whose deletion also deletes this
	// resource, as deleting a bucket deletes its policy. When such a resource is recreated, this
	// resource must be applied again. GoesWith defaults to PutOn. Each property name must contain
	// the name of the type that it refers to, as FunctionName does.
	GoesWith []string
	// Outlives means that deleting a resource listed in GoesWith only detaches this resource, as
	// deleting a role does to its instance profile.
	Outlives bool
	// Strips lists the properties that Delete must clear first, such as the policies of a role. If the delete
	// then fails, Update can restore them.
	Strips []string
	// SparesOthers means that Delete tells the declared members of those properties from the ones that others
	// added. After an unfinished create, it gets the properties that the create requested.
	SparesOthers bool
	// ReadFirst lists the properties whose update is not idempotent. If an earlier attempt may have applied
	// them, their live values are read before the update.
	ReadFirst []string
	// Leads lists the properties that identify where an attachment (see PutOn) delivers to, such as
	// the Endpoint of an SNS subscription. If the stack created that destination, the attachment
	// cannot be older than the stack, so it counts as the stack's own.
	Leads []string
	// Latest is for a type without Find whose create call returns the newest existing resource if
	// nothing has changed, as Lambda's PublishVersion does. It returns the ID of that newest
	// resource, or "".
	Latest func(ctx context.Context, r *Request) (physicalID string, err error)

	// Adopt converts CloudFormation's physical ID and the properties to the ID in state, for an import. It is
	// nil if the IDs are the same.
	Adopt func(ctx context.Context, r *Request) (physicalID string, err error)

	// FinalSnapshot means that Delete supports Request.FinalSnapshot.
	FinalSnapshot bool

	// Unprotect disables deletion protection when a destroy requests it.
	Unprotect func(ctx context.Context, r *Request) error

	// Identifier converts the recorded physical ID to Cloud Control's primary identifier, for types
	// where they differ.
	Identifier func(r *Request) string

	// SDKOnly, if set, is the reason why Cloud Control must not manage the type. A resource with an
	// unhandled property is then rejected instead of being routed to Cloud Control.
	SDKOnly string
	// Replaces lists the error codes that mean that an update requires replacement.
	Replaces []string
}

// A Recast restructures properties before they are compared or passed to the Resource's functions.
type Recast struct {
	// To returns the restructured properties. It must not change its argument.
	To func(props *value.Object) *value.Object
	// Lost lists the paths that To drops. A resource that uses one is routed to Cloud Control.
	Lost []string
	// Beyond returns the properties that are set to a value that the SDK provider cannot handle, so
	// that the resource is routed to Cloud Control. props may contain unresolved intrinsic
	// functions.
	Beyond func(props *value.Object) []string
}

// A Holder is the existing resource that has a given physical name.
type Holder struct {
	PhysicalID string
	Created    time.Time         // zero if the service does not report it
	Tags       map[string]string // nil if the tags are unknown or cannot show ownership
	Unread     error             // the error from reading the tags, if any
	// Properties are those that the lookup itself returned. A null value means that one is not set.
	Properties *value.Object
	// Problem and Remedy are messages for the user. A KeyLookup sets them if the resource cannot be
	// adopted or imported as it is, for example because it is a bucket in another account.
	Problem, Remedy string
}

// A Candidate is a resource that a create with an unknown outcome may have produced.
type Candidate struct {
	PhysicalID string
	Created    time.Time // zero if the service does not report it
	Token      string    // client token of its create; "" if the service does not report it
	// Generated means that the provider derived the resource's name from the stack name.
	Generated bool
	// Unlike means that the resource has the parent resource that the create request names, but its
	// properties differ from those in the request. An earlier version of the app may have created
	// it.
	Unlike bool
	// Secret means that PhysicalID is all or part of a credential, such as an access key ID.
	Secret bool
	// Of names the parent, such as "user alice", so that a message can point to the resource
	// without showing a secret ID.
	Of string
}

// A Satellite is a property, or a group of related properties, that is set by a separate API call
// after the create and on every change.
type Satellite struct {
	Properties []string
	// Input maps the properties to the SDK request that Put sends. If it is nil, Put is assumed to
	// handle the properties in full.
	Input Input
	// Put makes the API call that sets the properties. During an update, r.Previous has their old
	// values.
	Put func(ctx context.Context, r *Request) error
	// Reset runs instead of Put when all the properties have been removed. If it is nil, Put runs
	// with the properties absent.
	Reset func(ctx context.Context, r *Request) error
	// After lists the properties whose API calls must finish before this call starts. Calls without
	// such an order run concurrently.
	After []string
	// Settled delays the call until the resource has stabilized (see Resource.Wait).
	Settled bool
	// Serial keeps the call from overlapping with the resource's other Serial calls. Use it for
	// services that accept one change at a time.
	Serial bool
}

// Tags defines how a type is tagged.
type Tags struct {
	Property string // "" if the type does not support tags
	// AtCreate means that the tags are sent in the create call itself, through Resource.Inputs.
	AtCreate bool
	// Add and Remove change individual tags. Alternatively, Set replaces all tags; nil removes
	// them.
	Add    func(ctx context.Context, r *Request, tags map[string]string) error
	Remove func(ctx context.Context, r *Request, keys []string) error
	Set    func(ctx context.Context, r *Request, tags map[string]string) error
}
