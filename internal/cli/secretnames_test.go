package cli

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// A mask in a stack's name would turn an advised command into a pattern that selects other stacks.
func TestASecretVariableDoesNotHideAStacksName(t *testing.T) {
	const stack, key = "shop-backend-api-prod", "9fQ2xL7mZp4Rt8Vw1Yb6"
	for name, variables := range map[string][]string{
		"the whole value":          {"SONAR_PROJECT_KEY=shop-backend-api", "PARTNER_KEY=" + key},
		"a member of a secret":     {`PARTNER_CREDENTIALS={"project": "shop-backend", "apiKey": "` + key + `"}`},
		"settings beside a secret": {`SETTINGS={"project": "shop-backend", "region": "us-east-1", "apiKey": "` + key + `"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkflowWorld(t)
			w.env = variables
			w.write("app/manifest.json", `{"version": "48.0.0", "artifacts": {"`+stack+`": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "t.json"}}}}`)
			w.write("app/t.json", oneQueue)
			want := func(output, text string) {
				t.Helper()
				masksMore := strings.Count(output, "***") > strings.Count(output, "is ***")
				if !strings.Contains(output, text) || masksMore || strings.Contains(output, key) {
					t.Errorf("want %q, no masked name and no secret:\n%s", text, output)
				}
			}
			terminal := func(args ...string) string {
				cmd := exec.CommandContext(t.Context(), "cdkd-action", append(args, stack, "--app", "app")...)
				cmd.Dir, cmd.Env = w.dir, append(append(os.Environ(), w.aws.Env()...), w.env...)
				cmd.Env = append(cmd.Env, "GITHUB_ACTIONS=")
				out, _ := cmd.CombinedOutput() // drift exits with 1
				return string(out)
			}
			want(terminal("diff"), "cdkd-action deploy "+stack)
			want(terminal("deploy"), stack)

			w.write("app/t.json", strings.Replace(oneQueue, "30", `30, "Tags": [{"Key": "partner", "Value": "is `+key+`"}]`, 1))
			want(terminal("diff"), "is ***")
			want(terminal("diff", "--json"), `"`+stack+`"`)
			want(w.start(map[string]string{"command": "diff", "app": "app"}, "pull_request", false, map[string]string{"pull-requests": "write"}), stack)
			want(w.hub.Comments(repository, pullNumber)[0].Body, stack)

			setVisibilityTimeout(t, w.aws, "17")
			want(terminal("drift"), "cdkd-action drift "+stack)
			want(terminal("drift", "--json"), `"`+stack+`"`)
			w.scheduled(map[string]string{"command": "drift", "all": "true", "drift-issues": "true"})
			issue := w.hub.Issues(repository)[0]
			want(issue.Title+issue.Body, "cdkd-action drift "+stack)
		})
	}
}
