package commands_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	shortReference = "{{resolve:secretsmanager:app:SecretString:DB_USER}}"
	alertsARN      = "arn:aws:sns:us-east-1:123456789012:shop-admin-alerts"

	// alertsTopic is created after the run has seen the secret, and has nothing else to do with it.
	alertsTopic = `"Alerts": {"Type": "AWS::SNS::Topic", "DependsOn": "Login", "Properties": {"TopicName": "shop-admin-alerts", "DisplayName": "one"}}`
	topicARN    = `{"Fn::GetAtt": ["Alerts", "TopicArn"]}`

	alertsSubscription = `"Mail": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": ` + topicARN + `,
		"Protocol": "sqs", "Endpoint": "arn:aws:sqs:us-east-1:123456789012:inbox"}}`
)

// A shortSecret is a way for a template to read a secret.
type shortSecret struct{ name, expression, stored string }

var (
	referencedSecret = shortSecret{"reference", `"` + shortReference + `"`, shortReference}
	noEchoSecret     = shortSecret{"NoEcho", `{"Ref": "Hidden"}`, secret.Masked}
)

// A shortSecretStack is a stack whose parameter Login holds a secret.
type shortSecretStack struct {
	*enginetest.Stack
	shortSecret
	parameters map[string]string
}

func startShortSecret(t *testing.T, source shortSecret, plaintext string) *shortSecretStack {
	return startShortSecretOn(t, sandbox.Options{}, source, plaintext)
}

func startShortSecretOn(t *testing.T, options sandbox.Options, source shortSecret, plaintext string) *shortSecretStack {
	t.Parallel()
	s := &shortSecretStack{Stack: enginetest.StartStackOn(t, options, "{}"), shortSecret: source}
	enginetest.Must(secretsmanager.NewFromConfig(s.Config()).CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{
		Name: aws.String("app"), SecretString: aws.String("{}"),
	}))
	s.setSecret(plaintext)
	return s
}

// forEachSource runs test with the secret in Secrets Manager, and in a NoEcho parameter.
func forEachSource(t *testing.T, plaintext string, test func(*testing.T, *shortSecretStack)) {
	for _, source := range []shortSecret{referencedSecret, noEchoSecret} {
		t.Run(source.name+" "+plaintext, func(t *testing.T) { test(t, startShortSecret(t, source, plaintext)) })
	}
}

func (s *shortSecretStack) setSecret(plaintext string) {
	if s.shortSecret == noEchoSecret {
		s.parameters = map[string]string{"Hidden": plaintext}
		return
	}
	enginetest.Must(secretsmanager.NewFromConfig(s.Config()).PutSecretValue(s.T.Context(), &secretsmanager.PutSecretValueInput{
		SecretId: aws.String("app"), SecretString: aws.String(fmt.Sprintf(`{"DB_USER": %q}`, plaintext)),
	}))
}

// deploy deploys Login and the given resources, in which SECRET stands for the secret.
func (s *shortSecretStack) deploy(want result.Outcome, resources ...string) {
	s.T.Helper()
	s.DeclareNoEcho(append(resources, linkedParameter("Login", "/login", "SECRET"))...)
	s.Edit("SECRET", s.expression)
	s.Want(s.Process().DeployWith(engine.DeployOptions{Parameters: s.parameters}), want)
}

// deployAndRollBack deploys the resources, and then fails.
func (s *shortSecretStack) deployAndRollBack(resources ...string) {
	s.T.Helper()
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	s.deploy(result.Failed, enginetest.ThenQueue(resources...)...)
}

func (s *shortSecretStack) wantAttribute(logicalID, name, want string) {
	s.T.Helper()
	if got := s.SavedState().Row(logicalID).Attributes.String(name); got != want {
		s.T.Errorf("state has %q as %s of %s, want %q", got, name, logicalID, want)
	}
}

// editState replaces text in the stack's state file.
func (s *shortSecretStack) editState(old, new string) {
	s.T.Helper()
	const key = enginetest.SlowKey + "state.json"
	text := s.Object(key)
	if !strings.Contains(text, old) {
		s.T.Fatalf("state lacks %s:\n%s", old, text)
	}
	s.S3.PutObject(enginetest.Bucket, key, []byte(strings.ReplaceAll(text, old, new)))
}

// storeAsEarlierRelease puts the secret's reference in the topic's ARN, except in physical IDs.
func (s *shortSecretStack) storeAsEarlierRelease() (stored string) {
	stored = strings.Replace(alertsARN, "admin", shortReference, 1)
	record := s.SavedState()
	for _, row := range record.Resources {
		for _, o := range []*value.Object{row.Properties, row.Attributes} {
			if o.String("TopicArn") == alertsARN {
				o.Set("TopicArn", stored)
			}
		}
	}
	s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", enginetest.Must(record.Marshal()))
	return stored
}

func (s *shortSecretStack) wantTopicInSync() {
	s.T.Helper()
	run := s.Process().Engine.Drift(s.T.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{All: true}})
	for _, r := range run.Stacks[0].Resources {
		if r.LogicalID == "Alerts" && r.Drift == result.InSync {
			return
		}
	}
	s.T.Errorf("got %+v; want the topic in sync", run.Stacks[0].Resources)
}

func (s *shortSecretStack) scrub() engine.Scrubbed {
	s.T.Helper()
	opt := engine.ScrubOptions{Selection: enginetest.DeployAll(s.T, s.Dir).Selection, Parameters: s.parameters}
	done := enginetest.Must(s.Process().Engine.Scrub(s.T.Context(), opt))[0]
	if done.Err != nil {
		s.T.Fatal(done.Err)
	}
	return done
}

func TestARNThatContainsASecretByChanceSurvivesAChangeOfTheSecret(t *testing.T) {
	for _, plaintext := range []string{"admin", "us-east-1", "123456789012"} {
		forEachSource(t, plaintext, func(t *testing.T, s *shortSecretStack) {
			s.deploy(result.Success, alertsTopic)
			s.wantAttribute("Alerts", "TopicArn", alertsARN)
			s.wantAttribute("Login", "Value", s.stored)

			s.setSecret("appuser")
			s.deploy(result.Success, alertsTopic, enginetest.UserOf(topicARN))
			if got := s.Parameter("User"); got != alertsARN {
				t.Errorf("sent %s, want %s", got, alertsARN)
			}
		})
	}
}

func TestARNIsIntactIfItsResourceHasTheSecretInAnotherProperty(t *testing.T) {
	forEachSource(t, "admin", func(_ *testing.T, s *shortSecretStack) {
		s.deploy(result.Success, strings.Replace(alertsTopic, `"one"`, "SECRET", 1))
		s.wantAttribute("Alerts", "TopicArn", alertsARN)
	})
}

func TestARNStaysIntactThroughAnUpdateAndARollback(t *testing.T) {
	s := startShortSecret(t, referencedSecret, "admin")
	release := func(version string) []string {
		return []string{
			linkedParameter("Reader", "/reader", `"`+version+"="+shortReference+`"`),
			strings.NewReplacer("one", version, "Login", "Reader").Replace(alertsTopic),
		}
	}
	s.deploy(result.Success, release("one")...)
	s.deploy(result.Success, release("two")...)
	s.wantAttribute("Alerts", "TopicArn", alertsARN)
	s.deployAndRollBack(release("three")...)
	s.wantAttribute("Alerts", "TopicArn", alertsARN)
}

func TestDriftFindsATopicWhoseARNContainsASecret(t *testing.T) {
	for _, plaintext := range []string{"admin", "us-east-1"} {
		t.Run(plaintext, func(t *testing.T) {
			s := startShortSecretOn(t, enginetest.WithMoto, referencedSecret, plaintext)
			s.deploy(result.Success, alertsTopic)
			s.wantTopicInSync()
		})
	}
	t.Run("stored with the reference", func(t *testing.T) {
		s := startShortSecretOn(t, enginetest.WithMoto, referencedSecret, "admin")
		s.deploy(result.Success, alertsTopic)
		s.storeAsEarlierRelease()
		s.wantTopicInSync()
	})
}

func TestAttributeOfAResourceThatIsNamedAfterASecretStaysHidden(t *testing.T) {
	forEachSource(t, "admin", func(t *testing.T, s *shortSecretStack) {
		named := strings.Replace(alertsTopic, `"shop-admin-alerts"`, `{"Fn::Join": ["-", ["shop", SECRET, "alerts"]]}`, 1)
		s.deploy(result.Success, named, alertsSubscription, enginetest.UserOf(topicARN))
		if got := s.Parameter("User"); got != alertsARN {
			t.Errorf("sent %s, want %s", got, alertsARN)
		}
		// The subscription's ID has the secret too, from its create-only property.
		for id, row := range s.SavedState().Resources {
			if stored := value.JSON(row.Properties) + value.JSON(row.Attributes); strings.Contains(stored, "admin") {
				t.Errorf("state has the secret in %s: %s", id, stored)
			}
		}
	})
}

// Ref passes the topic's ARN to the policy in plain text, so the policy's own properties show no secret.
func TestSecretStaysHiddenInAnIDThatIsTakenFromAnotherResource(t *testing.T) {
	const policy = `"Access": {"Type": "AWS::SNS::TopicPolicy", "Properties": {"Topics": [{"Ref": "Alerts"}],
		"PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "sns:Publish", "Resource": "*", "Principal": {"Service": "s3.amazonaws.com"}}]}}}`
	s := startShortSecret(t, referencedSecret, "admin")
	s.deploy(result.Success, strings.Replace(alertsTopic, "admin", shortReference, 1), policy, enginetest.UserOf(`"other"`))
	stored := strings.Replace(alertsARN, "admin", shortReference, 1)
	s.wantAttribute("Access", "Id", stored)

	s.editState(`"other"`, `"user=admin"`)
	if found := s.scrub().Found; !slices.Contains(found, "resource User properties.Value") {
		t.Errorf("scrub found only %q", found)
	}
}

// deployWithPlain deploys only the given resources, and passes text to the parameter It, which is not NoEcho.
func (s *shortSecretStack) deployWithPlain(text string, resources ...string) {
	s.T.Helper()
	s.DeclareNoEcho(resources...)
	s.Edit(`"Parameters": {"Hidden"`, `"Parameters": {"It": {"Type": "String"}, "Hidden"`)
	parameters := map[string]string{"It": text}
	maps.Copy(parameters, s.parameters)
	s.Want(s.Process().DeployWith(engine.DeployOptions{Parameters: parameters}), result.Success)
}

func TestSecretStaysHiddenInAnIDThatIsTakenFromAPlainParameter(t *testing.T) {
	named := strings.Replace(alertsTopic, `"shop-admin-alerts"`, `{"Ref": "It"}`, 1)
	forEachSource(t, "admin", func(t *testing.T, s *shortSecretStack) {
		s.deployWithPlain("shop-admin-alerts", named, linkedParameter("Login", "/login", s.expression))
		if got := s.SavedState().Row("Alerts").Attributes.String("TopicArn"); got == "" || strings.Contains(got, "admin") {
			t.Errorf("state has the ARN %q, want it without the secret", got)
		}
	})
	// Only the nested stack reads the secret, so its parent passes the name on in plain text.
	t.Run("in a nested stack", func(t *testing.T) {
		s := startShortSecret(t, referencedSecret, "admin")
		s.Write("child.json", `{"Parameters": {"It": {"Type": "String"}}, "Resources": {`+named+", "+linkedParameter("Login", "/login", s.expression)+`}}`)
		s.deployWithPlain("shop-admin-alerts", enginetest.ChildStack)
		const key = "cdkd/Slow~Child/us-east-1/state.json"
		got := enginetest.Must(state.ParseRecord(key, []byte(s.Object(key)))).Row("Alerts").Attributes.String("TopicArn")
		if want := strings.Replace(alertsARN, "admin", shortReference, 1); got != want {
			t.Errorf("state has the ARN %q, want %q", got, want)
		}
	})
}

func TestARNIsIntactBesideAPlainParameterWithoutTheSecret(t *testing.T) {
	forEachSource(t, "admin", func(_ *testing.T, s *shortSecretStack) {
		s.deployWithPlain("shop", alertsTopic, linkedParameter("Login", "/login", s.expression))
		s.wantAttribute("Alerts", "TopicArn", alertsARN)
	})
}

func TestStoredARNKeepsItsFormWhenAPlainParameterGainsTheSecret(t *testing.T) {
	forEachSource(t, "admin", func(_ *testing.T, s *shortSecretStack) {
		s.deployWithPlain("shop", alertsTopic, linkedParameter("Login", "/login", s.expression))
		updated := strings.Replace(alertsTopic, `"one"`, `"two"`, 1)
		s.deployWithPlain("admin-team", updated, linkedParameter("Login", "/login2", s.expression))
		s.wantAttribute("Alerts", "TopicArn", alertsARN)
	})
}

// The parameter's name contains the secret by chance, and its attribute Value repeats the secret.
func TestAttributeThatRepeatsAShortSecretStaysHidden(t *testing.T) {
	parameter := func(description string) string {
		return `"Setting": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/admin/setting",
			"Description": "` + description + `", "Value": {"Fn::Join": ["=", ["setting", SECRET]]}}}`
	}
	for _, plaintext := range []string{"admin", "true", "false", "null"} {
		forEachSource(t, plaintext, func(_ *testing.T, s *shortSecretStack) {
			s.deploy(result.Success, parameter("one"))
			s.wantAttribute("Login", "Value", s.stored)
			if s.shortSecret == noEchoSecret { // a rollback cannot restore it
				s.wantAttribute("Setting", "Value", secret.Masked)
				return
			}
			s.wantAttribute("Setting", "Value", "setting="+shortReference)
			s.deployAndRollBack(parameter("two"))
			s.wantAttribute("Setting", "Value", "setting="+shortReference)
		})
	}
}

func TestCustomResourceHidesALiteralOnlyInTheAttributeThatRepeatsIt(t *testing.T) {
	thing := func(size string) string {
		return `"Thing": {"Type": "Custom::Thing", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler",
			"Size": "` + size + `", "Repeated": SECRET, "Negated": SECRET}}`
	}
	forEachSource(t, "true", func(_ *testing.T, s *shortSecretStack) {
		s.CreateHandler()
		s.Handle("handler", func(context.Context, map[string]any) (any, error) {
			data := map[string]any{"Repeated": "true", "Negated": "false", "Ready": "true"}
			return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing", "Data": data}, nil
		})
		wantAttributes := func() {
			s.wantAttribute("Thing", "Repeated", s.stored)
			s.wantAttribute("Thing", "Negated", "false")
			s.wantAttribute("Thing", "Ready", "true")
		}
		s.deploy(result.Success, thing("one"))
		wantAttributes()
		if s.shortSecret == referencedSecret {
			s.deployAndRollBack(thing("two"))
			wantAttributes()
		}
	})
}

func TestUpdateKeepsAnAttributeThatWasStoredWithAReference(t *testing.T) {
	s := startShortSecret(t, referencedSecret, "admin")
	s.deploy(result.Success, alertsTopic, alertsSubscription)
	stored := s.storeAsEarlierRelease()
	s.ClearLog()
	s.deploy(result.Success, strings.Replace(alertsTopic, `"one"`, "SECRET", 1), alertsSubscription)
	s.wantAttribute("Alerts", "TopicArn", stored)
	if n := s.CountRequests("Subscribe") + s.CountRequests("Unsubscribe"); n > 0 {
		t.Errorf("sent %d requests for the subscription, want none", n)
	}
}

func TestUpdateKeepsALiteralThatAnEarlierReleaseHid(t *testing.T) {
	const flag = `"Flag": {"Type": "AWS::SSM::Parameter", "DependsOn": "Login", "Properties": {"Type": "String", "Value": "false", "Description": "one"}}`
	forEachSource(t, "false", func(t *testing.T, s *shortSecretStack) {
		s.deploy(result.Success, flag)
		s.wantAttribute("Flag", "Value", "false")
		record := s.SavedState()
		record.Row("Flag").Attributes.Set("Value", s.stored)
		s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", enginetest.Must(record.Marshal()))
		s.deploy(result.Success, strings.Replace(flag, `"one"`, "SECRET", 1))
		s.wantAttribute("Flag", "Value", s.stored)
	})
}

func TestScrubAcceptsAnARNThatContainsASecretByChance(t *testing.T) {
	forEachSource(t, "admin", func(t *testing.T, s *shortSecretStack) {
		enginetest.Must(s3.NewFromConfig(s.Config()).PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{
			Bucket: aws.String(enginetest.Bucket), VersioningConfiguration: &s3types.VersioningConfiguration{Status: "Enabled"},
		}))
		wantClean := func(when string) {
			t.Helper()
			if done := s.scrub(); !done.Clean() {
				t.Errorf("%s: got %+v; want no secrets", when, done)
			}
		}
		s.deploy(result.Success, alertsTopic, alertsSubscription, enginetest.UserOf(topicARN))
		wantClean("with readers of the ARN")
		s.wantAttribute("Alerts", "TopicArn", alertsARN)

		s.Want(s.Process().Destroy(), result.Success)
		wantClean("after a destroy")
	})
}

func TestScrubRemovesAShortSecretFromItsOwnPosition(t *testing.T) {
	for _, plaintext := range []string{"admin", "true"} {
		forEachSource(t, plaintext, func(t *testing.T, s *shortSecretStack) {
			s.deploy(result.Success, alertsTopic, enginetest.UserOf(`"`+plaintext+`"`))
			s.editState(`"`+s.stored+`"`, `"`+plaintext+`"`)
			const want = "resource Login properties.Value, resource Login attributes.Value"
			if got := strings.Join(s.scrub().Found, ", "); got != want {
				t.Errorf("found %s, want %s", got, want)
			}
			s.wantAttribute("Login", "Value", s.stored)
			s.wantAttribute("User", "Value", plaintext)
			s.wantAttribute("Alerts", "TopicArn", alertsARN)
		})
	}
}

func TestScrubSearchesForASecretThatANameWasBuiltFrom(t *testing.T) {
	s := startShortSecret(t, referencedSecret, "admin")
	s.deploy(result.Success, strings.Replace(alertsTopic, "admin", shortReference, 1), enginetest.UserOf(topicARN))
	s.editState(shortReference, "admin")
	s.scrub()
	stored := strings.Replace(alertsARN, "admin", shortReference, 1)
	s.wantAttribute("Alerts", "TopicArn", stored)
	s.wantAttribute("User", "Value", stored)
}
