package commands_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestExportPassesAnEncryptedResponseAsANoEchoParameter(t *testing.T) {
	s := startFetching(t, fetching("Fetch", 1), storing("Reader", getSecret))
	s.deploy(result.Success)
	ciphertext := s.storedSecret("Fetch")
	s.S3.AddBucket("templates", "us-east-1", "")
	s.Write("inner.json", `{"Parameters": {"Given": {"Type": "String"}}, "Resources": {`+storing("Inside", `{"Ref": "Given"}`)+`}}`)
	s.Declare(fetching("Fetch", 1), storing("Reader", getSecret), `"Inner": {"Type": "AWS::CloudFormation::Stack", "Metadata": {"aws:asset:path": "inner.json"},
		"Properties": {"TemplateURL": "https://s3.amazonaws.com/templates/inner.json", "Parameters": {"Given": `+getSecret+`}}}`)
	s.deploy(result.Success)
	s.wantValue("Inside", firstSecret)
	s.keepEncrypted(firstSecret, ciphertext)
	export := func() ([]*engine.Exported, error) {
		return s.Process().Engine.Export(retry.Faster(t.Context(), 1000), engine.ExportOptions{Selection: s.selection(), IncludeNonImportable: true}, nil)
	}

	restore := s.deleteKey()
	_, err := export()
	s.wantMention(fmt.Sprint(err), responseKey)
	s.wantNoRequest("CreateChangeSet")
	restore()

	// The export stops while CloudFormation has the temporary template.
	s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, map[string]any{"Status": "FAILED"})
	})
	if _, err := export(); err == nil {
		t.Fatal("the export succeeded although the handler failed")
	}
	temporary, _ := s.CloudFormation.Stack("us-east-1", "Slow")
	if strings.Contains(temporary.Body, encryptedPrefix) || strings.Contains(temporary.Body, firstSecret) {
		t.Errorf("the template has the secret or its encrypted form: %s", temporary.Body)
	}
	s.wantMention(temporary.Body, "NoEcho")
	s.wantMention(fmt.Sprint(temporary.Parameters), firstSecret)
	if inner, _ := s.CloudFormation.Stack("us-east-1", "Slow-Inner"); inner.Parameters["Given"] != firstSecret {
		t.Errorf("the nested stack has the parameters %v, want the secret", inner.Parameters)
	}

	// It can be cancelled, and resumed.
	cancel := engine.ImportOptions{Selection: s.selection(), FromCloudFormation: true}
	if _, err := s.Process().Engine.Import(retry.Faster(t.Context(), 1000), cancel); err != nil {
		t.Fatalf("cancel the export: %v", err)
	}
	s.deploy(result.NoChange)
	if _, err := export(); err == nil {
		t.Fatal("the export succeeded although the handler failed")
	}
	s.Handle("handler", respondWithSecret)
	if x, err := export(); err != nil || len(x) != 1 || !x[0].Done {
		t.Fatalf("export: %v", err)
	}
	if final, _ := s.CloudFormation.Stack("us-east-1", "Slow"); strings.Contains(final.Body, "NoEcho") {
		t.Errorf("the parameter remains: %s", final.Body)
	}
}

func TestExportKeepsAResponseThatStateHasInPlainTextOutOfTemplates(t *testing.T) {
	s := startFetching(t)
	s.declareWithOutput(getSecret, fetching("Fetch", 1), storing("Reader", getSecret))
	s.deploy(result.Success)
	s.Handle("handler", func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, map[string]any{"Status": "FAILED"})
	})
	_, err := s.Process().Engine.Export(retry.Faster(t.Context(), 1000), engine.ExportOptions{Selection: s.selection(), IncludeNonImportable: true}, nil)
	temporary, _ := s.CloudFormation.Stack("us-east-1", "Slow")
	if err == nil || strings.Contains(temporary.Body, firstSecret) {
		t.Errorf("got %v; want the export stopped, and no secret in %s", err, temporary.Body)
	}
	s.wantMention(fmt.Sprint(temporary.Parameters), firstSecret)
}
