package commands_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestStackBesideAFailedLookupMakesNoDestructiveChange(t *testing.T) {
	t.Parallel()
	const manifest = `{"version": "48.0.0", "missing": [{"key": "k", "provider": "ssm"}], "artifacts": {
		"Slow": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "Slow.template.json"}},
		"Site": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "site.json"},
			"metadata": {"/Site": [{"type": "aws:cdk:error", "data": "lookup k failed: absent"}]}}}}`
	s := enginetest.StartStack(t, "{}")
	s.Write("manifest.json", manifest)
	s.Write("site.json", `{"Resources": {}}`)
	opt := enginetest.DeployAll(t, s.Dir)
	opt.IgnoreErrors = true
	if _, err := s.Process().Engine.Deploy(t.Context(), opt); !errors.As(err, new(*assembly.MissingError)) {
		t.Fatalf("got %v; want the stack that made the lookup to stop the run", err)
	}

	opt.Selection.Selection = assembly.Selection{Patterns: []string{"Slow"}}
	deploy := func(want result.Outcome, outer, inner string) *result.Run {
		t.Helper()
		s.Write("inner.json", `{"Resources": {`+inner+`}}`)
		s.Declare(outer, enginetest.NestedStack("Inner", "inner.json"))
		return enginetest.WantOutcomes(t, s.Sandbox, opt, want)
	}
	topic := func(id, name string) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": %q}}`, id, name)
	}
	deploy(result.Success, strings.Replace(topic("A", "a"), `"TopicName"`, `"DisplayName": "x", "TopicName"`, 1), topic("B", "b"))
	deploy(result.Success, topic("A", "a"), topic("B", "b"))
	s.ClearLog()
	for name, app := range map[string][2]string{
		"delete":             {topic("C", "c"), topic("B", "b")},
		"replacement":        {topic("A", "c"), topic("B", "b")},
		"nested delete":      {topic("A", "a"), topic("C", "c")},
		"nested replacement": {topic("A", "a"), topic("B", "c")},
	} {
		got := enginetest.Failures(deploy(result.Failed, app[0], app[1]))
		if !strings.Contains(got, "a failed lookup") || s.CountRequests("CreateTopic")+s.CountRequests("DeleteTopic") > 0 {
			t.Errorf("%s: got %s; want a refusal before any change", name, got)
		}
	}
	logs := func(days string) string {
		return `, "Logs": {"Type": "AWS::Logs::LogGroup", "Properties": {"RetentionInDays": ` + days + `}}`
	}
	secret := func(text string) string {
		return `, "Key": {"Type": "AWS::SecretsManager::Secret", "Properties": {"SecretString": "` + text + `"}}`
	}
	deploy(result.Success, topic("A", "a")+logs("30")+secret("prod"), topic("B", "b")+logs("365"))
	deploy(result.Success, topic("A", "a")+logs("365")+secret("prod"), topic("B", "b")+logs("365"))
	s.ClearLog()
	for name, app := range map[string][2]string{
		"shorter retention":        {logs("1") + secret("prod"), logs("365")},
		"nested shorter retention": {logs("365") + secret("prod"), logs("1")},
		"overwritten secret":       {logs("365") + secret("dummy"), logs("365")},
	} {
		got := enginetest.Failures(deploy(result.Failed, topic("A", "a")+app[0], topic("B", "b")+app[1]))
		if !strings.Contains(got, "a failed lookup") || s.CountRequests("PutRetentionPolicy")+s.CountRequests("UpdateSecret")+s.CountRequests("PutSecretValue") > 0 {
			t.Errorf("%s: got %s; want a refusal before any change", name, got)
		}
	}
	if _, err := s.Process().Engine.Destroy(t.Context(), engine.DestroyOptions{Selection: opt.Selection, ResourceTimeout: time.Minute}); !errors.As(err, new(*assembly.MissingError)) {
		t.Errorf("destroy: got %v", err)
	}

	s.Write("manifest.json", strings.Replace(manifest, `{"key": "k", "provider": "ssm"}`, "", 1))
	deploy(result.Success, topic("C", "c")+logs("1")+secret("dev"), topic("B", "d"))
}
