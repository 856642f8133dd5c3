package living_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	consoleVariable = "PARTNER_API_KEY:" + consoleKey
	moreMemory      = `"MemorySize": 256`
	stageOne        = `"STAGE": "one"`
	stageTwo        = `"STAGE": "two"`
)

// newHotfixed returns a function that got a secret and an ordinary variable in the console.
func newHotfixed(t *testing.T, properties ...string) *consumer {
	t.Helper()
	c := newConsumer(t)
	c.release(properties...)
	c.setByHand("DEBUG", "on", "PARTNER_API_KEY", consoleKey)
	return c
}

// bothForms runs a test on a function that declares no variables, and on one that declares STAGE. all is what each has
// after the hotfix.
func bothForms(t *testing.T, test func(c *consumer, declared, all []string)) {
	t.Helper()
	for name, tt := range map[string]struct{ declared, all []string }{
		"no declared variables": {nil, []string{"DEBUG:on", consoleVariable}},
		"a declared variable":   {[]string{variables(stageOne)}, []string{"DEBUG:on", consoleVariable, "STAGE:one"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newHotfixed(t, tt.declared...), tt.declared, tt.all)
		})
	}
}

func TestConsoleSecretStaysOutOfState(t *testing.T) {
	t.Parallel()
	for name, store := range map[string]func(*consumer){
		"an update": func(c *consumer) { c.release(moreMemory) },
		"accept":    (*consumer).accept,
		"refresh":   func(c *consumer) { c.Refresh() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newHotfixed(t)
			c.setByHand("DATABASE_URL", "postgres://app:"+firstValue+"@db", "API_TOKEN_PROD", secondValue)
			store(c)
			c.wantPrivate(consoleKey, firstValue, secondValue)
			c.wantNoDrift()
		})
	}
}

func TestAutomaticRollbackRestoresAConsoleSecret(t *testing.T) {
	t.Parallel()
	bothForms(t, func(c *consumer, _, all []string) {
		c.accept()
		c.failWithRollback(variables(stageTwo))
		c.wantVariables(all...)
		c.wantPrivate(consoleKey)
		c.wantNoDrift()

		// The failed release moves the secret to Secrets Manager.
		c.createSecret("partner", keyAnd(consoleKey, "a"))
		c.failWithRollback(variables(strings.Replace(keyReference, "KEY", "PARTNER_API_KEY", 1)))
		c.wantVariables(all...)
		c.wantPrivate(consoleKey)
	})
}

func TestRollbackOfAFailedUpdateRestoresAConsoleSecret(t *testing.T) {
	t.Parallel()
	c := newHotfixed(t)
	c.accept()
	c.editCode()
	c.AddFault(sandbox.Fault{Action: "UpdateFunctionCode", Code: "AccessDeniedException", Count: 1})
	c.Want(c.try(variables(stageTwo)), result.Failed)
	c.wantVariables("DEBUG:on", consoleVariable)
	c.wantPrivate(consoleKey)
}

func TestAutomaticRollbackRestoresAConsoleSecretInANestedStack(t *testing.T) {
	t.Parallel()
	c := newConsumer(t)
	role := c.others[0]
	c.others = nil
	declare := func(properties ...string) string {
		c.Write("Child.json", `{"Resources": {`+role+`, `+c.it(append(properties, `"FunctionName": "nested"`))+`}}`)
		return strings.Replace(enginetest.NestedStack("Child", "Child.json"), "/1", fmt.Sprint("/", len(properties)), 1)
	}
	c.Want(c.deploy(c.options, declare()), result.Success)
	enginetest.Must(lambda.NewFromConfig(c.Config()).UpdateFunctionConfiguration(t.Context(), &lambda.UpdateFunctionConfigurationInput{
		FunctionName: new("nested"), Environment: &lambdatypes.Environment{Variables: map[string]string{"PARTNER_API_KEY": consoleKey}},
	}))
	options := accept
	options.Recorded.All = true
	c.Process().Engine.Drift(t.Context(), options)
	c.failDeploy(enginetest.ThenQueue(declare(variables(stageTwo)))...)
	c.wantInAWS(fmt.Sprint(c.variablesOf(new("nested"))), "map["+consoleVariable+"]")
	c.wantPrivate(consoleKey)
}

func TestLaterRollbackNamesALostConsoleSecret(t *testing.T) {
	t.Parallel()
	bothForms(t, func(c *consumer, _, all []string) {
		c.accept()
		c.failAfter(variables(stageTwo))
		c.wantPrivate(consoleKey)
		st := c.Rollback()
		c.Want(st, result.Partial)
		if got := fmt.Sprint(st.Unaddressed); !strings.Contains(got, "Environment.Variables.PARTNER_API_KEY") {
			c.T.Errorf("got %s, want the lost variable's name", got)
		}
		c.wantVariables(append([]string{all[0]}, all[2:]...)...)

		c.setByHand("PARTNER_API_KEY", consoleKey) // as advised
		c.wantNoDrift()
	})
}

func TestLaterRollbackKeepsAConsoleSecretThatWasSetAgain(t *testing.T) {
	t.Parallel()
	bothForms(t, func(c *consumer, _, all []string) {
		c.accept()
		c.failAfter(variables(stageTwo))
		c.setByHand("PARTNER_API_KEY", consoleKey)
		c.Want(c.Rollback(), result.Success)
		c.wantVariables(all...)
		c.wantPrivate(consoleKey)
	})
}

func TestDriftOfAnAcceptedConsoleSecret(t *testing.T) {
	t.Parallel()
	bothForms(t, func(c *consumer, _, all []string) {
		wantExit := func(options engine.DriftOptions, code int) {
			c.T.Helper()
			if run := c.drift(options); run.Outcome.ExitCode() != code {
				c.T.Fatalf("drift in mode %d exits with %d, want %d: %+v", options.Mode, run.Outcome.ExitCode(), code, run.Stacks[0].Resources)
			}
		}
		c.accept()
		c.setByHand("DEBUG", "off")
		wantExit(revert, 0)
		c.wantVariables(all...)

		c.setByHand("PARTNER_API_KEY", "another-key-9876543210")
		wantExit(detect, 0) // state has nothing to compare it with

		c.setByHand("PARTNER_API_KEY", "")
		wantExit(detect, 1)
		wantExit(revert, 2)
		c.wantVariables(append([]string{all[0]}, all[2:]...)...)
		wantExit(accept, 0)
		wantExit(detect, 0)
		c.wantPrivate(consoleKey)
	})
}

func TestDeclaredValueIsComparedWhateverItsName(t *testing.T) {
	t.Parallel()
	c := newConsumer(t)
	c.release(variables(`"PARTNER_API_KEY": "placeholder-0123456789"`))
	c.setByHand("PARTNER_API_KEY", consoleKey)
	if run := c.drift(revert); run.Outcome.ExitCode() != 0 {
		t.Errorf("revert: %s", run.Message)
	}
	c.wantVariables("PARTNER_API_KEY:placeholder-0123456789")
}

// storePlaintext leaves state as earlier releases did, with the secret in the baseline.
func (c *consumer) storePlaintext() {
	key := enginetest.SlowKey + "state.json"
	text := strings.ReplaceAll(c.Object(key), `"`+state.Masked+`"`, `"`+consoleKey+`"`)
	client := s3.NewFromConfig(c.Config())
	head := enginetest.Must(client.HeadObject(c.T.Context(), &s3.HeadObjectInput{Bucket: new(enginetest.Bucket), Key: &key}))
	enginetest.Must(client.PutObject(c.T.Context(), &s3.PutObjectInput{
		Bucket: new(enginetest.Bucket), Key: &key, IfMatch: head.ETag, ContentType: head.ContentType, Body: strings.NewReader(text),
	}))
}

func TestStoredConsoleSecretLeavesState(t *testing.T) {
	t.Parallel()
	bothForms(t, func(c *consumer, declared, all []string) {
		c.accept()
		for _, remove := range []func(){
			func() { c.push(declared...) },
			func() { c.release(append(declared, moreMemory)...) },
			func() { c.Refresh() },
		} {
			c.storePlaintext()
			c.wantNoDrift()
			remove()
			row := c.SavedState().Row("It")
			if baseline := value.JSON(row.Observed); strings.Contains(baseline, consoleKey) || len(row.Accepted()) != 2 {
				c.T.Errorf("got the baseline %s, of which %v are accepted", baseline, row.Accepted())
			}
			c.wantNoDrift()
		}
		if strings.Contains(c.Output.String(), "undeclared properties changed") {
			c.T.Errorf("the mask counts as a change\n%s", &c.Output)
		}

		c.storePlaintext()
		c.AddFault(sandbox.Fault{Action: "GetResource", Code: "AccessDeniedException"})
		c.failWithRollback(variables(stageTwo), moreMemory)
		c.wantVariables(all...)
	})
}
