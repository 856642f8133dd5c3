package containertest

import (
	"encoding/json"
	"regexp"
	"slices"
	"testing"
)

// manual runs the manual workflow. If failure is "", the workflow must succeed. Otherwise it must fail with a
// log that matches failure as a regular expression.
func (w *workflows) manual(t *testing.T, repo checkout, failure, environment, command string) string {
	t.Helper()
	form := map[string]string{"environment": environment, "command": command}
	// The job check downloads no artifact, so no stub sets its URL for OIDC tokens.
	defer func(env []string) { w.jobEnv = env }(w.jobEnv)
	w.jobEnv = append(slices.Clip(w.jobEnv), "ACTIONS_ID_TOKEN_REQUEST_URL="+w.issuer+"/token?job=check&ref=refs/heads/main",
		"GITHUB_WORKFLOW_REF="+repository+"/.github/workflows/cdkd-manual.yml@refs/heads/main") // act does not set it

	event, _ := json.Marshal(form) // encoding strings cannot fail
	log, err := w.act(t, repo, "cdkd-manual.yml", "workflow_dispatch", `{"repository": {"default_branch": "main"}, "inputs": `+string(event)+`}`)
	if (err == nil) != (failure == "") || !regexp.MustCompile(failure).MatchString(log) {
		t.Fatalf("%s: want the failure %q, got %v:\n%s", event, failure, err, log)
	}
	return log
}

// approve runs a command that must show a plan, and then again with that plan's digest.
func (w *workflows) approve(t *testing.T, repo checkout, environment, command string) string {
	t.Helper()
	plan := w.manual(t, repo, advisedDigest.String(), environment, command)
	return w.manual(t, repo, "", environment, command+" --approved-plan "+advisedDigest.FindStringSubmatch(plan)[1])
}

var advisedDigest = regexp.MustCompile(`approved-plan:? (\w{32})`)
