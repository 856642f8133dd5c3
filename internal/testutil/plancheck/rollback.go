package plancheck

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// A rollback deletes nothing that a surviving resource still refers to. The survivors are the entries
// of the last saved state, and the failed updates that remain pending. There are three exceptions:
//
//   - A delete-first replacement must be deleted before its original can be created again.
//   - A survivor that had the name before the deploy loses nothing that it had.
//   - A custom resource's physical ID is any text that its handler chose.
//
// A resource that the rollback retains has left state, so it is no survivor.

var deleteOperation = regexp.MustCompile(`^(Delete|Deregister|Terminate|Remove|Release|Unsubscribe)`)

// rolledBackStack holds the files of one stack.
type rolledBackStack struct {
	account, name      string
	operations         map[string]*value.Object // journaled, by logical and physical ID
	resources, pending *value.Object            // as last saved
}

// danglingReferences returns the references to resources that a rollback deleted.
func (d *Deploy) danglingReferences(t *traffic) (violations []string) {
	if !d.RollsBack || !savedEverything(d.Calls) {
		return nil
	}
	stacks := d.rolledBackStacks(t)
	for _, s := range stacks {
		for _, op := range s.operations {
			if !s.deleted(op, t) || slices.ContainsFunc(stacks, func(other *rolledBackStack) bool { return other.lists(op) }) {
				continue
			}
			for _, other := range stacks {
				for _, user := range other.usersOf(op, other == s) {
					violations = append(violations, fmt.Sprintf("the rollback of %s deleted %s (%s), but %s of %s still refers to it",
						s.name, op.String("logicalId"), op.String("physicalId"), user, other.name))
				}
			}
		}
	}
	return violations
}

// savedEverything reports whether the last write of each file succeeded.
func savedEverything(calls []*Call) bool {
	unsaved := map[string]bool{}
	for _, c := range calls {
		if c.Operation != "PutObject" && c.Operation != "DeleteObject" {
			continue
		}
		if key := c.Input.String("Key"); c.Failed {
			unsaved[key] = true
		} else {
			delete(unsaved, key)
		}
	}
	return len(unsaved) == 0
}

func (d *Deploy) rolledBackStacks(t *traffic) (stacks []*rolledBackStack) {
	removed := map[string]bool{}
	for _, c := range d.Calls {
		if c.Operation == "PutObject" || (c.Operation == "DeleteObject" && !c.Input.Has("VersionId")) {
			removed[c.Account+"/"+c.Input.String("Key")] = c.Operation == "DeleteObject"
		}
	}
	byDir := map[string]*rolledBackStack{}
	for _, o := range t.objects {
		dir := o.account + path.Dir(o.key)
		s := byDir[dir]
		if s == nil {
			s = &rolledBackStack{account: o.account, name: path.Base(path.Dir(dir)), operations: map[string]*value.Object{}}
			byDir[dir], stacks = s, append(stacks, s)
		}
		switch file := path.Base(o.key); {
		case file == "rollback-journal.json":
			for _, op := range entriesWith(o.content, "changeType") {
				s.operations[op.String("logicalId")+" "+op.String("physicalId")] = op
			}
		case removed[o.account+o.key], o.own && !o.written: // a read can overlap a later write
		case file == "state.json":
			s.resources = o.content.Object("resources")
		case file == "pending.json":
			s.pending = o.content
		}
	}
	return stacks
}

// deleted reports whether op created a resource that the rule covers, and a delete was sent for it.
func (s *rolledBackStack) deleted(op *value.Object, t *traffic) bool {
	id := op.String("physicalId")
	created := id != "" && id != op.Object("previousState").String("physicalId")
	if !created || op.Value("oldDeletedBeforeCreate") == true {
		return false
	}
	return slices.ContainsFunc(t.calls, func(c *Call) bool {
		own := c.Account == s.account && c.Stack == s.name && c.LogicalID == op.String("logicalId")
		toHandler := c.Service == "s3" && c.Input.Has("Key") // removes a custom resource's response
		return own && !toHandler && !c.Failed && deleteOperation.MatchString(c.Operation)
	})
}

// lists reports whether the stack still has a resource with op's physical ID.
func (s *rolledBackStack) lists(op *value.Object) bool {
	entries := slices.Concat(entriesWith(s.resources, "physicalId"), entriesWith(s.pending.Value("leftovers"), "physicalId"))
	return slices.ContainsFunc(entries, func(entry *value.Object) bool { return entry.String("physicalId") == op.String("physicalId") })
}

// usersOf returns the stack's survivors that refer to the resource which op created.
func (s *rolledBackStack) usersOf(op *value.Object, sameStack bool) (ids []string) {
	name := op.String("physicalId")
	if op.String("resourceType") == "AWS::SQS::Queue" { // its ARN does not contain its URL
		name = path.Base(name)
	}
	word := regexp.MustCompile(`[^\w-]` + regexp.QuoteMeta(strings.TrimPrefix(name, "/")) + `[^\w-]`)
	mentions := func(entry *value.Object) bool { return word.MatchString(value.JSON(entry.Value("properties"))) }
	for _, id := range s.resources.Keys() {
		row := s.resources.Object(id)
		change := s.operations[id+" "+row.String("physicalId")]
		depends := sameStack && slices.Contains(row.List("dependencies"), op.Value("logicalId"))
		gained := change != nil && !mentions(change.Object("previousState"))
		if mentions(row) && (depends || gained) {
			ids = append(ids, id)
		}
	}
	for _, update := range entriesWith(s.pending.Value("operations"), "changeType") {
		if update.String("changeType") == "UPDATE" && mentions(update) && !mentions(update.Object("previous")) {
			ids = append(ids, "the failed update of "+update.String("logicalId"))
		}
	}
	return ids
}
