package cloud

import (
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/reference"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/dynamicref"
)

// emptyTemplate stands in for the app's template in commands that work from state alone. It is
// enough to resolve stored properties, which contain dynamic references but no intrinsic functions.
var emptyTemplate = []byte(`{"Resources":{"None":{"Type":"AWS::CDK::Metadata"}}}`)

// UseRecord prepares the client for a command that works from state alone, without a template. It
// calls Identify, loads record into the inventory, and sets a scope in which [Client.Resolve] can
// resolve dynamic references.
func (c *Client) UseRecord(ctx context.Context, record *state.Record) error {
	if err := c.Identify(ctx, record); err != nil {
		return err
	}
	c.stack.Inventory.Apply(inventory.Loaded{Record: record})
	empty, err := template.Parse(c.stack.Target.Name, emptyTemplate)
	if err != nil {
		return err
	}
	world := dynamicOnly{c.env.Resolver(c.stack.Target.Region)}
	scope, err := empty.Bind(ctx, c.Environment(), nil, world, template.Secrets(c.env.Config.Secrets))
	c.UseScope(scope)
	return err
}

// UseScope sets the template scope in which [Client.Resolve] resolves stored properties.
func (c *Client) UseScope(scope *template.Scope) { c.scope.Store(scope) }

// Scope returns the scope from the last UseScope or UseRecord, or nil.
func (c *Client) Scope() *template.Scope { return c.scope.Load() }

// Resolve resolves the dynamic references in a stored value. UseScope or UseRecord must have been
// called.
func (c *Client) Resolve(ctx context.Context, stored any) (template.Resolved, error) {
	return c.Scope().ResolveRecorded(ctx, stored)
}

// ResolveForSend is like Resolve, for properties that will be sent to AWS. It returns a
// *run.SkipError if a reference to a secret by name may have come from the output of a stack in
// another region. In this stack's region, that name could resolve to a different secret.
func (c *Client) ResolveForSend(ctx context.Context, properties *value.Object) (template.Resolved, error) {
	named := slices.DeleteFunc(staterow.SecretReferences(value.JSON(properties)), dynamicref.Reference.SameInEveryRegion)
	for _, read := range c.stack.Inventory.Header().OutputReads {
		if len(named) == 0 || read.SourceRegion == c.stack.Target.Region {
			continue
		}
		producer, err := c.stack.Run.Store.Stack(read.SourceStack, read.SourceRegion).View(ctx)
		if err != nil {
			return template.Resolved{}, err
		}
		if producer == nil || !producer.Outputs.Has(read.OutputName) || staterow.RefersToSecret(value.JSON(producer.Outputs.Value(read.OutputName))) {
			return template.Resolved{}, &run.SkipError{Reason: fmt.Sprintf("%s specifies no region and may have come from stack %s in %s", named[0].Text, read.SourceStack, read.SourceRegion)}
		}
	}
	return c.Resolve(ctx, properties)
}

// referencedAttributes returns the attributes of a resource that the template reads.
func (c *Client) referencedAttributes(logicalID string) (names []string) {
	scope := c.Scope()
	if scope == nil {
		return nil
	}
	var values []any
	for _, r := range scope.Resources() {
		values = append(values, r.Properties)
	}
	for _, o := range scope.Outputs() {
		values = append(values, o.Value)
	}
	for _, ref := range scope.Reads(values) {
		if ref.LogicalID == logicalID && ref.Attribute != "" {
			names = append(names, ref.Attribute)
		}
	}
	return names
}

// dynamicOnly is a template.World that resolves only dynamic references. It is used with
// emptyTemplate.
type dynamicOnly struct{ *reference.Resolver }

func (dynamicOnly) Ref(context.Context, string) (any, error) { return nil, template.ErrUnknown }

func (dynamicOnly) Attribute(context.Context, string, string) (any, error) {
	return nil, template.ErrUnknown
}

func (dynamicOnly) Import(context.Context, string) (any, error) { return nil, template.ErrUnknown }

func (dynamicOnly) StackOutput(context.Context, template.StackOutput) (any, error) {
	return nil, template.ErrUnknown
}
