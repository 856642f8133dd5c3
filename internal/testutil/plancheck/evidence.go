package plancheck

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/value"
)

// An object is a version of a JSON object that the deploy read from a state bucket or wrote to it.
type object struct {
	account, key string
	written      bool // by this deploy
	own          bool // this deploy has written this version or an earlier one
	content      *value.Object
}

// A traffic is a deploy's calls, divided into those to the state buckets and the rest.
type traffic struct {
	objects []object
	calls   []*Call
	// stored holds, by physical ID, the entries that earlier runs left in the state bucket.
	stored map[string][]*value.Object
}

func trafficOf(calls []*Call) *traffic {
	stateBuckets, written := map[string]bool{}, map[string]bool{}
	for _, c := range calls {
		if path.Base(c.Input.String("Key")) == "lock.json" {
			stateBuckets[c.Input.String("Bucket")] = true
		}
	}
	t := &traffic{stored: map[string][]*value.Object{}}
	for _, c := range calls {
		bucket, key := c.Input.String("Bucket"), c.Input.String("Key")
		if !stateBuckets[bucket] {
			t.calls = append(t.calls, c)
			continue
		}
		if c.Body == "" || c.Rejected {
			continue
		}
		content, err := value.ParseObject([]byte(c.Body))
		if err != nil {
			continue // damaged, or not read to its end
		}
		o := object{account: c.Account, key: "/" + key, written: c.Operation == "PutObject", content: content}
		written[bucket+o.key] = written[bucket+o.key] || o.written
		o.own = written[bucket+o.key]
		t.objects = append(t.objects, o)
		if !o.own {
			for _, entry := range entriesWith(content, "physicalId") {
				id := entry.String("physicalId")
				t.stored[id] = append(t.stored[id], entry)
			}
		}
	}
	return t
}

// entriesWith returns the objects within v that have a member.
func entriesWith(v any, member string) (found []*value.Object) {
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			found = append(found, entriesWith(element, member)...)
		}
	case *value.Object:
		if v.Has(member) {
			found = append(found, v)
		}
		for _, inner := range v.All() {
			found = append(found, entriesWith(inner, member)...)
		}
	}
	return found
}

// An evidence is what is known of one stack's deploy.
type evidence struct {
	*Stack
	*traffic
	deploy    *Deploy
	namesakes []*Stack           // the stacks whose calls cannot be told from this one's, including it
	callsFor  map[string][]*Call // by logical ID
	states    []object           // the versions of the state file
	// before and after are the state's resources when the deploy began and when it ended.
	before, after *value.Object
}

func (d *Deploy) evidenceFor(s *Stack, t *traffic) *evidence {
	e := &evidence{Stack: s, traffic: t, deploy: d, callsFor: map[string][]*Call{}}
	for _, other := range d.Stacks {
		if other.Name == s.Name && other.Account == s.Account {
			e.namesakes = append(e.namesakes, other)
		}
	}
	for _, c := range t.calls {
		if c.Stack == s.Name && c.Account == s.Account {
			id := withoutSuffix(c.LogicalID)
			e.callsFor[id] = append(e.callsFor[id], c)
		}
	}
	e.states = e.versionsOf("state.json")
	for _, o := range e.states {
		e.after = o.content.Object("resources")
		if !o.own {
			e.before = e.after
		}
	}
	return e
}

// withoutSuffix returns the logical ID in a key such as Subnet@971b3926, under which the engine
// sets aside the result of an earlier run's create.
func withoutSuffix(key string) string {
	id, _, _ := strings.Cut(key, "@")
	return id
}

// versionsOf returns the versions of one of the stack's files.
func (e *evidence) versionsOf(file string) (versions []object) {
	for _, o := range e.objects {
		if o.account == e.Account && strings.HasSuffix(o.key, path.Join("/", e.Name, e.Region, file)) {
			versions = append(versions, o)
		}
	}
	return versions
}

// leftIn returns the entries for a resource that earlier runs left under a member of one of the
// stack's files. The member is a list of entries, or maps logical IDs to entries.
func (e *evidence) leftIn(file, member, logicalID string) (entries []*value.Object) {
	for _, o := range e.versionsOf(file) {
		if o.own {
			continue
		}
		for _, holder := range entriesWith(o.content, member) {
			for _, key := range holder.Object(member).Keys() {
				if withoutSuffix(key) == logicalID {
					entries = append(entries, holder.Object(member).Object(key))
				}
			}
			for _, entry := range entriesWith(holder.List(member), "logicalId") {
				if withoutSuffix(entry.String("logicalId")) == logicalID {
					entries = append(entries, entry)
				}
			}
		}
	}
	return entries
}

// unfinished returns the records of a resource's operations that earlier runs did not finish.
func (e *evidence) unfinished(id string) []*value.Object {
	return slices.Concat(
		e.leftIn("pending.json", "operations", id), e.leftIn("pending.json", "leftovers", id),
		e.leftIn("create-tokens.json", "sent", id), e.leftIn("rollback-journal.json", "failedOperations", id))
}

// hasMark reports whether a state entry's metadata has one of the engine's marks.
func hasMark(row *value.Object, mark string) bool {
	return row.Object("metadata").Has("cdkd-action:" + mark)
}

// planned returns a resource's changes, other than plan.NoChange.
func (e *evidence) planned(logicalID string) (changes []Change) {
	for _, s := range e.namesakes {
		for _, c := range s.Changes {
			if c.LogicalID == logicalID && c.Action != plan.NoChange {
				changes = append(changes, c)
			}
		}
	}
	return changes
}

var readOperation = regexp.MustCompile(`^(Get|BatchGet|List|Describe|Head|Search|Lookup|Validate|Simulate|Filter)`)

func (c *Call) isWrite() bool { return !readOperation.MatchString(c.Operation) }

// writes returns a resource's write requests, including rejected ones.
func (e *evidence) writes(logicalID string) []*Call {
	return slices.DeleteFunc(slices.Clone(e.callsFor[logicalID]), func(c *Call) bool { return !c.isWrite() })
}

// resource returns a resource as the template declares it.
func (e *evidence) resource(logicalID string) *value.Object {
	return e.Template.Object("Resources").Object(logicalID)
}
