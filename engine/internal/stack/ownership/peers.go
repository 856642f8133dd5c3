package ownership

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/inventory"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/iosync"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/stackname"
)

// Peers holds the data that the stacks of one run in one account share. It lets them see each
// other's resources, and keeps them from operating at the same time on a resource that moves
// between them.
type Peers struct {
	selected, unselected []*app.Target
	records              recordCache
	freeNames            run.Set[resourceKey] // declared names that a lookup found unused
	// prunable holds the destinations, with their filters, in which [Prover.CheckPruning] found nothing to keep.
	// An entry also has the sources if they decided that.
	prunable run.Set[string]

	mu       sync.Mutex
	live     map[state.Ref]member
	holders  map[resourceKey]*provider.Holder // the resources that lookups of names have found
	leases   map[resourceKey]*lease
	turns    map[string]*iosync.Mutex // locks by resource type or security group ID; see Claims.Serialize
	listings map[string]*listing      // by resource type

	deletableAt map[resourceKey]time.Time // the earliest safe time to delete; see Finder.AwaitDeletable
}

// NewPeers returns the Peers of a run. The arguments are the app's stacks that the run
// does and does not deploy; commands that create nothing pass nil.
func NewPeers(selected, unselected []*app.Target) *Peers {
	return &Peers{
		selected:   selected,
		unselected: unselected,
		records:    recordCache{byStack: map[state.Ref]*state.Record{}},
		live:       map[state.Ref]member{},
		holders:    map[resourceKey]*provider.Holder{},
		leases:     map[resourceKey]*lease{},
		turns:      map[string]*iosync.Mutex{},
		listings:   map[string]*listing{},

		deletableAt: map[resourceKey]time.Time{},
	}
}

func (p *Peers) noteHolder(req *provider.Request, held *provider.Holder) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holders[nameKey(req)] = held
}

// lastHolder returns the resource that the latest lookup of req's name found, or nil.
func (p *Peers) lastHolder(req *provider.Request) *provider.Holder {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.holders[nameKey(req)]
}

// A resourceKey identifies a resource by name or ID.
type resourceKey struct{ region, typ, name string }

// A member is a stack that this run has started to work on. plan is its plan at the time of
// [Prover.Enroll]. It is kept here because the stack may plan again while other stacks read the
// plan.
type member struct {
	prover *Prover
	plan   *plan.Plan
}

func (m member) ref() state.Ref { return m.prover.Stack.Ref() }

func (m member) inventory() *inventory.Inventory { return m.prover.Stack.Inventory }

func (p *Peers) enroll(m member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.live[m.ref()] = m
}

// members returns the stacks that this run has started to work on, sorted by name.
func (p *Peers) members() []member {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.SortedFunc(maps.Values(p.live), func(a, b member) int { return strings.Compare(a.ref().Stack, b.ref().Stack) })
}

// RowsWithin returns the resources, at any depth, of a nested stack that this run has worked on.
func (p *Prover) RowsWithin(logicalID string) (rows []*state.Resource) {
	own := p.Stack.Ref()
	for _, m := range p.peers.members() {
		if ref := m.ref(); ref.Region == own.Region && stackname.Within(ref.Stack, stackname.Child(own.Stack, logicalID)) {
			rows = slices.AppendSeq(rows, maps.Values(m.inventory().Rows()))
		}
	}
	return rows
}

func byRef(members []member) map[state.Ref]member {
	index := map[state.Ref]member{}
	for _, m := range members {
		index[m.ref()] = m
	}
	return index
}

// A lease reserves a physical name for one stack until all of that stack's operations on the
// resource have ended.
type lease struct {
	owner      state.Ref
	operations int
	released   chan struct{}
}

// tryLease returns the lease on a name, and whether the stack acquired it.
func (p *Peers) tryLease(key resourceKey, stack state.Ref) (*lease, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.leases[key]
	if l == nil {
		l = &lease{owner: stack, released: make(chan struct{})}
		p.leases[key] = l
	}
	if l.owner != stack {
		return l, false
	}
	l.operations++
	return l, true
}

func (p *Peers) release(key resourceKey, l *lease) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l.operations--
	if l.operations == 0 {
		delete(p.leases, key)
		close(l.released)
	}
}

func (p *Peers) turn(key string) *iosync.Mutex {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.turns[key] == nil {
		p.turns[key] = new(iosync.Mutex)
	}
	return p.turns[key]
}

// A listing coordinates the searches that list all resources of one type to find the result of a
// create whose response was lost or never saved.
type listing struct {
	// mu is read-locked by each create until its resource is in state, and write-locked by a
	// search, so that a search never sees an unrecorded resource of this run.
	mu iosync.Mutex
	// claimed maps each physical ID that a search has chosen to the stack and logical ID that it
	// was chosen for.
	claimed map[string]string
}

func (p *Peers) listing(typ string) *listing {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listings[typ] == nil {
		p.listings[typ] = &listing{claimed: map[string]string{}}
	}
	return p.listings[typ]
}

// inScope reports whether a resource in the given region could be the same AWS resource as one of
// the stack's, which requires the same region or a global type.
func inScope(stack *checkpoint.Stack, region, typ string) bool {
	return region == stack.Target.Region || restype.IsGlobal(typ)
}
