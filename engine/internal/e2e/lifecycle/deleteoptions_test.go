package lifecycle_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func scriptedResponse(r *http.Request, status int, body string) *http.Response {
	return &http.Response{StatusCode: status, Header: http.Header{}, Request: r, Body: io.NopCloser(strings.NewReader(body))}
}

// peekBody returns the body of a request, which can still be sent.
func peekBody(r *http.Request) string {
	body := enginetest.Must(io.ReadAll(r.Body))
	r.Body = io.NopCloser(bytes.NewReader(body))
	return string(body)
}

var snapshotTime = regexp.MustCompile(`-\d{8}-\d{6}$`)

// serverlessCaches answers ElastiCache's calls for the caches in the sandbox's Cloud Control.
type serverlessCaches struct {
	s        *enginetest.Stack
	refusal  string   // the error code of a delete, or ""
	deleting int      // the number of reads that still find a deleted cache
	deletes  []string // the cache and the snapshot of each accepted delete
}

func (c *serverlessCaches) answer(r *http.Request) *http.Response {
	const typ = "AWS::ElastiCache::ServerlessCache"
	if !strings.Contains(r.Header.Get("Authorization"), "/elasticache/") {
		return nil
	}
	c.s.Mu.Lock()
	defer c.s.Mu.Unlock()
	form := enginetest.Must(url.ParseQuery(peekBody(r)))
	action, name, status := form.Get("Action"), form.Get("ServerlessCacheName"), "available"
	snapshot := snapshotTime.ReplaceAllString(form.Get("FinalSnapshotName"), "")
	refuse := func(code string) *http.Response {
		return scriptedResponse(r, 400, "<ErrorResponse><Error><Code>"+code+"</Code></Error></ErrorResponse>")
	}
	switch deletes := action == "DeleteServerlessCache"; {
	case deletes && c.deleting > 0:
		return refuse("InvalidServerlessCacheStateFault")
	case c.deleting > 0:
		status = "deleting"
		c.deleting--
	case c.s.CloudControl.Resource("us-east-1", typ, name) == nil:
		return refuse("ServerlessCacheNotFoundFault")
	case deletes && c.refusal != "":
		return refuse(c.refusal)
	case deletes && slices.Contains(c.deletes, name+" "+snapshot):
		return refuse("ServerlessCacheSnapshotAlreadyExistsFault")
	case deletes:
		c.deletes, c.deleting = append(c.deletes, name+" "+snapshot), 1
		c.s.CloudControl.Remove("us-east-1", typ, name)
	}
	return scriptedResponse(r, 200, fmt.Sprintf(
		"<%[1]sResponse><%[1]sResult><ServerlessCaches><member><Status>%[2]s</Status></member></ServerlessCaches></%[1]sResult></%[1]sResponse>", action, status))
}

func startCaches(t *testing.T) (*enginetest.Stack, *serverlessCaches) {
	s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
	caches := &serverlessCaches{s: s}
	s.Intercept = caches.answer
	return s, caches
}

func destroyWith(s *enginetest.Stack, opt engine.DestroyOptions) *result.Stack {
	opt.ResourceTimeout = time.Hour
	return enginetest.Must(s.Process().Engine.StateDestroy(retry.Faster(s.T.Context(), 100), engine.RecordSelection{Stacks: []string{"Slow"}}, opt)).Stacks[0]
}

const (
	lastSnapshot    = `, "FinalSnapshotName": "last"`
	serverlessCache = `"It": {"Type": "AWS::ElastiCache::ServerlessCache", "Properties": {"ServerlessCacheName": "one", "Engine": "valkey"%s}}`
)

func TestDeclaredFinalSnapshotIsTakenOrTheDeleteIsRefused(t *testing.T) {
	t.Parallel()
	stores := map[string]string{
		"cache":     serverlessCache,
		"cluster":   `"It": {"Type": "AWS::MemoryDB::Cluster", "Properties": {"ClusterName": "one", "ACLName": "open-access", "NodeType": "db.t4g.small"%s}}`,
		"namespace": `"It": {"Type": "AWS::RedshiftServerless::Namespace", "Properties": {"NamespaceName": "one"%s}}`,
	}
	deploy := func(s *enginetest.Stack, skip bool, resources ...string) *result.Stack {
		s.Declare(resources...)
		return s.Process().DeployWith(engine.DeployOptions{SkipFinalSnapshot: skip, Replacements: engine.Replacements{LoseData: []string{"It"}}})
	}
	deletes := map[string]func(s *enginetest.Stack, store string, skip bool) *result.Stack{
		"destroy": func(s *enginetest.Stack, store string, skip bool) *result.Stack {
			s.Want(deploy(s, false, store), result.Success)
			return destroyWith(s, engine.DestroyOptions{SkipFinalSnapshot: skip})
		},
		"removal": func(s *enginetest.Stack, store string, skip bool) *result.Stack {
			s.Want(deploy(s, false, store, topic), result.Success)
			return deploy(s, skip, topic)
		},
		"replacement": func(s *enginetest.Stack, store string, skip bool) *result.Stack {
			s.Want(deploy(s, false, store), result.Success)
			return deploy(s, skip, strings.Replace(store, `"one"`, `"two"`, 1))
		},
		"rollback": func(s *enginetest.Stack, store string, skip bool) *result.Stack {
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			return deploy(s, skip, enginetest.ThenQueue(store)...)
		},
	}
	for kind, store := range stores {
		for cause, run := range deletes {
			for mode, option := range map[string]string{"declared": lastSnapshot, "skipped": lastSnapshot, "undeclared": ""} {
				t.Run(kind+"/"+cause+"/"+mode, func(t *testing.T) {
					s, caches := startCaches(t)
					st := run(s, fmt.Sprintf(store, option), mode == "skipped")
					text := fmt.Sprint(st.Failures, st.Unaddressed, st.Warnings) + s.Output.String()
					var want []string
					switch {
					case mode != "declared":
						s.WantOnce("DeleteResource")
					case s.CountRequests("DeleteResource") > 0:
						t.Fatal("deleted through Cloud Control, without the snapshot")
					case kind == "cache" && cause == "rollback":
						want = []string{"one one-final"}
					case kind == "cache":
						want = []string{"one last"}
					case !strings.Contains(text, "its FinalSnapshotName requires a final snapshot, which cannot be taken"), st.Outcome == result.Success:
						t.Errorf("got %s, want a refusal:\n%s", st.Outcome, text)
					case s.CountRequests("CreateResource") != 1:
						t.Error("created a replacement before the refusal")
					}
					if diff := cmp.Diff(want, caches.deletes); diff != "" || caches.deleting > 0 {
						t.Errorf("%d reads before the cache is gone; deletes (-want +got):\n%s\n%s", caches.deleting, diff, text)
					}
				})
			}
		}
	}
}

func TestRemovedFinalSnapshotNameNoLongerStopsTheDelete(t *testing.T) {
	t.Parallel()
	const namespace = `"It": {"Type": "AWS::RedshiftServerless::Namespace", "Properties": {"NamespaceName": "one"%s}}`
	s, _ := startCaches(t)
	for _, option := range []string{lastSnapshot, ""} {
		s.Declare(fmt.Sprintf(namespace, option))
		s.Want(s.Process().Deploy(), result.Success)
	}
	s.Want(s.Process().Deploy(), result.NoChange)
	s.Want(destroyWith(s, engine.DestroyOptions{}), result.Success)
	s.WantOnce("DeleteResource")
}

func TestRollbackLeavesTheDeclaredSnapshotNameToTheCacheWithData(t *testing.T) {
	t.Parallel()
	s, caches := startCaches(t)
	s.Declare(enginetest.ThenQueue(fmt.Sprintf(serverlessCache, lastSnapshot))...)
	s.FailAndRollBack()
	s.Want(s.Process().Deploy(), result.Success)
	s.Want(destroyWith(s, engine.DestroyOptions{}), result.Success)
	if diff := cmp.Diff([]string{"one one-final", "one last"}, caches.deletes); diff != "" {
		t.Errorf("deletes (-want +got):\n%s", diff)
	}
}

func TestResourceLeftByFailedCreateNeedsNoDeclaredSnapshot(t *testing.T) {
	t.Parallel()
	for name, noRollback := range map[string]bool{"the rollback deletes it": false, "the next deploy deletes it": true} {
		t.Run(name, func(t *testing.T) {
			s, _ := startCaches(t)
			s.Declare(`"It": {"Type": "AWS::RedshiftServerless::Namespace", "Properties": {"NamespaceName": "one"` + lastSnapshot + `}}`)
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: "CREATE", Code: "NotStabilized", Remnant: true})
			s.CloudControl.Fail(cloudcontrol.Failure{Operation: "DELETE", Code: "AccessDenied"})
			st := s.Process().DeployWith(engine.DeployOptions{NoRollback: noRollback})
			if st.Outcome != result.Failed || st.RolledBack == noRollback {
				t.Fatalf("got %+v, want a failure, and any rollback to finish", st)
			}
			s.Want(s.Process().Deploy(), result.Success)
		})
	}
}

func TestCacheIsKeptIfItsDeclaredSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	for code, advice := range map[string]string{"AccessDenied": "", "ServerlessCacheSnapshotAlreadyExistsFault": "skip-final-snapshot"} {
		s, caches := startCaches(t)
		s.Declare(fmt.Sprintf(serverlessCache, lastSnapshot))
		s.Want(s.Process().Deploy(), result.Success)
		caches.refusal = code
		st := destroyWith(s, engine.DestroyOptions{})
		if text := fmt.Sprintf("%+v %+v", st.Failures, st.Unaddressed); len(s.WorkGroups()) != 1 || !strings.Contains(text, advice) {
			t.Fatalf("%s: got %v and %s; want the cache, and advice with %q", code, s.WorkGroups(), text, advice)
		}
		s.Want(destroyWith(s, engine.DestroyOptions{SkipFinalSnapshot: true}), result.Success)
	}
}

func TestKilledDestroyStillTakesTheDeclaredSnapshotOnce(t *testing.T) {
	t.Parallel()
	for _, sent := range []bool{false, true} {
		s, caches := startCaches(t)
		s.Declare(fmt.Sprintf(serverlessCache, lastSnapshot))
		s.Want(s.Process().Deploy(), result.Success)
		dead := false
		s.Intercept = func(r *http.Request) *http.Response {
			kills := r.ContentLength > 0 && strings.Contains(peekBody(r), "Action=DeleteServerlessCache")
			if kills && sent {
				caches.answer(r)
			}
			s.Mu.Lock()
			dead = dead || kills
			killed := dead
			s.Mu.Unlock()
			if killed {
				return scriptedResponse(r, 400, `{"__type": "Gone", "message": "killed"}`)
			}
			return caches.answer(r)
		}
		destroyWith(s, engine.DestroyOptions{})
		s.Intercept = caches.answer
		enginetest.Must(s.Process().Engine.ForceUnlock(t.Context(), []string{"Slow"}, "us-east-1"))
		s.Want(destroyWith(s, engine.DestroyOptions{}), result.Success)
		if !slices.Equal(caches.deletes, []string{"one last"}) {
			t.Errorf("sent %v: got the deletes %q, want one with the snapshot", sent, caches.deletes)
		}
	}
}

func TestReportGroupIsDeletedWithItsReportsOnlyIfDeclared(t *testing.T) {
	t.Parallel()
	for _, declared := range []bool{true, false} {
		s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
		s.Declare(fmt.Sprintf(`"It": {"Type": "AWS::CodeBuild::ReportGroup",
			"Properties": {"Type": "TEST", "ExportConfig": {"ExportConfigType": "NO_EXPORT"}, "DeleteReports": %v}}`, declared))
		s.Want(s.Process().Deploy(), result.Success)
		refusal := observed.ReportGroupNotEmpty
		s.CloudControl.Fail(cloudcontrol.Failure{TypeName: refusal.Handler, Operation: "DELETE", Code: refusal.Code, Message: refusal.Message, Times: 100})
		var sent, want []string
		s.Intercept = func(r *http.Request) *http.Response {
			if !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".DeleteReportGroup") {
				return nil
			}
			sent = append(sent, peekBody(r))
			return scriptedResponse(r, 200, "{}")
		}
		if declared {
			want = []string{fmt.Sprintf(`{"arn":%q,"deleteReports":true}`, *s.IDOf("It"))}
		}
		st := destroyWith(s, engine.DestroyOptions{})
		if deleted := st.Outcome == result.Success; deleted != declared || !slices.Equal(sent, want) {
			t.Errorf("DeleteReports %v: got %s after %q, want %q", declared, st.Outcome, sent, want)
		}
	}
}

func TestRemoveProtectionReachesEveryReplica(t *testing.T) {
	t.Parallel()
	// A denial in one region does not stop the others, or the delete.
	for _, denied := range []string{"", "eu-west-1"} {
		s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
		s.Declare(`"It": {"Type": "AWS::DynamoDB::GlobalTable", "Properties": {"BillingMode": "PAY_PER_REQUEST",
			"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}], "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
			"StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"},
			"Replicas": [{"Region": "eu-west-1"}, {"Region": "us-east-1", "DeletionProtectionEnabled": true}, {"Region": "us-west-2", "DeletionProtectionEnabled": true}]}}`)
		s.Want(s.Process().Deploy(), result.Success)
		var regions []string
		s.Intercept = func(r *http.Request) *http.Response {
			if !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".UpdateTable") || !strings.Contains(peekBody(r), `"DeletionProtectionEnabled":false`) {
				return nil
			}
			region := strings.Split(r.Header.Get("Authorization"), "/")[2]
			regions = append(regions, region)
			if region == denied {
				return scriptedResponse(r, 400, `{"__type": "AccessDeniedException"}`)
			}
			return scriptedResponse(r, 200, "{}")
		}
		s.Want(destroyWith(s, engine.DestroyOptions{RemoveProtection: true}), result.Success)
		slices.Sort(regions)
		if diff := cmp.Diff([]string{"eu-west-1", "us-east-1", "us-west-2"}, regions); diff != "" {
			t.Errorf("unprotected regions (-want +got):\n%s", diff)
		}
	}
}

func TestListedDataStoreIsRemovedOnlyWithConsent(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
	s.Declare(`"It": {"Type": "AWS::MWAA::Environment", "Properties": {"Name": "flows", "MaxWorkers": 2}}`, topic)
	s.Want(s.Process().Deploy(), result.Success)
	s.Edit(`"MaxWorkers": 2`, `"MaxWorkers": 3`)
	s.Want(s.Process().Deploy(), result.Success)
	s.Declare(topic)
	if st := s.Process().Deploy(); st.Outcome == result.Success || len(s.WorkGroups()) != 1 {
		t.Fatalf("got %s and %v, want a refusal", st.Outcome, s.WorkGroups())
	}
	s.Want(s.Process().DeployWith(forced), result.Success)
	s.WantOnce("DeleteResource")
}
