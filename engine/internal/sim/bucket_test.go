package sim

import (
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

const (
	nestedStackName = stackName + "~" + nestedID
	// otherStackName is a second top-level stack, used only by the data-loss tests (see [history])
	// and the tests that move resources.
	otherStackName = "Data"
	// renamedStackName is its other name, in the histories that rename it.
	renamedStackName = "Store"

	stateFile   = "state.json"
	lockFile    = "lock.json"
	ledgerFile  = "create-tokens.json"
	pendingFile = "pending.json"
	journalFile = "rollback-journal.json"
)

var stackNames = []string{stackName, nestedStackName, otherStackName, renamedStackName}

// A document holds the fields that the invariants need from any one JSON file in the state bucket.
// The test decodes these files itself, so that a bug in the engine's parsers cannot hide a
// violation.
type document struct {
	Owner, Operation string // from lock.json

	Resources map[string]entry // from state.json
	Outputs   map[string]json.RawMessage
	Orphans   []struct{ State entry }

	Nonce string // from create-tokens.json
	Sent  map[string]state.Entry

	Operations, Leftovers []entry // from pending.json

	Segments []struct{ FailedOperations []entry } // from rollback-journal.json
}

type entry struct {
	LogicalID, ResourceType, PhysicalID, RequestID, ResponseKey, DeletionPolicy string
	Properties, Attributes                                                      map[string]json.RawMessage
	Deleting                                                                    bool
	Metadata                                                                    struct {
		MovingTo string `json:"cdkd-action:movingTo"`
	}
}

// moving reports whether the resource is partway through a move to another stack. Its old stack
// then has it with DeletionPolicy Retain, and so cannot delete it.
func (e entry) moving() bool { return e.Metadata.MovingTo != "" && e.DeletionPolicy == "Retain" }

func (e entry) names(r *resource) bool {
	return e.ResourceType == r.typ && (e.PhysicalID == r.id || e.RequestID != "" && e.RequestID == r.requestID)
}

// A bucketView is the decoded content of the state bucket, keyed by stack name and file name.
type bucketView map[[2]string]document

func (b bucketView) get(stack, file string) document { return b[[2]string{stack, file}] }

// refresh reads an object again after a write.
func (b bucketView) refresh(c *cloud, key string) error {
	file := path.Base(key)
	if !slices.Contains([]string{stateFile, lockFile, ledgerFile, pendingFile, journalFile}, file) {
		return nil
	}
	var d document
	if o, ok := c.s3.Object(bucketName, key); ok {
		if err := json.Unmarshal(o.Body, &d); err != nil {
			return err
		}
	}
	b[[2]string{strings.Split(key, "/")[1], file}] = d
	return nil
}

// physicalIDs returns the current resources of all stacks by logical ID.
func (b bucketView) physicalIDs() map[string]string {
	ids := map[string]string{}
	for _, stack := range stackNames {
		for id, e := range b.get(stack, stateFile).Resources {
			ids[id] = e.PhysicalID
		}
	}
	return ids
}

// current returns the logical IDs under which a resource is in state.
func (b bucketView) current(r *resource) (ids []string) {
	for _, stack := range stackNames {
		for id, e := range b.get(stack, stateFile).Resources {
			if e.names(r) && id == state.Subject(id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// locations returns each Stack.LogicalID under which a resource is in state.
func (b bucketView) locations(r *resource) (locations []string) {
	for _, stack := range stackNames {
		for id, e := range b.get(stack, stateFile).Resources {
			if e.names(r) && id == state.Subject(id) && !e.moving() {
				locations = append(locations, stack+"."+id)
			}
		}
	}
	slices.Sort(locations)
	return locations
}

// deletable reports whether any stack could delete the resource.
func (b bucketView) deletable(r *resource) bool {
	for _, d := range b {
		for _, e := range d.Resources {
			if e.names(r) && !e.moving() {
				return true
			}
		}
	}
	return false
}

// hasReplacedResource reports whether a logical ID has a replaced resource that still awaits deletion.
func (b bucketView) hasReplacedResource(id string) bool {
	return slices.ContainsFunc(b.get(stackOf(id), pendingFile).Leftovers, func(e entry) bool { return e.LogicalID == id })
}

// replacedAt returns the Stack.LogicalID under which a replaced resource awaits deletion, or "".
func (b bucketView) replacedAt(r *resource) string {
	for _, stack := range stackNames {
		for _, e := range b.get(stack, pendingFile).Leftovers {
			if e.names(r) {
				return stack + "." + state.Subject(e.LogicalID)
			}
		}
	}
	return ""
}

// tracks reports whether a later run could find the resource: by its ID, by the
// request that created it, or by its ownership tag. A nested stack counts only while
// it is in the state of its parent.
func (b bucketView) tracks(r *resource) bool {
	var reachable []document
	_, nested := b.get(stackName, stateFile).Resources[nestedID]
	for key, d := range b {
		if key[0] != nestedStackName || nested {
			reachable = append(reachable, d)
		}
	}
	for _, d := range reachable {
		entries := slices.Concat(d.Operations, d.Leftovers)
		for _, e := range d.Resources {
			entries = append(entries, e)
		}
		for _, o := range d.Orphans {
			entries = append(entries, o.State)
		}
		for _, s := range d.Segments {
			entries = append(entries, s.FailedOperations...)
		}
		if slices.ContainsFunc(entries, func(e entry) bool { return e.names(r) }) {
			return true
		}
	}
	return slices.ContainsFunc(reachable, func(d document) bool { return d.creates(r) != nil })
}

// creates returns the logical IDs of the create-token ledger entries that identify r, by its name
// or its ownership tag. A subscription has neither, so any entry of its type counts.
func (d document) creates(r *resource) (ids []string) {
	for id, e := range d.Sent {
		named, tagged := e.Token == path.Base(r.id) && e.ByName(), e.OwnerTag(d.Nonce, id) == r.tags[provider.OwnerTagKey]
		identified := named || tagged || r.typ == subscriptionType
		if e.Type() == r.typ && identified {
			ids = append(ids, state.Subject(id))
		}
	}
	return ids
}

func (b bucketView) intendedAs(r *resource) (ids []string) {
	for _, d := range b {
		ids = append(ids, d.creates(r)...)
		for _, e := range d.Operations {
			if e.names(r) {
				ids = append(ids, e.LogicalID)
			}
		}
	}
	return ids
}
