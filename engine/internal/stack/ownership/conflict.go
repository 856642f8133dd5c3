package ownership

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/aws/cloudformation"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/retry"
)

// An ExistsError reports that a create was refused because a resource with its name
// exists, and nothing shows that resource to belong to the stack.
type ExistsError struct {
	Stack, LogicalID string
	PhysicalID       string // "" if unknown
	Recorded         string // the ID of the resource being replaced, if any
	Err              error

	Owner    *cloudformation.Owner // nil unless CloudFormation manages the resource
	NotAsked error                 // the error if CloudFormation could not be asked for Owner
	// Fresh is the name of the top-level stack if that stack has no resources in state yet, and
	// otherwise "".
	Fresh string

	typ    string
	keyed  bool // the resource cannot be renamed, because its key is what it does
	resent bool // an interrupted run may have sent the same create
	// own is the advice to show if the name probably belongs to a resource that this run replaces
	// or removes, or the key to another resource in state.
	own   string
	taken *NameTakenError // nil unless a stack in the state bucket manages the resource
	// handler is nil unless a custom resource may delete the resource.
	handler *HandlerOwner
}

func (e *ExistsError) Error() string {
	if e.taken != nil {
		return fmt.Sprintf("%v; %s", e.Err, e.taken.reason())
	}
	if e.Owner == nil {
		return e.Err.Error()
	}
	as := ""
	if e.Owner.LogicalID != "" {
		as = ", as " + e.Owner.LogicalID
	}
	return fmt.Sprintf("%v; it is managed by CloudFormation stack %s%s", e.Err, e.Owner.Stack, as)
}

func (e *ExistsError) Unwrap() error { return e.Err }

// Remedy explains how to resolve the conflict. It never suggests an import of a
// resource that CloudFormation or another stack manages, which would give it two owners.
func (e *ExistsError) Remedy() string {
	if e.taken != nil {
		return e.taken.Remedy()
	}
	if e.own != "" {
		return e.own
	}
	dictated := slices.ContainsFunc(catalog.Of(e.typ).Keys, func(k catalog.Key) bool { return k.Dictated })
	migrates := e.Owner != nil && e.Fresh == e.Owner.Root
	if dictated && migrates {
		return "import the stack: " + MigrationAdvice(e.Fresh)
	}
	if (e.keyed || dictated) && e.Owner != nil {
		return "declare it in only one stack: the existing one belongs to CloudFormation stack " + e.Owner.Stack
	}
	if e.keyed {
		return e.importAfterMerge()
	}
	next := e.renameOrImport() + advice.RenameInCopy
	if dictated {
		next = e.importIfUnused()
	}
	if e.resent && e.Owner == nil {
		return "deploy again: an interrupted run may have just created it. If the error recurs, " + next
	}
	return next
}

func (e *ExistsError) importIfUnused() string {
	if e.NotAsked != nil {
		return fmt.Sprintf("%s (the check for a CloudFormation stack failed: %v), %s", importCondition, e.NotAsked, e.importAdvice())
	}
	return importCondition + ", " + e.importAdvice()
}

func (e *ExistsError) renameOrImport() string {
	const rename = "rename the resource"
	switch {
	case e.NotAsked != nil, e.Owner == nil:
		return rename + "; or, " + e.importIfUnused()
	case e.Fresh == e.Owner.Root:
		return fmt.Sprintf("import the stack: %s. Or %s", MigrationAdvice(e.Fresh), rename)
	}
	return rename + ": the existing one belongs to CloudFormation stack " + e.Owner.Stack
}

func (e *ExistsError) importAdvice() string {
	importing := state.ImportAdvice(e.Stack, e.LogicalID, e.PhysicalID, e.Recorded)
	if e.handler == nil {
		return importing
	}
	return "first keep a custom resource from deleting it: " + e.handler.Release() + ". Then " + importing
}

const importCondition = "only if no other deployment uses the existing one, since this stack may then delete it"

// ExplainConflict adds advice for the user to the error of a create whose name or unique key is in
// use. It returns other errors unchanged.
func (p *Prover) ExplainConflict(ctx context.Context, logicalID, typ string, resolved template.Resolved, err error) error {
	if (!retry.NameTaken(err) && !isRejection(err)) || run.Remedy(err) != "" {
		return err
	}
	properties := resolved.Clear.(*value.Object)
	deposed := slices.DeleteFunc(slices.Clone(p.Stack.Inventory.Inherited()), func(in inventory.Instance) bool {
		return in.LogicalID != logicalID || in.Reason != state.LeftReplaced
	})
	req := p.Cloud.Request(logicalID, typ)
	req.Properties = properties
	p.Names.Set(req)
	if slices.ContainsFunc(deposed, func(in inventory.Instance) bool {
		return retry.NameTaken(err) || p.mayBlock(req, logicalID, in.Row, err)
	}) {
		i := slices.IndexFunc(deposed, func(in inventory.Instance) bool { return p.Names.Collides(req, in.Row) })
		return &run.RemedyError{Next: p.deposedConflictRemedy(ctx, deposed[max(i, 0)]), Err: err}
	}
	own := cmp.Or(p.replacedConflictRemedy(req, err), p.removedConflictRemedy(req, err))
	if own == "" {
		explained := p.explainFailedKey(ctx, req, err)
		if explained != nil {
			return explained
		}
	}
	if !retry.NameTaken(err) {
		if own != "" {
			return &run.RemedyError{Next: own, Err: err}
		}
		return err
	}
	name := p.Names.New(logicalID, typ, properties)
	e := &ExistsError{
		Stack: p.Stack.Target.Name, LogicalID: logicalID, Recorded: storedID(p.Stack, logicalID), Err: err, typ: typ,
		resent: p.Stack.Inventory.EarlierCreate(logicalID).Type() == typ,
	}
	switch driver := p.Cloud.Router().Driver(typ); {
	case name.Property == "":
		e.PhysicalID, _ = properties.Value(restype.Identifier(typ)).(string)
	case restype.IDIsName(typ, name.Property):
		e.PhysicalID = name.Value
	case driver != nil:
		// An error is ignored. Without a physical ID, the advice asks the user to supply it.
		if held, _ := driver.Lookup(ctx, req); held != nil {
			e.PhysicalID = held.PhysicalID
		}
	}
	if top := p.Stack.Top(); top.AsRead() == nil || len(top.AsRead().Resources) == 0 {
		e.Fresh = top.Target.Name
	}
	if name.Value = cmp.Or(name.Value, e.PhysicalID); name.Value != "" {
		if e.taken = p.Claims.managerOf(ctx, wantedName{logicalID: logicalID, typ: typ, name: name, properties: properties}); e.taken != nil {
			return e
		}
	}
	e.own = own
	if own != "" {
		return e
	}
	e.Owner, e.NotAsked = p.cloudFormationOwner(ctx, logicalID, typ, e.PhysicalID)
	e.handler = p.handlerOwnerOf(ctx, logicalID, typ, e.PhysicalID)
	return e
}

// deposedConflictRemedy returns advice for a create that conflicts with a replaced resource which
// an earlier run did not delete. It suggests a rollback only if the rollback journal has the
// replacement, which requires that the run ended before its cleanup phase.
func (p *Prover) deposedConflictRemedy(ctx context.Context, in inventory.Instance) string {
	var undoable []*state.Operation
	if journal, _ := p.Stack.Objects.ReadJournal(ctx); journal != nil {
		undoable = staterow.Undoable(journal.Segments)
	}
	createdIt := func(op *state.Operation) bool { return op.LogicalID == in.LogicalID && op.PhysicalID == in.PhysicalID }
	replacedIt := func(op *state.Operation) bool { return op.OldRetained && in.Row.Is(op.Previous) }

	byImport := "check that it was not partially deleted, and " +
		state.ImportAdvice(p.Stack.Target.Name, in.LogicalID, in.PhysicalID, storedID(p.Stack, in.LogicalID))
	advice := fmt.Sprintf("the conflict may be with %s, which an earlier run left pending deletion. To delete it and its data, first "+
		"deploy the version of the app that matches the state. To restore it, ", in.PhysicalID)
	switch command := p.Stack.Report.RollbackCommand(); {
	case in.Undone && slices.ContainsFunc(undoable, createdIt):
		advice = fmt.Sprintf("the conflict may be with %s, which a rollback left pending deletion. To delete it and its data, finish "+
			"the rollback with `%s` and deploy again. To restore it, ", in.PhysicalID, command)
	case in.Status != inventory.DeleteUnknown && slices.ContainsFunc(undoable, replacedIt):
		advice += "roll back that run: `" + command + "`. If that fails, "
	default:
		return advice + byImport
	}
	return p.Stack.Report.NeedsLock(advice + byImport)
}
