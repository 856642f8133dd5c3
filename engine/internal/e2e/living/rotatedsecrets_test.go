package living_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	firstValue, secondValue, thirdValue = "first-key-1111", "second-key-2222", "third-key-3333"
	consoleKey                          = "console-key-0123456789"
	keyReference                        = `"KEY": "{{resolve:secretsmanager:partner:SecretString:key::}}"`
)

// A consumer is a stack whose function It may use secrets.
type consumer struct {
	*adopter
	secrets *secretsmanager.Client
	pushes  int
}

func newConsumer(t *testing.T) *consumer {
	t.Helper()
	a := newAdopter(t, sandbox.Moto, "Lambda::Function", strings.Replace(function, `"arn:aws:iam::123456789012:role/r"`, `{"Fn::GetAtt": ["Role", "Arn"]}`, 1))
	a.others = []string{resource("Role", "IAM::Role", trust)}
	return &consumer{adopter: a, secrets: secretsmanager.NewFromConfig(a.Config())}
}

// newPartnerConsumer returns a consumer that is deployed with the first key of the secret partner.
func newPartnerConsumer(t *testing.T) *consumer {
	t.Helper()
	c := newConsumer(t)
	c.createSecret("partner", keyAnd(firstValue, "a"))
	c.release(variables(keyReference))
	return c
}

func keyAnd(key, other string) string { return fmt.Sprintf(`{"key": %q, "other": %q}`, key, other) }

func variables(members ...string) string {
	return `"Environment": {"Variables": {` + strings.Join(members, ", ") + `}}`
}

func (c *consumer) createSecret(name, text string) {
	enginetest.Must(c.secrets.CreateSecret(c.T.Context(), &secretsmanager.CreateSecretInput{Name: &name, SecretString: &text}))
}

func (c *consumer) rotate(name, text string) (version string) {
	return *enginetest.Must(c.secrets.PutSecretValue(c.T.Context(), &secretsmanager.PutSecretValueInput{SecretId: &name, SecretString: &text})).VersionId
}

func (c *consumer) secret(name string) string {
	return *enginetest.Must(c.secrets.GetSecretValue(c.T.Context(), &secretsmanager.GetSecretValueInput{SecretId: &name})).SecretString
}

// editCode gives the next release other code.
func (c *consumer) editCode() {
	c.pushes++
	c.base = strings.Replace(c.base, `"ZipFile": "`, fmt.Sprintf(`"ZipFile": "%d`, c.pushes), 1)
}

// push releases new code, and returns the warnings.
func (c *consumer) push(properties ...string) string {
	c.T.Helper()
	c.editCode()
	c.ClearLog()
	st := c.try(properties...)
	c.Want(st, result.Success)
	return strings.Join(st.Warnings, "\n")
}

func (c *consumer) variablesOf(function *string) map[string]string {
	got := enginetest.Must(lambda.NewFromConfig(c.Config()).GetFunctionConfiguration(c.T.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: function}))
	if got.Environment == nil || got.Environment.Variables == nil {
		return map[string]string{}
	}
	return got.Environment.Variables
}

// setByHand sets variables as the console does. An empty value removes one.
func (c *consumer) setByHand(namesAndValues ...string) {
	all := c.variablesOf(c.IDOf("It"))
	for pair := range slices.Chunk(namesAndValues, 2) {
		all[pair[0]] = pair[1]
		if pair[1] == "" {
			delete(all, pair[0])
		}
	}
	enginetest.Must(lambda.NewFromConfig(c.Config()).UpdateFunctionConfiguration(c.T.Context(), &lambda.UpdateFunctionConfigurationInput{
		FunctionName: c.IDOf("It"), Environment: &lambdatypes.Environment{Variables: all},
	}))
}

func (c *consumer) wantVariables(want ...string) {
	c.T.Helper()
	c.wantInAWS(fmt.Sprint(c.variablesOf(c.IDOf("It"))), "map["+strings.Join(want, " ")+"]")
}

func (c *consumer) wantPrivate(secrets ...string) {
	c.T.Helper()
	for _, secret := range secrets {
		for _, o := range c.S3.Objects(enginetest.Bucket) {
			if bytes.Contains(o.Body, []byte(secret)) {
				c.T.Errorf("%s contains %s", o.Key, secret)
			}
		}
		if strings.Contains(c.Output.String(), secret) {
			c.T.Errorf("the log contains %s", secret)
		}
	}
}

func TestRotatedSecretReachesAnUpdatedFunction(t *testing.T) {
	t.Parallel()
	c := newPartnerConsumer(t)
	c.setByHand("DEBUG", "on", "PARTNER_API_KEY", consoleKey)
	c.editCode()
	c.Declare(c.it([]string{variables(keyReference)}), c.others[0])
	digest := func() string {
		return enginetest.Must(c.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: enginetest.DeployAll(t, c.Dir).Selection})).Stacks[0].Plan.Digest()
	}
	before := digest()
	c.rotate("partner", keyAnd(secondValue, "a"))
	if digest() != before {
		t.Error("the rotation changed the plan's digest")
	}

	c.others = append(c.others, resource("Version", "Lambda::Version", `"FunctionName": {"Ref": "It"}`))
	if warnings := c.push(variables(keyReference)); warnings != "" || strings.Contains(c.Output.String(), "overwrites manual changes") {
		t.Errorf("want no warning\n%s", &c.Output)
	}
	c.wantVariables("DEBUG:on", "KEY:"+secondValue, "PARTNER_API_KEY:"+consoleKey)
	version := *c.IDOf("Version")
	published := enginetest.Must(lambda.NewFromConfig(c.Config()).GetFunction(t.Context(), &lambda.GetFunctionInput{
		FunctionName: c.IDOf("It"), Qualifier: new(version[strings.LastIndex(version, ":")+1:]),
	}))
	c.wantInAWS(published.Configuration.Environment.Variables["KEY"], secondValue)

	c.rotate("partner", keyAnd(thirdValue, "a"))
	c.Want(c.try(variables(keyReference)), result.NoChange)
	c.release(variables(keyReference), `"MemorySize": 256`)
	c.wantVariables("DEBUG:on", "KEY:"+thirdValue, "PARTNER_API_KEY:"+consoleKey)
	c.wantPrivate(firstValue, secondValue, thirdValue, consoleKey)
}

func TestErrorDoesNotQuoteAVariableThatARotationResent(t *testing.T) {
	t.Parallel()
	c := newPartnerConsumer(t)
	c.setByHand("SERVICE_KEY", consoleKey)
	c.rotate("partner", keyAnd(secondValue, "a"))
	c.editCode()
	c.AddFault(sandbox.Fault{Action: "UpdateFunctionConfiguration", Code: "AccessDeniedException", Message: "measured " + consoleKey, Count: 1})
	c.Want(c.try(variables(keyReference)), result.Failed)
	c.wantPrivate(consoleKey)
}

func TestCodePushLeavesVariablesWhoseSecretWasNotRotated(t *testing.T) {
	t.Parallel()
	c := newPartnerConsumer(t)
	c.options.Baselines = false
	c.setByHand("DEBUG", "on")
	for _, edit := range []func(){func() {}, func() { c.rotate("partner", keyAnd(firstValue, "b")) }} {
		edit()
		warnings := c.push(variables(keyReference))
		if sent := c.CountRequests("UpdateFunctionConfiguration"); warnings != "" || sent > 0 || c.CountRequests("GetSecretValue") > 1 {
			t.Errorf("got %q and the requests %v", warnings, c.Log())
		}
		c.wantVariables("DEBUG:on", "KEY:"+firstValue)
	}
}

func TestVariableWithNeitherValueOfItsSecretIsLeftWithAWarning(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(*consumer)
		kept   string
	}{
		"an emergency key": {func(c *consumer) { c.setByHand("KEY", consoleKey) }, consoleKey},
		"two writes": {func(c *consumer) {
			c.rotate("partner", keyAnd(secondValue, "a"))
			c.rotate("partner", keyAnd(thirdValue, "a"))
		}, firstValue},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newPartnerConsumer(t)
			tt.change(c)
			if warnings := c.push(variables(keyReference)); !strings.Contains(warnings, "Environment.Variables.KEY has neither") {
				t.Errorf("got the warnings %q", warnings)
			}
			c.wantVariables("KEY:" + tt.kept)
			c.wantPrivate(tt.kept)

			// Follow the warning's advice.
			version := c.rotate("partner", keyAnd("fourth-key-4444", "a"))
			c.release(variables(strings.Replace(keyReference, "::}}", "::"+version+"}}", 1)))
			c.wantVariables("KEY:fourth-key-4444")
		})
	}
}

func TestFailedCheckForARotationOnlyWarns(t *testing.T) {
	t.Parallel()
	for name, denial := range map[string]sandbox.Fault{
		"the function":         {Action: "GetResource", Code: "AccessDeniedException"},
		"the previous version": {Action: "GetSecretValue", Mentions: "AWSPREVIOUS", Code: "AccessDeniedException"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newPartnerConsumer(t)
			c.options.Baselines = false
			c.rotate("partner", keyAnd(secondValue, "a"))
			c.AddFault(denial)
			if warnings := c.push(variables(keyReference)); !strings.Contains(warnings, "could not check whether Environment.Variables.KEY") {
				t.Errorf("got the warnings %q", warnings)
			}
			c.wantVariables("KEY:" + firstValue)
		})
	}
}

func TestRotationOfOneSecretAmongSeveralInAVariable(t *testing.T) {
	t.Parallel()
	c := newConsumer(t)
	c.createSecret("login", "former-login")
	pinned := c.rotate("login", "present-login")
	c.createSecret("password", firstValue)
	declared := variables(`"URL": "db://{{resolve:secretsmanager:login}}:{{resolve:secretsmanager:password:SecretString::AWSCURRENT:}}@host"`,
		`"PINNED": "{{resolve:secretsmanager:login:SecretString:::`+pinned+`}}"`)
	c.release(declared)
	c.rotate("password", secondValue)
	c.setByHand("PINNED", "by-hand")
	if warnings := c.push(declared); warnings != "" {
		t.Errorf("got the warnings %q", warnings)
	}
	c.wantVariables("PINNED:by-hand", "URL:db://present-login:"+secondValue+"@host")
}

func TestRotatedSecretReachesOtherTypesWithoutWarnings(t *testing.T) {
	t.Parallel()
	c := newConsumer(t)
	c.typ, c.base, c.others = "SSM::Parameter", `"Type": "String", "Value": "{{resolve:secretsmanager:partner}}"`, nil
	tagged := func(v string) string { return `"Tags": {"release": "` + v + `"}` }
	client := ssm.NewFromConfig(c.Config())
	want := func(text string) {
		t.Helper()
		c.wantInAWS(*enginetest.Must(client.GetParameter(t.Context(), &ssm.GetParameterInput{Name: c.IDOf("It")})).Parameter.Value, text)
	}
	c.createSecret("partner", firstValue)
	c.release(tagged("1"))
	c.rotate("partner", secondValue)
	c.release(tagged("2"))
	want(secondValue)

	enginetest.Must(client.PutParameter(t.Context(), &ssm.PutParameterInput{Name: c.IDOf("It"), Value: new(consoleKey), Type: "String", Overwrite: new(true)}))
	if warnings := c.push(tagged("3")); strings.Contains(warnings, "neither") {
		t.Errorf("got the warnings %q", warnings)
	}
	want(consoleKey)
	c.wantPrivate(firstValue, secondValue, consoleKey)
}

func TestRotationSendsNoPasswordAndReplacesNothing(t *testing.T) {
	t.Parallel()
	c := newConsumer(t)
	c.typ, c.others = "RDS::DBInstance", nil
	c.base = `"Engine": "postgres", "DBInstanceClass": "db.t3.micro", "AllocatedStorage": "20",
		"MasterUsername": "{{resolve:secretsmanager:db:SecretString:other::}}", "MasterUserPassword": "{{resolve:secretsmanager:db:SecretString:key::}}"`
	c.options.Baselines = false
	c.createSecret("db", keyAnd(firstValue, "firstuser"))
	c.release()
	c.rotate("db", keyAnd(secondValue, "seconduser"))
	for _, text := range []string{secondValue, "seconduser", "AWSPREVIOUS"} {
		c.AddFault(sandbox.Fault{Mentions: text, Code: "AccessDeniedException", Optional: true})
	}
	c.push(`"CopyTagsToSnapshot": true`)
	if sent := slices.DeleteFunc(c.Log(), func(r sandbox.Request) bool { return r.Fault == "" && r.Action != "CreateDBInstance" }); len(sent) > 0 {
		t.Errorf("got the requests %v", sent)
	}
}

// generate declares the secret named generated, which the next release gives a value of the length.
func (c *consumer) generate(length int) {
	c.others = []string{c.others[0], resource("Secret", "SecretsManager::Secret",
		fmt.Sprintf(`"Name": "generated", "GenerateSecretString": {"PasswordLength": %d, "ExcludePunctuation": true}`, length))}
}

var generatedKey = variables(`"KEY": {"Fn::Sub": "{{resolve:secretsmanager:${Secret}}}"}`)

// afterWrite calls edit with each GetSecretValue request that follows a write of the secret generated. stale has the
// versions by stage from before that write.
func (c *consumer) afterWrite(edit func(in, stale map[string]string)) {
	var mu sync.Mutex
	var stale map[string]string
	c.Intercept = func(r *http.Request) *http.Response {
		mu.Lock()
		defer mu.Unlock()
		switch action := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "secretsmanager."); {
		case action == "UpdateSecret", action == "UpdateSecretVersionStage":
			stale = map[string]string{"AWSPREVIOUS": strings.Repeat("0", 32)}
			described := enginetest.Must(c.secrets.DescribeSecret(c.T.Context(), &secretsmanager.DescribeSecretInput{SecretId: new("generated")}))
			for id, stages := range described.VersionIdsToStages {
				for _, stage := range stages {
					stale[stage] = id
				}
			}
		case action == "GetSecretValue" && stale != nil:
			var in map[string]string
			if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
				c.T.Error(err)
			}
			edit(in, stale)
			body := enginetest.Must(json.Marshal(in))
			r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		}
		return nil
	}
}

// lag makes Secrets Manager answer for a stage as it did before the last write (cdkd issue 9805).
func lag(in, stale map[string]string) {
	if in["VersionId"] != "" {
		return
	}
	in["VersionId"] = stale["AWSCURRENT"]
	if stage := in["VersionStage"]; stage != "" {
		in["VersionId"] = stale[stage]
	}
	delete(in, "VersionStage")
}

func newGeneratedConsumer(t *testing.T) *consumer {
	t.Helper()
	c := newConsumer(t)
	c.generate(20)
	c.release(generatedKey)
	c.generate(21)
	return c
}

func TestReaderGetsTheVersionThatTheRunWrote(t *testing.T) {
	t.Parallel()
	t.Run("a changed property", func(t *testing.T) {
		t.Parallel()
		c := newGeneratedConsumer(t)
		c.afterWrite(lag)
		c.release(strings.Replace(generatedKey, `"KEY"`, `"A": "b", "KEY"`, 1))
		c.wantVariables("A:b", "KEY:"+c.secret("generated"))
	})
	t.Run("a code push", func(t *testing.T) {
		t.Parallel()
		c := newGeneratedConsumer(t)
		c.afterWrite(lag)
		c.push(generatedKey)
		c.wantVariables("KEY:" + c.secret("generated"))
	})
	t.Run("unless a rotation followed", func(t *testing.T) {
		t.Parallel()
		c := newGeneratedConsumer(t)
		rotate := sync.OnceFunc(func() { c.rotate("generated", secondValue) })
		c.afterWrite(func(_, _ map[string]string) { rotate() })
		c.push(generatedKey)
		c.wantVariables("KEY:" + secondValue)
	})
	t.Run("a denial only warns", func(t *testing.T) {
		t.Parallel()
		c := newGeneratedConsumer(t)
		c.afterWrite(func(in, stale map[string]string) {
			if in["VersionId"] != "" {
				in["Denied"] = "by-version"
			}
			lag(in, stale)
		})
		c.AddFault(sandbox.Fault{Mentions: "by-version", Code: "AccessDeniedException"})
		c.push(generatedKey)
		if !strings.Contains(c.Output.String(), "may get its previous value") {
			t.Errorf("want a warning\n%s", &c.Output)
		}
	})
}

func TestRollbackGivesAFunctionTheRestoredSecret(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ automatic, lags bool }{{true, false}, {true, true}, {false, false}, {false, true}} {
		t.Run(fmt.Sprintf("%+v", tt), func(t *testing.T) {
			t.Parallel()
			c := newGeneratedConsumer(t)
			original := c.secret("generated")
			c.setByHand("DEBUG", "on")
			if tt.lags {
				c.afterWrite(lag)
			}
			c.editCode()
			if tt.automatic {
				c.failWithRollback(generatedKey)
			} else {
				c.failAfter(generatedKey)
				c.wantVariables("DEBUG:on", "KEY:"+c.secret("generated"))
				c.Want(c.Rollback(), result.Success)
			}
			c.wantInAWS(c.secret("generated"), original)
			c.wantVariables("DEBUG:on", "KEY:"+original)
			c.wantPrivate(original)
		})
	}
}

func TestRollbackOfTwoRunsGivesAFunctionTheRestoredSecret(t *testing.T) {
	t.Parallel()
	c := newGeneratedConsumer(t)
	original := c.secret("generated")
	c.Declare(append(enginetest.ThenQueue(c.others...), c.it([]string{generatedKey}))...)
	c.FailDeploy()
	c.editCode()
	c.failAfter(generatedKey)
	c.wantVariables("KEY:" + c.secret("generated"))
	c.Want(c.Rollback(), result.Success)
	c.wantVariables("KEY:" + original)
}

// failWithRollback deploys It with further properties, fails, and checks that the automatic rollback is complete.
func (c *consumer) failWithRollback(properties ...string) {
	c.T.Helper()
	c.failDeploy(enginetest.ThenQueue(c.it(properties))...)
}

func (c *consumer) failDeploy(resources ...string) {
	c.T.Helper()
	defer c.RemoveFault(c.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"}))
	st := c.deploy(c.options, resources...)
	c.Want(st, result.Failed)
	if len(st.Unaddressed) > 0 {
		c.T.Errorf("the rollback left %+v", st.Unaddressed)
	}
}
