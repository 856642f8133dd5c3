package state

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/value"
)

const handoverVersion = 1

// A Direction says whether a stack migrates from or to CloudFormation.
type Direction string

// The directions of a Handover.
const (
	FromCloudFormation Direction = "from-cloudformation"
	ToCloudFormation   Direction = "to-cloudformation"
)

// A HandoverStep is a phase of a migration. It is saved before the phase starts.
type HandoverStep string

// The steps of a migration from CloudFormation, then those of a migration to it.
const (
	Recording HandoverStep = "recording" // the CloudFormation stack has not been changed yet
	Retaining HandoverStep = "retaining" // CloudFormation still manages the stack; its templates are being set to retain everything
	Retiring  HandoverStep = "retiring"  // the CloudFormation stacks are being deleted

	Importing  HandoverStep = "importing"  // CloudFormation is importing the resources; state still exists
	Forgetting HandoverStep = "forgetting" // CloudFormation has all resources; state is being deleted
)

// A Handover records a migration from or to CloudFormation that is in progress. It is stored as
// handover.json, which blocks deploys and destroys of a top-level stack and its nested stacks. The
// object is written before the migration changes anything, and deleted once only the destination
// manages the stack.
type Handover struct {
	Direction Direction
	Step      HandoverStep
	Stack     string   // the CloudFormation stack's name
	StackID   string   // its ARN; "" until it has one
	Stacks    []string // the CloudFormation stacks created for the migration, nested ones first
	Since     int64    // Unix milliseconds
	Owner     string   // the process that began it

	read *value.Object
}

// Abandonable reports whether the migration can be abandoned by deleting the state that it has
// written. That is safe while CloudFormation still manages the whole stack.
func (h *Handover) Abandonable() bool {
	return len(h.Stacks) == 0 && (h.Step == Recording || h.Step == Retaining)
}

// Is reports whether name is the name or ARN of the CloudFormation stack that is being migrated.
func (h *Handover) Is(name string) bool { return name == h.Stack || name == h.StackID }

// Ident returns the CloudFormation stack's ARN, which stays unique if the name is reused, or its
// name if it has no ARN yet.
func (h *Handover) Ident() string {
	if h.StackID != "" {
		return h.StackID
	}
	return h.Stack
}

func (h *Handover) marshal(k *Stack) ([]byte, error) {
	w := newWriter(h.read)
	w.put("handoverVersion", value.Int(handoverVersion), true)
	w.text("stackName", k.Name)
	w.text("region", k.Region)
	w.text("direction", string(h.Direction))
	w.text("step", string(h.Step))
	w.text("cloudFormationStack", h.Stack)
	w.text("cloudFormationStackId", h.StackID)
	w.texts("cloudFormationStacks", h.Stacks)
	w.put("since", value.Int(h.Since), true)
	w.text("owner", h.Owner)
	return value.MarshalIndent(w.o)
}

func parseHandover(key string, b []byte) (*Handover, error) {
	const hint = "restore a previous version of the object; or check whether the CloudFormation stack or the state file has the resources, then remove the other and this object"
	o, err := parseObject(key, b)
	if m, ok := err.(*MalformedError); ok {
		m.Hint = hint
	}
	if err != nil {
		return nil, err
	}
	if _, err := version(key, o, "handoverVersion", 0, handoverVersion); err != nil {
		return nil, err
	}
	var problems []string
	in := reader{o, "the object", &problems}
	h := &Handover{
		Direction: Direction(in.text("direction")), Step: HandoverStep(in.text("step")), Stack: in.text("cloudFormationStack"), StackID: in.text("cloudFormationStackId"),
		Stacks: in.texts("cloudFormationStacks"), Since: in.time("since"), Owner: in.text("owner"), read: o,
	}
	steps := map[Direction][]HandoverStep{FromCloudFormation: {Recording, Retaining, Retiring}, ToCloudFormation: {Importing, Forgetting}}
	if !slices.Contains(steps[h.Direction], h.Step) {
		in.bad("step", "valid for its direction (from-cloudformation or to-cloudformation)")
	}
	if h.Stack == "" {
		in.bad("cloudFormationStack", "a non-empty string")
	}
	if len(problems) > 0 {
		return nil, &MalformedError{Key: key, Problems: problems, Hint: hint}
	}
	return h, nil
}

// ReadHandover returns the migration in progress, or nil. For a nested stack it returns that of the
// top-level stack.
func (k *Stack) ReadHandover(ctx context.Context) (*Handover, error) {
	h, _, err := k.readHandover(ctx)
	return h, err
}

func (k *Stack) readHandover(ctx context.Context) (*Handover, ETag, error) {
	key := k.root().key(handoverName)
	body, etag, err := k.store.get(ctx, key)
	if errors.Is(err, errAbsent) {
		return nil, Absent, nil
	}
	var h *Handover
	if err == nil {
		h, err = parseHandover(key, body)
	}
	if err != nil {
		return nil, Absent, fmt.Errorf("read the migration status of stack %s in %s: %w", k.root().Name, k.Region, err)
	}
	return h, etag, nil
}

// A HandoverFile lets the holder of a stack's lock update handover.json.
type HandoverFile struct {
	stack *Stack
	etag  ETag
	found *Handover
}

// OpenHandover reads handover.json. Later writes fail if another process has changed it.
func (k *Stack) OpenHandover(ctx context.Context) (*HandoverFile, error) {
	f := &HandoverFile{stack: k.root()}
	var err error
	f.found, f.etag, err = k.readHandover(ctx)
	return f, err
}

// Confirm checks that the object has not changed since it was read. Call it after acquiring the
// lock.
func (f *HandoverFile) Confirm(ctx context.Context) error {
	now, err := f.stack.OpenHandover(ctx)
	if err == nil && now.etag != f.etag {
		err = &ConflictError{Key: f.stack.key(handoverName), ETag: f.etag}
	}
	return err
}

// Current returns the last saved migration status, or nil if no migration is in progress.
func (f *HandoverFile) Current() *Handover { return f.found }

// Write saves h as the status of the migration.
func (f *HandoverFile) Write(ctx context.Context, h Handover) error {
	if f.found != nil {
		h.Since, h.Owner, h.read = f.found.Since, f.found.Owner, f.found.read
	}
	body, err := h.marshal(f.stack)
	if err == nil {
		var etag ETag
		if etag, err = f.stack.store.persist(ctx, f.stack.key(handoverName), body, f.etag); err == nil {
			f.etag, f.found = etag, &h
			return nil
		}
	}
	return fmt.Errorf("save the migration status of stack %s in %s: %w", f.stack.Name, f.stack.Region, err)
}

// Remove ends the migration by deleting handover.json. Call it when the stack is managed by either
// CloudFormation or this engine, and no longer by both.
func (f *HandoverFile) Remove(ctx context.Context) error {
	if f.found == nil {
		return nil
	}
	if err := f.stack.RemoveHandover(ctx); err != nil {
		return err
	}
	f.etag, f.found = Absent, nil
	return nil
}

// RemoveHandover deletes handover.json regardless of its contents. No other run may hold the lock.
func (k *Stack) RemoveHandover(ctx context.Context) error {
	if err := k.store.remove(ctx, k.root().key(handoverName)); err != nil {
		return fmt.Errorf("delete the migration status of stack %s in %s: %w", k.root().Name, k.Region, err)
	}
	return nil
}
