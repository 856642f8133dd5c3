package living_test

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	cognito "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider"
	cognitotypes "github.com/aws/aws-sdk-go-v2/service/cognitoidentityprovider/types"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A liveSetting is a property that teams set outside the app, and that an update call cannot omit.
type liveSetting struct {
	typ, base, property   string
	declared, byHand, own string // its first value, the one that is set outside the app, and a later value in the app
	read                  string // the action that reads it
	set                   func(a *adopter)
	get                   func(a *adopter) string
}

func (s liveSetting) is(v string) string { return fmt.Sprintf("%q: %q", s.property, v) }

func description(text string) string { return fmt.Sprintf(`"Description": %q`, text) }

func parameterValue(a *adopter) string {
	return *enginetest.Must(ssm.NewFromConfig(a.Config()).GetParameter(a.T.Context(), &ssm.GetParameterInput{Name: new("it"), WithDecryption: new(true)})).Parameter.Value
}

func putParameter(a *adopter, typ ssmtypes.ParameterType) {
	enginetest.Must(ssm.NewFromConfig(a.Config()).PutParameter(a.T.Context(), &ssm.PutParameterInput{Name: new("it"), Type: typ, Value: new("filled-in-by-hand"), Overwrite: new(true)}))
}

func liveSchedule(a *adopter) *scheduler.GetScheduleOutput {
	return enginetest.Must(scheduler.NewFromConfig(a.Config()).GetSchedule(a.T.Context(), &scheduler.GetScheduleInput{Name: new("it")}))
}

var liveSettings = map[string]liveSetting{
	"rule": {
		typ: "Events::Rule", base: `"Name": "it", "ScheduleExpression": "rate(1 day)"`, property: "State",
		declared: "ENABLED", byHand: "DISABLED", own: "ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS", read: "DescribeRule",
		set: func(a *adopter) {
			enginetest.Must(eventbridge.NewFromConfig(a.Config()).DisableRule(a.T.Context(), &eventbridge.DisableRuleInput{Name: new("it")}))
		},
		get: func(a *adopter) string {
			return string(enginetest.Must(eventbridge.NewFromConfig(a.Config()).DescribeRule(a.T.Context(), &eventbridge.DescribeRuleInput{Name: new("it")})).State)
		},
	},
	"schedule": {
		typ: "Scheduler::Schedule", property: "State", declared: "ENABLED", byHand: "DISABLED", read: "GetSchedule",
		base: `"Name": "it", "ScheduleExpression": "rate(1 day)", "FlexibleTimeWindow": {"Mode": "OFF"},
			"Target": {"Arn": "arn:aws:sqs:us-east-1:123456789012:jobs", "RoleArn": "arn:aws:iam::123456789012:role/jobs"}`,
		set: func(a *adopter) {
			live := liveSchedule(a)
			enginetest.Must(scheduler.NewFromConfig(a.Config()).UpdateSchedule(a.T.Context(), &scheduler.UpdateScheduleInput{
				Name: live.Name, ScheduleExpression: live.ScheduleExpression, FlexibleTimeWindow: live.FlexibleTimeWindow, Target: live.Target, State: "DISABLED",
			}))
		},
		get: func(a *adopter) string { return string(liveSchedule(a).State) },
	},
	"parameter": {
		typ: "SSM::Parameter", base: `"Name": "it", "Type": "String"`, property: "Value",
		declared: "REPLACE_ME", byHand: "filled-in-by-hand", own: "new", read: "GetParameters",
		set: func(a *adopter) { putParameter(a, ssmtypes.ParameterTypeString) }, get: parameterValue,
	},
}

func (s liveSetting) deployAndSet(t *testing.T) *adopter {
	t.Helper()
	a := newAdopter(t, sandbox.Moto, s.typ, s.base)
	a.release(s.is(s.declared))
	s.set(a)
	return a
}

func (a *adopter) wantWarning(st *result.Stack, text string) {
	a.T.Helper()
	a.Want(st, result.Success)
	if got := strings.Join(st.Warnings, "\n"); !strings.Contains(got, text) || (text == "" && got != "") {
		a.T.Errorf("got the warnings %q, want %q", got, text)
	}
}

func TestUpdateKeepsASettingThatWasChangedOutsideTheApp(t *testing.T) {
	t.Parallel()
	for name, s := range liveSettings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := s.deployAndSet(t)
			a.wantWarning(a.try(s.is(s.declared), description("edited")), "`cdkd-action drift Slow --revert --declared-only --resource It`")
			a.wantInAWS(s.get(a), s.byHand)

			a.failAndRollBack(s.is(s.declared), description("rolled back"))
			a.wantInAWS(s.get(a), s.byHand)
			if strings.Contains(a.Output.String(), s.byHand) && s.property == "Value" {
				t.Errorf("the log has the live value:\n%s", &a.Output)
			}
			if row := a.SavedState().Row("It"); row.Properties.String(s.property) != s.declared || row.Attributes.String(s.property) == s.byHand {
				t.Errorf("state has the live value: %v", row)
			}

			if run := a.drift(engine.DriftOptions{Mode: result.DriftRevert, DeclaredOnly: true, Resources: []string{"It"}}); run.Outcome.ExitCode() != 0 {
				t.Fatalf("drift --revert: %s %s", run.Message, reported(run))
			}
			a.wantInAWS(s.get(a), s.declared)
			a.wantWarning(a.try(s.is(s.declared), description("edited again")), "")
		})
	}
}

func TestUpdateSendsASettingThatTheAppChanges(t *testing.T) {
	t.Parallel()
	for name, s := range liveSettings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := s.deployAndSet(t)
			if s.own != "" {
				a.release(s.is(s.own))
				a.wantInAWS(s.get(a), s.own)
			}
			// An unfinished release of that value does not count as a change outside the app.
			a.release(s.is(s.byHand))
			a.failAfter(s.is(s.declared))
			a.wantWarning(a.try(s.is(s.byHand), description("edited")), "")
			a.wantInAWS(s.get(a), s.byHand)
			if s.property == "State" {
				a.release(description("edited"))
				a.wantInAWS(cmp.Or(s.get(a), "ENABLED"), "ENABLED") // moto lacks a schedule's default
			}
		})
	}
}

func TestUpdateSendsTheAppsSettingIfTheReadIsDenied(t *testing.T) {
	t.Parallel()
	for name, s := range liveSettings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := s.deployAndSet(t)
			denial := a.AddFault(sandbox.Fault{Action: s.read, Status: 403, Code: "AccessDeniedException", Optional: true})
			a.options.Baselines = false
			a.wantWarning(a.try(s.is(s.declared), description("edited")), "could not read its "+s.property)
			a.RemoveFault(denial)
			a.wantInAWS(s.get(a), s.declared)
		})
	}
}

func TestUpdateRefusesAParameterThatBecameASecureString(t *testing.T) {
	t.Parallel()
	s := liveSettings["parameter"]
	a := s.deployAndSet(t)
	putParameter(a, ssmtypes.ParameterTypeSecureString)
	a.Want(a.try(s.is(s.declared), description("edited")), result.Failed)
	a.WantSettled()
	a.wantInAWS(s.get(a), s.byHand)

	// Both remedies work.
	a.Want(a.try(s.is(s.declared)), result.NoChange)
	a.wantInAWS(s.get(a), s.byHand)
	a.release(s.is(s.own), description("edited"))
	a.wantInAWS(s.get(a), s.own)
}

func TestUpdateRefusesToOverwriteASecureStringThatWasFilledIn(t *testing.T) {
	t.Parallel()
	s := liveSettings["parameter"]
	a := newAdopter(t, sandbox.Moto, s.typ, `"Name": "it", "Type": "SecureString"`)
	a.release(s.is(s.declared))
	a.wantWarning(a.try(s.is(s.declared), description("first")), "")

	putParameter(a, ssmtypes.ParameterTypeSecureString)
	a.Want(a.try(s.is(s.declared), description("edited")), result.Failed)
	a.WantSettled()
	a.wantInAWS(s.get(a), s.byHand)
	if stored := enginetest.Must(a.SavedState().Marshal()); strings.Contains(a.Output.String()+string(stored), s.byHand) {
		t.Errorf("the log or state has the live value:\n%s\n%s", &a.Output, stored)
	}

	denial := a.AddFault(sandbox.Fault{Action: s.read, Mentions: "WithDecryption", Status: 400, Code: "AccessDeniedException"})
	a.Want(a.try(s.is(s.declared), description("edited")), result.Failed)
	a.RemoveFault(denial)
	a.wantInAWS(s.get(a), s.byHand)

	// Both remedies work.
	a.Want(a.try(s.is(s.declared), description("first")), result.NoChange)
	a.release(s.is(s.own), description("edited"))
	a.wantInAWS(s.get(a), s.own)
}

func TestUpdateSendsAParameterThatRefersToASecret(t *testing.T) {
	t.Parallel()
	s := liveSettings["parameter"]
	a := newAdopter(t, sandbox.Moto, s.typ, s.base+", "+s.is("{{resolve:secretsmanager:key}}"))
	secrets := secretsmanager.NewFromConfig(a.Config())
	enginetest.Must(secrets.CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: new("key"), SecretString: new("revoked-key-1")}))
	a.release()
	for _, key := range []string{"revoked-key-2", "current-key-3"} {
		enginetest.Must(secrets.PutSecretValue(t.Context(), &secretsmanager.PutSecretValueInput{SecretId: new("key"), SecretString: &key}))
	}
	a.release(description("edited"))
	a.wantInAWS(s.get(a), "current-key-3")
}

func TestUpdateKeepsTheTriggersThatWereAddedToAPool(t *testing.T) {
	t.Parallel()
	const function = "arn:aws:lambda:us-east-1:123456789012:function:"
	a := newAdopter(t, sandbox.Moto, "Cognito::UserPool", `"UserPoolName": "it"`)
	client := cognito.NewFromConfig(a.Config())
	triggers := func() string {
		c := enginetest.Must(client.DescribeUserPool(t.Context(), &cognito.DescribeUserPoolInput{UserPoolId: a.IDOf("It")})).UserPool.LambdaConfig
		return strings.ReplaceAll(fmt.Sprintf("%s,%s,%s", aws.ToString(c.PreSignUp), aws.ToString(c.PostConfirmation), aws.ToString(c.CustomMessage)), function, "")
	}
	declared := func(names ...string) string {
		for i, name := range names {
			names[i] = fmt.Sprintf("%q: %q", name, function+"own")
		}
		return `"LambdaConfig": {` + strings.Join(names, ",") + `}`
	}
	a.release(declared("PreSignUp"))
	// A partial update adds one trigger, and wipes the declared one.
	enginetest.Must(client.UpdateUserPool(t.Context(), &cognito.UpdateUserPoolInput{
		UserPoolId: a.IDOf("It"), LambdaConfig: &cognitotypes.LambdaConfigType{PostConfirmation: new(function + "theirs")},
	}))
	a.release(declared("PreSignUp"), `"EmailVerificationSubject": "Welcome"`)
	a.wantInAWS(triggers(), "own,theirs,")

	a.accept()
	a.failAndRollBack(declared("PreSignUp", "CustomMessage"))
	a.wantInAWS(triggers(), "own,theirs,")

	a.Declare(a.it([]string{declared("PreSignUp", "CustomMessage")}))
	a.KillAfter("UpdateUserPool", a.Process().Deploy)
	a.release(declared("PreSignUp"))
	a.wantInAWS(triggers(), "own,theirs,")

	// A removal that was killed before its request is completed by the rerun.
	a.release(declared("PreSignUp", "CustomMessage"))
	revive := a.KillAt(1, false, func(r *http.Request) bool { return strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".UpdateUserPool") })
	a.try(declared("PreSignUp"))
	if !revive() {
		t.Fatal("the run was not killed")
	}
	a.release(declared("PreSignUp"))
	a.wantInAWS(triggers(), "own,theirs,")

	a.wantWarning(a.try(), "")
	a.wantInAWS(triggers(), ",theirs,")
}

func TestTakeBackRemovesTheTriggersOfTheDestroyedStack(t *testing.T) {
	t.Parallel()
	a := newAdopter(t, sandbox.Moto, "Cognito::UserPool", "")
	const pool = `"It": {"Type": "AWS::Cognito::UserPool", "DeletionPolicy": "Retain", "Properties": {"UserPoolName": "it"%s}}`
	a.Want(a.deploy(a.options, fmt.Sprintf(pool, `, "LambdaConfig": {"PreSignUp": "arn:aws:lambda:us-east-1:123456789012:function:deleted"}`)), result.Success)
	id := a.IDOf("It")
	a.Want(a.Process().Destroy(), result.Success)
	a.Want(a.deploy(a.options, fmt.Sprintf(pool, "")), result.Success)
	live := enginetest.Must(cognito.NewFromConfig(a.Config()).DescribeUserPool(t.Context(), &cognito.DescribeUserPoolInput{UserPoolId: id})).UserPool
	if *a.IDOf("It") != *id || (live.LambdaConfig != nil && live.LambdaConfig.PreSignUp != nil) {
		t.Errorf("want the same pool, without its trigger\n%s", &a.Output)
	}
}
