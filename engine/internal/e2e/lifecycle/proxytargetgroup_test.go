package lifecycle_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func TestProxyTargetGroupThatCloudControlCannotReadIsNotChecked(t *testing.T) {
	t.Parallel()
	const (
		group = `"It": {"Type": "AWS::RDS::DBProxyTargetGroup", "Properties": {"DBProxyName": "p", "TargetGroupName": "default"}}`
		other = `"It": {"Type": "AWS::Athena::WorkGroup", "Properties": {"Name": "reports"}}`
	)
	noName := observed.ProxyTargetGroupUnreadable.Message
	for name, tt := range map[string]struct {
		resource, message string
		want              result.Drift
		exitCode          int
	}{
		"the handler lacks the proxy's name":  {group, noName, result.DriftUnsupported, 0},
		"another error is a failure":          {group, "Handler returned status FAILED", result.DriftFailed, 2},
		"another type is a failure":           {other, noName, result.DriftFailed, 2},
		"a group that can be read is in sync": {group, "", result.InSync, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
			s.Declare(tt.resource, topic)
			s.Want(s.Process().Deploy(), result.Success)
			if tt.message != "" {
				s.AddFault(sandbox.Fault{Action: "GetResource", Status: 400, Code: "GeneralServiceException", Message: tt.message})
			}
			run := s.Process().Engine.Drift(retry.Faster(t.Context(), 100), engine.DriftOptions{
				Recorded: engine.RecordSelection{All: true}, Resources: []string{"It"},
			})
			if got := run.Stacks[0].Resources[0]; got.Drift != tt.want || run.Outcome.ExitCode() != tt.exitCode {
				t.Errorf("got %+v and the outcome %s; want %s and exit code %d", got, run.Outcome, tt.want, tt.exitCode)
			}
		})
	}
}

// scriptedService answers the requests to a service of the query protocol. answer returns the content
// of the result.
func scriptedService(s *enginetest.Stack, service string, answer func(form url.Values) string) {
	s.Intercept = func(r *http.Request) *http.Response {
		if !strings.Contains(r.Header.Get("Authorization"), "/"+service+"/") {
			return nil
		}
		body := enginetest.Must(io.ReadAll(r.Body))
		form := enginetest.Must(url.ParseQuery(string(body)))
		s.Mu.Lock()
		defer s.Mu.Unlock()
		text := fmt.Sprintf("<%[1]sResponse><%[1]sResult>%[2]s</%[1]sResult></%[1]sResponse>", form.Get("Action"), answer(form))
		return &http.Response{StatusCode: http.StatusOK, Request: r, Body: io.NopCloser(bytes.NewBufferString(text))}
	}
}

func proxyTargetGroup(properties string) string {
	return `"It": {"Type": "AWS::RDS::DBProxyTargetGroup", "Properties": {"DBProxyName": "p", "TargetGroupName": "default", ` + properties + `}}`
}

func TestProxyTargetGroupIsUpdatedAndRolledBackThroughRDS(t *testing.T) {
	t.Parallel()
	const (
		blue = `"DBClusterIdentifiers": ["blue"]`
		pool = "ModifyDBProxyTargetGroup ConnectionPoolConfig."
	)
	for name, tt := range map[string]struct {
		properties     string
		update, revert []string
	}{
		"the pool": {
			properties: blue + `, "ConnectionPoolConfigurationInfo": {"MaxConnectionsPercent": 30}`,
			update:     []string{pool + "MaxConnectionsPercent=30"},
			revert:     []string{"DescribeDBProxies ", pool + "MaxConnectionsPercent=100&ConnectionPoolConfig.MaxIdleConnectionsPercent=50"},
		},
		"a tag": {
			properties: blue + `, "Tags": [{"Key": "team", "Value": "shop"}]`,
			update:     []string{"AddTagsToResource Tags.Tag.1.Key=team&Tags.Tag.1.Value=shop"},
			revert:     []string{"RemoveTagsFromResource TagKeys.member.1=team"},
		},
		"the database": {
			properties: `"DBInstanceIdentifiers": ["green"]`,
			update:     []string{"DeregisterDBProxyTargets DBClusterIdentifiers.member.1=blue", "RegisterDBProxyTargets DBInstanceIdentifiers.member.1=green"},
			revert:     []string{"DeregisterDBProxyTargets DBInstanceIdentifiers.member.1=green", "RegisterDBProxyTargets DBClusterIdentifiers.member.1=blue"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
			// Cloud Control applies a patch to the result of a read.
			refusal := observed.ProxyTargetGroupUnreadable
			for _, action := range []string{refusal.Operation, "UpdateResource"} {
				s.AddFault(sandbox.Fault{Action: action, Status: refusal.Status, Code: refusal.Code, Message: refusal.Message, Optional: true})
			}
			var sent []string
			scriptedService(s, "rds", func(form url.Values) string {
				call := url.Values{}
				for key, values := range form {
					if strings.Contains(key, ".") {
						call[key] = values
					}
				}
				sent = append(sent, form.Get("Action")+" "+call.Encode())
				return "<DBProxies><member><EngineFamily>MYSQL</EngineFamily></member></DBProxies>"
			})
			s.Declare(proxyTargetGroup(blue))
			s.Want(s.Process().Deploy(), result.Success)

			s.Declare(enginetest.ThenQueue(proxyTargetGroup(tt.properties))...)
			s.FailAndRollBack()
			s.Declare(proxyTargetGroup(blue))
			s.Want(s.Process().Deploy(), result.NoChange)
			s.Declare(proxyTargetGroup(tt.properties))
			s.Want(s.Process().Deploy(), result.Success)
			s.Want(s.Process().Deploy(), result.NoChange)

			if diff := cmp.Diff(slices.Concat(tt.update, tt.revert, tt.update), sent); diff != "" {
				t.Errorf("requests to RDS (-want +got):\n%s", diff)
			}
			if n := s.CountRequests("UpdateResource"); n > 0 {
				t.Errorf("sent %d patches, want none", n)
			}
		})
	}
}

func TestProxyTargetGroupIsLeftToCloudControlIfRDSDeniesTheUpdate(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
	s.Declare(proxyTargetGroup(`"ConnectionPoolConfigurationInfo": {"MaxConnectionsPercent": 30}`))
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit("30", "40")
	s.AddFault(sandbox.Fault{Action: "ModifyDBProxyTargetGroup", Status: 403, Code: "AccessDenied"})
	s.Want(s.Process().Deploy(), result.Success)
	s.WantOnce("ModifyDBProxyTargetGroup", "UpdateResource")
}
