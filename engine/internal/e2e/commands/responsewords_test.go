package commands_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

// The tests in this file show where a response is searched for, and where an equal text is left alone.

// A database's user name, which an app keeps in a SecureString.
const ordinaryWord = "postgres"

// respondWithWord returns the word, and repeats the property Given in the field Echo.
func (s fetchingStack) respondWithWord() {
	s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		data := map[string]any{"Client.ClientSecret": ordinaryWord}
		if given, ok := event["ResourceProperties"].(map[string]any)["Given"].(string); ok {
			data = map[string]any{"Echo": "user=" + given}
		}
		return nil, sandbox.Respond(ctx, event, map[string]any{"Data": data})
	})
}

func TestResponseThatIsAnOrdinaryWordChangesNoOtherValue(t *testing.T) {
	const url = "postgresql://db.example.com:5432/app"
	for name, scrubs := range map[string]bool{"encrypted by the deploy": false, "encrypted by scrub": true} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t)
			s.respondWithWord()
			resources := []string{
				fetching("Fetch", 1), storing("Copy", getSecret), storing("CopyOfCopy", `{"Fn::GetAtt": ["Copy", "Value"]}`),
				handled("Echo", `"Given": {"Fn::GetAtt": ["CopyOfCopy", "Value"]}`), storing("Last", `{"Fn::GetAtt": ["Echo", "Echo"]}`),
				strings.Replace(storing("Literal", `"`+url+`"`), `"Type"`, `"DependsOn": "Fetch", "Type"`, 1),
			}
			enginetest.WriteApp(t, s.Dir, map[string]string{
				"Slow": strings.Join(resources, ",") + `}, "Outputs": {"Out": {"Value": {"Fn::GetAtt": ["Literal", "Value"]}, "Export": {"Name": "postgres-url"}}`,
				"Web":  storing("Imported", `{"Fn::ImportValue": "postgres-url"}`),
			})
			opt := enginetest.DeployAll(t, s.Dir)
			opt.StackConcurrency = 1
			deploy := func(want result.Outcome) {
				t.Helper()
				if got := enginetest.WantOutcomes(t, s.Sandbox, opt, want, want).Stacks[0].Outputs.String("Out"); got != url {
					t.Errorf("the output is %q, want %q", got, url)
				}
			}
			if scrubs {
				restore := s.failKeyReads(403, "AccessDenied")
				deploy(result.Success)
				restore()
				predicted, done := s.scrub(true), s.scrub(false)
				if fmt.Sprint(predicted.Found) != fmt.Sprint(done.Found) {
					t.Errorf("the dry run found %q, but the scrub %q", predicted.Found, done.Found)
				}
			} else {
				deploy(result.Success)
			}
			for _, id := range []string{"Fetch", "Copy", "CopyOfCopy", "Echo", "Last"} {
				row := s.SavedState().Row(id)
				if stored := value.JSON([]any{row.Properties, row.Attributes, row.Observed}); strings.Contains(stored, ordinaryWord) {
					t.Errorf("state has the response in %s: %s", id, stored)
				}
			}
			for _, found := range enginetest.Must(s.Process().Engine.Scrub(t.Context(), engine.ScrubOptions{Selection: s.selection(), DryRun: true})) {
				if found.Err != nil || !found.Clean() {
					t.Errorf("scrub found %+v", found)
				}
			}
			deploy(result.NoChange)
			s.wantValue("Last", "user="+ordinaryWord)
			s.wantValue("Imported", url)
		})
	}
}

func TestScrubLeavesACopyThatAnOutputReads(t *testing.T) {
	s := startFetching(t)
	s.declareWithOutput(`{"Fn::GetAtt": ["Copy", "Value"]}`, fetching("Fetch", 1), storing("Copy", getSecret))
	s.deployInPlainText()
	s.scrub(false)
	if got := s.deploy(result.NoChange).Outputs.String("Out"); got != firstSecret {
		t.Errorf("the output is %q, want %q", got, firstSecret)
	}
	if found := s.scrub(true); !found.Clean() {
		t.Errorf("a second scrub found %+v", found)
	}
}

func TestErrorsDoNotShowAResponse(t *testing.T) {
	for name, output := range map[string]string{"encrypted": `"text"`, "in plain text": getSecret} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t)
			s.declareWithOutput(output, fetching("Fetch", 1))
			s.deploy(result.Success)
			s.declareWithOutput(output, fetching("Fetch", 1), storing("Reader", getSecret))
			s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException", Message: "the value " + firstSecret + " is invalid"})
			st := s.deploy(result.Failed)
			shown := fmt.Sprint(st.Message, st.Failures, s.Output.String())
			if strings.Contains(shown, firstSecret) || !strings.Contains(shown, "the value *** is invalid") {
				t.Errorf("want the value masked in: %s", shown)
			}
		})
	}
}

func TestDriftNeitherShowsNorStoresACopyOfAResponse(t *testing.T) {
	const reader = `"Reader": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "reader", "Description": "declared", "Runtime": "nodejs22.x",
		"Handler": "index.handler", "Role": "arn:aws:iam::123456789012:role/handler", "Code": {"ZipFile": "exports.handler = () => 1"},
		"Environment": {"Variables": {"SECRET": ` + getSecret + `}}}}`
	s := startFetchingOn(t, enginetest.WithMoto, fetching("Fetch", 1), reader)
	s.deploy(result.Success)
	enginetest.Must(lambda.NewFromConfig(s.Config()).UpdateFunctionConfiguration(t.Context(), &lambda.UpdateFunctionConfigurationInput{
		FunctionName: new("reader"), Description: new("a copy of " + firstSecret),
	}))
	drift := func(mode result.DriftMode) *result.DriftedStack {
		return s.Process().Engine.Drift(t.Context(), engine.DriftOptions{Recorded: engine.RecordSelection{Stacks: []string{"Slow"}}, Mode: mode}).Stacks[0]
	}
	var shown []string
	for _, r := range drift(result.DriftDetect).Resources {
		for _, d := range r.Differences {
			shown = append(shown, value.JSON(d.Actual))
		}
	}
	if text := fmt.Sprint(shown); !strings.Contains(text, "a copy of") || strings.Contains(text, firstSecret) {
		t.Errorf("want the changed description without the secret, got %s", text)
	}
	drift(result.DriftAccept)
	if accepted := s.SavedState().Row("Reader").Properties.String("Description"); !strings.HasPrefix(accepted, "a copy of") {
		t.Errorf("state has the description %q, want the accepted one", accepted)
	}
	s.wantNotStored(firstSecret)
}

// The scrub of release 18c26ea4 encrypted the word wherever it occurred.
func TestDeployRepairsValuesThatAnEarlierScrubEncrypted(t *testing.T) {
	const url = "postgresql://db.example.com:5432/app"
	s := startFetching(t)
	s.respondWithWord()
	enginetest.WriteApp(t, s.Dir, map[string]string{
		"Slow": fetching("Fetch", 1) + `}, "Outputs": {"Out": {"Value": "` + url + `", "Export": {"Name": "url"}}`,
		"Web":  storing("Imported", `{"Fn::ImportValue": "url"}`),
	})
	opt := enginetest.DeployAll(t, s.Dir)
	opt.StackConcurrency = 1
	enginetest.WantOutcomes(t, s.Sandbox, opt, result.Success, result.Success)
	s.keepEncrypted(ordinaryWord, s.storedSecret("Fetch"))

	s.ClearLog()
	run := enginetest.Must(s.Process().Engine.Deploy(t.Context(), opt))
	if run.Outcome != result.Success || run.Stacks[0].Outputs.String("Out") != url {
		t.Errorf("got %s with the outputs %v: %s %s", run.Outcome, run.Stacks[0].Outputs, run.Message, enginetest.Failures(run))
	}
	s.wantNoRequest("Invoke", "PutParameter")
	enginetest.WantOutcomes(t, s.Sandbox, opt, result.NoChange, result.NoChange)
}

func TestScrubDeletesALeftResponseWithAnEarlierSecret(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 2))
	s.deploy(result.Success)
	left := fmt.Appendf(nil, `{"StackId": %q, "PhysicalResourceId": "id", "Data": {"Client.ClientSecret": %q}}`, s.Events[0]["StackId"], firstSecret)
	s.S3.PutObject(enginetest.Bucket, "custom-resource-responses/left.json", left)
	s.scrub(false)
	s.wantNotStored(firstSecret)
}

func TestScrubDeletesVersionsOfASecretThatOutputsNoLongerShare(t *testing.T) {
	for name, destroys := range map[string]bool{"the reference is removed": false, "the stacks are destroyed": true} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t)
			enginetest.WriteApp(t, s.Dir, map[string]string{
				"Slow": fetching("Fetch", 1) + `}, "Outputs": {"Out": {"Value": ` + getSecret + `}`,
				"Web":  storing("Reader", `{"Fn::GetStackOutput": {"StackName": "Slow", "OutputName": "Out"}}`),
			})
			opt := enginetest.DeployAll(t, s.Dir)
			opt.StackConcurrency = 1
			enginetest.WantOutcomes(t, s.Sandbox, opt, result.Success, result.Success)
			scrub := func(dryRun bool) (clean bool) {
				done := enginetest.Must(s.Process().Engine.Scrub(t.Context(), engine.ScrubOptions{Selection: opt.Selection, DryRun: dryRun}))
				if done[0].Err != nil || done[1].Err != nil {
					t.Fatalf("scrub: %+v", done)
				}
				return done[0].Clean() && done[1].Clean()
			}
			if !scrub(true) {
				t.Error("scrub reports a secret that the app needs")
			}
			if destroys {
				enginetest.Must(s.Process().Engine.Destroy(t.Context(), engine.DestroyOptions{Selection: opt.Selection, ResourceTimeout: opt.ResourceTimeout, StackConcurrency: 1}))
			} else {
				enginetest.WriteApp(t, s.Dir, map[string]string{"Slow": fetching("Fetch", 1), "Web": storing("Reader", `"text"`)})
				enginetest.WantOutcomes(t, s.Sandbox, opt, result.Success, result.Success)
			}
			scrub(false)
			s.wantNotStored(firstSecret)
			if !scrub(true) {
				t.Error("a second scrub found a secret")
			}
		})
	}
}

func TestScrubKeepsVersionsThatHaveOnlyAMemberOfAJSONSecret(t *testing.T) {
	const host = "orders-1234.eu-west-1.rds.amazonaws.com"
	s := startFetching(t)
	s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, map[string]any{"Data": map[string]any{"SecretString": `{"host":"` + host + `","password":"` + firstSecret + `"}`}})
	})
	for _, v := range []string{host, "text"} {
		enginetest.WriteApp(t, s.Dir, map[string]string{"Slow": handled("Fetch"), "Web": storing("Host", `"`+v+`"`)})
		enginetest.Must(s.Process().Engine.Deploy(t.Context(), enginetest.DeployAll(t, s.Dir)))
	}
	for _, found := range enginetest.Must(s.Process().Engine.Scrub(t.Context(), engine.ScrubOptions{Selection: s.selection(), DryRun: true})) {
		if found.Err != nil || !found.Clean() {
			t.Errorf("scrub found %+v", found)
		}
	}
}

func TestScrubAcceptsACircularTemplate(t *testing.T) {
	s := startFetching(t, storing("A", `"1"`), storing("B", `"2"`))
	s.deploy(result.Success)
	s.declareWithOutput(`{"Fn::GetAtt": ["A", "Value"]}`, storing("A", `{"Fn::GetAtt": ["B", "Value"]}`), storing("B", `{"Fn::GetAtt": ["A", "Value"]}`))
	if found := s.scrub(true); !found.Clean() {
		t.Errorf("scrub found %+v", found)
	}
}
