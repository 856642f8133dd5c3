package lifecycle_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	providerARN = "arn:aws:iam::123456789012:oidc-provider/id.example.com"
	providerURL = `"Url": "https://id.example.com"`
)

func nativeProvider(id string) string {
	return `"` + id + `": {"Type": "AWS::IAM::OIDCProvider", "Properties": {` + providerURL + `, "ClientIdList": ["sts"]}}`
}

// handledProvider declares the custom resource Old, whose handler returns the provider's ARN.
func handledProvider(typ, more string) string {
	return handled("Old", typ, `"ID": "`+providerARN+`", `+providerURL+more)
}

var oldProvider = handledProvider("AWSCDKOpenIdConnectProvider", "")

// startProvider deploys resources, and creates the provider as their handler would have.
func startProvider(t *testing.T, resources ...string) *handledStack {
	s := &handledStack{Stack: enginetest.StartStackOn(t, sandbox.Options{Upstream: sandbox.Moto}, "{}"), settings: map[string]string{}}
	client := iam.NewFromConfig(s.Config())
	trust := `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}]}`
	enginetest.Must(client.CreateRole(t.Context(), &iam.CreateRoleInput{RoleName: new("handler"), AssumeRolePolicyDocument: &trust}))
	s.CreateHandler()
	s.Handle("handler", s.handle)
	s.deploy(result.Success, resources...)
	s.events = nil
	in := &iam.CreateOpenIDConnectProviderInput{Url: new("https://id.example.com"), ClientIDList: []string{"sts"}, ThumbprintList: []string{strings.Repeat("a", 40)}}
	enginetest.Must(client.CreateOpenIDConnectProvider(t.Context(), in))
	return s
}

// importProvider returns the error and its remedy, or "".
func (s *handledStack) importProvider(logicalID string, force bool) string {
	options := engine.ImportOptions{Resources: map[string]string{logicalID: providerARN}, Force: force}
	options.Assembly = s.Dir
	_, err := s.Process().Engine.Import(s.T.Context(), options)
	var remedied interface{ Remedy() string }
	switch {
	case errors.As(err, &remedied):
		return fmt.Sprint(err, "; ", remedied.Remedy())
	case err != nil:
		s.T.Fatal(err)
	}
	return ""
}

func (s *handledStack) wantImported(logicalID string, force bool) {
	s.T.Helper()
	if refusal := s.importProvider(logicalID, force); refusal != "" {
		s.T.Fatal(refusal)
	}
}

func (s *handledStack) wantParts(text string, parts ...string) {
	s.T.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			s.T.Fatalf("missing %q in %q", part, text)
		}
	}
}

func (s *handledStack) refusalOf(resources ...string) string {
	st := s.deploy(result.Failed, resources...)
	return fmt.Sprint(st.Message, st.Remedy, st.Failures)
}

func TestProviderIsNeverAdvisedAnotherName(t *testing.T) {
	cases := map[string]func(*testing.T){}
	for name, id := range map[string]string{"beside its custom resource": "New", "in its place": "Old"} {
		cases[name] = func(t *testing.T) {
			refusal := startProvider(t, oldProvider).refusalOf(nativeProvider(id))
			if strings.Contains(refusal, "rename") || strings.Contains(refusal, "changed name") || !strings.Contains(refusal, "import Slow") {
				t.Errorf("got %q, want only the advice to import it", refusal)
			}
		}
	}
	runInParallel(t, cases)
}

func TestImportRefusesWhatACustomResourceWouldDelete(t *testing.T) {
	const orphan = "`cdkd-action state orphan Slow --stack-region us-east-1 --resource Old`"
	native, retained := nativeProvider("New"), strings.Replace(oldProvider, `"Type"`, `"DeletionPolicy": "Retain", "Type"`, 1)
	runInParallel(t, map[string]func(*testing.T){
		"one that has left the app": func(t *testing.T) {
			s := startProvider(t, oldProvider)
			s.wantParts(s.refusalOf(native), orphan, "import Slow --resource New="+providerARN)
			s.wantParts(s.importProvider("New", false), "Slow.Old", orphan, "--force")
			enginetest.Must(s.Process().Engine.StateOrphan(t.Context(), engine.OrphanOptions{Stacks: []string{"Slow"}, Region: "us-east-1", Resources: []string{"Old"}}))
			s.wantImported("New", false)
			s.Process().Deploy()
			s.wantEvents()
		},
		"one that leaves later": func(t *testing.T) {
			s := startProvider(t, oldProvider)
			s.wantParts(s.refusalOf(oldProvider, native), "RETAIN")
			s.wantParts(s.importProvider("New", false), "Slow.Old", "RETAIN", "--force")
			s.deploy(result.Success, retained)
			s.declare(native)
			s.wantImported("New", false)
			s.deploy(result.Success, native)
			s.wantEvents()
		},
		"one of another stack": func(t *testing.T) {
			s := startProvider(t, oldProvider)
			enginetest.WriteApp(t, s.Dir, map[string]string{"Other": native})
			s.wantParts(s.importProvider("New", false), "Slow.Old", "RETAIN", orphan)
		},
		"an SDK call with a Delete": func(t *testing.T) {
			s := startProvider(t, handledProvider("AWS", `, "Delete": "{\"service\":\"IAM\",\"action\":\"DeleteOpenIDConnectProvider\"}"`))
			s.declare(native)
			s.wantParts(s.importProvider("New", false), orphan)
		},
		"but not an SDK call that only looks it up": func(t *testing.T) {
			s := startProvider(t, handledProvider("AWS", ""))
			s.declare(native)
			s.wantImported("New", false)
		},
		"but not with force": func(t *testing.T) {
			s := startProvider(t, oldProvider)
			s.declare(oldProvider, native)
			s.wantImported("New", true)
		},
		"but not one whose logical ID the import takes": func(t *testing.T) {
			s := startProvider(t, oldProvider)
			refusal := s.refusalOf(nativeProvider("Old"))
			s.wantParts(refusal, "import Slow --resource Old="+providerARN+" --force")
			if strings.Contains(refusal, "choose another") || strings.Contains(refusal, "orphan") {
				t.Errorf("want only the import in %q", refusal)
			}
			s.wantImported("Old", true)
			s.Process().Deploy()
			s.wantEvents()
		},
	})
}
