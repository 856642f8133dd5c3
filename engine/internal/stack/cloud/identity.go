package cloud

import (
	"context"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

type identity struct{ account, stackID, stackName string }

// Identify determines the stack's account ID, stack ID and AWS::StackName, which templates and
// provider requests need. record is the stack's state, or nil. Its secret responses are hidden from now on.
func (c *Client) Identify(ctx context.Context, record *state.Record) error {
	account, err := c.env.Account(ctx)
	if err != nil {
		return err
	}
	NoteExposed(c.env.Config.Secrets, record)
	t := c.stack.Target
	c.identity.Store(&identity{account, t.StackID(account, c.stack.Run.Store.Prefix(), record), t.StackName(record)})
	return nil
}

// Account returns the stack's account id, or "" before Identify.
func (c *Client) Account() string { return c.identity.Load().account }

// StackID returns the value of AWS::StackId, or "" before Identify.
func (c *Client) StackID() string { return c.identity.Load().stackID }

// Environment returns the values of the stack's pseudo parameters.
func (c *Client) Environment() template.Environment {
	return template.Environment{AccountID: c.Account(), Region: c.stack.Target.Region, StackName: c.identity.Load().stackName, StackID: c.StackID()}
}

// Place returns the description of the stack that is included in provider requests.
func (c *Client) Place() provider.Stack {
	return c.stack.Target.ProviderStack(c.Account(), c.StackID())
}
