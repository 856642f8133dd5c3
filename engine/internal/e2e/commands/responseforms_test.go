package commands_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// The tests in this file show that the stored form of a response changes nothing that a run does.

const encodedSecret = `{"Fn::Base64": ` + getSecret + `}`

func encode(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// namedAfter declares an SSM parameter whose name, which is create-only, ends with v.
func namedAfter(id, v string) string {
	return `"` + id + `": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "text", "Name": {"Fn::Join": ["", ["/name/", ` + v + `]]}}}`
}

func TestRenamedCustomResourceChangesItsReadersOnlyIfTheSecretChanges(t *testing.T) {
	for name, secret := range map[string]int{"the same secret": 1, "another secret": 2} {
		t.Run(name, func(t *testing.T) {
			readers := []string{storing("Reader", `{"Fn::Sub": "key=${Fetch.Client.ClientSecret}"}`), namedAfter("Fixed", getSecret)}
			s := startFetching(t, append(readers, fetching("Fetch", 1))...)
			s.deployInPlainText()

			s.Declare(append(readers, fetching("Fetch", secret))...)
			s.Edit("Fetch", "Renamed")
			s.deploy(result.Success)
			if secret == 1 {
				s.wantNoRequest("PutParameter", "DeleteParameter")
			}
			want := fmt.Sprint("fetched-secret-", secret)
			s.wantValue("Reader", "key="+want)
			s.wantValue("name/"+want, "text")
			if stored := s.SavedState().Row("Reader").Properties.String("Value"); !strings.Contains(stored, encryptedPrefix) {
				t.Errorf("the reader is stored as %q, want it encrypted like its source", stored)
			}
			s.deploy(result.NoChange)
		})
	}
}

func TestReaderThatStartsToNeedPlainTextIsRolledBack(t *testing.T) {
	other := namedAfter("Fixed", getSecret)
	s := startFetching(t, fetching("Fetch", 1), other, storing("Reader", `"text"`))
	s.deploy(result.Success)
	s.Declare(fetching("Fetch", 1), other, storing("Reader", encodedSecret))
	s.deploy(result.Success)
	s.wantValue("Reader", encode(firstSecret))
	s.wantNoRequest("DeleteParameter")
	s.deploy(result.NoChange)

	s.Declare(enginetest.ThenQueue(fetching("Fetch", 1), other, storing("Reader", `"failed release"`))...)
	s.FailAndRollBack()
	s.wantValue("Reader", encode(firstSecret))
}

func TestEveryLaterReaderThatNeedsPlainTextGetsIt(t *testing.T) {
	const nested = `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://example.com/1", "Parameters": {"Given": ` + getSecret + `}}}`
	for name, c := range map[string]struct{ reader, want string }{
		"a nested stack":             {nested, encode(firstSecret)},
		"Fn::Base64":                 {storing("Later", encodedSecret), encode(firstSecret)},
		"Fn::Base64 of a copy":       {storing("Later", `{"Fn::Base64": {"Fn::GetAtt": ["First", "Value"]}}`), encode(firstSecret)},
		"Fn::Split":                  {storing("Later", `{"Fn::Select": [1, {"Fn::Split": ["-", `+getSecret+`]}]}`), "secret"},
		"a dynamic reference's name": {storing("Later", `{"Fn::Join": ["", ["{{resolve:ssm:/name/", `+getSecret+`, "}}"]]}`), "text"},
	} {
		t.Run(name, func(t *testing.T) {
			first := []string{fetching("Fetch", 1), storing("First", getSecret), namedAfter("Fixed", getSecret)}
			s := startFetching(t, first...)
			s.deploy(result.Success)
			s.Write("inner.json", `{"Parameters": {"Given": {"Type": "String"}}, "Resources": {`+storing("Later", `{"Fn::Base64": {"Ref": "Given"}}`)+`}}`)
			s.Declare(append(first, c.reader)...)
			s.deploy(result.Success)
			s.wantValue("Later", c.want)
			s.WantOnce("PutParameter")
			s.wantNoRequest("Invoke", "DeleteParameter")
			s.deploy(result.NoChange)
		})
	}
}

func TestOutputAddedAfterEncryptionIsDeliveredOnlyByASuccessfulDeploy(t *testing.T) {
	for name, output := range map[string]string{"the response": getSecret, "a copy": `{"Fn::GetAtt": ["Reader", "Value"]}`} {
		t.Run(name, func(t *testing.T) {
			reader := storing("Reader", getSecret)
			s := startFetching(t, fetching("Fetch", 1), reader)
			s.deploy(result.Success)

			edited := strings.Replace(reader, `"Type": "String"`, `"Type": "String", "Description": "edited"`, 1)
			s.declareWithOutput(output, enginetest.ThenQueue(fetching("Fetch", 1, `"Release": "2"`), edited)...)
			s.FailAndRollBack()
			s.wantNotStored(firstSecret)

			s.declareWithOutput(output, fetching("Fetch", 1), reader)
			wantOutput := func(outcome result.Outcome, want string) {
				t.Helper()
				if st := s.deploy(outcome); st.Outputs.String("Out") != want {
					t.Errorf("the output is %q, want %q; warnings: %q", st.Outputs.String("Out"), want, st.Warnings)
				}
			}
			wantOutput(result.Success, firstSecret)
			s.wantMention(s.Output.String(), "in plain text, because output Out reads it")
			s.wantNoRequest("Invoke", "PutParameter")
			wantOutput(result.NoChange, firstSecret)

			s.declareWithOutput(output, fetching("Fetch", 1), edited)
			wantOutput(result.Success, firstSecret)
			s.declareWithOutput(output, enginetest.ThenQueue(fetching("Fetch", 2), edited)...)
			s.FailAndRollBack()
			s.declareWithOutput(output, fetching("Fetch", 1), edited)
			wantOutput(result.NoChange, firstSecret)
			s.declareWithOutput(output, fetching("Fetch", 2), edited)
			wantOutput(result.Success, secondSecret)
			wantOutput(result.NoChange, secondSecret)
		})
	}
}

func TestEncryptedResponseReachesALaterReaderInAnotherAccount(t *testing.T) {
	t.Parallel()
	_, o := newOrganization(t)
	enginetest.CreateFunction(t, o.ours, "handler")
	o.ours.Handle("handler", respondWithSecret)
	deploy := func(stacks ...accountStack) {
		t.Helper()
		run := enginetest.Must(engine.New(o.config(t)).Deploy(t.Context(), enginetest.DeployAll(t, appOf(t, stacks...))))
		if run.Outcome != result.Success {
			t.Fatalf("got %s: %s %s", run.Outcome, run.Message, enginetest.Failures(run))
		}
	}
	producer := accountStack{id: "A", name: "A", account: ours, resources: strings.ReplaceAll(fetching("Fetch", 1), "123456789012", ours)}
	deploy(producer)
	producer.resources += `}, "Outputs": {"Out": {"Value": ` + getSecret + `}`
	read := `{"Fn::GetStackOutput": {"StackName": "A", "OutputName": "Out", "RoleArn": "arn:aws:iam::` + ours + `:role/reader"}}`
	deploy(producer, accountStack{id: "B", name: "B", account: theirs, after: "A", resources: storing("Reader", read)})
	if got := parameterValue(t, o.theirs, "Reader"); got != firstSecret {
		t.Errorf("the reader has %q, want %q", got, firstSecret)
	}
}

func TestRerunSendsTheSecretOfAnInterruptedUpdate(t *testing.T) {
	writesParameter := func(r *http.Request) bool { return strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".PutParameter") }
	kill := func(applied bool) func(fetchingStack) {
		return func(s fetchingStack) {
			revive := s.KillAt(1, applied, writesParameter)
			s.Process().Deploy()
			revive()
		}
	}
	fail := func(s fetchingStack) {
		defer s.RemoveFault(s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 500, Code: "InternalServerError"}))
		s.Want(s.Process().Deploy(), result.Failed)
	}
	for name, c := range map[string]struct {
		interrupt func(fetchingStack)
		then      int // the secret of the next deploy
	}{
		"killed before the write":            {kill(false), 2},
		"killed after the write, and revert": {kill(true), 1},
		"server errors":                      {fail, 2},
	} {
		t.Run(name, func(t *testing.T) {
			reader := storing("Reader", `{"Fn::Sub": "key=${Fetch.Client.ClientSecret}"}`)
			s := startFetching(t, fetching("Fetch", 1), reader)
			s.deploy(result.Success)
			s.Declare(fetching("Fetch", 2), reader)
			c.interrupt(s)
			s.Declare(fetching("Fetch", c.then), reader)
			s.deploy(result.Success)
			s.wantValue("Reader", fmt.Sprint("key=fetched-secret-", c.then))
			s.deploy(result.NoChange)
		})
	}
}

func TestExportThatAnEarlierReleaseEncryptedIsDeliveredWithoutAWrite(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1))
	s.deploy(result.Success)
	ciphertext, imported := s.storedSecret("Fetch"), `{"Fn::ImportValue": "secret"}`
	enginetest.WriteApp(t, s.Dir, map[string]string{
		"Slow": fetching("Fetch", 1) + `}, "Outputs": {"Out": {"Export": {"Name": "secret"}, "Value": ` + getSecret + `}`,
		"Web":  storing("Reader", imported) + "," + namedAfter("Fixed", imported),
	})
	opt := enginetest.DeployAll(t, s.Dir)
	opt.StackConcurrency = 1
	enginetest.WantOutcomes(t, s.Sandbox, opt, result.Success, result.Success)
	s.keepEncrypted(firstSecret, ciphertext)

	s.wantMention(report.Markdown(s.diff()), "in plain text (needed by output Out)")
	run := enginetest.Must(s.Process().Engine.Deploy(t.Context(), opt))
	if run.Outcome != result.Success || run.Stacks[0].Outputs.String("Out") != firstSecret {
		t.Errorf("got %s with the outputs %v: %s", run.Outcome, run.Stacks[0].Outputs, enginetest.Failures(run))
	}
	s.wantNoRequest("Invoke", "PutParameter", "DeleteParameter")
	enginetest.WantOutcomes(t, s.Sandbox, opt, result.NoChange, result.NoChange)
}
