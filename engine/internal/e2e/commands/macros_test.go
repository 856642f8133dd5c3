package commands_test

import (
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

// A fakeMacroService is an HTTP client that fakes CloudFormation's macro expansion with a fixed
// template, and forwards other services to the sandbox.
type fakeMacroService struct {
	processed string

	mu          sync.Mutex
	actions     []string
	templateURL string // URL of the uploaded template
}

func (f *fakeMacroService) Do(r *http.Request) (*http.Response, error) {
	if !strings.Contains(r.Header.Get("Authorization"), "/cloudformation/") {
		return http.DefaultClient.Do(r)
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	action := form.Get("Action")
	f.actions = append(f.actions, action)
	answer := ""
	switch action {
	case "CreateChangeSet":
		f.templateURL = form.Get("TemplateURL")
	case "DescribeChangeSet":
		answer = "<Status>CREATE_COMPLETE</Status>"
	case "GetTemplate":
		var b strings.Builder
		_ = xml.EscapeText(&b, []byte(f.processed)) // cannot fail
		answer = "<TemplateBody>" + b.String() + "</TemplateBody>"
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"text/xml"}}, Request: r,
		Body: io.NopCloser(strings.NewReader(fmt.Sprintf("<%sResponse><%sResult>%s</%sResult></%sResponse>", action, action, answer, action, action)))}, nil
}

func TestDiffAndDeployUseExpandedMacros(t *testing.T) {
	t.Parallel()
	aws, err := enginetest.StartSandbox(t, sandbox.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket(enginetest.Bucket, "us-east-1", "")
	f := &fakeMacroService{processed: `{"Resources": {"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/made", "Value": "by a macro"}}}}`}
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("manifest.json", `{"version": "48.0.0", "artifacts": {"Sam": {"type": "aws:cloudformation:stack",
		"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Sam.template.json"}}}}`)
	write("Sam.template.json", `{"Transform": "AWS::Serverless-2016-10-31", "Description": "`+strings.Repeat("x", 60000)+`", "Resources": {"F": {"Type": "AWS::Serverless::SimpleTable"}}}`)
	window := signals.Open(signals.Options{Signals: make(chan os.Signal)})
	t.Cleanup(window.Close)
	cfg := aws.Config()
	cfg.HTTPClient = f
	e := engine.New(engine.Config{
		AWS: cfg, Bucket: state.Wanted{Environment: enginetest.Bucket}, Prefix: state.DefaultPrefix,
		Owner: "me@test-" + t.Name(), Version: "test", Window: window,
	})
	selection := engine.Selection{Assembly: dir, Selection: assembly.Selection{All: true}}

	run, err := e.Diff(t.Context(), engine.DiffOptions{Selection: selection, NoMacros: true})
	if err == nil || run.Reason != result.ReasonTemplate || !strings.Contains(run.Message, "uses AWS::Serverless-2016-10-31") || len(f.actions) > 0 {
		t.Errorf("with NoMacros: %v, calls %v; want a template error and no calls", err, f.actions)
	}
	run, err = e.Diff(t.Context(), engine.DiffOptions{Selection: selection})
	if err != nil || run.Stacks[0].Plan.Change("P") == nil {
		t.Fatalf("diff: %v; want a change for P", err)
	}
	run, err = e.Deploy(t.Context(), engine.DeployOptions{Selection: selection, ResourceTimeout: time.Minute})
	if err != nil || run.Outcome != result.Success {
		t.Fatalf("deploy: %v, %s %s; want success", err, run.Outcome, run.Stacks[0].Message)
	}
	// DescribeStacks checks whether CloudFormation manages the stack.
	if want := "CreateChangeSet,DescribeChangeSet,GetTemplate,DeleteStack,DescribeStacks"; strings.Join(f.actions, ",") != want+","+want {
		t.Errorf("CloudFormation calls = %v, want two expansions", f.actions)
	}
	uploaded, err := url.Parse(f.templateURL)
	if err != nil || !strings.HasPrefix(f.templateURL, "https://state.s3.us-east-1.amazonaws.com/cdkd-migrate-tmp/cdkd-macro-expand-") {
		t.Errorf("large template URL = %s, %v; want one in the state bucket", f.templateURL, err)
	}
	if _, ok := aws.S3.Object(enginetest.Bucket, strings.TrimPrefix(uploaded.Path, "/")); ok {
		t.Error("the template is still in the state bucket")
	}
	if run, err = e.Deploy(t.Context(), engine.DeployOptions{Selection: selection, ResourceTimeout: time.Minute}); err != nil || run.Outcome != result.NoChange {
		t.Errorf("again: %v, %s; want no change", err, run.Outcome)
	}

	// A SAM application expands to a nested stack with a remote template.
	f.processed = `{"Resources": {"App": {"Type": "AWS::CloudFormation::Stack", "Properties": {"TemplateURL": "https://elsewhere"}}}}`
	run, err = e.Diff(t.Context(), engine.DiffOptions{Selection: selection})
	if err != nil || run.Stacks[0].Plan.Change("App").Route.ProvisionedBy != state.ByCloudFormation {
		t.Errorf("a nested stack by macro: %v; want it routed to CloudFormation", err)
	}
}
