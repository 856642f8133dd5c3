package app

import (
	"fmt"

	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/run"
)

// Deploying marks the selection of a command that plans, deploys or records templates. It rejects a
// template with the dummy value of another Stage's lookup. Other commands accept one, so that such a
// stack can still be destroyed.
func Deploying(s Selection) Selection {
	s.deploying = true
	return s
}

func checkLookups(env *run.Env, a *assembly.Assembly, selected []*assembly.Stack, deploying bool) error {
	missingFor := a.MissingInStages
	if deploying {
		missingFor = a.MissingFor
	}
	if missing := missingFor(selected); missing != nil {
		return &assembly.MissingError{Dir: a.Dir, Missing: missing}
	}
	if n := len(a.Missing); deploying && n > 0 {
		listed := a.Missing[0].Key
		if n > 1 {
			listed += fmt.Sprintf(" and %d more", n-1)
		}
		env.WarnConfig("the app lacks the results of %s outside the selected Stages: %s; "+
			"if the selected stacks depend on %s, synthesize the app with AWS credentials and commit cdk.context.json",
			amount.Of(n, "lookup"), listed, amount.Form(n, "it", "them"))
	}
	return nil
}
