package sim

import (
	"context"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
)

// TestRandomRerunsLoseNoData plays histories in which a release adds a store, two of its runs do not finish,
// and the team does what they advise.
func TestRandomRerunsLoseNoData(t *testing.T) {
	explore(t, *historyCount/4, func(seed int) scenario { return advisedHistory{generateReruns(seed)} })
}

// An advisedHistory is a history after which the team runs the rollback that its last command advises, if any, and deploys again.
type advisedHistory struct{ history }

func (a advisedHistory) play(w *world) {
	a.history.play(w)
	if w.violation != nil || w.processes == nil {
		return
	}
	w.team.followRollbackAdvice(w.processes[len(w.processes)-1])
	if w.violation == nil {
		w.team.followRemedies(w.team.deploy(action{step: step{command: "deploy"}}), true)
	}
}

func (a advisedHistory) simpler() (candidates []scenario) {
	for _, s := range a.history.simpler() {
		candidates = append(candidates, advisedHistory{s.(history)})
	}
	return candidates
}

func generateReruns(seed int) history {
	r := rand.New(rand.NewPCG(uint64(seed), 2))
	h := history{timing: r.IntN(100)}
	do := func(s step, arguments ...string) { h.actions = append(h.actions, action{s, arguments}) }
	id, stack := oneOf(r, storeIDs...), oneOf(r, stackName, nestedStackName)
	broken := "broken=" + oneOf(r, stackName, stack)
	cancelled := func(command string) step {
		if r.IntN(2) == 0 {
			return step{command: command, fault: fault{cancel, string(change), r.IntN(3)}}
		}
		return step{command: command, fault: fault{cancel, string(write), r.IntN(12)}}
	}
	kept, read := step{command: "deploy", noRollback: true}, step{command: "read"}

	if r.IntN(3) == 0 { // so that the nested stack exists
		other := storeIDs[1-slices.Index(storeIDs, id)]
		do(step{command: "add"}, other, stack+"."+other)
	}
	do(step{command: "deploy"})
	do(step{command: "add"}, id, stack+"."+id)
	do(step{command: "set"}, id, oneOf(r, "a0", "b0"))
	if r.IntN(2) == 0 {
		do(read, id)
	}
	do(oneOf(r, kept, cancelled("deploy")), broken)
	do(read, id)
	if r.IntN(3) > 0 {
		do(step{command: "deploy"}, broken)
	} else {
		do(oneOf(r, kept, cancelled("deploy")), broken)
		do(cancelled("rollback"), stackName)
		do(step{command: "rollback"}, stackName)
	}
	return h
}

var advisedRollback = regexp.MustCompile("run `cdkd-action rollback (\\w+)")

func (m *team) followRollbackAdvice(p *process) {
	command := advisedRollback.FindStringSubmatch(strings.Join(p.warnings, "\n"))
	if command == nil {
		return
	}
	m.counts["advised rollbacks"]++
	m.tracef("# rollback %s, as advised", command[1])
	m.writeItems(m.conclude(m.execute(step{command: "rollback"}, func(ctx context.Context, e *engine.Engine) *result.Run {
		run, _ := e.Rollback(ctx, engine.RollbackOptions{Stack: command[1], Region: region, ResourceTimeout: resourceTimeout})
		return run
	})))
}
