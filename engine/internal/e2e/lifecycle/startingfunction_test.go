package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/smithy-go"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/provider"
)

const (
	inSubnet = `, "VpcConfig": {"SubnetIds": ["subnet-1"], "SecurityGroupIds": ["sg-1"]}`
	// renamedARN is the ARN of the function that renamedFunction declares.
	renamedARN = `{"Fn::GetAtt": ["<Old|New>", "Arn"]}`
	// onePoll is longer than the pause between two reads of a function's state.
	onePoll = 10 * time.Second
)

var renamedFunction = functionNamed("<Old|New>", "<old|new>", "<0|1>", inSubnet)

func integrationWith(arn string, dependsOn ...string) string {
	return resource("Integration", "AWS::ApiGatewayV2::Integration",
		`"ApiId": {"Ref": "Api"}, "IntegrationType": "AWS_PROXY", "PayloadFormatVersion": "2.0", "IntegrationUri": `+arn, dependsOn...)
}

func servedByRenamedFunction() []string {
	return []string{lambdaRole, renamedFunction, routedAPI, integrationWith(renamedARN)}
}

// serve deploys version 0, and lets its functions start.
func (a *timedAccount) serve(resources ...string) {
	a.t.Helper()
	a.release(result.Success, 0, resources...)
	time.Sleep(functionStartup)
}

// cancelDuringStartup cancels a deploy of version 1 while its functions are Pending.
func (a *timedAccount) cancelDuringStartup(resources ...string) {
	a.t.Helper()
	defer time.AfterFunc(90*time.Second, func() { a.interrupt() }).Stop() // the command starts after a minute
	a.release(result.Cancelled, 1, resources...)
}

func (a *timedAccount) savedRow(logicalID string) *state.Resource {
	object, _ := a.S3.Object(enginetest.Bucket, enginetest.ShopKey+"state.json")
	return enginetest.Must(state.ParseRecord("state.json", object.Body)).Row(logicalID)
}

func TestTrafficMovesToANewFunctionOnlyOnceItIsActive(t *testing.T) {
	withTimed(t, func(a *timedAccount) {
		app := append(servedByRenamedFunction(),
			resource("Permission", "AWS::Lambda::Permission", `"Action": "lambda:InvokeFunction", "Principal": "apigateway.amazonaws.com", "FunctionName": `+renamedARN),
			resource("Invoke", "AWS::IAM::Policy", `"Roles": [{"Ref": "Role"}], `+strings.Replace(allowing(`"lambda:InvokeFunction"`), `"*"`, renamedARN, 1)))
		a.serve(app...)
		a.wantSent(0, onePoll, "CreateIntegration", "AddPermission")

		a.release(result.Success, 1, app...)
		a.wantSent(0, onePoll, "AddPermission", "PutRolePolicy")
		a.wantSent(functionStartup, functionStartup+onePoll, "UpdateIntegration", "DeleteFunction")
		a.wantText(a.log(time.Second), "Integration waiting for function new to be active, because it cannot be invoked until then")
	})
}

func TestCleanupWaitsForNewFunctionsOnlyIfItDeletesAFunction(t *testing.T) {
	t.Parallel()
	old, successor := functionNamed("Old", "old", "0", inSubnet), functionNamed("New", "new", "1", inSubnet)
	nested := enginetest.NestedStack("Child", "child.json")
	for name, tt := range map[string]struct {
		app, child []string
		deletes    string
		waits      bool
	}{
		"a renamed function":              {app: []string{renamedFunction}, deletes: "DeleteFunction", waits: true},
		"a replaced function":             {app: []string{functionNamed("Fn", "<old|new>", "0", inSubnet)}, deletes: "DeleteFunction", waits: true},
		"a function of a nested stack":    {app: []string{nested}, child: []string{renamedFunction}, deletes: "DeleteFunction", waits: true},
		"a move into a nested stack":      {app: []string{nested, removed(old)}, child: []string{added(successor)}, deletes: "DeleteFunction", waits: true},
		"a move out of a nested stack":    {app: []string{nested, added(functionNamed("New", "new", "1", inSubnet, "Child"))}, child: []string{removed(old)}, deletes: "DeleteFunction", waits: true},
		"a removed nested stack":          {app: []string{removed(nested), added(successor)}, child: []string{old}, deletes: "DeleteFunction", waits: true},
		"another type":                    {app: []string{removed(routedAPI), added(successor)}, deletes: "DeleteApi"},
		"a successor that starts at once": {app: []string{removed(old), added(functionNamed("New", "new", "1", ""))}, deletes: "DeleteFunction"},
	} {
		t.Run(name, func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				app, child := append(tt.app, lambdaRole), append(tt.child, lambdaRole)
				a.nest(0, "", child...)
				a.serve(app...)
				a.nest(1, "", child...)
				a.release(result.Success, 1, app...)
				if !tt.waits {
					a.wantSent(0, onePoll, tt.deletes)
					return
				}
				a.wantSent(functionStartup, functionStartup+onePoll, tt.deletes)
				a.wantText(a.log(time.Second), "waiting for function new to be active, because it may replace a function that the deploy deletes")
			})
		})
	}
}

func TestWaitNoneDoesNotWaitForANewFunction(t *testing.T) {
	withTimed(t, func(a *timedAccount) {
		a.serve(servedByRenamedFunction()...)
		a.options.Wait = provider.WaitNone
		a.release(result.Success, 1, servedByRenamedFunction()...)
		a.wantSent(0, onePoll, "UpdateIntegration", "DeleteFunction")
	})
}

func TestFunctionThatFailsToStartGetsNoTraffic(t *testing.T) {
	t.Parallel()
	for name, app := range map[string][]string{"an update": servedByRenamedFunction(), "the cleanup": {lambdaRole, renamedFunction}} {
		for _, rollback := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, rollback %t", name, rollback), func(t *testing.T) {
				withTimed(t, func(a *timedAccount) {
					a.serve(app...)
					a.fails["new"], a.options.NoRollback = true, !rollback
					st := a.release(result.Failed, 1, app...)
					a.wantText(fmt.Sprint(st.Failures), "function new", "no free addresses")
					a.wantUnsent("UpdateIntegration")
					_, kept := a.created["new"]
					if _, serves := a.created["old"]; !serves || kept == rollback {
						t.Fatalf("got the functions %v", a.created)
					}

					// The next attempt starts.
					time.AfterFunc(2*time.Minute, func() {
						a.mu.Lock()
						defer a.mu.Unlock()
						clear(a.fails)
					})
					a.release(result.Success, 1, app...)
					a.wantSent(0, onePoll, "CreateFunction")
					if a.elapsed() < functionStartup {
						t.Errorf("the second deploy ended after %s", a.elapsed())
					}
				})
			})
		}
	}
}

func TestDeployAfterACancelWaitsForTheFunctionAgain(t *testing.T) {
	t.Parallel()
	for name, app := range map[string][]string{"an update": servedByRenamedFunction(), "the cleanup": {lambdaRole, renamedFunction}} {
		t.Run(name, func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				// A function that failed long ago is no reason to stop.
				app := append(app, functionNamed("Bystander", "bystander", "0", inSubnet))
				a.serve(app...)
				a.fails["bystander"] = true
				for range 2 {
					a.cancelDuringStartup(app...)
					a.wantUnsent("UpdateIntegration", "DeleteFunction")
					if !a.savedRow("New").Unready {
						t.Error("state does not say that the function is unready")
					}
				}
				a.release(result.Success, 1, app...)
				a.wantUnsent("CreateFunction")
				left := functionStartup - a.started.Sub(a.created["new"])
				a.wantSent(left, left+onePoll, "DeleteFunction")
				if a.savedRow("New").Unready {
					t.Error("state still says that the function is unready")
				}
			})
		})
	}
}

// The first run ends before the update begins to wait, so it does not mark the function.
func TestDeployAfterAFailureElsewhereWaitsForTheFunction(t *testing.T) {
	withTimed(t, func(a *timedAccount) {
		a.serve(servedByRenamedFunction()...)
		a.options.NoRollback = true
		a.release(result.Failed, 1, lambdaRole, renamedFunction, routedAPI, resource("Queue", "AWS::SQS::Queue", "", "New"), integrationWith(renamedARN, "Queue"))
		a.release(result.Success, 1, servedByRenamedFunction()...)
		left := functionStartup - a.started.Sub(a.created["new"])
		a.wantSent(left, left+onePoll, "UpdateIntegration", "DeleteFunction")
	})
}

func TestUpdateWaitsForTheNewFunctionOfANestedStack(t *testing.T) {
	withTimed(t, func(a *timedAccount) {
		app := []string{enginetest.NestedStack("Child", "child.json"), routedAPI, integrationWith(`{"Fn::GetAtt": ["Child", "Outputs.Arn"]}`)}
		child := []string{lambdaRole, functionNamed("Old", "old", "0", inSubnet), added(functionNamed("New", "new", "1", inSubnet))}
		output := func(id string) string { return `"Arn": {"Value": {"Fn::GetAtt": ["` + id + `", "Arn"]}}` }
		a.nest(0, output("Old"), child...)
		a.serve(app...)
		a.nest(1, output("New"), child...)
		a.release(result.Success, 1, app...)
		a.wantSent(functionStartup, functionStartup+onePoll, "UpdateIntegration")
	})
}

func TestRevertDoesNotWaitForTheFunctionThatItDeletes(t *testing.T) {
	t.Parallel()
	nested := enginetest.NestedStack("Child", "child.json")
	for name, tt := range map[string]struct{ app, child []string }{
		"an update":      {app: servedByRenamedFunction()},
		"the cleanup":    {app: []string{lambdaRole, renamedFunction}},
		"a nested stack": {app: []string{nested}, child: []string{lambdaRole, renamedFunction}},
		"a new nested stack": {
			app:   []string{lambdaRole, removed(functionNamed("Old", "old", "0", inSubnet)), added(nested)},
			child: []string{lambdaRole, functionNamed("New", "new", "1", inSubnet)},
		},
	} {
		for _, outcome := range []result.Outcome{result.Cancelled, result.Failed} {
			t.Run(fmt.Sprintf("%s, %s", name, outcome), func(t *testing.T) {
				withTimed(t, func(a *timedAccount) {
					a.nest(0, "", tt.child...)
					a.serve(tt.app...)
					a.nest(1, "", tt.child...)
					a.fails["new"], a.options.NoRollback = true, true
					if outcome == result.Cancelled {
						a.cancelDuringStartup(tt.app...)
					} else {
						a.release(result.Failed, 1, tt.app...)
					}
					a.nest(0, "", tt.child...)
					a.release(result.Success, 0, tt.app...)
					a.wantSent(0, onePoll, "DeleteFunction")
					if _, serves := a.created["old"]; !serves || len(a.created) != 1 {
						t.Errorf("got the functions %v", a.created)
					}
				})
			})
		}
	}
}

// killDuringStartup kills a deploy of version 1 while its functions are Pending, and removes its lock.
func (a *timedAccount) killDuringStartup(resources ...string) {
	a.t.Helper()
	alive := a.answers
	a.answers = append([]func(any) any{func(any) any {
		if a.elapsed() > 30*time.Second {
			return &smithy.GenericAPIError{Code: "Killed"}
		}
		return nil
	}}, alive...)
	enginetest.WriteApp(a.t, a.dir, map[string]string{"Shop": strings.Join(inVersion(1, resources), ",")})
	_, _ = a.engine().Deploy(a.t.Context(), a.options)
	a.answers = alive
	enginetest.Must(a.engine().ForceUnlock(a.t.Context(), []string{"Shop"}, "us-east-1"))
}

// Neither first run marks the function as unready.
func TestRerunDeletesAFunctionOnlyOnceItsSuccessorIsActive(t *testing.T) {
	t.Parallel()
	app := []string{lambdaRole, renamedFunction, functionNamed("Bystander", "bystander", "0", inSubnet)}
	for name, stop := range map[string]func(*timedAccount){
		"a run that ended before the wait": func(a *timedAccount) {
			a.options.NoRollback = true
			a.release(result.Failed, 1, append(slices.Clone(app), resource("Queue", "AWS::SQS::Queue", "", "New"))...)
			a.options.NoRollback = false
		},
		"a kill during the wait": func(a *timedAccount) { a.killDuringStartup(app...) },
	} {
		t.Run(name+", and a function that starts", func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				a.serve(app...)
				a.fails["bystander"] = true
				stop(a)
				a.release(result.Success, 1, app...)
				left := functionStartup - a.started.Sub(a.created["new"])
				a.wantSent(left, left+onePoll, "DeleteFunction")
			})
		})
		t.Run(name+", and a function that fails", func(t *testing.T) {
			withTimed(t, func(a *timedAccount) {
				a.serve(app...)
				a.fails["new"] = true
				stop(a)
				a.wantText(fmt.Sprint(a.release(result.Failed, 1, app...).Failures), "function new", "no free addresses")
				if _, serves := a.created["old"]; !serves || !a.savedRow("New").Unready {
					t.Errorf("got the functions %v; want the old one, and the new one marked to be recreated", a.created)
				}
			})
		})
	}
}

func TestDeployAfterAFinishedOneDoesNotWaitForItsFunctions(t *testing.T) {
	withTimed(t, func(a *timedAccount) {
		app := []string{lambdaRole, removed(functionNamed("Old", "old", "0", "")), functionNamed("Bystander", "bystander", "0", inSubnet)}
		a.release(result.Success, 0, app...)
		a.release(result.Success, 1, app...)
		a.wantSent(0, onePoll, "DeleteFunction")
	})
}
