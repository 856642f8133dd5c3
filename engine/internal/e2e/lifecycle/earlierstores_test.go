package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A placement says which stacks have the table Orders and the parameter that a release points at it. Its
// function declares the app with the table or without, and returns the resources of the top-level stack.
type placement func(s servingStack, hasTable, pointed bool) []string

// nest declares a nested stack with the parameter It, and the output Name if it has the table.
func (s servingStack) nest(id, it string, resources ...string) string {
	body, outputs := strings.Join(append(resources, enginetest.NoResource), ","), ""
	if strings.Contains(body, ordersTable) {
		outputs = `"Name": {"Value": {"Ref": "Orders"}}`
	}
	s.Write(id+".json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+body+`}, "Outputs": {`+outputs+`}}`)
	return fmt.Sprintf(`%q: {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "%s.json"},
		"Properties": {"TemplateURL": "https://example.com/%d", "Parameters": {"It": %s}}}`, id, id, len(body), it)
}

func ifSet(condition bool, resources ...string) []string {
	if condition {
		return resources
	}
	return nil
}

func oldUnless(pointed bool, table string) string {
	if pointed {
		return table
	}
	return `"old"`
}

const (
	tableHere    = `{"Ref": "Orders"}`
	tableOfChild = `{"Fn::GetAtt": ["Child", "Outputs.Name"]}`
)

var placements = map[string]placement{
	"one stack": func(_ servingStack, hasTable, pointed bool) []string {
		return append(ifSet(hasTable, ordersTable), enginetest.UserOf(oldUnless(pointed, tableHere)))
	},
	"a table in a new nested stack": func(s servingStack, hasTable, pointed bool) []string {
		return append(ifSet(hasTable, s.nest("Child", `"-"`, ordersTable)), enginetest.UserOf(oldUnless(pointed, tableOfChild)))
	},
	"a table in an existing nested stack": func(s servingStack, hasTable, pointed bool) []string {
		return []string{s.nest("Child", `"-"`, ifSet(hasTable, ordersTable)...), enginetest.UserOf(oldUnless(pointed, tableOfChild))}
	},
	"a user in a nested stack": func(s servingStack, hasTable, pointed bool) []string {
		return append(ifSet(hasTable, ordersTable), s.nest("Child", oldUnless(pointed, tableHere), pointedAt("It")))
	},
	"both in a nested stack": func(s servingStack, hasTable, pointed bool) []string {
		return []string{s.nest("Child", `"-"`, append(ifSet(hasTable, ordersTable), enginetest.UserOf(oldUnless(pointed, tableHere)))...)}
	},
	"two nested stacks": func(s servingStack, hasTable, pointed bool) []string {
		return []string{s.nest("Child", `"-"`, ifSet(hasTable, ordersTable)...), s.nest("Sibling", oldUnless(pointed, tableOfChild), pointedAt("It"))}
	},
}

// leaveTable deploys an app, and then leaves a run unfinished that has only added the table.
func leaveTable(t *testing.T, app placement) servingStack {
	s := startServing(t)
	s.deploy(result.Success, append(app(s, false, false), `"Other": {"Type": "AWS::SNS::Topic"}`)...) // so that it has a change
	s.declareFailing(app(s, true, false)...)
	s.Want(s.Process().Deploy(), result.Failed)
	return s
}

func TestRollbackKeepsAStoreThatALaterRunServed(t *testing.T) {
	tests := map[string]func(*testing.T){}
	for name, app := range placements {
		tests[name+", after an automatic rollback"] = func(t *testing.T) {
			s := leaveTable(t, app)
			st := s.failRelease(s.placeOrder, app(s, true, true)...)
			s.wantOneWarning(st, "only this run was rolled back")
			s.Want(s.Rollback(), result.Success)
			s.wantNoRequest("DeleteTable")
			s.deploy(result.Success, app(s, true, true)...)
			s.WantOnce("CreateTable")
		}
		tests[name+", after a rollback command that undid only the later run"] = func(t *testing.T) {
			s := leaveTable(t, app)
			s.declareFailing(app(s, true, true)...)
			s.Want(s.Process().Deploy(), result.Failed)
			s.placeOrder()
			s.CancelAt("Scan", (*enginetest.Process).Rollback)
			s.Want(s.Rollback(), result.Success)
			s.wantNoRequest("DeleteTable")
		}
	}
	tests["after an incomplete rollback, which forgets the update of a nested stack"] = func(t *testing.T) {
		app := placements["a user in a nested stack"]
		s := leaveTable(t, app)
		s.AddFault(sandbox.Fault{Action: "DeleteTopic", Count: 1, Status: 400, Code: "InvalidParameter"})
		s.declareFailing(append(app(s, true, true), `"Worker": {"Type": "AWS::SNS::Topic"}`)...)
		s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
		s.placeOrder()
		s.Want(s.Rollback(), result.Success)
		s.wantNoRequest("DeleteTable")
	}
	runInParallel(t, tests)
}

func TestRollbackDeletesAnEarlierRunsStoreThatNobodyUsed(t *testing.T) {
	tests := map[string]func(*testing.T){}
	for _, name := range []string{"one stack", "a table in a new nested stack"} {
		app := placements[name]
		tests[name+", empty"] = func(t *testing.T) {
			s := leaveTable(t, app)
			s.failRelease(nil, app(s, true, true)...)
			s.Want(s.Rollback(), result.Success)
			s.WantOnce("DeleteTable")
		}
		tests[name+", seeded"] = func(t *testing.T) {
			s := leaveTable(t, app)
			s.placeOrder()
			resources := app(s, true, false)
			resources[len(resources)-1] = enginetest.UserOf(`"new"`)
			s.failRelease(nil, resources...)
			s.Want(s.Rollback(), result.Success)
			s.WantOnce("DeleteTable")
		}
	}
	runInParallel(t, tests)
}

// The nested stack rolls back first, and its update then leaves the journal.
func TestRollbackKeepsAStoreThatAFailedNestedStackServed(t *testing.T) {
	const (
		bad    = `"Bad": {"Type": "AWS::SSM::Parameter", "DependsOn": "User", "Properties": {"Type": "String", "Value": "BOOM"}}`
		worker = `"Worker": {"Type": "AWS::SNS::Topic"}`
	)
	tests := map[string]func(*testing.T){}
	for name, stop := range map[string]func(servingStack){
		"a complete rollback": func(s servingStack) { s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed) },
		"an incomplete rollback": func(s servingStack) {
			s.AddFault(sandbox.Fault{Action: "DeleteTopic", Count: 1, Status: 400, Code: "InvalidParameter"})
			s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
		},
		"a cancelled rollback": func(s servingStack) {
			s.CancelAt("DeleteTopic", func(p *enginetest.Process) *result.Stack { return p.DeployWith(engine.DeployOptions{}) })
		},
	} {
		release := func(s servingStack) {
			child := s.nest("Child", tableHere, pointedAt("It"), bad)
			s.declare(ordersTable, worker, strings.Replace(child, `"Type"`, `"DependsOn": "Worker", "Type"`, 1))
			s.OnEvent = func(ev engine.Event) {
				if ev.Kind == engine.RollbackStarted {
					s.placeOrder()
				}
			}
			stop(s)
			s.OnEvent = nil
			s.Process().TryRollback()
			s.wantNoRequest("DeleteTable")
		}
		tests["an earlier run's, after "+name] = func(t *testing.T) { release(leaveTable(t, placements["a user in a nested stack"])) }
		tests["the same run's, after "+name] = func(t *testing.T) {
			s := startServing(t)
			s.deploy(result.Success, placements["a user in a nested stack"](s, false, false)...)
			release(s)
		}
	}
	runInParallel(t, tests)
}
