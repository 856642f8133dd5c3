package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

var (
	everyRequest = flag.Bool("every-request", false, "inject each fault or signal at every request, instead of at a sample")
	share        = shard{1, 1}
)

func init() { flag.Var(&share, "share", "`K/N`: with -every-request, only the Kth of N parts") }

// A shard is a subset of the test cases: every nth, starting at first.
type shard struct{ first, of int }

func (p *shard) String() string      { return fmt.Sprintf("%d/%d", p.first, p.of) }
func (p *shard) has(number int) bool { return number%p.of == p.first-1 }
func (p *shard) Set(text string) error {
	if _, err := fmt.Sscanf(text, "%d/%d", &p.first, &p.of); err != nil || p.first < 1 || p.first > p.of {
		return fmt.Errorf("want K/N with K from 1 to N")
	}
	return nil
}

// A tally counts the outcomes of runs with an injected fault or signal.
type tally struct{ tried, converged, refused, wrong, free, succeededDespiteFault atomic.Int64 }

func (c *tally) String() string {
	return fmt.Sprintf("%d requests disturbed: %d converged, %d refused as they have to be, %d wrong",
		c.tried.Load(), c.converged.Load(), c.refused.Load(), c.wrong.Load())
}

// TestRerunSucceedsAfterKillOrFailedRequest injects a fault into one AWS request of a run, such as
// killing the process or dropping the response. It then lets the lock expire and runs again. The
// result must match that of a run without faults, with no duplicate or untracked resource. The
// second run may first ask the user to import a resource that it cannot prove belongs to the stack;
// such cases are counted separately.
//
// The integration tier kills each scenario once, midway. The full tier injects a fault into the
// first request of each kind. With -every-request, every fault is tried on every request.
func TestRerunSucceedsAfterKillOrFailedRequest(t *testing.T) {
	tier.Require(t, tier.Integration)
	counts := make([]tally, len(crashStories))
	lab := newCrashLab(t)
	seen := kinds{seen: map[sandbox.Fault]bool{}, ways: disturbances}
	t.Run("", func(t *testing.T) {
		for i, story := range crashStories {
			t.Run(story.name, func(t *testing.T) {
				want := lab.world(t).undisturbed(story)
				sample := &seen
				if story.name == deployedAgain {
					sample = &kinds{seen: map[sandbox.Fault]bool{}, ways: disturbances[:2]} // use only the two faults that kill the process
				}
				cases := sample.cases(want.log)
				switch {
				case *everyRequest:
					cases = everyCase(want.log)
				case !tier.Full.Enabled():
					kills := (&kinds{seen: map[sandbox.Fault]bool{}, ways: disturbances[:2]}).cases(want.log)
					cases = kills[len(kills)/2:][:1]
				}
				t.Parallel()
				for _, c := range cases {
					t.Run(c.name, func(t *testing.T) {
						t.Parallel()
						w := lab.world(t)
						if !w.disturb(story, c.disturbance) {
							if !*everyRequest {
								t.Error("the fault matched no request")
							}
							return // this run ended before sending the targeted request
						}
						counts[i].tried.Add(1)
						switch {
						case !w.rerun(story, c.disturbance, want):
							counts[i].wrong.Add(1)
						case w.refused:
							counts[i].refused.Add(1)
						default:
							counts[i].converged.Add(1)
						}
					})
				}
			})
		}
	})
	for i := range counts {
		t.Logf("%s: %s", crashStories[i].name, &counts[i])
	}
}

// TestDeploySucceedsAfterKillAtEndOfRollback kills a run after it has saved the result of a
// rollback to state, but before it has updated the rollback journal and the create-token ledger.
// The next deploy must clean up after the rolled-back creates and end as if the run had not been
// killed.
func TestDeploySucceedsAfterKillAtEndOfRollback(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	aws := startMoto(t)
	story := crashStories[slices.IndexFunc(crashStories, func(s crashStory) bool { return s.name == "failed deploy" })]
	want := newCrashWorld(t, aws).undisturbed(story)
	killed := disturbance{name: "killed before", fault: sandbox.Fault{
		Service: "s3", Action: "GetObject", Mentions: "rollback-journal.json", Nth: 2, Hold: true, Drop: true,
	}, kill: true}
	w := newCrashWorld(t, aws)
	if !w.disturb(story, killed) {
		t.Fatal("the journal was not read a second time")
	}
	w.rerun(story, killed, want)
}

// TestEditingTheAppAfterAKillCreatesNoDuplicateResource kills a run after a Cloud Control create,
// then changes the resource's properties, so that the client token cannot be reused. The next
// deploy must find the resource by its ownership tag.
//
// Without permission to list resources, deploy and destroy must fail and keep the create pending,
// until the user runs the state orphan command that the error suggests.
func TestEditingTheAppAfterAKillCreatesNoDuplicateResource(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	aws := startMoto(t)
	story := crashStories[0]
	for _, listed := range []bool{true, false} {
		t.Run(fmt.Sprintf("may list %t", listed), func(t *testing.T) {
			w := newCrashWorld(t, aws)
			killed := disturbance{name: "killed after", fault: sandbox.Fault{Service: "cloudcontrolapi", Action: "CreateResource", Hold: true, Drop: true, After: true}, kill: true}
			if !w.disturb(story, killed) {
				t.Fatal("want a Cloud Control create")
			}
			path := filepath.Join(w.dir, "crash", "Crash.template.json")
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, bytes.Replace(text, []byte(`"Name": "crash"`), []byte(`"Name": "changed"`), 1), 0o600); err != nil {
				t.Fatal(err)
			}
			w.age()
			want := []string{"AWS::AppConfig::Application changed"}
			if !listed {
				want = append(want, "AWS::AppConfig::Application crash")
				aws.AddFault(sandbox.Fault{Service: "cloudcontrolapi", Action: "ListResources", Status: http.StatusForbidden, Code: "AccessDeniedException"})
				w.must(w.wantOrphanAdvice(destroyCrash, story.after, story.after))
			}
			w.must(story.after)
			var names []string
			for _, r := range aws.CloudControl.Resources() {
				names = append(names, r.TypeName+" "+fmt.Sprint(r.Model["Name"]))
			}
			if slices.Sort(names); !slices.Equal(names, want) {
				t.Errorf("Cloud Control has %q, want %q", names, want)
			}
			w.must([]string{"diff", "--app", "crash", "--fail"})
		})
	}
}

// wantOrphanAdvice runs the given commands. Each must fail and suggest a "state orphan --pending"
// command, which discards a pending operation. It returns the arguments of the last suggestion.
func (w *crashWorld) wantOrphanAdvice(commands ...[]string) (remedy []string) {
	w.t.Helper()
	for _, args := range commands {
		cmd, out := w.command(args)
		err := cmd.Run()
		suggested := regexp.MustCompile(`cdkd-action (state orphan \S+ --pending \S+ --yes)`).FindAllStringSubmatch(out.String(), -1)
		if err == nil || suggested == nil {
			w.t.Fatalf("%s: %v; want a failure with a state orphan remedy\n%s", strings.Join(args, " "), err, out)
		}
		remedy = strings.Fields(suggested[len(suggested)-1][1])
	}
	return remedy
}

// After a killed run and a force-unlock, a deploy with no other changes deletes the resource that
// the killed run created and the app no longer has.
func TestDeployAfterForceUnlockCleansUpAfterAKilledRun(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	w := newCrashWorld(t, startMoto(t))
	w.must([]string{"deploy", "--app", "crash"})
	before := resourceKinds(listResources(w.t, w.aws.Sandbox))
	killed := disturbance{name: "killed after", fault: sandbox.Fault{Service: "sns", Action: "CreateTopic", Mentions: "Crash-Added", Hold: true, Drop: true, After: true}, kill: true}
	if !w.disturb(crashStory{run: []string{"deploy", "--app", "broken"}}, killed) {
		t.Fatal("the deploy never called CreateTopic for the added topic")
	}
	if there := resourceKinds(listResources(w.t, w.aws.Sandbox)); slices.Equal(there, before) {
		t.Fatal("the killed deploy left no topic")
	}
	w.must([]string{"force-unlock", "Crash"})
	w.expireResponses("cdkd/Crash/us-east-1/")
	w.must([]string{"deploy", "--app", "crash"})
	w.must([]string{"deploy", "--app", "crash"})
	if there := resourceKinds(listResources(w.t, w.aws.Sandbox)); !slices.Equal(there, before) {
		t.Errorf("resources in AWS:\n%s\nwant:\n%s", strings.Join(there, "\n"), strings.Join(before, "\n"))
	}
}

// editApp changes an app's template.
func editApp(t *testing.T, path string, edits [][2]string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, edit := range edits {
		if !bytes.Contains(text, []byte(edit[0])) {
			t.Fatalf("%s does not hold %s", path, edit[0])
		}
		text = bytes.Replace(text, []byte(edit[0]), []byte(edit[1]), 1)
	}
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// command prepares a run of the program.
func (w *crashWorld) command(args []string) (*exec.Cmd, *bytes.Buffer) {
	out := &bytes.Buffer{}
	cmd := exec.CommandContext(w.t.Context(), "cdkd-action", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = w.dir, out, out
	cmd.Env = append(os.Environ(), w.aws.Env()...)
	cmd.Env = append(cmd.Env, "CDKD_STATE_BUCKET="+stateBucket)
	return cmd, out
}

func (w *crashWorld) must(args []string) {
	w.t.Helper()
	cmd, out := w.command(args)
	if err := cmd.Run(); err != nil {
		w.t.Fatalf("%s: %v; want success\n%s", strings.Join(args, " "), err, out)
	}
}

// A faultFreeResult is the result of running a scenario without faults. Runs with faults are
// compared with it.
type faultFreeResult struct {
	log  []sandbox.Request // the requests into which faults can be injected
	made []string
	kept map[string]string
}

func (w *crashWorld) undisturbed(s crashStory) faultFreeResult {
	w.t.Helper()
	before := listResources(w.t, w.aws.Sandbox)
	w.prepare(s.before)
	w.aws.ClearLog()
	cmd, out := w.command(s.run)
	if err := cmd.Run(); (err != nil) != (s.name == "failed deploy") {
		w.t.Fatalf("%s: %v; want only the failed deploy scenario to fail\n%s", strings.Join(s.run, " "), err, out)
	}
	end := faultFreeResult{log: w.aws.Log()}
	w.must(s.after)
	end.made = listResources(w.t, w.aws.Sandbox)
	end.kept = w.summarizeBucket(end.made)
	if s.name == "destroy" && !slices.Equal(end.made, before) {
		w.t.Fatalf("want destroy to restore the account\nbefore: %v\nafter: %v", before, end.made)
	}
	return end
}

// disturb runs a scenario with a fault, and reports whether the fault matched a request.
func (w *crashWorld) disturb(s crashStory, d disturbance) bool {
	w.t.Helper()
	w.prepare(s.before)
	w.aws.ClearLog() // drop an earlier test's requests
	f := d.fault
	f.ID, f.Optional = "disturbed", true
	if !d.lasts {
		f.Count = 1
	}
	w.aws.AddFault(f)
	cmd, out := w.command(s.run)
	if d.name == "stalled" {
		cmd.Env = append(cmd.Env, shortStalls)
	}
	others := w.aws.Connections()
	if err := cmd.Start(); err != nil {
		w.t.Fatal(err)
	}
	w.faultedOutput = out
	w.t.Cleanup(func() {
		if w.t.Failed() {
			w.t.Logf("the disturbed run:\n%s", out)
		}
	})
	ended, end := context.WithTimeout(w.t.Context(), 10*time.Minute)
	defer end()
	go func() { w.failed = cmd.Wait() != nil; end() }()
	if d.ends > 0 {
		if _, err := w.aws.Await(ended, 1, func(r sandbox.Request) bool { return r.Fault == f.ID }); err == nil {
			defer time.AfterFunc(d.ends, func() { w.aws.RemoveFault(f.ID) }).Stop()
		}
	}
	w.killed = false
	if _, err := w.aws.Await(ended, 1, func(r sandbox.Request) bool {
		// After a failed Lambda Invoke, the run waits up to an hour for the custom resource's
		// response, because the handler may have received the request. Kill the run instead of
		// waiting.
		waits := r.Action == "Invoke" && (d.fault.Status >= 500 || d.ends > 0)
		return r.Fault == "disturbed" && r.State != sandbox.Open && (d.kill || waits)
	}); err == nil {
		w.killed = true
		if err := cmd.Process.Kill(); err != nil {
			w.t.Fatal(err)
		}
	}
	<-ended.Done()
	if ended.Err() == context.DeadlineExceeded {
		w.t.Errorf("the process did not exit")
		cmd.Process.Kill()
	}
	w.aws.RemoveFault("")
	for _, r := range w.aws.Log() {
		if r.Fault == "disturbed" {
			w.t.Logf("%s: %s:%s %s", d.name, r.Service, r.Action, r.Resource)
			w.faultedRequest = r
			w.awaitIdle(others)
			return true
		}
	}
	return false
}

// awaitIdle waits until the process's connections are closed and all its requests are done.
func (w *crashWorld) awaitIdle(connections int) {
	ctx, cancel := context.WithTimeout(w.t.Context(), 30*time.Second)
	defer cancel()
	if err := w.aws.Left(ctx, connections); err != nil {
		w.t.Fatalf("connections are still open: %v", err)
	}
	// Wait only for the requests so far, not for later responses from custom resource handlers.
	sent := w.aws.Log()
	if _, err := w.aws.Await(ctx, len(sent), func(r sandbox.Request) bool { return r.ID <= sent[len(sent)-1].ID && r.State == sandbox.Done }); err != nil {
		w.t.Fatalf("requests that are not answered: %v", err)
	}
}

// rerun runs the recovery command and compares the result with that of a run without faults.
func (w *crashWorld) rerun(s crashStory, d disturbance, want faultFreeResult) bool {
	w.t.Helper()
	w.age()
	cmd, out := w.command(s.after)
	err := cmd.Run()
	if remedy := advisedImport.FindAllStringSubmatch(out.String(), -1); err != nil && remedy != nil {
		w.refused = true
		for _, r := range remedy {
			w.must([]string{"import", r[1], "--resource", r[2], "--app", s.app(), "--yes"})
		}
		cmd, out = w.command(s.after)
		err = cmd.Run()
	}
	if err != nil {
		w.t.Errorf("%s: %v; want success\n%s", strings.Join(s.after, " "), err, out)
		return false
	}
	there := listResources(w.t, w.aws.Sandbox)
	kept := w.summarizeBucket(there)
	if got, want := resourceKinds(there), resourceKinds(want.made); !slices.Equal(got, want) {
		w.t.Errorf("resources in AWS:\n%s\nwant:\n%s\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"), out)
	}
	for key, text := range want.kept {
		if strings.HasPrefix(key, "_cdkd-registry/") && d.fault.Status == http.StatusForbidden {
			// The stack registry entry may be missing, because a run continues if it is denied
			// permission to write the entry.
			continue
		}
		if text == "" && strings.HasSuffix(key, "/retained.json") {
			// An empty retained.json may be missing, because a destroy continues if it cannot write that file.
			continue
		}
		if got, ok := kept[key]; !ok || got != text {
			w.t.Errorf("%s (exists: %t):\n%s\nwant\n%s", key, ok, got, text)
		}
	}
	for key, text := range kept {
		o, _ := w.aws.S3.Object(stateBucket, key)
		harmless := text == "" && strings.HasSuffix(key, "/retained.json") || strings.HasSuffix(key, "/lock.json") && expired(o.Body) ||
			strings.HasPrefix(key, "_cdkd-registry/") && s.name == "destroy" // a later run can take over an unused registry entry
		if _, ok := want.kept[key]; !ok && !harmless {
			w.t.Errorf("%s is left:\n%s%s", key, text, o.Body)
		}
	}
	if s.name != "destroy" {
		w.wantEmptyPlan(s.app(), d)
	}
	return !w.t.Failed()
}

// onlyUnconfirmedCreate matches a plan whose only change is the cleanup of one unconfirmed create.
var onlyUnconfirmedCreate = regexp.MustCompile(`\[pending: only if an earlier run created it]\n0 to create, 0 to update, 1 to delete\n`)

// wantEmptyPlan checks that diff shows no changes. After a short outage, a create whose request was
// dropped may still reach AWS. It stays in the plan until a deploy that runs two minutes later.
func (w *crashWorld) wantEmptyPlan(app string, d disturbance) {
	w.t.Helper()
	diff := []string{"diff", "--app", app, "--fail"}
	cmd, out := w.command(diff)
	switch err := cmd.Run(); {
	case err == nil:
	case d.ends > 0 && onlyUnconfirmedCreate.MatchString(out.String()):
		past := time.Now().Add(-3 * time.Minute).UnixMilli()
		w.edit("cdkd/Crash/us-east-1/create-tokens.json", func(ledger map[string]any) {
			for _, v := range ledger["sent"].(map[string]any) {
				entry := v.(map[string]any)
				entry["firstSentAt"], entry["failedAt"] = past, past
			}
		})
		w.must([]string{"deploy", "--app", app})
		w.must(diff)
	default:
		w.t.Errorf("diff: %v; want no changes\n%s", err, out)
	}
}

// expired reports whether a lock has expired. A killed run's expired lock is harmless if no work
// remains.
func expired(lock []byte) bool {
	var l struct{ ExpiresAt int64 }
	return json.Unmarshal(lock, &l) == nil && time.UnixMilli(l.ExpiresAt).Before(time.Now())
}

// advisedImport matches the import commands that an error suggests.
var advisedImport = regexp.MustCompile(`cdkd-action import (\S+) --resource (\S+=\S+)`)

// age edits the state bucket to simulate the passage of time, so that locks have expired and custom
// resource responses are overdue.
//
// A run that takes over an expired lock uses the lock's last renewal to work out the latest time at
// which the killed run could have created a resource. Backdating the lock makes that time too
// early, so age writes the correct time to the create-token ledger as abandonedAt.
func (w *crashWorld) age() {
	for _, o := range w.aws.S3.Objects(stateBucket) {
		if folder, ok := strings.CutSuffix(o.Key, "create-tokens.json"); ok {
			journaled := w.journaledCreates(folder)
			w.edit(o.Key, func(ledger map[string]any) { backdateCreates(ledger, journaled) })
		}
		folder, held := strings.CutSuffix(o.Key, "lock.json")
		if !held {
			continue
		}
		var expires int64
		w.edit(o.Key, func(lock map[string]any) {
			was, _ := lock["expiresAt"].(json.Number).Int64()
			expires = was
			lock["expiresAt"] = time.Now().Add(-time.Minute).UnixMilli()
		})
		w.edit(folder+"create-tokens.json", func(ledger map[string]any) {
			ledger["abandonedAt"] = expires - (28 * time.Minute).Milliseconds()
		})
		w.expireResponses(folder)
	}
}

var foundByTag = regexp.MustCompile(`^(create|replace):AWS::(EC2|KMS|SSM|DynamoDB|IAM::Role|Lambda::Function)`)

// backdateCreates backdates the creates in create-tokens.json, so that the next run does not wait
// in case a killed run's request is still on its way to AWS.
//
// It changes only types whose resources are found by ownership tag alone. For other types, the time
// of the create is needed to prove ownership. It also skips a create that is newer than the
// rollback journal's create of the same logical ID, because a rollback tells the two apart by time.
func backdateCreates(ledger map[string]any, journaled map[string]int64) {
	sent, _ := ledger["sent"].(map[string]any)
	past := time.Now().Add(-3 * time.Minute).UnixMilli()
	for key, v := range sent {
		// A ledger key such as ID@name holds details of entry ID, and is ignored unless both have
		// the same firstSentAt. So backdate both or neither.
		id, _, _ := strings.Cut(key, "@")
		entry := v.(map[string]any)
		entry["token"] = strings.ReplaceAll(entry["token"].(string), "repeated!=true", "")
		if at, _ := entry["firstSentAt"].(json.Number).Int64(); journaled[id] > 0 && at > journaled[id] {
			continue
		}
		if foundByTag.MatchString(entry["base"].(string)) {
			entry["firstSentAt"], entry["failedAt"] = past, past
		}
	}
}

// journaledCreates maps each logical ID to the time of the earliest run that created it, according
// to the rollback journal.
func (w *crashWorld) journaledCreates(folder string) map[string]int64 {
	object, ok := w.aws.S3.Object(stateBucket, folder+"rollback-journal.json")
	if !ok {
		return nil
	}
	var journal struct {
		Segments []struct {
			Timestamp  int64
			Operations []struct{ LogicalID, ChangeType string }
		}
	}
	if err := json.Unmarshal(object.Body, &journal); err != nil {
		w.t.Fatal(err)
	}
	times := map[string]int64{}
	for _, segment := range slices.Backward(journal.Segments) {
		for _, op := range segment.Operations {
			if op.ChangeType == "CREATE" {
				times[op.LogicalID] = segment.Timestamp
			}
		}
	}
	return times
}

// expireResponses expires the response deadlines of pending custom resource requests.
func (w *crashWorld) expireResponses(folder string) {
	w.edit(folder+"pending.json", func(pending map[string]any) {
		operations, _ := pending["operations"].([]any)
		for _, op := range operations {
			if o := op.(map[string]any); o["answerBy"] != nil {
				o["answerBy"] = time.Now().Add(-time.Second).UnixMilli()
			}
		}
	})
}

// edit changes an object of the bucket, if it is there.
func (w *crashWorld) edit(key string, change func(map[string]any)) {
	w.t.Helper()
	object, ok := w.aws.S3.Object(stateBucket, key)
	if !ok {
		return
	}
	var body map[string]any
	decoder := json.NewDecoder(bytes.NewReader(object.Body))
	decoder.UseNumber()
	if err := decoder.Decode(&body); err != nil {
		w.t.Fatalf("%s: %v", key, err)
	}
	change(body)
	text, err := json.Marshal(body)
	if err != nil {
		w.t.Fatal(err)
	}
	w.aws.S3.PutObject(stateBucket, key, text)
}

// summarizeBucket summarizes the state bucket by object key, for comparing runs. It includes the
// resources and outputs in state files, the entries in retained.json and exports.json, and only the
// keys of other objects. Run history and custom resource responses are ignored.
//
// It also fails the test if state lists any resources but lacks one of the given AWS resources.
func (w *crashWorld) summarizeBucket(resources []string) map[string]string {
	w.t.Helper()
	ids := map[string]bool{}
	kept := map[string]string{}
	for _, o := range w.aws.S3.Objects(stateBucket) {
		switch {
		case strings.Contains(o.Key, "/deployments/"), strings.HasPrefix(o.Key, "custom-resource-responses/"):
		case strings.HasSuffix(o.Key, "/retained.json"):
			kept[o.Key] = strings.Join(regexp.MustCompile(`"physicalId": .*`).FindAllString(string(o.Body), -1), "\n")
		case strings.HasSuffix(o.Key, "/exports.json"):
			if names := regexp.MustCompile(`"producerStack": .*`).FindAllString(string(o.Body), -1); names != nil {
				kept[o.Key] = strings.Join(names, "\n")
			}
		case strings.HasSuffix(o.Key, "/state.json"):
			kept[o.Key] = w.recorded(o.Key, o.Body, ids)
		default:
			kept[o.Key] = ""
		}
	}
	for _, line := range resources {
		kind, id, _ := strings.Cut(line, " ")
		if kind != "statement" && !ids[id] && len(ids) > 0 {
			w.t.Errorf("%s is not in any state file", line)
		}
	}
	return kept
}

// recorded summarizes a state file and adds its physical IDs to ids.
func (w *crashWorld) recorded(key string, body []byte, ids map[string]bool) string {
	w.t.Helper()
	var record struct {
		Resources map[string]struct{ ResourceType, PhysicalID string }
		Outputs   map[string]any
	}
	if err := json.Unmarshal(body, &record); err != nil {
		w.t.Fatalf("%s: %v", key, err)
	}
	var lines []string
	for id, r := range record.Resources {
		lines = append(lines, id+" "+r.ResourceType)
		ids[r.PhysicalID] = true
	}
	for name, v := range record.Outputs {
		value := strings.ReplaceAll(fmt.Sprint(v), w.aws.URL, "https://aws")
		lines = append(lines, fmt.Sprintf("output %s %s", name, value))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// resourceKinds returns the sorted resource kinds, so that counts can be compared without IDs.
func resourceKinds(made []string) []string {
	var out []string
	for _, m := range made {
		kind, _, _ := strings.Cut(m, " ")
		out = append(out, kind)
	}
	slices.Sort(out)
	return out
}
