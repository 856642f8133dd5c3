package compat

import (
	"encoding/json"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/org/cdkd-action/engine/assembly"
)

// declare gives CloudFormation the templates of an app.
func (a *account) declare(app string) {
	read, err := assembly.ReadAsWritten(filepath.Join(a.dir, app))
	check(a.t, err)
	a.CloudFormation.Declare(read.Stacks...)
}

// The plans run under the policy that the release printed for them.
func TestPlansAgainstCloudFormationStayCompatible(t *testing.T) {
	t.Parallel()
	forReleases(t, eighthRelease, func(t *testing.T, r release) {
		s := surface{}
		for deployed, edits := range map[string][]string{"v1": {"v1", "v2", "table"}, "nested": {"nested", "v1"}, "table": {"v1"}, "by-name": {"by-name"}} {
			a := newAccount(t, "")
			var role role
			check(t, json.Unmarshal(r.baseline(t, "policy-cloudformation.json", func() []byte {
				stdout, _ := a.run("permissions --against cloudformation --json")
				return stdout
			}), &role))
			server := httptest.NewServer(role.enforce(t, a.Sandbox))
			t.Cleanup(server.Close)
			a.url = server.URL
			a.declare(deployed)
			for _, app := range edits {
				(&session{a, s}).runTemplatePlans(deployed, "diff --against cloudformation --app "+app)
			}
		}
		s.compare(t, r, "json-against-cloudformation.txt")
	})
}

func TestPlansAgainstABaseAppStayCompatible(t *testing.T) {
	t.Parallel()
	s := &session{newAccount(t, ""), surface{}}
	s.env = append(s.env, "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=")
	for base, edits := range map[string][]string{"v1": {"v1", "v2", "table"}, "nested": {"nested", "v1"}, "table": {"v1"}} {
		for _, app := range edits {
			s.runTemplatePlans(base, "diff --base-app "+base+" --app "+app)
		}
	}
	s.wantSuperset(t, eighthRelease, "json-base-app.txt")
}

func (s *session) runTemplatePlans(base, line string) {
	for _, flags := range []string{"", " --fail", " --fail-on destructive", " --fail-on broadening,likely-to-fail"} {
		stdout, code := s.account.run(line + flags + " --json")
		s.addResult("from "+base+": "+line+flags, stdout, code)
	}
}
