package commands_test

import (
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// The steps are those of docs/errors/response-key.md.
func TestRecoveryFromALostResponseKeyLeavesNoPlainText(t *testing.T) {
	const function = `"Function": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "reader", "Runtime": "nodejs22.x",
		"Handler": "index.handler", "Role": "arn:aws:iam::123456789012:role/handler", "Code": {"ZipFile": "exports.handler = () => 1"},
		"Environment": {"Variables": {"SECRET": ` + getSecret + `, "PUBLIC": {"Fn::GetAtt": ["Fetch", "Client.ClientId"]}}}}}`
	for name, denied := range map[string]bool{"the import encrypts": false, "the import may not use the key": true} {
		t.Run(name, func(t *testing.T) {
			s := startFetchingOn(t, enginetest.WithMoto, fetching("Fetch", 1), enginetest.NestedStack("Inner", "inner.json"),
				storing("Reader", getSecret), storing("Part", `{"Fn::Sub": "key=${Fetch.Client.ClientSecret}"}`), function)
			s.Write("inner.json", `{"Resources": {`+storing("Child", `"1"`)+`}}`)
			s.deploy(result.Success)
			s.loseKey()

			enginetest.Must(s.Process().Engine.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Slow", "Slow~Inner"}}))
			restore := func() {}
			if denied {
				restore = s.failKeyReads(403, "AccessDenied")
			}
			enginetest.Must(s.Process().Engine.Import(t.Context(), engine.ImportOptions{Selection: s.selection()}))
			restore()
			if !denied {
				s.wantNotStored(firstSecret)
			}
			if got := s.SavedState().Row("Function").Properties.Object("Environment").Object("Variables").String("PUBLIC"); got != "public-client-id" {
				t.Errorf("state has %q for a field that is no secret", got)
			}
			s.Edit("key=", "token=") // Part is updated, and the other readers keep their values
			s.deploy(result.Success)
			s.wantNoRequest("DeleteParameter", "DeleteFunction")
			if found := s.scrub(false); found.Clean() == denied {
				t.Errorf("scrub found %+v", found)
			}
			s.wantNotStored(firstSecret)
			s.wantValue("Reader", firstSecret)
			s.wantValue("Part", "token="+firstSecret)
			s.deploy(result.NoChange)
		})
	}
}
