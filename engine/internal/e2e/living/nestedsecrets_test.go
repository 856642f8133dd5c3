package living_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// A family has a generated secret and a function that reads it, in different stacks.
type family struct {
	*consumer
	secretIsNested, childFails bool
}

// declare returns the parent's resources for a release with new code and a secret of the length.
func (f family) declare(length int) []string {
	f.editCode()
	role := resource("Role", "IAM::Role", trust)
	f.others = []string{role}
	f.generate(length)
	secret := f.others[1]
	f.others = nil
	nested := strings.Replace(enginetest.NestedStack("Child", "Child.json"), "/1", fmt.Sprint("/", f.pushes), 1)
	reader := f.it([]string{`"FunctionName": "reader"`, variables(`"KEY": "{{resolve:secretsmanager:generated}}"`)})
	after := func(resource, id string) string {
		return strings.Replace(resource, `"Type"`, `"DependsOn": ["`+id+`"], "Type"`, 1)
	}
	parent, child := []string{secret, after(nested, "Secret")}, []string{role, reader}
	if f.secretIsNested {
		parent, child = []string{role, nested, after(reader, "Child")}, []string{secret}
	}
	if f.childFails {
		child = enginetest.ThenQueue(child...)
	}
	f.Write("Child.json", `{"Resources": {`+strings.Join(child, ", ")+`}}`)
	return parent
}

func (f family) wantCurrentSecret() {
	f.T.Helper()
	f.wantInAWS(f.variablesOf(new("reader"))["KEY"], f.secret("generated"))
}

func TestSecretOfARelatedStackArrivesWithTheNextUpdate(t *testing.T) {
	t.Parallel()
	f := family{consumer: newConsumer(t)}
	f.Want(f.deploy(f.options, f.declare(20)...), result.Success)
	f.Want(f.deploy(f.options, f.declare(21)...), result.Success)
	if !strings.Contains(f.Output.String(), "keeps the previous value") {
		t.Errorf("want a warning\n%s", &f.Output)
	}
	f.Want(f.deploy(f.options, f.declare(21)...), result.Success)
	f.wantCurrentSecret()

	f.rotate("generated", secondValue)
	f.Want(f.deploy(f.options, f.declare(21)...), result.Success)
	f.wantCurrentSecret()
}

func TestRollbackLeavesAFunctionTheSecretOfARelatedStack(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ secretIsNested, childFails, later bool }{
		"the function is nested":     {},
		"the secret is nested":       {secretIsNested: true},
		"the function's stack fails": {childFails: true},
		"a later rollback":           {later: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := family{consumer: newConsumer(t), secretIsNested: tt.secretIsNested}
			f.Want(f.deploy(f.options, f.declare(20)...), result.Success)
			original := f.secret("generated")
			f.childFails = tt.childFails
			switch resources := f.declare(21); {
			case tt.childFails:
				f.failDeploy(resources...)
			case tt.later:
				f.Declare(enginetest.ThenQueue(resources...)...)
				f.FailDeploy()
				f.Want(f.Rollback(), result.Success)
			default:
				f.failDeploy(enginetest.ThenQueue(resources...)...)
			}
			f.wantInAWS(f.secret("generated"), original)
			f.wantCurrentSecret()
			f.wantPrivate(original)
		})
	}
}

func TestVariableThatAWSOmitsIsNotAnEmptyPreviousValue(t *testing.T) {
	t.Parallel()
	c := newConsumer(t)
	c.createSecret("partner", keyAnd("", "a"))
	c.rotate("partner", keyAnd(firstValue, "a"))
	c.release(variables(keyReference))
	c.setByHand("KEY", "")
	if warnings := c.push(variables(keyReference)); !strings.Contains(warnings, "could not check whether Environment.Variables.KEY") {
		t.Errorf("got the warnings %q", warnings)
	}
}
