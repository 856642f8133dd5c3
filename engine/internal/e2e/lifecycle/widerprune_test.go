package lifecycle_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	keepsAll    = `"Prune": false`
	keepsImages = `"Exclude": ["images/*"]`
	// keepsIndex excludes the one file that the handler uploads.
	keepsIndex = `"Exclude": ["index"]`
)

// startWithImage deploys resources, and then adds a user's object.
func startWithImage(t *testing.T, resources ...string) *handledStack {
	s := startHandled(t, resources...)
	s.S3.PutObject("uploads", "v2/images/photo", nil)
	return s
}

// backdate sets each member with the given name, in one of the stack's objects, to this time yesterday.
func (s *handledStack) backdate(key, member string) {
	yesterday := fmt.Sprintf(`%q: %d`, member, time.Now().Add(-24*time.Hour).UnixMilli())
	s.S3.PutObject(enginetest.Bucket, key, []byte(regexp.MustCompile(`"`+member+`": \d+`).ReplaceAllString(s.Object(key), yesterday)))
}

func (s *handledStack) uploadNextDay(key string) {
	s.backdate(retainedList, "keptAt")
	s.S3.PutObject("uploads", key, nil)
}

func TestWiderPruningOfOthersObjectsIsRefused(t *testing.T) {
	site := siteAt("Site", "v2")
	cases := map[string]func(*testing.T){
		"after the advice of the first refusal": func(t *testing.T) {
			s := startHandled(t)
			s.wantPruningRefused(siteAt("Site", "v1"))
			s.deploy(result.Success, siteAt("Site", "v1", keepsAll))
			s.wantPruningRefused(siteAt("Site", "v1"))
			s.wantObjects("uploads", "v1/index", "v1/photo")
		},
		"if a deployment that does not prune includes them by a wildcard": func(t *testing.T) {
			s := startWithImage(t, siteAt("Site", "v2", keepsImages), siteAt("Logo", "v2", keepsAll, `"Exclude": ["*"], "Include": ["index", "images/*"]`))
			s.wantPruningRefused(site)
		},
		"if the deployment pruned them before they were uploaded": func(t *testing.T) {
			s := startHandled(t, site)
			s.deploy(result.Success, siteAt("Site", "v2", keepsImages))
			s.S3.PutObject("uploads", "v2/images/photo", nil)
			s.wantPruningRefused(site)
		},
		"if it pruned them under the ID from which it moved": func(t *testing.T) {
			s := startHandled(t, site)
			s.S3.PutObject(enginetest.Bucket, retainedList, []byte(strings.ReplaceAll(s.Object(retainedList), "Site", "Former")))
			s.deploy(result.Success, siteAt("Site", "v2", keepsImages))
			s.S3.PutObject("uploads", "v2/images/photo", nil)
			s.wantPruningRefused(site)
		},
		"if they were uploaded after the rollback of the same edit": func(t *testing.T) {
			s := startHandled(t, siteAt("Site", "v2", keepsImages))
			s.rollBack(site)
			s.uploadNextDay("v2/images/photo")
			s.wantPruningRefused(site)
		},
		"if the same edit never reached the handler": func(t *testing.T) {
			s := startHandled(t, siteAt("Site", "v2", keepsImages))
			denial := s.AddFault(sandbox.Fault{Action: "Invoke", Status: 403, Code: "AccessDeniedException"})
			s.deploy(result.Failed, site)
			s.RemoveFault(denial)
			s.uploadNextDay("v2/images/photo")
			s.wantPruningRefused(site)
		},
		"if the deployment's create with pruning never reached the handler": func(t *testing.T) {
			s := startHandled(t)
			denial := s.AddFault(sandbox.Fault{Action: "Invoke", Status: 403, Code: "AccessDeniedException"})
			s.deploy(result.Failed, site)
			s.RemoveFault(denial)
			s.deploy(result.Success, siteAt("Site", "v2", keepsAll))
			s.uploadNextDay("v2/photo")
			s.wantPruningRefused(site)
			s.wantPruningRefused(siteAt("Renamed", "v2"))
		},
		"after a destroy, if another deployment never reached the handler": func(t *testing.T) {
			s := startHandled(t)
			denial := s.AddFault(sandbox.Fault{Action: "Invoke", Status: 403, Code: "AccessDeniedException"})
			s.deploy(result.Failed, siteAt("Other", "v2"))
			s.RemoveFault(denial)
			s.Want(s.Process().Destroy(), result.Success)
			s.uploadNextDay("v2/photo")
			s.wantPruningRefused(site)
		},
	}
	for name, edit := range map[string][2]string{
		"prune is turned on":    {siteAt("Site", "v2", keepsAll), siteAt("Site", "v2", `"Prune": true`)},
		"an exclude is dropped": {siteAt("Site", "v2", keepsImages), site},
		"an exclude is changed": {siteAt("Site", "v2", keepsImages), siteAt("Site", "v2", `"Exclude": ["images/*.png"]`)},
		"an include is added":   {siteAt("Site", "v2", keepsImages), siteAt("Site", "v2", keepsImages, `"Include": ["*/photo"]`)},
	} {
		cases[name] = func(t *testing.T) {
			s := startWithImage(t, edit[0])
			if planned := s.diff(edit[1]); len(planned.Refusals) != 1 {
				t.Errorf("the plan has the refusals %+v, want one", planned.Refusals)
			}
			s.wantPruningRefused(edit[1])
			s.wantObjects("uploads", "v1/photo", "v2/images/photo", "v2/index")
			s.Want(s.Process().DeployWith(engine.DeployOptions{Replacements: engine.Replacements{LoseData: []string{"Slow:Site"}}}), result.Success)
			s.wantObjects("uploads", "v1/photo", "v2/index")
		}
	}
	runInParallel(t, cases)
}

func TestHarmlessEditsOfPruningPass(t *testing.T) {
	site := siteAt("Site", "v2")
	cases := map[string]func(*testing.T){
		"a dropped exclude that matches nothing": func(t *testing.T) {
			startHandled(t, siteAt("Site", "v2", keepsImages)).deploy(result.Success, site)
		},
		"prune is turned on beside excluded objects": func(t *testing.T) {
			s := startWithImage(t, siteAt("Site", "v2", keepsAll))
			s.deploy(result.Success, siteAt("Site", "v2", `"Exclude": ["images/*", "index"]`))
		},
		"a merge with the deployment of the excluded file": func(t *testing.T) {
			s := startHandled(t, siteAt("Site", "v2", keepsIndex), siteAt("Page", "v2", `"Exclude": ["*"], "Include": ["index"]`))
			s.deploy(result.Success, site)
		},
		"a merge with a deployment that names the excluded file, and does not prune": func(t *testing.T) {
			s := startHandled(t, siteAt("Site", "v2", keepsIndex), siteAt("Page", "v2", keepsAll, `"Exclude": ["*"], "Include": ["index"]`))
			s.deploy(result.Success, site)
		},
		"a denied listing": func(t *testing.T) {
			s := startHandled(t, siteAt("Site", "v2", keepsAll))
			s.AddFault(sandbox.Fault{Action: "ListObjectsV2", Mentions: "uploads", Status: 403, Code: "AccessDenied", Optional: true})
			s.deploy(result.Success, site)
		},
	}
	for name, interrupt := range map[string]func(*handledStack){
		"a rollback":     func(s *handledStack) { s.rollBack(site) },
		"a kill":         func(s *handledStack) { s.declare(site); s.killAtInvocation(1, true) },
		"a failed event": func(s *handledStack) { s.failOnce("Update Site", "out of memory"); s.deploy(result.Failed, site) },
	} {
		cases["the retry of a dropped exclude after "+name] = func(t *testing.T) {
			s := startHandled(t, siteAt("Site", "v2", keepsIndex))
			if err := s.empty(t.Context(), "uploads", "v2/"); err != nil { // the real handler uploads no excluded file
				t.Fatal(err)
			}
			interrupt(s)
			s.wantObjects("uploads", "v1/photo", "v2/index")
			s.deploy(result.Success, site)
		}
	}
	for name, filters := range map[string]string{
		"new files":         `"Exclude": ["images/*"], "Include": ["*.css"], "Value": "next"`,
		"a new exclude":     `"Exclude": ["logs/*", "images/*"], "Include": ["*.css"]`,
		"a dropped include": keepsImages,
	} {
		cases[name+", without a listing"] = func(t *testing.T) {
			s := startWithImage(t, siteAt("Site", "v2", keepsImages, `"Include": ["*.css"]`))
			s.ClearLog()
			s.deploy(result.Success, siteAt("Site", "v2", filters))
			if n := s.countListings(); n > 0 {
				t.Errorf("%d listings, want none", n)
			}
		}
	}
	runInParallel(t, cases)
}

func TestResumedReleaseMayPruneItsNewBucket(t *testing.T) {
	bucket := siteBucketWith("site", "Retain")
	seed := handled("Seed", "CDKBucketDeployment", keepsAll+`, "DestinationBucketName": {"Ref": "Bucket"}, "DestinationBucketKeyPrefix": "v1"`)
	site := dependingOn("Seed", handled("Site", "CDKBucketDeployment", `"DestinationBucketName": {"Ref": "Bucket"}, "DestinationBucketKeyPrefix": "v1"`))
	runInParallel(t, map[string]func(*testing.T){
		"after a failure without a rollback": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(bucket, seed)
			if refusals := s.diff(bucket, seed, site).Refusals; refusals != nil {
				t.Errorf("the plan has the refusals %+v", refusals)
			}
			s.deploy(result.Success, bucket, seed, site)
		},
		"after a cancel": func(t *testing.T) {
			s := startHandled(t)
			release := append(enginetest.ThenQueue(bucket, seed), strings.Replace(site, `"Seed"`, `"Last"`, 1))
			s.declare(release...)
			run := s.ProcessWithoutDeadline()
			interrupt := sync.OnceFunc(run.Interrupt)
			s.Intercept = func(r *http.Request) *http.Response {
				if strings.HasSuffix(r.Header.Get("X-Amz-Target"), "CreateQueue") {
					interrupt()
				}
				return nil
			}
			s.Want(run.Deploy(), result.Cancelled)
			s.deploy(result.Success, release...)
		},
		"after a kill": func(t *testing.T) {
			s := startHandled(t)
			s.declare(bucket, seed, site)
			s.killAtInvocation(1, true)
			s.deploy(result.Success, bucket, seed, site)
		},
		"but not that of a finished release": func(t *testing.T) {
			s := startHandled(t, bucket, seed)
			s.leaveUnfinished(bucket, seed)
			s.wantPruningRefused(bucket, seed, site)
		},
		"but not that of a release that a rerun finished": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(bucket, seed)
			s.deploy(result.NoChange, bucket, seed)
			s.wantPruningRefused(bucket, seed, site)
		},
		"but not that of a finished nested stack": func(t *testing.T) {
			s, child := startHandled(t), enginetest.NestedStack("Child", "child.json")
			s.Write("child.json", `{"Resources": {`+bucket+`, `+seed+`}}`)
			s.deploy(result.Success, child)
			s.Write("child.json", `{"Resources": {`+bucket+`, `+seed+`, `+site+`}}`)
			if st := s.deploy(result.Failed, child); !strings.Contains(fmt.Sprint(st.Failures), "did not upload") {
				t.Errorf("failures %+v, want a refusal to prune", st.Failures)
			}
		},
		"but not one that it took back": func(t *testing.T) {
			s := startHandled(t, bucket)
			s.S3.PutObject("site", "v1/photo", nil)
			s.Want(s.Process().Destroy(), result.Success)
			s.leaveUnfinished(bucket, seed)
			s.wantPruningRefused(bucket, seed, site)
		},
		"but not what was uploaded long after it failed": func(t *testing.T) {
			s := startHandled(t)
			s.leaveUnfinished(bucket, seed)
			s.backdate(enginetest.SlowKey+"rollback-journal.json", "timestamp")
			s.wantPruningRefused(bucket, seed, site)
		},
	})
}
