package compat

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/examples"
	"github.com/org/cdkd-action/internal/sandbox"
)

// TestIAMPoliciesFromEarlierReleasesStillSuffice runs the demo app under the policies that a
// release printed for it. Requests that those policies do not allow are denied, as they are for a
// user who has not updated the role.
func TestIAMPoliciesFromEarlierReleasesStillSuffice(t *testing.T) {
	t.Parallel()
	forReleases(t, secondRelease, func(t *testing.T, r release) {
		for _, b := range r.behaviors() {
			testPolicies(t, r, b)
		}
	})
}

func testPolicies(t *testing.T, r release, b behavior) {
	a := newAccount(t, b)
	check(t, os.CopyFS(a.dir, examples.Shop))
	a.S3.AddBucket("cdk-hnb659fds-assets-123456789012-us-east-1", region, "")
	endpoints := map[string]string{}
	for _, purpose := range []string{"plan", "deploy", "destroy"} {
		var role role
		check(t, json.Unmarshal(r.baseline(t, "policy-"+b.qualify(purpose)+".json", func() []byte {
			stdout, _ := a.run("permissions --all --app shop/cdk.out --json --for " + purpose)
			return stdout
		}), &role))
		a.Deny(role.lacks(t, a, purpose)...)
		exit := 0
		if r == secondRelease && purpose != "plan" {
			exit = 1 // it lacks the reads that recover an interrupted run or find a bucket's required encryption
		}
		a.wantExit(exit, "permissions --all --app shop/cdk.out --check --for "+purpose)
		server := httptest.NewServer(role.enforce(t, a.Sandbox))
		t.Cleanup(server.Close)
		endpoints[purpose] = server.URL
	}
	for _, step := range []struct {
		role, command string
		exit          int
	}{
		{"plan", "diff --app shop/cdk.out", 0},
		{"plan", "deploy --app shop/cdk.out", 1}, // must fail, which shows that the policy is enforced
		{"deploy", "deploy --app shop/cdk.out", 0},
		{"deploy", "deploy --app shop/cdk.out.changed", 0},
		{"plan", "diff --app shop/cdk.out.changed --fail", 0},
		{"destroy", "destroy --app shop/cdk.out.changed --yes", 0},
	} {
		a.url = endpoints[step.role]
		a.wantExit(step.exit, step.command+" --all")
	}
}

// A role is the output of `permissions --json`.
type role struct {
	Policies []struct {
		Statement []struct{ Action, Resource []string }
	}
}

// lacks returns the actions that this release prints for a purpose, and that the role does not have.
func (ro role) lacks(t *testing.T, a *account, purpose string) (actions []string) {
	var current role
	stdout, _ := a.run("permissions --all --app shop/cdk.out --json --for " + purpose)
	check(t, json.Unmarshal(stdout, &current))
	granted := ro.actions()
	for _, action := range ro.actions() { // the sandbox's made-up handler permissions once began with Read
		granted = append(granted, strings.Replace(action, ":Read", ":Get", 1))
	}
	return slices.DeleteFunc(current.actions(), func(action string) bool { return matchesAny(granted, action) })
}

func (ro role) actions() (all []string) {
	for _, policy := range ro.Policies {
		for _, s := range policy.Statement {
			all = append(all, s.Action...)
		}
	}
	return all
}

func (ro role) enforce(t *testing.T, next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the client has disconnected
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		request := sandbox.Identify(r, body)
		if ro.allows(request) {
			next.ServeHTTP(w, r)
			return
		}
		t.Logf("denied %s on %s", iamAction(request), request.Resource)
		code := "AccessDenied"
		if strings.Contains(r.Header.Get("Content-Type"), "json") {
			code += "Exception"
		}
		sandbox.Reject(forbidden{w}, r, body, code, "User: arn:aws:sts::123456789012:assumed-role/ci/run is not authorized to perform: "+iamAction(request))
	}
}

type forbidden struct{ http.ResponseWriter }

func (w forbidden) WriteHeader(int) { w.ResponseWriter.WriteHeader(http.StatusForbidden) }

// allows reports whether the role's policies allow a request. It checks the resource only for S3,
// where the ARN follows from the request. For other services it checks only the action.
func (ro role) allows(r sandbox.Request) bool {
	for _, policy := range ro.Policies {
		for _, s := range policy.Statement {
			if matchesAny(s.Action, iamAction(r)) && (r.Service != "s3" || matchesAny(s.Resource, "arn:aws:s3:::"+r.Resource)) {
				return true
			}
		}
	}
	// Unsigned requests, which have no service, and GetCallerIdentity need no permission.
	return r.Service == "" || r.Action == "GetCallerIdentity"
}

func matchesAny(patterns []string, text string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool {
		return p == text || strings.Contains(p, "*") && regexp.MustCompile("^"+strings.ReplaceAll(regexp.QuoteMeta(p), `\*`, ".*")+"$").MatchString(text)
	})
}

// These maps translate API service and operation names to their names in IAM policies, where the
// two differ.
var (
	iamServices = map[string]string{"monitoring": "cloudwatch", "cloudcontrolapi": "cloudformation", "tagging": "tag"}
	iamActions  = map[string]string{
		"GET /schedules/":                 "GetSchedule",
		"POST /schedules/":                "CreateSchedule",
		"DELETE /schedules/":              "DeleteSchedule",
		"Invoke":                          "InvokeFunction",
		"HeadBucket":                      "ListBucket",
		"HeadObject":                      "GetObject",
		"ListObjectsV2":                   "ListBucket",
		"ListObjectVersions":              "ListBucketVersions",
		"DeleteObjects":                   "DeleteObject",
		"GetBucketEncryption":             "GetEncryptionConfiguration",
		"PutBucketEncryption":             "PutEncryptionConfiguration",
		"PutBucketLifecycleConfiguration": "PutLifecycleConfiguration",
		"PutPublicAccessBlock":            "PutBucketPublicAccessBlock",
	}
)

func iamAction(r sandbox.Request) string {
	// For some REST operations, Action is a method and path such as "GET /schedules/NAME". Remove
	// the resource's name.
	route, _ := path.Split(r.Action)
	return cmp.Or(iamServices[r.Service], r.Service) + ":" + cmp.Or(iamActions[r.Action], iamActions[route], r.Action)
}
