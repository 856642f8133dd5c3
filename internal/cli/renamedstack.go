package cli

import (
	"context"
	"os"
	"strings"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/environments"
	"github.com/org/cdkd-action/internal/scaffold"
)

// ownsFormer reports whether a stack that has left the app can only be of this app and of one environment.
func (s *step) ownsFormer(ctx context.Context, environment string, former engine.StackStatus) bool {
	guard := s.guard()
	if guard.TargetsParts() {
		environment = guard.PartOf(former.Declared.DisplayName)
	}
	inFile, _ := readEnvironments(s.path(environments.File)) // chooseEnvironments has reported the error
	variables := map[string]string{}
	for _, entry := range os.Environ() {
		name, text, _ := strings.Cut(entry, "=")
		variables[name] = text
	}
	if guard.IsOtherCopy(environment, former.Stack, inFile, variables) {
		return false
	}
	if !guard.InWorkflow {
		guard.Caller.Repository, guard.Directory = scaffold.Locate(ctx, guard.Directory)
	}
	return guard.OwnsFormer(environment, former)
}

// provesRename reports whether the record of the stack that st seems renamed from shows that it is the same.
func (c moveChooser) provesRename(ctx context.Context, st *result.Stack) bool {
	evidence := st.PossibleRename.Evidence
	if evidence == nil {
		return false
	}
	former := state.Ref{Stack: st.PossibleRename.From, Region: st.Region}
	return c.ownsFormer(ctx, st.Environment, engine.StackStatus{Ref: former, Account: evidence.Account, Deployments: evidence.Deployments})
}
