package sim

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/guide"
)

// A pipeline runs the commands of a [series] in one account.
type pipeline struct {
	*world
	secrecy
	uploads      uploads
	withConsumer bool // the app has stack Data
	release      release
	synthesis    *synthesis
	delivered    []string   // the outputs that stack Data has read, and has declared in every release since
	changes      [][]string // the changes that reached AWS, for each action
}

// play runs the series. If it has a secret, it then runs it in a second account whose handler
// returns the secret under an ordinary name, up to the first fault that may strike another call there.
func (s series) play(w *world) {
	p := s.playWith(w, secretField, s.actions)
	comparable := s.actions
	if i := slices.IndexFunc(s.actions, func(a action) bool { return a.fault.kind != "" && !a.fault.targetsChange() }); i >= 0 {
		comparable = s.actions[:i]
	}
	if w.violation != nil || !slices.ContainsFunc(comparable, func(a action) bool { return releaseOf(a).has("client") }) {
		return
	}
	other := newWorld(w.dir)
	other.t, other.cloud, other.skipDiffs = w.t, newCloud(other.checkEffect), true
	other.mu.Lock()
	defer other.mu.Unlock()
	ordinary := s.playWith(other, ordinaryField, comparable)
	other.sleep(time.Hour)
	if w.violation = other.violation; w.violation == nil {
		p.compareChanges(ordinary)
	}
	if w.violation != nil {
		w.trace = slices.Concat(w.trace, []string{"", "# With the field named " + ordinaryField}, other.trace)
	}
}

func (s series) playWith(w *world, field string, actions []action) *pipeline {
	p := &pipeline{world: w, secrecy: secrecy{needed: map[string]bool{}, released: map[string]bool{}, undeletable: map[string]bool{}}}
	p.withConsumer = slices.ContainsFunc(s.actions, func(a action) bool {
		return releaseOf(a).has("secret-weak", "secret-import", "id-weak", "id-import")
	})
	p.uploads.expendable = map[string]bool{}
	w.timing, w.pipeline = s.timing, p
	w.cloud.handlers = handlers{field: field, removed: p.checkRemoved}
	w.cloud.s3.AddBucket(uploadsBucket, region, "")
	for _, a := range actions {
		if w.violation != nil {
			break
		}
		w.tracef("# %s", a)
		p.changes = append(p.changes, nil)
		switch a.command {
		case "silent":
			w.cloud.handlers.silent = true
		case "deploy":
			p.deploy(a)
		case "lose-state":
			w.loseState()
		default:
			p.runCommand(a.step)
		}
	}
	return p
}

// deploy deploys a release. Unless it has a fault or a broken resource, it must succeed.
func (p *pipeline) deploy(a action) {
	p.release = releaseOf(a)
	p.synthesis = p.release.synthesize(&p.cloud.handlers, p.withConsumer)
	if err := p.synthesis.write(p.dir, a.option("broken")); err != nil {
		p.t.Fatal(err)
	}
	if p.release.needsPlaintext() {
		p.needed[p.release.generation()] = true
		p.needUncollected()
	}
	p.delivered = slices.DeleteFunc(p.delivered, func(name string) bool { return !slices.Contains(p.synthesis.read, name) })
	p.uploads.live, p.uploads.consents = append(p.uploads.live, p.release), !p.release.hasDeployment()
	for attempt := 1; p.violation == nil; attempt++ {
		run := p.runCommand(a.step)
		p.checkRelease(run)
		if !p.uploads.consents && strings.Contains(run.failure().Message, "did not upload") {
			p.consent()
			continue
		}
		mayFail := a.fault.kind != "" || p.release.has("broken")
		if mayFail || run.result.Outcome.ExitCode() == 0 {
			return
		}
		// CloudFormation too fails a deploy that changes an export in use, or reads a missing attribute.
		f, lacksID := run.failure(), p.cloud.handlers.droppedID && strings.Contains(run.printed(), outputNames["id"])
		switch {
		case kindOf(f) == guide.ExportInUse, lacksID && attempt > 1:
			return
		case lacksID: // the user tries again
		case kindOf(f) == guide.LeftOver && attempt < 3:
			p.sleep(5 * time.Minute)
		case attempt == 1 && p.isLostCreate(f):
			p.discardPending(f)
		default:
			p.violate(deployStuck, nil, "%s %s: %s", f.Type, kindOf(f), f.Message)
		}
	}
}

// isLostCreate reports whether a deploy stopped at a create that never reached AWS, and that it does not resend
// because the app no longer has the resource.
func (p *pipeline) isLostCreate(f result.Failure) bool {
	unwanted := kindOf(f) == guide.OperationUnresolved && strings.Contains(f.Message, "no longer needed")
	unrecorded := p.cloud.first(func(r *resource) bool { return r.typ == f.Type && p.bucket.current(r) == nil })
	return unwanted && unrecorded == nil
}

var advisedCreateDiscard = regexp.MustCompile(`discard the pending operation: .cdkd-action state orphan '?([\w~]+)'? .*--pending (\w+)`)

// discardPending runs the command that a failure advises for its pending operation.
func (p *pipeline) discardPending(f result.Failure) {
	advised := advisedCreateDiscard.FindStringSubmatch(f.Remedy)
	if advised == nil {
		p.violate(remedyFailed, nil, "no command discards the operation: %s", f.Remedy)
		return
	}
	var err error
	p.execute(step{command: "orphan"}, func(ctx context.Context, e *engine.Engine) *result.Run {
		_, err = e.StateOrphan(ctx, engine.OrphanOptions{Stacks: advised[1:2], Region: region, Pending: advised[2:]})
		return &result.Run{}
	})
	if err != nil {
		p.violate(remedyFailed, nil, "state orphan --pending %s: %v", advised[2], err)
	}
}

func (p *pipeline) runCommand(s step) (run *process) {
	// A fault at a change must strike the same call, with the same progress saved, in both plays of
	// the series. So such a command changes one resource at a time, and more slowly than it saves.
	concurrency := 0
	if p.changeDelay = 0; s.fault.targetsChange() {
		concurrency, p.changeDelay = 1, time.Second
	}
	before := p.bucket.get(stackName, stateFile).Resources
	selection := engine.Selection{Assembly: p.dir}
	selection.All = true
	if s.command == "deploy" {
		var replacements engine.Replacements
		if p.uploads.consents {
			replacements.LoseData = []string{"true"}
		}
		run = p.diffAndDeploy(s, engine.DeployOptions{Selection: selection, NoRollback: s.noRollback, Concurrency: concurrency, StackConcurrency: 1,
			ResourceTimeout: resourceTimeout, Replacements: replacements})
	} else {
		run = p.conclude(p.execute(s, func(ctx context.Context, e *engine.Engine) (run *result.Run) {
			// The returned errors are ignored because the result.Run reports them too.
			if s.command == "rollback" {
				run, _ = e.Rollback(ctx, engine.RollbackOptions{Stack: stackName, Region: region, ResourceTimeout: resourceTimeout})
			} else {
				run, _ = e.Destroy(ctx, engine.DestroyOptions{Selection: selection, StackConcurrency: 1, ResourceTimeout: resourceTimeout})
			}
			return run
		}))
	}
	p.checkSecrets(run, before)
	if run.deployed(stackName) {
		p.uploads.live = []release{p.release}
	}
	if s.command == "destroy" {
		p.delivered, p.uploads.live = nil, nil
		if run.result.Outcome.ExitCode() == 0 {
			p.checkResponses()
			p.checkDestroyed()
		}
	}
	p.upload()
	return run
}

// observe runs after a call has reached AWS.
func (p *pipeline) observe(run *process, c call) {
	switch c.class {
	case change:
		last := len(p.changes) - 1
		p.changes[last] = append(p.changes[last], describeChange(c))
	case write:
		p.checkStored(run, c.subject)
	}
}

// stackNamed returns a stack's result, which is empty if the process was killed.
func (p *process) stackNamed(name string) *result.Stack {
	if p.result != nil {
		for _, s := range p.result.Stacks {
			if s.Name == name {
				return s
			}
		}
	}
	return &result.Stack{}
}

// checkRelease compares AWS with the release, as far as a deploy reports success.
func (p *pipeline) checkRelease(run *process) {
	var declared []*resource
	if run.deployed(stackName) {
		for _, d := range p.synthesis.resources {
			if top, _, _ := strings.Cut(d.stack, "~"); run.deployed(top) && d.typ != deploymentType {
				declared = append(declared, p.checkDeclared(d))
			}
		}
		p.checkFiles()
		p.checkOutputs(run)
	}
	for _, name := range p.delivered {
		if p.bucket.get(stackName, stateFile).Outputs[name] == nil {
			p.violate(outputLost, nil, "output %s is gone, although stack %s reads it", name, otherStackName)
		}
	}
	if run.deployed(otherStackName) {
		p.delivered = slices.Clone(p.synthesis.read)
	}
	if run.result == nil || run.result.Outcome.ExitCode() != 0 {
		return
	}
	p.counts["releases checked"]++
	if r := p.cloud.first(func(r *resource) bool { return !slices.Contains(declared, r) }); r != nil {
		p.violate(extraResource, r, "%s exists after a successful deploy of an app without it", r.id)
	}
}

func (p *pipeline) checkDeclared(d declaration) *resource {
	r := p.cloud.find(d.typ, p.bucket.get(d.stack, stateFile).Resources[d.logicalID].PhysicalID)
	if r == nil {
		p.violate(wrongValue, nil, "%s does not exist", d.logicalID)
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.props)) {
		if want := d.props[name].text; r.props[name] != want {
			p.violate(wrongValue, r, "%s.%s is %q, want %q", d.logicalID, name, r.props[name], want)
		}
	}
	return r
}

// checkOutputs lets a deploy omit an output whose attribute a silent handler may have dropped.
func (p *pipeline) checkOutputs(run *process) {
	for _, name := range slices.Sorted(maps.Keys(p.synthesis.outputs)) {
		got, want := run.stackNamed(stackName).Outputs.String(name), p.synthesis.outputs[name].text
		skipped := got == "" && p.cloud.handlers.droppedID && strings.HasPrefix(name, outputNames["id"])
		if got != want && !skipped {
			p.violate(wrongOutput, nil, "output %s is %q, want %q", name, got, want)
		}
	}
}
