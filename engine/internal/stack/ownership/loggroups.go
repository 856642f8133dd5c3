package ownership

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/provider"
)

// Lambda creates a function's log group whenever the function logs and the group is missing. Such a
// group belongs to the function's stack, although no record names it.

const logGroup = "AWS::Logs::LogGroup"

// isLambdaLogGroup reports whether Lambda may have created held for one of the stack's functions.
func (p *Prover) isLambdaLogGroup(ctx context.Context, req *provider.Request, held *provider.Holder) bool {
	if req.Declared {
		// Lambda tags no group, so one with a stack's tag has logs that this stack or another retained.
		createdByStack := provider.HasOwnerTag(held.Tags) || held.Tags["aws:cloudformation:stack-id"] != ""
		return !createdByStack && p.ownsFunction(ctx, functionOfLogGroup(req))
	}
	return provider.LacksOwnerTag(held.Tags) && p.receivesFunctionLogs(req.LogicalID)
}

// CheckExpiry returns an error if own is a log group that no stack has managed, and the retention in
// properties would expire some of its logs at once. own may be nil.
func (p *Prover) CheckExpiry(logicalID string, own *Own, properties *value.Object) error {
	if own == nil || own.Recorded || p.Stack.Target.MayLoseData(logicalID) {
		return nil
	}
	const day = 24 * time.Hour
	current, wanted, created := retentionDays(own.Held.Properties), retentionDays(properties), own.Held.Created
	if wanted >= current || created.IsZero() || time.Since(created) <= time.Duration(wanted)*day {
		return nil
	}
	keep := fmt.Sprintf("keep its retention of %d days", current)
	if current == forever {
		keep = "set no retention (RetentionDays.INFINITE)"
	}
	return &run.RemedyError{
		Err: fmt.Errorf("log group %s has existed since %s, and a retention of %s would delete its older logs",
			own.Held.PhysicalID, created.UTC().Format(time.DateOnly), amount.Of(wanted, "day")),
		Next:         keep + "; or, to accept that loss, " + p.Stack.Target.ConsentAdvice(logicalID),
		NeedsConsent: true,
	}
}

// forever is longer than any retention.
const forever = math.MaxInt

// retentionDays returns a log group's retention, or forever if it has none or the value is not known yet.
func retentionDays(properties *value.Object) int {
	text, _ := value.Text(properties.Value("RetentionInDays"))
	days, err := strconv.Atoi(text)
	if err != nil {
		return forever
	}
	return days
}

// receivesFunctionLogs reports whether a function of the template logs to the given resource.
func (p *Prover) receivesFunctionLogs(logicalID string) bool {
	return slices.ContainsFunc(p.desired.changes(), func(c *plan.Change) bool {
		return c.Type == restype.FunctionHandler && c.Desired.Object("LoggingConfig").Object("LogGroup").String("Ref") == logicalID
	})
}

// PrefetchLogGroups looks up the new log groups that Lambda may have created, so that
// [Prover.FindOwn] considers those that exist. foresee returns a create's expected properties.
func (p *Prover) PrefetchLogGroups(ctx context.Context, foresee func(*plan.Change) *value.Object) {
	var requests []*provider.Request
	for _, c := range p.desired.changes() {
		if c.Action != plan.Create || c.Type != logGroup {
			continue
		}
		req := p.Cloud.Request(c.LogicalID, c.Type)
		req.Properties = foresee(c)
		p.Names.Set(req)
		if functionOfLogGroup(req) != "" || (!req.Declared && p.receivesFunctionLogs(c.LogicalID)) {
			requests = append(requests, req)
		}
	}
	p.prefetch(ctx, map[string][]*provider.Request{logGroup: requests})
}

// functionOfLogGroup returns NAME if req is for the log group /aws/lambda/NAME, which Lambda creates
// by default for the function NAME. For any other request it returns "".
func functionOfLogGroup(req *provider.Request) string {
	if function, ok := strings.CutPrefix(req.Name, "/aws/lambda/"); ok && req.Type == logGroup {
		return function
	}
	return ""
}

// hasFunction reports whether a Lambda function is in the state of the stack or one of its parents.
func (p *Prover) hasFunction(name string) bool {
	return p != nil && name != "" && (p.Stack.Inventory.Names(restype.FunctionHandler, name) || p.Parent.hasFunction(name))
}

// ownsFunction reports whether a Lambda function is in the state of the stack or its parents, or is
// about to be created by the stack under a name that is still free.
func (p *Prover) ownsFunction(ctx context.Context, name string) bool {
	if name == "" || p.hasFunction(name) {
		return name != ""
	}
	for _, c := range p.desired.changes() {
		if c.Type == restype.FunctionHandler && p.desired.mayCreate(c) && p.Names.Planned(c) == name {
			req := p.Cloud.Request(c.LogicalID, c.Type)
			req.Properties = c.Desired
			p.Names.Set(req)
			if held, err := p.Cloud.Router().Driver(c.Type).Holder(ctx, req); held == nil && (err == nil || provider.HasCode(err, "ResourceNotFoundException")) {
				// Remember that the name was free, because a later lookup may find the function
				// that this run is creating and mistake it for someone else's.
				p.peers.freeNames.Add(nameKey(req))
			}
			return p.peers.freeNames.Has(nameKey(req))
		}
	}
	return false
}
