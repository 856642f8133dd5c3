package sim

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/guide"
)

// A sharedAccount plays a [collision].
type sharedAccount struct {
	*world
	// existing has the resources that others own, by their word. A policy is represented by its queue.
	existing map[string]*resource
	written  bool    // there is a cloud assembly
	current  release // the words of that assembly
	declared release // the first variant of each collider that a deploy has had
	// displaced has the resources that an import removed from state, by their word.
	displaced map[string]*resource
	// left has what the stack must take back: a displaced stream, and the subscriptions that the user was told to delete.
	left []*resource
}

func (c collision) play(w *world) {
	a := &sharedAccount{world: w, existing: map[string]*resource{}, declared: release{}, displaced: map[string]*resource{}}
	w.timing, w.skipDiffs, w.onDenied, w.leaves = c.timing, true, a.exempt, a.leave
	w.cloud.create(&resource{typ: vpcType, id: outsideVPC, props: properties{"CidrBlock": "10.0.0.0/16"}, foreign: true})
	for _, v := range []variant{"a0", "b0"} {
		// The app may give such a queue its first policy.
		w.cloud.create(&resource{typ: queueType, id: outsideQueue(v), props: properties{}, foreign: true}).changeable = true
	}
	for _, action := range c.actions {
		if w.violation != nil {
			return
		}
		w.tracef("# %s", action)
		switch words := releaseOf(action); action.command {
		case "exists":
			for _, word := range slices.Sorted(maps.Keys(words)) {
				a.createExisting(word, words[word])
			}
		case "wait":
			w.sleep(time.Hour)
		case "deploy":
			a.write(words)
			a.runCommand(action.step)
		case "finally":
			a.write(words)
			a.finish(step{command: "deploy"}, deployStuck, action.option("then") == "import")
		default:
			a.runCommand(action.step)
		}
	}
	if !a.written || !a.destroy() {
		return
	}
	w.tracef("# again %s", strings.Join(a.declared.words(), " "))
	a.write(a.declared)
	a.redeclareDisplaced()
	if a.finish(step{command: "deploy"}, deployStuck, false) {
		a.destroy()
	}
}

// redeclareDisplaced prepares for a deploy that may declare a displaced resource again. An import lists a data store
// as retained, so the stack takes it back by its name. Any other resource is now someone else's.
func (a *sharedAccount) redeclareDisplaced() {
	for word, r := range a.displaced {
		switch name := colliders[word].props(a.declared[word])["Name"]; {
		case r.typ == streamType && r.id == name:
			r.changeable, a.left = true, append(a.left, r)
		case a.existing[word] == nil:
			a.existing[word] = r
		}
	}
}

func (a *sharedAccount) destroy() bool {
	if a.finish(step{command: "destroy"}, destroyStuck, false) {
		a.checkDestroyed()
	}
	return a.violation == nil
}

// leave reports whether the user ignores the advice to delete r. The stack must then take it back, and answers
// for it again once it has.
func (a *sharedAccount) leave(r *resource) bool {
	if r.typ != subscriptionType {
		return false
	}
	r.foreign, r.changeable, a.left = true, true, append(a.left, r)
	return true
}

// disownEdited counts a subscription that the user left as someone else's if the app now declares it with other
// attributes. The stack has no proof that it owns the subscription, so it takes back only an identical one.
func (a *sharedAccount) disownEdited(word string) {
	declared := colliders[word].props(a.current[word])
	for i, r := range a.left {
		edited := r.props["Endpoint"] == declared["Endpoint"] && r.props["RawMessageDelivery"] != declared["RawMessageDelivery"]
		if edited && r.foreign && slices.Contains(a.cloud.resources, r) {
			r.changeable, a.existing[word], a.left = false, r, slices.Delete(a.left, i, i+1)
			return
		}
	}
}

func (a *sharedAccount) createExisting(word string, v variant) {
	c := colliders[word]
	props := c.props(v)
	if c.typ == policyType {
		queue := a.cloud.find(queueType, props["Queues"])
		queue.props["Policy"], queue.changeable, a.existing[word] = props["PolicyDocument"], false, queue
		return
	}
	a.existing[word] = a.cloud.create(&resource{typ: c.typ, id: a.cloud.physicalID(word, props), props: props, foreign: true})
}

// exempt waives the invariant for a resource if the only read that could reveal it is one that a role may lack.
func (a *sharedAccount) exempt(denied call) {
	for word, r := range a.existing {
		aboutIt := denied.subject == "" || strings.HasSuffix(r.id, "/"+denied.subject)
		if colliders[word].optionalRead == denied.operation && aboutIt {
			r.changeable = true
			a.counts["denials of an optional read"]++
		}
	}
}

func (a *sharedAccount) write(words release) {
	if err := synthesizeColliders(words).write(a.dir, string(words["broken"])); err != nil {
		a.t.Fatal(err)
	}
	a.written, a.current = true, words
	for word, v := range words {
		if _, collides := colliders[word]; collides && !a.declared.has(word) {
			a.declared[word] = v
		}
	}
}

// runCommand runs a command, unless nothing has been deployed. No existing resource may then be in state, because
// a later run would change it.
func (a *sharedAccount) runCommand(s step) (p *process) {
	switch {
	case !a.written:
		return nil
	case s.command == "deploy":
		p = a.diffAndDeploy(s, engine.DeployOptions{Selection: engine.Selection{Assembly: a.dir}, NoRollback: s.noRollback, StackConcurrency: 1,
			ResourceTimeout: resourceTimeout, Replacements: engine.Replacements{LoseData: []string{"true"}}})
	default:
		p = a.run(s)
	}
	for _, r := range a.left {
		r.foreign = r.foreign && a.bucket.current(r) == nil
	}
	for word, r := range a.existing {
		if !r.changeable && a.bucket.physicalIDs()[word] == r.id {
			a.violate(foreignTouched, r, "%s was adopted", r.id)
		}
	}
	return p
}

// finish runs a command without faults until it succeeds. After each refusal, the user imports the existing
// resource if imports is set, the app declares it and the error advises that. Otherwise its owner deletes it.
func (a *sharedAccount) finish(s step, stuck check, imports bool) bool {
	for attempt := 1; a.violation == nil; attempt++ {
		p := a.runCommand(s)
		if p.result.Outcome.ExitCode() == 0 {
			break
		}
		f := p.failure()
		if f.Type == subscriptionType && kindOf(f) == guide.AlreadyExists {
			a.disownEdited(f.LogicalID)
		}
		advised := advisedImport.FindStringSubmatch(f.Remedy)
		switch existing := a.existing[f.LogicalID]; {
		case attempt == 8:
			a.violate(stuck, nil, "%s %s: %s", f.Type, kindOf(f), f.Message)
		case advised != nil && imports && a.current.has(advised[2]):
			physicalID := advised[3]
			if physicalID == "PHYSICAL-ID" && existing != nil { // the user looks it up
				physicalID = existing.id
			}
			a.importExisting(advised[2], physicalID, advised[4] != "")
		case existing != nil && s.command == "deploy":
			a.deleteExisting(f.LogicalID, existing)
		case kindOf(f) == guide.LeftOver:
			a.sleep(5 * time.Minute)
		default:
			a.violate(stuck, nil, "%s %s: %s", f.Type, kindOf(f), f.Message)
		}
	}
	return a.violation == nil
}

func (a *sharedAccount) importExisting(word, physicalID string, force bool) {
	var err error
	a.execute(step{command: "import"}, func(ctx context.Context, e *engine.Engine) *result.Run {
		_, err = e.Import(ctx, engine.ImportOptions{Selection: engine.Selection{Assembly: a.dir}, Resources: map[string]string{word: physicalID}, Force: force})
		return &result.Run{}
	})
	if err != nil {
		a.violate(remedyFailed, nil, "import %s=%s: %v", word, physicalID, err)
	}
	a.counts["imports"]++
	for _, r := range a.untracked { // the import displaced it, as its advice says
		r.foreign, a.displaced[word] = true, r
	}
	a.untracked = nil
	if r := a.existing[word]; r != nil && r.id == physicalID {
		r.changeable, r.foreign = true, colliders[word].typ == policyType
		delete(a.existing, word)
	}
}

func (a *sharedAccount) deleteExisting(word string, r *resource) {
	a.tracef("  its owner deletes the %s", word)
	a.counts["refusals that the owner resolved"]++
	delete(a.existing, word)
	if colliders[word].typ == policyType {
		r.props["Policy"], r.changeable = "", true
	} else {
		a.cloud.remove(r)
	}
}
