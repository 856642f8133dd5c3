package acceptance

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
)

func TestEveryPlaceholderOfTheCDKIsRecognizedInAnotherStage(t *testing.T) {
	c := startProject(t, "placeholders.js")
	execute(t, c.Dir, append(c.Env, "CDK_VALIDATION=false"), "node", "placeholders.js")
	a, err := assembly.Read(filepath.Join(c.Dir, "placeholders.out"))
	check(t, err)
	for _, s := range a.Stacks {
		missing := a.MissingFor([]*assembly.Stack{s})
		if accepted := strings.HasPrefix(s.Name, "Accepted"); accepted != (missing == nil) {
			t.Errorf("stack %s has %d missing lookups", s.Name, len(missing))
		}
	}
	c.Run(1, "deploy", "Refused0/*", "--app", "placeholders.out")
}
