package compat

import (
	"bytes"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// In the app "responses", the custom resource Client returns a secret. Two parameters and the custom
// resource Register read it.
const (
	deployResponses = "deploy --app responses"
	diffResponses   = "diff --fail --app responses"
	firstResponse   = secretPrefix + "1"
	secondResponse  = secretPrefix + "2"
)

var encrypted = scenario{name: "encrypted", marker: `"Value": "{{resolve:cdkd-response:`, write: func(a *account) {
	a.installHandler()
	a.wantExit(0, deployResponses)
}}

// The failed deploy gave the second secret to every reader.
var encryptedFailed = scenario{name: "encrypted-failed", marker: "rollback-journal.json --", write: func(a *account) {
	a.installHandler()
	a.wantExit(0, deployResponses)
	a.wantExit(1, deployResponses+" --no-rollback --parameters Generation=2 --parameters Value=REJECT")
}}

// wantReaders checks the secret that the parameters have, and that no object of the state bucket reveals one.
func (a *account) wantReaders(secret string) {
	a.t.Helper()
	a.wantResources("added=added", "joined=id:"+secret+":end", "whole="+secret)
	for _, o := range a.S3.Objects(bucket) {
		if bytes.Contains(o.Body, []byte(secretPrefix)) {
			a.t.Errorf("%s has a secret in plain text:\n%s", o.Key, o.Body)
		}
	}
}

func (a *account) wantNoParameterWritten() {
	a.t.Helper()
	for _, r := range a.changesOf("PutParameter") {
		a.t.Errorf("a parameter was written: %s", r.Body)
	}
}

func TestEncryptedResponseOfAnEarlierReleaseIsUnchanged(t *testing.T) {
	encrypted.forEachBucket(t, func(a *account) {
		h := a.installHandler()
		a.wantExit(0, diffResponses)
		a.wantExit(0, deployResponses)
		h.wantEvents()
		a.wantNoParameterWritten()
		a.wantReaders(firstResponse)

		_, err := s3.NewFromConfig(a.Config()).DeleteObject(a.t.Context(), &s3.DeleteObjectInput{Bucket: new(bucket), Key: new(responseKey)})
		check(a.t, err)
		a.wantExit(0, diffResponses)
	})
}

// Client gets no Update, so state is the only source of the secret.
func TestReadersReceiveAResponseThatAnEarlierReleaseEncrypted(t *testing.T) {
	encrypted.forEachBucket(t, func(a *account) {
		h := a.installHandler()
		a.wantExit(0, deployResponses+" --parameters Description=Changed")
		h.wantEvents("Update Register " + firstResponse)
		sendsSecret := func(r request) bool { return bytes.Contains(r.Body, []byte(`"Value":"`+firstResponse+`"`)) }
		if sent := a.changesOf("PutParameter"); !slices.ContainsFunc(sent, sendsSecret) {
			a.t.Errorf("no request has the secret: %s", sent)
		}
		a.wantReaders(firstResponse)
		a.wantExit(0, diffResponses+" --parameters Description=Changed")
	})
}

func TestDestroySendsAResponseThatAnEarlierReleaseEncrypted(t *testing.T) {
	encrypted.forEachBucket(t, func(a *account) {
		h := a.installHandler()
		a.wantExit(0, "destroy --app responses --yes")
		h.wantEvents("Delete Client", "Delete Register "+firstResponse)
		a.wantDeployed("")
	})
}

func TestRollbackRestoresAResponseThatAnEarlierReleaseEncrypted(t *testing.T) {
	encryptedFailed.forEachBucket(t, func(a *account) {
		h := a.installHandler()
		a.wantReaders(secondResponse)
		a.wantExit(0, rollback.command)
		h.wantEvents("Update Client", "Update Register "+firstResponse)
		a.wantReaders(firstResponse)
		a.wantExit(0, diffResponses+" --parameters Generation=1 --parameters Value=added")
	})
}

func TestFailedDeployWithEncryptedResponsesIsCompleted(t *testing.T) {
	const fixed = " --parameters Generation=2 --parameters Value=added"
	encryptedFailed.forEachBucket(t, func(a *account) {
		h := a.installHandler()
		a.wantExit(0, deployResponses+fixed)
		h.wantEvents()
		a.wantReaders(secondResponse)
		a.wantExit(0, diffResponses+fixed)
	})
}

// The output was added after the response had been encrypted, so the release stored it encrypted too.
func TestOutputThatAnEarlierReleaseWithheldChangesNoReader(t *testing.T) {
	addOutput := func(a *account) {
		a.editFile("responses/App.json", `"Resources": {`, `"Outputs": {"Secret": {"Value": {"Fn::GetAtt": ["Client", "Client.ClientSecret"]}}}, "Resources": {`)
	}
	scenario{name: "encrypted-withheld", marker: `"Secret": "{{resolve:cdkd-response:`}.forEachBucket(t, func(a *account) {
		h := a.installHandler()
		addOutput(a)
		a.wantExit(1, "diff --fail-on broadening --app responses")
		a.wantExit(0, deployResponses)
		h.wantEvents()
		a.wantNoParameterWritten()
		a.wantExit(0, diffResponses)
	})
}

// Fn::Base64 was added after the response had been encrypted, so the release stored a mask for its result.
func TestReaderThatAnEarlierReleaseMaskedIsNotWrittenAgain(t *testing.T) {
	addReader := func(a *account) {
		a.editFile("responses/App.json", `"Resources": {`, `"Resources": {"Encoded": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String",
			"Name": "encoded", "Description": {"Ref": "Description"}, "Value": {"Fn::Base64": {"Fn::GetAtt": ["Client", "Client.ClientSecret"]}}}},`)
	}
	masked := scenario{name: "encrypted-masked", marker: `"Value": "***"`}
	masked.forEachBucket(t, func(a *account) {
		a.installHandler()
		addReader(a)
		a.wantExit(0, diffResponses)
		a.wantExit(0, deployResponses)
		if state, _ := a.S3.Object(bucket, "cdkd/App/"+region+"/state.json"); bytes.Contains(state.Body, []byte(secretPrefix)) {
			a.t.Errorf("a deploy without a change decrypted the secret:\n%s", state.Body)
		}

		a.editFile("responses/App.json", `"Resources": {`, `"Outputs": {"Secret": {"Value": {"Fn::GetAtt": ["Client", "Client.ClientSecret"]}}}, "Resources": {`)
		a.wantExit(0, deployResponses)
		a.wantNoParameterWritten()
		a.wantExit(0, diffResponses)
	})
}
