package cloud

import (
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/provider"
)

// Request returns the common part of every provider request for a resource.
func (c *Client) Request(logicalID, typ string) *provider.Request {
	withoutName := func(text string) string { // the event already names the resource
		return strings.TrimPrefix(strings.TrimPrefix(text, logicalID+" ("+typ+"): "), logicalID+": ")
	}
	req := &provider.Request{
		Session:      c.env.Session(c.stack.Target.Region),
		Stack:        c.Place(),
		LogicalID:    logicalID,
		Type:         typ,
		Wait:         c.stack.Run.Options.Wait,
		PlanOnly:     c.stack.Run.Options.PlanOnly,
		StallTimeout: c.stallTimeout(typ),
		ShowLog:      c.logViewer(logicalID, typ),
		ShowLines:    c.lineViewer(logicalID, typ),
		Tracked:      c.tracked,
		Aborted:      c.stack.Aborted,
		Draining:     c.env.Config.Window.Draining(),

		Notice: func(text string) {
			c.report.Observe(run.Event{Kind: run.Notice, LogicalID: logicalID, Type: typ, Text: withoutName(text)})
		},
		Warn: func(text string) { c.report.Warn("%s (%s): %s", logicalID, typ, text) },
		Waiting: func(what, line string) {
			c.statuses.set(logicalID, what)
			c.report.Observe(run.Event{Kind: run.ResourceStatus, LogicalID: logicalID, Type: typ, Text: what})
			if line != "" {
				c.report.Observe(run.Event{Kind: run.ResourceWaiting, LogicalID: logicalID, Type: typ, Text: withoutName(line)})
			}
		},
		Audited: func(text string) { c.audited.Store(logicalID, text) },
		Untagged: func(denied error) {
			c.report.WarnOnce("tag "+typ, "%s (%s) and other resources of its type were created without the ownership tag because tagging was denied: %v",
				logicalID, typ, denied)
		},
	}
	if c.stack.Run.Options.SkipUnreadRollouts {
		req.Unread = func(denied error) { c.report.WarnOfUnreadRollout(logicalID, typ, denied) }
	}
	return req
}

// RowRequest returns a Request for the resource that a state entry describes.
func (c *Client) RowRequest(logicalID string, row *state.Resource) *provider.Request {
	req := c.Request(logicalID, row.ResourceType)
	req.PhysicalID, req.Properties, req.Attributes = row.PhysicalID, row.Properties, row.Attributes
	return req
}

// defaultTimeout is the default value of the resource-timeout input.
const defaultTimeout = 30 * time.Minute

// handlerTimeout is the least that a Cloud Control operation gets by default. CloudFormation allows
// 120 minutes, which would leave a generated deploy job no time to roll back.
const handlerTimeout = 90 * time.Minute

// Timeout returns the time limit of an operation on a resource type. A limit that the user set for
// the type is used as is. The general resource-timeout is raised to the minimum that the type is
// known to need. If resource-timeout has its default value, a Cloud Control type also gets at least
// [handlerTimeout], and the handler timeout from its schema.
func (c *Client) Timeout(typ string) time.Duration { return c.TimeoutVia(typ, "") }

// TimeoutVia is like [Client.Timeout] for a resource whose provider is known. A table also gets its
// schema's timeout if it goes through Cloud Control, where a new replica can take hours.
func (c *Client) TimeoutVia(typ, provisionedBy string) time.Duration {
	options := &c.stack.Run.Options
	if exact, ok := options.TypeTimeouts[typ]; ok {
		return exact
	}
	limit := max(options.ResourceTimeout, restype.MinTimeout(c.router, typ))
	if options.ResourceTimeout != defaultTimeout {
		return limit
	}
	hasSDKProvider := c.router.Driver(typ) != nil
	if !hasSDKProvider && c.router.CloudControlRefusal(typ) == "" {
		limit = max(limit, handlerTimeout)
	}
	isTable := catalog.Of(typ).Indexes != ""
	byHandler := !hasSDKProvider || (isTable && provisionedBy == state.ByCloudControl)
	if shape, ok := c.router.Schema(typ); ok && byHandler {
		return max(limit, shape.Timeout)
	}
	return limit
}

// maxRollout is the time that CloudFormation allows for an ECS deployment.
const maxRollout = 36 * time.Hour

// RolloutTimeout returns the overall time limit of a create or update whose progress can be
// observed, such as an ECS deployment. [Client.Timeout] then limits only the time without progress.
// It returns 0 for other types, and if the user set a limit for the type.
func (c *Client) RolloutTimeout(typ string) time.Duration {
	_, exact := c.stack.Run.Options.TypeTimeouts[typ]
	if driver := c.router.Driver(typ); exact || driver == nil || driver.Resource().Wait == nil || driver.Resource().Wait.Progressing == "" {
		return 0
	}
	return maxRollout
}

func (c *Client) stallTimeout(typ string) time.Duration {
	if c.RolloutTimeout(typ) == 0 {
		return 0
	}
	return c.Timeout(typ)
}
