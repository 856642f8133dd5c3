package cli

import (
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/advice"
)

// A refusedStore is a data store that a deploy gives up only with consent.
type refusedStore struct {
	stack  *result.Stack
	owner  string // the stack, or one nested in it
	change *plan.Change
}

// adviseForFixedCommit replaces the advice to edit the app or its mapping file. No edit reaches an earlier
// commit, and a merged entry would be rejected for a resource that the branch still declares.
func adviseForFixedCommit(run *result.Run) {
	var stores []refusedStore
	consent := "deploy"
	for _, st := range run.Stacks {
		for p := range plan.All(st.Plan) {
			for _, c := range p.AllChanges() {
				if c.Needs == plan.ConsentToDelete {
					store := refusedStore{st, p.Stack, c}
					stores = append(stores, store)
					consent += advice.Words("--force-stateful-recreation", store.entry(run))
				}
			}
		}
	}
	for _, store := range stores {
		store.advise(consent)
		run.PossibleMoves = slices.DeleteFunc(run.PossibleMoves, func(m plan.PossibleMove) bool { return m.From[0].TopStack() == store.stack.Name })
	}
}

// entry names the store in an input. It uses the stack's path if another stack of the run has the same name.
func (s refusedStore) entry(run *result.Run) string {
	name := s.owner
	hasNamesake := slices.ContainsFunc(run.Stacks, func(other *result.Stack) bool { return other != s.stack && other.Name == s.owner })
	if hasNamesake && strings.Contains(s.stack.DisplayName, "/") {
		name = s.stack.DisplayName
	}
	return name + ":" + state.Subject(s.change.LogicalID)
}

// advise rewrites the store's remedies. consent is the command that gives up all of the run's stores.
func (s refusedStore) advise(consent string) {
	at := plan.Location{Stack: s.owner, LogicalID: s.change.LogicalID}
	i := slices.IndexFunc(s.stack.Refusals, func(r result.Refusal) bool { return r.Location == at })
	if i < 0 { // only a plan has them
		i, s.stack.Refusals = len(s.stack.Refusals), append(s.stack.Refusals, result.Refusal{Location: at})
	}
	s.stack.Refusals[i].Outdated = true
	orphans := map[string]string{s.stack.Refusals[i].Remedy: s.stack.Refusals[i].Orphan} // by the remedy to replace
	for _, f := range s.stack.Failures {
		if f.Refused && f.PhysicalID == s.change.PhysicalID && strings.HasSuffix(f.LogicalID, at.LogicalID) {
			orphans[f.Remedy] = f.Orphan
		}
	}
	for _, remedy := range s.stack.Remedies() {
		orphan, isOwn := orphans[*remedy]
		if *remedy == "" || !isOwn {
			continue
		}
		*remedy = "to keep it, merge a revert that leaves it in the app, and deploy that instead; " +
			"to go on without its data, repeat this run as " + advice.Code(consent)
		if orphan != "" {
			*remedy += "; to leave it in AWS, run " + orphan
		}
	}
}
