package commands_test

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	s3types "github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	responseKey     = "cdkd-password-hashes/response-key"
	encryptedPrefix = "{{resolve:cdkd-response:"
	firstSecret     = "fetched-secret-1"
	secondSecret    = "fetched-secret-2"
	getSecret       = `{"Fn::GetAtt": ["Fetch", "Client.ClientSecret"]}`
)

// handled declares a custom resource. Each of properties is a member of its Properties.
func handled(id string, properties ...string) string {
	const token = `"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler"`
	return `"` + id + `": {"Type": "Custom::AWS", "Properties": {` + strings.Join(append(properties, token), ",") + `}}`
}

// fetching declares a custom resource whose response has the secret with the given number.
func fetching(id string, secret int, properties ...string) string {
	return handled(id, append(properties, fmt.Sprintf(`"Secret": "%d"`, secret))...)
}

// storing declares an SSM parameter that is named after its logical ID.
func storing(id, v string) string {
	return `"` + id + `": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/` + id + `", "Value": ` + v + `}}`
}

func respondWithSecret(ctx context.Context, event map[string]any) (any, error) {
	data := map[string]any{"Client.ClientId": "public-client-id"}
	if n, ok := event["ResourceProperties"].(map[string]any)["Secret"].(string); ok {
		data["Client.ClientSecret"] = "fetched-secret-" + n
	}
	return nil, sandbox.Respond(ctx, event, map[string]any{"Data": data})
}

func parameterValue(t *testing.T, cloud *sandbox.Sandbox, id string) string {
	t.Helper()
	out, err := ssm.NewFromConfig(cloud.Config()).GetParameter(t.Context(), &ssm.GetParameterInput{Name: new("/" + id)})
	if err != nil {
		t.Fatal(err)
	}
	return *out.Parameter.Value
}

// A fetchingStack has a versioned state bucket, and a handler that responds like the CDK's
// AwsCustomResource, without NoEcho.
type fetchingStack struct{ *enginetest.Stack }

func startFetching(t *testing.T, resources ...string) fetchingStack {
	return startFetchingOn(t, sandbox.Options{}, resources...)
}

func startFetchingOn(t *testing.T, options sandbox.Options, resources ...string) fetchingStack {
	t.Parallel()
	return newFetchingStack(t, options, resources...)
}

func newFetchingStack(t *testing.T, options sandbox.Options, resources ...string) fetchingStack {
	s := fetchingStack{enginetest.StartStackOn(t, options, "{}")}
	s.Declare(resources...)
	if options.Upstream == sandbox.Moto { // it checks a function's role
		enginetest.Must(iam.NewFromConfig(s.Config()).CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: new("handler"), AssumeRolePolicyDocument: new("{}")}))
	}
	s.CreateHandler()
	s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		s.Mu.Lock()
		s.Events = append(s.Events, event)
		s.Mu.Unlock()
		return respondWithSecret(ctx, event)
	})
	enginetest.Must(s3.NewFromConfig(s.Config()).PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{
		Bucket: new(enginetest.Bucket), VersioningConfiguration: &s3types.VersioningConfiguration{Status: "Enabled"},
	}))
	return s
}

func (s fetchingStack) declareWithOutput(v string, resources ...string) {
	s.Write("Slow.template.json", `{"Resources": {`+strings.Join(resources, ",")+`}, "Outputs": {"Out": {"Value": `+v+`}}}`)
}

func (s fetchingStack) selection() engine.Selection {
	return enginetest.DeployAll(s.T, s.Dir).Selection
}

func (s fetchingStack) deploy(want result.Outcome) *result.Stack {
	s.T.Helper()
	s.ClearLog()
	st := s.Process().DeployWith(engine.DeployOptions{})
	s.Want(st, want)
	return st
}

func (s fetchingStack) failKeyReads(status int, code string) (restore func()) {
	id := s.AddFault(sandbox.Fault{Action: "GetObject", Mentions: "response-key", Status: status, Code: code})
	return func() { s.RemoveFault(id) }
}

// deployInPlainText deploys as a role that may not read the key.
func (s fetchingStack) deployInPlainText() *result.Stack {
	s.T.Helper()
	defer s.failKeyReads(403, "AccessDenied")()
	return s.deploy(result.Success)
}

func (s fetchingStack) scrub(dryRun bool) engine.Scrubbed {
	s.T.Helper()
	done, err := s.Process().Engine.Scrub(s.T.Context(), engine.ScrubOptions{Selection: s.selection(), DryRun: dryRun})
	if err != nil || done[0].Err != nil {
		s.T.Fatalf("scrub: %v %+v", err, done)
	}
	return done[0]
}

func (s fetchingStack) storedSecret(id string) string {
	return s.SavedState().Row(id).Attributes.String("Client.ClientSecret")
}

func (s fetchingStack) wantValue(id, want string) {
	s.T.Helper()
	if got := parameterValue(s.T, s.Sandbox, id); got != want {
		s.T.Errorf("%s has the value %q, want %q", id, got, want)
	}
}

// keepEncrypted puts a response's ciphertext back wherever the bucket has the secret. Release 18c26ea4 stored
// that for a reader that began to need plain text after the response was encrypted.
func (s fetchingStack) keepEncrypted(secret, ciphertext string) {
	for _, o := range s.S3.Objects(enginetest.Bucket) {
		if body := string(o.Body); strings.Contains(body, secret) {
			s.S3.PutObject(enginetest.Bucket, o.Key, []byte(strings.ReplaceAll(body, secret, ciphertext)))
		}
	}
}

// wantNotStored checks every version of every object in the state bucket.
func (s fetchingStack) wantNotStored(secret string) {
	s.T.Helper()
	s.Settle()
	listed := enginetest.Must(s3.NewFromConfig(s.Config()).ListObjectVersions(s.T.Context(), &s3.ListObjectVersionsInput{Bucket: new(enginetest.Bucket)}))
	for _, v := range listed.Versions {
		if o, _ := s.S3.Version(enginetest.Bucket, *v.Key, *v.VersionId); strings.Contains(string(o.Body), secret) {
			s.T.Errorf("a version of %s contains %s", *v.Key, secret)
		}
	}
}

func (s fetchingStack) wantNoRequest(actions ...string) {
	s.T.Helper()
	for _, action := range actions {
		if n := s.CountRequests(action); n > 0 {
			s.T.Errorf("%s was sent %d times, want never", action, n)
		}
	}
}

func (s fetchingStack) wantMention(text string, parts ...string) {
	s.T.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			s.T.Errorf("missing %q in: %s", part, text)
		}
	}
}

func TestSecretResponseReachesItsReadersButNotStateOrPlans(t *testing.T) {
	first := storing("First", `{"Fn::Sub": "key=${Fetch.Client.ClientSecret}"}`)
	s := startFetching(t, fetching("Fetch", 1), first)
	s.deploy(result.Success)
	s.wantValue("First", "key="+firstSecret)
	s.deploy(result.NoChange)

	s.Declare(fetching("Fetch", 1), first, storing("Later", getSecret))
	planned := enginetest.Must(s.Process().Engine.Diff(t.Context(), engine.DiffOptions{Selection: s.selection()}))
	if desired := value.JSON(planned.Stacks[0].Plan.Change("Later").Desired); strings.Contains(desired, firstSecret) {
		t.Errorf("the plan has the secret: %s", desired)
	}
	s.deploy(result.Success)
	s.wantValue("Later", firstSecret)

	s.Edit(`"Secret": "1"`, `"Secret": "2"`)
	s.deploy(result.Success)
	s.wantValue("First", "key="+secondSecret)
	s.wantValue("Later", secondSecret)
	s.Want(s.Process().Destroy(), result.Success)
	s.wantNotStored(firstSecret)
	s.wantNotStored(secondSecret)
}

func TestEncryptedResponseHasTheDocumentedFormat(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1))
	s.deploy(result.Success)
	key := []byte(s.Object(responseKey))
	if len(key) != 64 {
		t.Fatalf("the key has %d bytes, want 64", len(key))
	}
	mac := hmac.New(sha256.New, key[32:])
	mac.Write([]byte(firstSecret))
	nonce := mac.Sum(nil)[:12]
	ciphertext := enginetest.Must(cipher.NewGCM(enginetest.Must(aes.NewCipher(key[:32])))).Seal(nil, nonce, []byte(firstSecret), nil)
	want := encryptedPrefix + base64.RawURLEncoding.EncodeToString(slices.Concat(nonce, ciphertext)) + "}}"
	if got := s.storedSecret("Fetch"); got != want {
		t.Errorf("state has %s, want %s", got, want)
	}
}

func TestOnlySecretFieldsOfAResponseAreEncrypted(t *testing.T) {
	const decrypts = `"Create": "{\"parameters\":{\"WithDecryption\":true}}"`
	cases := map[string]struct {
		property, data, physicalID string // # stands for the value
		encrypted                  bool
	}{
		"SecretName":           {data: `{"UserPoolClient.ClientSecret": "#"}`, encrypted: true},
		"InsideAnObject":       {data: `{"Users": [{"Password": "#"}]}`, encrypted: true},
		"SecureString":         {data: `{"Parameter.Value": "#", "Parameter.Type": "SecureString"}`, encrypted: true},
		"DecryptedWithoutType": {property: decrypts, data: `{"Parameter.Value": "#"}`, encrypted: true},
		"ValueOfAnAPIKey":      {property: `"Create": "{\"parameters\":{\"includeValue\":true}}"`, data: `{"value": "#"}`, encrypted: true},

		"OrdinaryName":      {data: `{"UserPoolClient.ClientId": "#"}`},
		"PaginationToken":   {data: `{"NextToken": "#"}`},
		"Seven":             {data: `{"Password": "#"}`},
		"ARNOfASecret":      {data: `{"Secret": "arn:aws:secretsmanager:us-east-1:123456789012:secret:#"}`},
		"OrdinaryParameter": {property: decrypts, data: `{"Parameter.Value": "#", "Parameter.Type": "String"}`},
		"NotDecrypted":      {property: strings.Replace(decrypts, "true", "false", 1), data: `{"Parameter.Value": "#"}`},
		"RepeatsAProperty":  {property: `"Given": "#"`, data: `{"Token": "#"}`},
		"AlsoThePhysicalID": {physicalID: "#", data: `{"Token": "#"}`},
	}
	with := func(text, id string) string { return strings.ReplaceAll(text, "#", "v-"+id) }
	var resources []string
	for id, c := range cases {
		if c.property == "" {
			resources = append(resources, handled(id))
		} else {
			resources = append(resources, handled(id, with(c.property, id)))
		}
	}
	s := startFetching(t, resources...)
	s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		id := event["LogicalResourceId"].(string)
		return nil, sandbox.Respond(ctx, event, map[string]any{
			"Data": json.RawMessage(with(cases[id].data, id)), "PhysicalResourceId": "id-" + with(cases[id].physicalID, id),
		})
	})
	s.deploy(result.Success)
	for id, c := range cases {
		stored := value.JSON(s.SavedState().Row(id).Attributes)
		if strings.Contains(stored, encryptedPrefix) != c.encrypted || strings.Contains(stored, "v-"+id) == c.encrypted {
			t.Errorf("%s: state has %s; want it encrypted: %t", id, stored, c.encrypted)
		}
	}
}

func TestResponseStaysInPlainTextForReadersThatNeedIt(t *testing.T) {
	const nested = `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://example.com/1", "Parameters": {"Given": ` + getSecret + `}}}`
	for name, c := range map[string]struct {
		reader, output string
		encrypted      bool
	}{
		"an output":                  {reader: storing("Reader", getSecret), output: getSecret},
		"an output with Fn::Sub":     {reader: storing("Reader", getSecret), output: `{"Fn::Sub": "${Fetch.Client.ClientSecret}"}`},
		"a nested stack":             {reader: nested},
		"Fn::Base64":                 {reader: storing("Reader", `{"Fn::Base64": {"Fn::Join": ["", ["key=", `+getSecret+`]]}}`)},
		"Fn::Split":                  {reader: storing("Reader", `{"Fn::Select": [0, {"Fn::Split": ["-", `+getSecret+`]}]}`)},
		"a dynamic reference's name": {reader: storing("Reader", `{"Fn::Join": ["", ["{{resolve:ssm:/", `+getSecret+`, "}}"]]}`)},

		"an output of another field":     {reader: storing("Reader", getSecret), output: `{"Fn::GetAtt": ["Fetch", "Client.ClientId"]}`, encrypted: true},
		"Fn::Base64 of another field":    {reader: storing("Reader", `{"Fn::Base64": {"Fn::GetAtt": ["Fetch", "Client.ClientId"]}}`), encrypted: true},
		"text after a dynamic reference": {reader: storing("Reader", `{"Fn::Join": ["", ["{{resolve:ssm:/known}}:", `+getSecret+`]]}`), encrypted: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := startFetching(t, fetching("Fetch", 1), c.reader)
			if c.output != "" {
				s.declareWithOutput(c.output, fetching("Fetch", 1), c.reader)
			}
			s.Write("inner.json", `{"Parameters": {"Given": {"Type": "String"}}, "Resources": {`+storing("Reader", `{"Ref": "Given"}`)+`}}`)
			for _, name := range []string{"/known", "/" + firstSecret} {
				enginetest.Must(ssm.NewFromConfig(s.Config()).PutParameter(t.Context(), &ssm.PutParameterInput{Name: &name, Value: new("text"), Type: "String"}))
			}
			st := s.deploy(result.Success)
			if c.output != "" && !st.Outputs.Has("Out") {
				t.Errorf("the output is withheld: %q", st.Warnings)
			}
			if found := s.scrub(false); !found.Clean() {
				t.Errorf("scrub found %+v", found)
			}
			if stored := s.storedSecret("Fetch"); strings.HasPrefix(stored, encryptedPrefix) != c.encrypted {
				t.Errorf("state has %s; want it encrypted: %t", stored, c.encrypted)
			}
		})
	}
}

func TestHandlerReceivesAnEncryptedResponseInPlainText(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1), handled("Reader", `"Given": `+getSecret, `"Release": "1"`))
	s.deploy(result.Success)
	s.Edit(`"Release": "1"`, `"Release": "2"`)
	s.deploy(result.Success)
	s.wantNotStored(firstSecret)
	s.Want(s.Process().Destroy(), result.Success)
	var got []string
	for _, event := range s.Events {
		for _, member := range []string{"ResourceProperties", "OldResourceProperties"} {
			if properties, _ := event[member].(map[string]any); properties["Given"] != nil {
				got = append(got, fmt.Sprint(event["RequestType"], " ", properties["Given"]))
			}
		}
	}
	if want := []string{"Create " + firstSecret, "Update " + firstSecret, "Update " + firstSecret, "Delete " + firstSecret}; !slices.Equal(got, want) {
		t.Errorf("the handler received %q, want %q", got, want)
	}
}

func TestUnchangedResponseKeepsItsStoredForm(t *testing.T) {
	for name, plain := range map[string]bool{"encrypted": false, "plain text": true} {
		t.Run(name, func(t *testing.T) {
			reader := storing("Reader", getSecret)
			s := startFetching(t, fetching("Fetch", 1), reader)
			if plain {
				s.deployInPlainText()
			} else {
				s.deploy(result.Success)
			}
			before := s.storedSecret("Fetch")
			// Second makes the value a known secret before Fetch responds with it.
			s.Declare(fetching("Second", 1), fetching("Fetch", 1, `"After": {"Ref": "Second"}`), reader)
			s.deploy(result.Success)
			s.wantNoRequest("PutParameter")
			if after := s.storedSecret("Fetch"); after != before {
				t.Errorf("state has %s, want %s", after, before)
			}
			s.deploy(result.NoChange)

			s.Declare(fetching("Second", 1), fetching("Fetch", 2), reader)
			s.deploy(result.Success)
			s.wantValue("Reader", secondSecret)
			s.wantNotStored(secondSecret)
		})
	}
}

func TestRollbackRestoresTheStoredFormOfAResponse(t *testing.T) {
	for name, c := range map[string]struct{ plain, byCommand bool }{
		"encrypted":                {},
		"encrypted, by a command":  {byCommand: true},
		"plain text":               {plain: true},
		"plain text, by a command": {plain: true, byCommand: true},
	} {
		t.Run(name, func(t *testing.T) {
			reader := storing("Reader", getSecret)
			s := startFetching(t, fetching("Fetch", 1), reader)
			if c.plain {
				s.deployInPlainText()
			} else {
				s.deploy(result.Success)
			}
			before := s.storedSecret("Fetch")
			s.Declare(enginetest.ThenQueue(fetching("Fetch", 2), reader)...)
			if c.byCommand {
				s.FailDeploy()
				s.Want(s.Rollback(), result.Success)
			} else {
				s.FailAndRollBack()
			}
			s.wantValue("Reader", firstSecret)
			if after := s.storedSecret("Fetch"); after != before {
				t.Errorf("state has %s, want %s", after, before)
			}
			s.wantNotStored(secondSecret)
			s.Declare(fetching("Fetch", 1), reader)
			s.deploy(result.NoChange)
		})
	}
}

func TestResponseToAKilledRunIsEncrypted(t *testing.T) {
	s := startFetching(t)
	for _, n := range []int{1, 2} { // a create, then an update
		s.Declare(fetching("Fetch", n), storing("Reader", getSecret))
		responded := false
		revive := s.KillAt(1, false, func(r *http.Request) bool {
			readsResponse := r.Method == http.MethodGet && strings.Contains(r.URL.Path, "custom-resource-responses/")
			responded = responded || readsResponse
			return responded && !readsResponse
		})
		s.Process().Deploy()
		if !revive() {
			t.Fatal("the run was not killed")
		}
		s.deploy(result.Success)
		s.wantNoRequest("Invoke")
		secret := fmt.Sprint("fetched-secret-", n)
		s.wantValue("Reader", secret)
		s.wantNotStored(secret)
	}
}

func TestScrubEncryptsResponsesThatStateHasInPlainText(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1), storing("Reader", getSecret), storing("Part", `{"Fn::Sub": "key=${Fetch.Client.ClientSecret}"}`))
	s.deployInPlainText()
	if found := s.scrub(true); len(found.Found) == 0 || s.Object(responseKey) != "" {
		t.Errorf("a dry run found %+v; want the secret found, and no key created", found)
	}
	restore := s.failKeyReads(403, "AccessDenied")
	denied := enginetest.Must(s.Process().Engine.Scrub(t.Context(), engine.ScrubOptions{Selection: s.selection()}))
	s.wantMention(fmt.Sprint(denied[0].Err, engine.Remedy(denied[0].Err)), responseKey, "cdkd-action permissions")
	restore()

	s.scrub(false)
	s.wantNotStored(firstSecret)
	if found := s.scrub(true); !found.Clean() {
		t.Errorf("a second scrub found %+v", found)
	}
	s.deploy(result.NoChange)
	s.Edit(`"Name": "/Part"`, `"Name": "/Moved"`)
	s.deploy(result.Success)
	s.wantValue("Moved", "key="+firstSecret)
}

func TestScrubDeletesVersionsThatHaveAnEarlierSecretResponse(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1))
	s.deployInPlainText()
	s.Declare(fetching("Fetch", 2))
	s.deploy(result.Success)
	s.scrub(false)
	s.wantNotStored(firstSecret)
}

func TestEncryptedResponseReachesLaterReadersInOtherStacks(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1))
	s.deploy(result.Success)
	s.declareWithOutput(getSecret, fetching("Fetch", 1))
	s.Write("Far.json", `{"Resources": {`+handled("Reader", `"Release": "1", "Given": {"Fn::GetStackOutput": {"StackName": "Slow", "Region": "us-east-1", "OutputName": "Out"}}`)+`}}`)
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {
		"Slow": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/us-east-1", "properties": {"templateFile": "Slow.template.json"}},
		"Far": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/eu-west-1", "dependencies": ["Slow"], "properties": {"templateFile": "Far.json"}}}}`)
	run := enginetest.Must(s.Process().Engine.Deploy(t.Context(), enginetest.DeployAll(t, s.Dir)))
	if run.Outcome != result.Success {
		t.Fatalf("got %s: %s %s", run.Outcome, run.Message, enginetest.Failures(run))
	}
	s.wantMention(fmt.Sprint(s.Events[len(s.Events)-1]["ResourceProperties"]), firstSecret)
}

// Each account's state bucket has its own key, but the accounts of a run share its known secrets.
func TestEqualSecretResponsesInTwoAccountsUseTheirOwnKeys(t *testing.T) {
	t.Parallel()
	t.Run("encrypted in both", func(t *testing.T) { fetchInTwoAccounts(t, `"text"`) })
	t.Run("an output of the second", func(t *testing.T) { fetchInTwoAccounts(t, getSecret) })
}

func fetchInTwoAccounts(t *testing.T, output string) {
	t.Parallel()
	_, o := newOrganization(t)
	for _, cloud := range []*sandbox.Sandbox{o.ours, o.theirs} {
		enginetest.CreateFunction(t, cloud, "handler")
		cloud.Handle("handler", respondWithSecret)
	}
	for _, reader := range []string{"First", "Later"} {
		resources := fetching("Fetch", 1) + "," + storing(reader, getSecret)
		published := resources + `}, "Outputs": {"Out": {"Value": ` + output + `}`
		dir := appOf(t,
			accountStack{id: "A", name: "A", account: ours, resources: strings.ReplaceAll(resources, "123456789012", ours)},
			accountStack{id: "B", name: "B", account: theirs, after: "A", resources: strings.ReplaceAll(published, "123456789012", theirs)})
		run := enginetest.Must(engine.New(o.config(t)).Deploy(t.Context(), enginetest.DeployAll(t, dir)))
		if run.Outcome != result.Success {
			t.Fatalf("got %s: %s %s", run.Outcome, run.Message, enginetest.Failures(run))
		}
		for _, cloud := range []*sandbox.Sandbox{o.ours, o.theirs} {
			if got := parameterValue(t, cloud, reader); got != firstSecret {
				t.Errorf("%s has the value %q, want %q", reader, got, firstSecret)
			}
		}
	}
}

func TestResponseThatAReaderNeedsStaysInPlainTextWhereverElseItOccurs(t *testing.T) {
	const getURL = `{"Fn::GetAtt": ["Fetch", "URL"]}`
	for name, c := range map[string]struct {
		needed, want    string
		before, inStack string // the resources of an earlier stack, and more resources of this one
		after           string // makes Fetch respond last
	}{
		"in another field":    {needed: getURL, want: "https://user:" + firstSecret + "@host", inStack: storing("Other", getSecret)},
		"in another resource": {needed: getSecret, want: firstSecret, inStack: fetching("Twin", 1), after: `{"Ref": "Twin"}`},
		"in another stack":    {needed: getSecret, want: firstSecret, before: fetching("Fetch", 1) + "," + storing("Other", getSecret)},
	} {
		for _, upgraded := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", upgraded: ", upgraded), func(t *testing.T) {
				s := startFetching(t)
				s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
					return nil, sandbox.Respond(ctx, event, map[string]any{"Data": map[string]any{"Client.ClientSecret": firstSecret, "URL": "https://user:" + firstSecret + "@host"}})
				})
				s.declareWithOutput(c.needed, fetching("Fetch", 1, `"After": `+cmp.Or(c.after, `""`)),
					storing("Script", `{"Fn::Base64": `+c.needed+`}`), cmp.Or(c.inStack, storing("Filler", `"1"`)))
				s.Write("Early.json", `{"Resources": {`+cmp.Or(c.before, storing("Early", `"1"`))+`}}`)
				s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {
					"Early": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/us-east-1", "properties": {"templateFile": "Early.json"}},
					"Slow": {"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/us-east-1", "dependencies": ["Early"], "properties": {"templateFile": "Slow.template.json"}}}}`)
				deploy := func(want result.Outcome) {
					t.Helper()
					st := enginetest.Must(s.Process().Engine.Deploy(t.Context(), enginetest.DeployAll(t, s.Dir))).Stacks[1]
					s.Want(st, want)
					if got := st.Outputs.String("Out"); got != c.want {
						t.Errorf("the output is %q, want %q; warnings: %q", got, c.want, st.Warnings)
					}
					if masked := s.SavedState().Row("Script").NoEchoLeaves; masked != nil {
						t.Errorf("state masks %v, which a rollback could not restore", masked)
					}
				}
				denial := sandbox.Fault{Action: "GetObject", Mentions: "response-key", Status: 403, Code: "AccessDenied", Optional: true}
				if upgraded { // the first deploy stores plain text
					id := s.AddFault(denial)
					deploy(result.Success)
					s.RemoveFault(id)
				} else {
					deploy(result.Success)
				}

				s.scrub(false)
				for _, found := range enginetest.Must(s.Process().Engine.Scrub(t.Context(), engine.ScrubOptions{Selection: s.selection(), DryRun: true})) {
					if found.Err != nil || !found.Clean() {
						t.Errorf("a second scrub found %+v", found)
					}
				}
				deploy(result.NoChange)
			})
		}
	}
}
