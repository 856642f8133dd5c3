package sim

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/provider"
)

// A check identifies a kind of violation. It begins with the number of the violated invariant in
// docs/contributing/simulation.md.
type check string

const (
	untracked      check = "1/untracked"
	forgotten      check = "2/forgotten"
	duplicateEntry check = "3/duplicate-entry"
	extraResource  check = "3/extra-resource"
	foreignTouched check = "4/foreign-touched"
	createdTwice   check = "4/created-twice"
	deletedInUse   check = "5/deleted-in-use"
	noLock         check = "6/no-lock"
	noWriteAhead   check = "6/no-write-ahead"
	notIdempotent  check = "7/not-idempotent"
	deployStuck    check = "8/deploy-stuck"
	missing        check = "8/missing"
	wrongProperty  check = "8/wrong-property"
	destroyStuck   check = "8/destroy-stuck"
	leftBehind     check = "8/left-behind"
	dataLost       check = "9/data-lost"
	unlistedDelete check = "10/unlisted-delete"
	remedyFailed   check = "11/remedy-failed"
	itemsLost      check = "12/items-lost"
	wrongValue     check = "13/wrong-value"
	wrongOutput    check = "13/wrong-output"
	outputLost     check = "13/output-lost"
	requestChanged check = "14/request-changed"
	secretStored   check = "15/secret-stored"
	secretExposed  check = "15/secret-exposed"
	responseLeft   check = "15/response-left"
	objectLost     check = "16/object-lost"
	notRestored    check = "17/not-restored"
	stateUnnoticed check = "18/state-unnoticed"
	stateNotLost   check = "18/state-not-lost"
	internalError  check = "internal-error"
)

type violation struct {
	check     check
	resource  resource // the affected resource, or the zero value if there is none
	detail    string
	processes []*process // the commands that had started by then
	bucket    bucketView
}

func (v *violation) String() string { return fmt.Sprintf("%s: %s", v.check, v.detail) }

// violate records the first violation. Later ones tend to be its consequences.
func (w *world) violate(c check, r *resource, format string, args ...any) {
	if w.violation == nil {
		w.violation = &violation{c, *cmp.Or(r, &resource{}), fmt.Sprintf(format, args...), w.processes, maps.Clone(w.bucket)}
		w.tracef("  VIOLATION %s", w.violation)
	}
}

func (w *world) checkLock(p *process, c call) {
	if !slices.ContainsFunc([]string{stackName, otherStackName, renamedStackName}, func(stack string) bool { return w.bucket.get(stack, lockFile).Owner == p.owner }) {
		w.violate(noLock, nil, "%s was sent without the lock", c)
	}
	if r := w.cloud.first(func(r *resource) bool { return r.id == c.subject }); r != nil && !strings.HasPrefix(c.operation, "Create") && len(w.bucket.locations(r)) == 1 &&
		!(c.operation == "SetQueueAttributes" && w.adoptedByName(r)) {
		if stack, _, _ := strings.Cut(w.bucket.locations(r)[0], "."); w.bucket.get(stack, lockFile).Owner != p.owner {
			w.violate(noLock, r, "%s was sent without the lock of %s", c, stack)
		}
	}
}

// checkEffect runs after every create, update and delete in the cloud.
func (w *world) checkEffect(e effect, r *resource) {
	w.tracef("    %s %s", e, r.id)
	if e == created {
		r.creator, r.intendedAs = w.lastWriter, w.bucket.intendedAs(r)
	}
	w.checkServed(e, r)
	if w.team != nil {
		w.team.observe(e, r)
	}
	switch {
	case r.foreign && e != created && !r.changeable:
		w.violate(foreignTouched, r, "%s was %s", r.id, e)
	case r.foreign:
	case e == created:
		if !w.bucket.tracks(r) {
			w.violate(noWriteAhead, r, "%s was created, and nothing in the bucket leads to it", r.id)
		}
		tag := r.tags[provider.OwnerTagKey]
		if twin := w.cloud.first(func(o *resource) bool { return o != r && tag != "" && o.tags[provider.OwnerTagKey] == tag }); twin != nil {
			w.violate(createdTwice, r, "%s and %s come from one create", twin.id, r.id)
		}
		w.checkNotRestorable(r)
	case e == deleted:
		w.lastWriter.deleted = append(w.lastWriter.deleted, r)
		if slices.Contains(w.lastWriter.older, r) {
			w.checkListed(w.lastWriter, r)
		}
		if w.recreated(r) || w.lastWriter.warned("("+r.id+")", "deleted before stack") {
			// A replacement that deletes the old resource first, and its rollback, may delete a
			// resource that is still in use.
			return
		}
		if user := w.cloud.first(func(o *resource) bool { return o.uses(r) && w.bucket.current(o) != nil }); user != nil {
			w.violate(deletedInUse, user, "%s was deleted while %s refers to it", r.id, user.id)
		}
	}
}

// checkNotRestorable checks that r, which was just created, is not a rollback's copy of a custom resource
// that still exists, and whose delete no run has begun.
func (w *world) checkNotRestorable(r *resource) {
	if r.replaced == nil || r.replaced.replaced == nil {
		return
	}
	original, p := r.replaced.replaced, w.lastWriter
	deploying := p.command == "deploy" && p.app["Custom"] != "" && string(p.app["Custom"][0]) == r.props["Key"]
	deleting := slices.ContainsFunc(w.bucket.get(stackName, pendingFile).Leftovers, func(e entry) bool { return e.names(original) && e.Deleting })
	if !deploying && !deleting && original.props["Key"] == r.props["Key"] && slices.Contains(w.cloud.resources, original) {
		w.violate(notRestored, r, "a rollback created %s instead of returning to %s", r.id, original.id)
	}
}

// recreated reports whether --recreate has named a resource of r's type since the last successful
// deploy.
func (w *world) recreated(r *resource) bool {
	for _, p := range slices.Backward(w.processes) {
		if p.deployed(stackName) {
			break
		}
		for _, id := range p.recreate {
			if typ, _ := (app{id: "a0"}).declaration(id); typ == r.typ {
				return true
			}
		}
	}
	return false
}

// adoptedByName reports whether a [history] is running and r is a queue with an explicit QueueName.
// Such a queue survives a move that is not in the mapping file: its new logical ID adopts and
// updates it by name, so it is in state twice until the old logical ID is removed.
func (w *world) adoptedByName(r *resource) bool {
	return w.team != nil && strings.HasPrefix(r.props["QueueName"], "Queue-")
}

// checkBucket runs after every write to the state bucket. It rejects duplicate state entries, and
// collects the AWS resources that no file in the bucket tracks any more. checkCommand judges those
// resources later, because only the command's output shows whether they were left behind on
// purpose.
func (w *world) checkBucket() {
	for _, r := range w.cloud.resources {
		if ids := w.bucket.current(r); len(ids) > 1 && !w.adoptedByName(r) && w.bucket.deletable(r) {
			w.violate(duplicateEntry, r, "%s is in state as %q", r.id, ids)
		}
		if !r.foreign && !r.retained && !slices.Contains(w.untracked, r) && !w.bucket.tracks(r) {
			w.untracked = append(w.untracked, r)
			w.tracef("    nothing leads to %s", r.id)
		}
	}
}

// checkCommand checks the invariants that must hold when a command has ended.
func (w *world) checkCommand(p *process) {
	if p.result != nil && p.result.Reason == result.ReasonInternal && p.faultedCall == nil {
		w.violate(internalError, nil, "%s failed with an unclassified error", p.command)
	}
	for _, r := range w.untracked {
		switch {
		case w.team != nil && w.team.contents[r] != nil && slices.ContainsFunc(w.processes, func(p *process) bool {
			return p.reported(r) || p.warned(r.id+"; its DeletionPolicy is Retain") || w.team.contents[r].retainable && slices.Contains(p.retained, r.id)
		}):
			r.retained = true
		case w.bucket.tracks(r) || !slices.Contains(w.cloud.resources, r):
			w.violate(untracked, r, "a kill could have leaked %s", r.id)
		case p.reported(r) && w.leaves != nil && w.leaves(r):
			w.tracef("  the user leaves %s", r.id)
		case p.reported(r):
			w.tracef("  the user deletes %s", r.id)
			w.cloud.remove(r)
		default:
			w.violate(forgotten, r, "%s left the bucket without being deleted or reported", r.id)
		}
	}
	w.untracked = nil
}

// warned reports whether the process printed a warning that contains all of the given strings.
func (p *process) warned(parts ...string) bool {
	return slices.ContainsFunc(p.warnings, func(text string) bool {
		return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
	})
}

var deleteAdvice = regexp.MustCompile(`delete (it|them)\b`)

// reported reports whether the process named the resource and told the user to delete it.
func (p *process) reported(r *resource) bool {
	return slices.ContainsFunc(p.warnings, func(text string) bool { return strings.Contains(text, r.id) && deleteAdvice.MatchString(text) }) ||
		slices.ContainsFunc(p.stack().Unaddressed, func(u result.Unaddressed) bool { return u.PhysicalID == r.id })
}

// checkDeployed compares the cloud with the app.
func (w *world) checkDeployed(a app) {
	ids := w.bucket.physicalIDs()
	var declared []*resource
	for _, id := range logicalIDs {
		if a[id] == "" || id == "Policy" {
			continue
		}
		typ, props := a.declaration(id)
		r := w.cloud.find(typ, ids[id])
		if r == nil {
			w.violate(missing, nil, "%s is in state as %q, which does not exist", id, ids[id])
			return
		}
		if r.foreign {
			w.violate(foreignTouched, r, "%s was adopted", r.id)
		}
		declared = append(declared, r)
		want := props.resolved(ids)
		for _, name := range slices.Sorted(maps.Keys(want)) {
			if r.props[name] != want[name] {
				w.violate(wrongProperty, r, "%s.%s is %q, want %q", id, name, r.props[name], want[name])
			}
		}
	}
	if queue := w.cloud.find(queueType, ids["Queue"]); queue != nil {
		var want properties
		if a["Policy"] != "" {
			_, want = a.declaration("Policy")
		} else if w.processes[len(w.processes)-1].warned("started creating Policy", "delete the resource manually") {
			w.tracef("  the user deletes the policy")
			delete(queue.props, "Policy")
		}
		if got := queue.props["Policy"]; got != want["PolicyDocument"] {
			w.violate(wrongProperty, queue, "the policy is %q, want %q", got, want["PolicyDocument"])
		}
	}
	if r := w.cloud.first(func(r *resource) bool { return !r.foreign && !slices.Contains(declared, r) }); r != nil {
		w.violate(extraResource, r, "%s exists after a successful deploy of an app without it", r.id)
	}
}

func (w *world) checkDestroyed() {
	if r := w.cloud.first(func(r *resource) bool { return !r.foreign }); r != nil {
		w.violate(leftBehind, r, "%s exists after a successful destroy", r.id)
	}
	if ids := w.bucket.physicalIDs(); len(ids) > 0 {
		w.violate(leftBehind, nil, "the state still has %v", ids)
	}
}
