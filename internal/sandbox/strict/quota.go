package strict

import (
	"cmp"
	"maps"

	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// A quota is a fixed limit on how many items can be added to one resource, such as five targets per
// EventBridge rule.
type quota struct {
	add, remove operations
	// added and removed locate the items' names in the bodies of add and remove requests, such as
	// "Targets.*.Id".
	added, removed string
	parent         naming
	limit          int
	with           Rejection
}

var quotas = []quota{
	{add: "events: PutTargets", added: "Targets.*.Id", remove: "events: RemoveTargets", removed: "Ids.*", parent: ruleName, limit: 5,
		with: answer(observed.TooManyTargets)},
	{add: "iam: AddRoleToInstanceProfile", added: "RoleName", remove: "iam: RemoveRoleFromInstanceProfile", removed: "RoleName", parent: input("InstanceProfileName"), limit: 1,
		with: answer(observed.ProfileHasRole)},
}

func ruleName(c Call, _ []byte) string {
	return cmp.Or(shortName(input("EventBusName"))(c, nil), "default") + "/" + c.Body.Value("Rule")
}

// childrenAfter returns the resource that a call modifies, such as an EventBridge rule, and the
// names of the items, such as targets, that it will have if the call succeeds.
func (l *Layer) childrenAfter(q quota, c Call) (parent, map[string]bool) {
	p, children := parent{q.add, c.Region, q.parent(c, nil)}, map[string]bool{}
	maps.Copy(children, l.children[p])
	if q.add.match(c) {
		for _, name := range c.Body.Values(q.added) {
			children[name] = true
		}
		return p, children
	}
	for _, name := range c.Body.Values(q.removed) {
		delete(children, name)
	}
	return p, children
}

func (l *Layer) checkQuotas(c Call) *Rejection {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range quotas {
		if !q.add.match(c) {
			continue
		}
		if p, children := l.childrenAfter(q, c); len(children) > q.limit {
			return q.with.about(p.name)
		}
	}
	return nil
}

func (l *Layer) countChildren(c Call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range quotas {
		if q.add.match(c) || q.remove.match(c) {
			p, children := l.childrenAfter(q, c)
			l.children[p] = children
		}
	}
}
