// Package provider defines the interface for provisioning resources, routes each resource to a
// provider, and implements the lifecycle of types that use the AWS SDK directly.
//
// A [Resource] holds only the type-specific calls. [Driver] implements the shared behavior: names,
// tags, properties that need separate API calls, retries, waits, result reporting, and checking
// which properties a type handles. A property that a Resource does not handle is never silently
// dropped: the resource is routed to Cloud Control.
//
// The package imports no AWS service client. The resource definitions are in package awssdk.
//
// The packages in this folder are the providers. They may import internal/cfn and internal/analysis,
// but not internal/aws.
package provider

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
)

// A Provider creates, updates, reads and deletes resources. The SDK driver, Cloud Control, custom
// resources and nested stacks are providers.
//
// Cancelling the context aborts calls. A stabilization wait also ends, with ErrDraining, when
// Request.Draining closes; by then Request.Made has received the physical ID.
type Provider interface {
	Create(ctx context.Context, r *Request) (Created, error)
	Update(ctx context.Context, r *Request) (Updated, error)
	Delete(ctx context.Context, r *Request) (Deleted, error)
	// Read returns the resource's properties in CloudFormation's shape, or
	// ErrNotFound.
	Read(ctx context.Context, r *Request) (*value.Object, error)
}

// A Stack identifies the stack that contains a resource.
type Stack struct {
	Name      string
	ID        string // AWS::StackId
	Region    string
	AccountID string
	Partition string // aws, aws-cn, …
}

// A Request is one operation on one resource. Its fields are grouped by the operations that use them.
type Request struct {
	// Every operation: the resource, and where it is.

	Session   *Session
	Stack     Stack
	LogicalID string
	Type      string
	// PhysicalID is "" before a create.
	PhysicalID string
	// Properties are the resolved desired properties or, for Delete and Read, those in state. They
	// contain plaintext secrets: never log them.
	Properties *value.Object
	// Masked lists the paths in Properties that hold NoEcho values, including values that are too
	// short to be recognized as secrets by their text.
	Masked []secret.Path
	// Attributes are the attributes in state, or nil before a create.
	Attributes *value.Object
	// Name is the declared or generated physical name, or "" for types without one. NameProperty is
	// the property that holds it.
	Name, NameProperty string
	// Declared means that the template specifies the name.
	Declared bool

	// Create, Update and Delete: how to send the change, and what else the stack has.

	// Token is the idempotency token for create calls that accept one.
	Token string
	// PlanOnly means that the command only plans. Its role may lack the reads that return secrets.
	PlanOnly bool
	// Rollback means that the operation reverts an update or a create.
	Rollback bool
	// Stays, if set, is called with a description of each change that a rollback cannot revert,
	// such as an attribute added to a Cognito user pool. The provider then reverts the other
	// changes instead of failing.
	Stays func(what string)
	// Tracked, if set, returns a Request for each resource of the given type in the state of this
	// stack or its parent stacks. It includes resources that have been removed from state since the
	// run began, and those that earlier runs left awaiting deletion.
	Tracked func(typ string) []*Request
	// PrerequisiteRoles, if set for a custom resource, returns the names or ARNs of the IAM roles
	// that its direct and indirect prerequisites declare, use or attach policies to.
	PrerequisiteRoles func() []string

	// Create: whose resource may answer to the name, and how to find the new one again.

	// Held means that a resource with this name already exists and is known to belong to this
	// stack, so the create may reuse it.
	Held bool
	// Restores means that a rollback recreates a resource that the deploy deleted. The create may then
	// reuse an existing resource with the declared name, such as a log group that a service recreated.
	Restores bool
	// Foreign, if set, identifies an existing resource that does not belong to the stack. If the
	// create call returns that resource, Create fails with this error before any further call.
	Foreign *ForeignError
	// Owns, if set, reports whether an existing resource that a create finds belongs to the stack.
	Owns func(context.Context, *Holder) bool
	// Fresh, if set for a Create, reports whether this run created the resource with the given ID.
	Fresh func(physicalID string) bool
	// Resent means that an earlier run already sent a create with the same idempotency Token, so
	// AWS may replay a response that is days old.
	Resent bool
	// KeepRemnant forbids deleting the resource that a failed Cloud Control create leaves behind.
	KeepRemnant bool
	// OwnerTag, if set, is the value of the OwnerTagKey tag. A create call that accepts tags adds
	// it, to prove ownership of the resource.
	OwnerTag string
	// Untagged, if set, receives the error that caused a create to be sent without OwnerTag.
	Untagged func(denied error)
	// Made, if set, receives the physical ID and the attributes known so far as soon as the create
	// call returns, before any other call or wait.
	Made func(Created)

	// Update: what AWS has now, and how to treat what the template no longer has.

	// Previous holds the properties in state, for Update. A secret appears as its unresolved
	// expression.
	Previous *value.Object
	// Unsure means that an earlier update had an unknown outcome: Previous may not match AWS, and
	// the update may still be in progress.
	Unsure bool
	// LastCompleted holds the properties in state if the type has [Resource.Inspect] and an earlier
	// update is unfinished. Previous then lacks whatever that update may have removed.
	LastCompleted *value.Object
	// FromSecrets lists the properties that refer to a secret, whose value may have changed although they have not.
	FromSecrets []string
	// Revert says how a rollback wants an update reverted.
	Revert RevertMode
	// RevertsDrift means that Previous has the values in AWS, and not those of an earlier template.
	RevertsDrift bool

	// Delete: what to leave behind.

	// FinalSnapshot, if set, names the snapshot to take on delete, for types that support one.
	FinalSnapshot string
	// Force lets a Delete remove what AWS refuses to delete with the resource, such as a topic's
	// archive. Without it, such a Delete fails with a [ForceError].
	Force bool
	// Recreates means that the resource is deleted so that its replacement can take its name. A Delete that
	// cannot finish should then change nothing, because the app still uses the resource.
	Recreates bool
	// FamilyIDs, if set for a Delete, returns the physical IDs of a type's resources in the top-level stack and
	// all its nested stacks. Unlike Tracked, it may read state.
	FamilyIDs func(ctx context.Context, typ string) ([]string, error)
	// Heir, if set for a Delete, is a resource that stays in the stack and whose settings the
	// deleted resource had overwritten. Delete restores those settings. For example, deleting an
	// API Gateway deployment points its stage back at the previous deployment. Heir.Unsure is set
	// if the settings to restore are unknown.
	Heir *Request

	// Read: what explains the live values, and what a response has besides properties.

	// Recorded, if set, returns the properties in state of all resources of a type, across stacks.
	// Read uses it to distinguish manual changes from changes made by other resources, such as a
	// standalone rule on a security group.
	Recorded func(typ string) ([]*value.Object, error)
	// Audited, if set, receives a function's code hash or a queue's policy when a response has it.
	// That saves the optional drift checks a request.
	Audited func(text string)
	// ReadARN, if set, receives the ARN that AWS returned, for a type that otherwise computes its ARN
	// from the declared properties.
	ReadARN func(arn string)

	// Waits of Create, Update and Delete: which to perform, and when to end them.

	// Wait selects the stabilization waits to perform.
	Wait WaitMode
	// StallTimeout, if set, limits how long a rollout may go without progress.
	StallTimeout time.Duration
	// Draining, if set, is closed when the run begins to shut down. Waits then end with
	// ErrDraining.
	Draining <-chan struct{}
	// Aborted, if set, reports whether a rollback trigger (a CloudWatch alarm) has stopped the
	// deploy. A wait for a rollout (see [Waiter.Abortable]) then fails at its next poll, so that
	// the rollback can start.
	Aborted func() bool
	// Halted, if set, is closed when the deploy will roll back because another resource failed, or when the
	// run begins to shut down. A wait that may take hours ends then, with ErrDraining.
	Halted <-chan struct{}
	// Unread, if set, receives the error if AWS denies reading the status of a rollout. The
	// operation then continues without that wait.
	Unread func(denied error)

	// Every operation: messages for the user.

	// Notice, if set, receives log lines, such as warnings and the progress of long waits.
	Notice func(text string)
	// Warn, if set, adds a warning about the resource to the run's result, and so to its summary and comment.
	Warn func(text string)
	// Waiting, if set, is called at every poll of a wait with the current status (what). Once a
	// minute, line holds a progress message for the log; at other times it is "". If Waiting is
	// nil, these messages go to Notice.
	Waiting func(what, line string)
	// ShowLog, if set, is given the log stream that may explain a failure. Its lines can
	// contain secrets, so they never become part of an error or a status.
	ShowLog func(context.Context, LogStream)
	// ShowLines, if set, is like ShowLog for lines that the provider already has.
	ShowLines func(source, lines string)
}

// A LogStream identifies a stream in CloudWatch Logs.
type LogStream struct{ Region, Group, Name string }

func (s LogStream) String() string { return "stream " + s.Name + " of log group " + s.Group }

// OwnerTagKey is the key of the ownership tag, which links a resource to the request that created
// it.
const OwnerTagKey = "cdkd-action:create"

// ErrUntagged means that the result of a create cannot be found, because the request had no
// ownership tag.
var ErrUntagged = errors.New("it was sent without the tag " + OwnerTagKey + ", which is required to find it")

// A WaitMode selects the stabilization waits that an operation performs. The zero value means
// WaitRollouts.
type WaitMode int

// The wait modes. Each includes the waits of those before it.
const (
	// WaitNone skips every wait, unless a later API call needs the resource to be stable.
	WaitNone WaitMode = iota + 1
	// WaitDefault waits for a resource to stabilize if the rest of the deploy needs it to be
	// stable, or if waiting reveals failures.
	WaitDefault
	// WaitRollouts also waits for the rollouts of ECS services.
	WaitRollouts
	// WaitFull waits until every resource matches the template.
	WaitFull
)

// Includes reports whether m performs the waits of other.
func (m WaitMode) Includes(other WaitMode) bool { return cmp.Or(m, WaitRollouts) >= other }

// Created is the result of a create.
type Created struct {
	PhysicalID string
	// Attributes is keyed by Fn::GetAtt name, and may be nil. A dotted name such as
	// "Endpoint.Address" is a single key.
	Attributes *value.Object
	// OwnerTag is the resource's ownership tag, or "". It distinguishes the resource from a later
	// one with the same ID.
	OwnerTag string
	// Effective, if not nil, is stored in state instead of the properties sent.
	Effective *value.Object
	// NoEcho marks every attribute as a secret.
	NoEcho bool
	// Unsettled is set if the provider did not wait for the resource to stabilize. It tells the
	// user how to check the resource's status.
	Unsettled string
}

// Updated is the result of an in-place update.
type Updated struct {
	Attributes *value.Object // nil keeps the attributes in state
	Effective  *value.Object
	// PhysicalID, if set and different from the request's, means that the update replaced the
	// resource, as a custom resource's handler can.
	PhysicalID string
	// Partial, if not empty, describes the changes that could not be applied.
	Partial string
	// Remedy tells the user how to apply those changes, if another deploy would not.
	Remedy string
	// NoEcho marks every attribute as a secret.
	NoEcho bool
	// Unsettled is set if the provider did not wait for the resource to stabilize. It tells the
	// user how to check the resource's status.
	Unsettled string
	// Wait, if set, replaces [Resource.Wait] for this update, to follow an
	// operation that the update started.
	Wait *Waiter
}

// Deleted is the result of a delete.
type Deleted struct {
	// Undeletable, if not empty, explains why no run can delete the resource. It leaves state anyway.
	Undeletable string
	// Skipped, if not empty, explains why the resource was deliberately not deleted.
	Skipped string
}
