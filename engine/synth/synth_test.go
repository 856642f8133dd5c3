//go:build unix

package synth_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/lookup"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// Kumo, an AWS emulator that the sandbox uses, starts a goroutine that cannot be stopped.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m, goleak.IgnoreCurrent()) }

// finished is a script suffix that writes an assembly without missing context.
const finished = `; echo '{"version":"38.0.0"}' > "$CDK_OUTDIR/manifest.json"`

// missing returns a shell command that writes a manifest which requests SSM lookups for these
// names.
func missing(names ...string) string {
	var all []string
	for _, name := range names {
		all = append(all, fmt.Sprintf(`{"key":%q,"provider":"ssm","props":{"parameterName":"/%s"}}`, name, name))
	}
	return fmt.Sprintf(`echo '{"version":"38.0.0","missing":[%s]}' > "$CDK_OUTDIR/manifest.json"`, strings.Join(all, ","))
}

// A run is one synthesis with its captured output and warnings.
type run struct {
	synth.Options
	out, errs bytes.Buffer
	mu        sync.Mutex
	warnings  []string
}

func newRun(t *testing.T, command string) *run {
	t.Helper()
	dir := t.TempDir()
	r := &run{}
	r.Options = synth.Options{
		Command: command, Dir: dir, Output: filepath.Join(dir, "cdk.out"),
		Environ: []string{"PATH=" + os.Getenv("PATH")},
		Stdout:  &r.out, Stderr: &r.errs,
		Warn: func(text string) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.warnings = append(r.warnings, text)
		},
	}
	return r
}

func (r *run) write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(r.Dir, name), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func (r *run) read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(r.Dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func (r *run) succeed(t *testing.T) *synth.Result {
	t.Helper()
	result, err := synth.Synthesize(t.Context(), r.Options)
	if err != nil {
		t.Fatalf("%v\n%s", err, r.errs.String())
	}
	return result
}

// parameters serves the given values to SSM lookups.
func (r *run) parameters(t *testing.T, values map[string]string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		o, err := value.ParseObject(body)
		if err != nil {
			t.Error(err)
		}
		w.Header().Set("Content-Type", "application/x-amz-json-1.1")
		v, ok := values[strings.TrimPrefix(o.String("Name"), "/")]
		if !ok {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"__type":"ParameterNotFound"}`)
			return
		}
		fmt.Fprintf(w, `{"Parameter":{"Value":%q}}`, v)
	}))
	t.Cleanup(server.Close)
	r.Region = "eu-west-1"
	r.Config = func(_, region string) aws.Config {
		return aws.Config{
			Region: region, BaseEndpoint: &server.URL,
			Credentials: credentials.NewStaticCredentialsProvider("AKID", "s", ""),
			HTTPClient:  &http.Client{Transport: &http.Transport{DisableKeepAlives: true}},
		}
	}
}

func TestAppRunsInItsDirectoryWithCDKVariables(t *testing.T) {
	r := newRun(t, `pwd; env | grep -e CDK_ -e CONTEXT_ | sort; cat`+finished)
	r.Region = "eu-west-1"
	r.Account = func(context.Context) (string, error) { return "123456789012", nil }
	r.Environ = append(r.Environ, "CDK_OUTDIR=stale", "CDK_CONTEXT_JSON=stale", "CONTEXT_OVERFLOW_LOCATION_ENV=stale", "CDK_DEFAULT_REGION=stale")
	r.Context = value.NewObject("a", json1)
	if result := r.succeed(t); result.Dir != r.Output || result.Saved != nil {
		t.Errorf("got %+v; want the output directory and nothing saved", result)
	}
	dir, err := filepath.EvalSymlinks(r.Dir)
	if err != nil {
		t.Fatal(err)
	}
	want := dir + `
CDK_CLI_ASM_VERSION=56.0.0
CDK_CLI_VERSION=2.1000.0
CDK_CONTEXT_JSON={"aws:cdk:enable-path-metadata":true,"aws:cdk:enable-asset-metadata":true,"aws:cdk:version-reporting":true,"aws:cdk:bundling-stacks":["**"],"a":1}
CDK_DEFAULT_ACCOUNT=123456789012
CDK_DEFAULT_REGION=eu-west-1
CDK_OUTDIR=` + r.Output + `
CDK_VALIDATION=false
`
	if diff := cmp.Diff(want, r.out.String()); diff != "" {
		t.Error(diff)
	}

	r = newRun(t, `env | grep -e CDK_DEFAULT -e CDK_VALIDATION; true`+finished)
	r.Validate = true
	r.Account = func(context.Context) (string, error) { return "", errors.New("no credentials") }
	r.succeed(t)
	if r.out.Len() > 0 {
		t.Errorf("want no variables for unknown values, got %s", r.out.String())
	}
}

var json1 = value.Int(1)

func TestContextSourcesAreMergedByPrecedence(t *testing.T) {
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, ".cdk.json"), []byte(`{"app":"not this","context":{"h":"home","p":"home","f":"home","c":"home"}}`), 0o644); err != nil {
		t.Fatal(err)
	}
	r := newRun(t, `echo "$CDK_CONTEXT_JSON"`+finished)
	r.write(t, "cdk.json", `{"context":{"aws:cdk:version-reporting":false,"p":"project","c":"project"}}`)
	r.write(t, "cdk.context.json", `{"f":"file","c":"file"}`)
	p := synth.ReadProject(r.Dir, home)
	if p.App != "" || len(p.Warnings) > 0 {
		t.Errorf("want the app in the home directory's file ignored, got %+v", p)
	}
	r.UserContext, r.Context = p.UserContext, p.OwnContext
	var err error
	if r.Overrides, err = synth.ParseContext([]string{"c=a=b", "=ignored", "n=1"}); err != nil {
		t.Fatal(err)
	}
	r.succeed(t)
	want := `{"aws:cdk:enable-path-metadata":true,"aws:cdk:enable-asset-metadata":true,"aws:cdk:version-reporting":false,"aws:cdk:bundling-stacks":["**"],"h":"home","p":"project","f":"file","c":"a=b","n":"1"}`
	if diff := cmp.Diff(want, strings.TrimSpace(r.out.String())); diff != "" {
		t.Error(diff)
	}
	var entry *synth.ContextEntryError
	if _, err := synth.ParseContext([]string{"a=b", "c"}); !errors.As(err, &entry) || entry.Entry != "c" {
		t.Errorf("an entry without =: %v; want a ContextEntryError", err)
	}
}

func TestSynthesisRepeatsUntilNoContextLookupIsMissing(t *testing.T) {
	tier.Require(t, tier.Integration)
	script, err := filepath.Abs("testdata/app.js")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", t.TempDir())
	r := newRun(t, script+` "an argument"`)
	r.parameters(t, map[string]string{"name": "shop", "of/shop": "<it>"})
	r.write(t, "cdk.context.json", `{"z":1.50,"name of old":"kept"}`)
	r.Context = value.NewObject("long", strings.Repeat("ä", 17_000))
	result := r.succeed(t)
	if diff := cmp.Diff([]string{"name", "of shop"}, result.Saved); diff != "" {
		t.Error(diff)
	}
	want := "{\n  \"z\": 1.50,\n  \"name of old\": \"kept\",\n  \"name\": \"shop\",\n  \"of shop\": \"<it>\"\n}\n"
	if diff := cmp.Diff(want, r.read(t, "cdk.context.json")); diff != "" || result.ContextFile != filepath.Join(r.Dir, "cdk.context.json") {
		t.Error(result.ContextFile, diff)
	}
	if got := r.out.String(); got != "asked for 1\nasked for 1\nasked for 0\n" {
		t.Errorf("rounds: %q; want two with a lookup and one without", got)
	}
	seen, err := value.ParseObject([]byte(r.read(t, "cdk.out/seen.json")))
	if err != nil {
		t.Fatal(err)
	}
	if seen.Value("overflow") != true || seen.Object("context").String("of shop") != "<it>" || value.JSON(seen.Value("arguments")) != `["an argument"]` {
		t.Errorf("the app saw overflow %v, arguments %s; want context from the overflow file and one argument", seen.Value("overflow"), value.JSON(seen.Value("arguments")))
	}
	if left, _ := filepath.Glob(filepath.Join(os.TempDir(), "cdk-context-*")); len(left) > 0 {
		t.Errorf("temporary files remain: %v", left)
	}
}

func TestUnresolvableLookupsFail(t *testing.T) {
	// This app first requests parameters a and b. Once it has a, it keeps requesting b, which does
	// not exist.
	both := `case "$CDK_CONTEXT_JSON" in *'"a"'*) ` + missing("b") + `;; *) ` + missing("a", "b") + `;; esac; echo round`
	for name, test := range map[string]struct {
		command, rounds string
		values          map[string]string
		want            []string
		warnings        int
	}{
		"one of two fails": {both, "round\nround\n", map[string]string{"a": "1"},
			[]string{"b: found no SSM parameter /b in eu-west-1"}, 2},
		"all fail: the app would ask the same": {missing("a", "b") + "; echo round", "round\n", nil,
			[]string{"a: found no SSM parameter /a", "b: found no SSM parameter /b"}, 2},
		"an answer that the app does not see": {missing("a") + "; echo round", "round\nround\n", map[string]string{"a": "1"},
			[]string{"a: the app requested it again after receiving a result"}, 0},
		"a new key each time": {`echo '{"missing":[{"key":"k'$$'","provider":"ssm","props":{"parameterName":"/a"}}]}' > "$CDK_OUTDIR/manifest.json"; echo round`, strings.Repeat("round\n", 51), map[string]string{"a": "1"},
			[]string{"still requests new keys after 50 rounds"}, 0},
		"an unknown provider": {`echo '{"missing":[{"key":"k","provider":"new","props":{}}]}' > "$CDK_OUTDIR/manifest.json"; echo round`, "round\n", nil,
			[]string{`k: unknown context provider "new"`}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRun(t, test.command)
			r.parameters(t, test.values)
			_, err := synth.Synthesize(t.Context(), r.Options)
			var stuck *synth.LookupError
			if !errors.As(err, &stuck) || stuck.Remedy() == "" {
				t.Fatalf("got %v; want a LookupError with a remedy", err)
			}
			for _, text := range test.want {
				if !strings.Contains(err.Error(), text) {
					t.Errorf("%v does not say %q", err, text)
				}
			}
			if r.out.String() != test.rounds || len(r.warnings) != test.warnings {
				t.Errorf("rounds %q, warnings %q", r.out.String(), r.warnings)
			}
			var none *lookup.NotFoundError
			if test.values == nil && test.warnings == 2 && !errors.As(err, &none) {
				t.Errorf("%v does not wrap its causes", err)
			}
		})
	}
}

func TestABrokenContextFileFails(t *testing.T) {
	r := newRun(t, "true"+finished)
	r.write(t, "cdk.context.json", `{"mine": "work",`)
	if _, err := synth.Synthesize(t.Context(), r.Options); !errors.As(err, new(*synth.FileError)) {
		t.Errorf("want a *FileError, got %v", err)
	}
}

func TestUnwritableContextFileIsOnlyAWarning(t *testing.T) {
	r := newRun(t, `case "$CDK_CONTEXT_JSON" in *'"b"'*) true `+finished+`;; *'"a"'*) `+missing("b")+`;; *) `+missing("a")+`;; esac`)
	r.parameters(t, map[string]string{"a": "1", "b": "2"})
	if err := os.Symlink(filepath.Join(r.Dir, "gone", "file"), filepath.Join(r.Dir, "cdk.context.json")); err != nil {
		t.Fatal(err)
	}
	if result := r.succeed(t); result.Saved != nil {
		t.Errorf("saved %v; want nothing", result.Saved)
	}
	if len(r.warnings) != 1 || !strings.Contains(r.warnings[0], "cannot save lookup results") {
		t.Errorf("warnings %q; want one for the failed save", r.warnings)
	}
}

func TestAppFailureReportsCauseAndAdvice(t *testing.T) {
	for name, test := range map[string]struct {
		command string
		want    any
		text    string
		remedy  string
	}{
		"exits with 1":              {`echo progress; echo why >&2; exit 1`, new(*synth.AppError), "failed: exit status 1\nwhy", "npx cdk synth"},
		"is not there":              {`no-such-app`, new(*synth.AppError), "exit status 127", "npm ci"},
		"dies":                      {`kill -9 $$`, new(*synth.AppError), "signal: killed", "fix the app"},
		"prints its credentials":    {`env >&2; exit 1`, new(*synth.AppError), "AWS_SECRET_ACCESS_KEY=***", "fix the app"},
		"writes nothing":            {`true`, new(*synth.NoAssemblyError), "without writing a cloud assembly to ", "calls synth()"},
		"writes no JSON":            {`echo '{' > "$CDK_OUTDIR/manifest.json"`, new(*synth.NoAssemblyError), "cdk.out: manifest.json: ", "calls synth()"},
		"does not end":              {`sleep 1000`, new(*synth.TimeoutError), "did not finish within 100ms", "waiting for input"},
		"is a script, without node": {`bin/app.js`, new(*synth.NoProgramError), `run the app "bin/app.js": node not found in PATH`, "npx cdk synth"},
		"has no shell":              {`python3 app.py`, new(*synth.NoProgramError), `run the app "python3 app.py": sh not found in PATH`, "npx cdk synth"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRun(t, test.command)
			r.Timeout = time.Minute
			switch test.want.(type) {
			case **synth.TimeoutError:
				r.Timeout = 100 * time.Millisecond
			case **synth.NoProgramError:
				r.Environ = []string{"PATH=" + t.TempDir()}
			}
			r.Environ = append(r.Environ, "AWS_SECRET_ACCESS_KEY=wJalrXUtnFEMI")
			if err := os.Mkdir(r.Output, 0o755); err != nil {
				t.Fatal(err)
			}
			r.write(t, "cdk.out/manifest.json", `{"version":"38.0.0"}`) // a manifest left by an earlier run
			_, err := synth.Synthesize(t.Context(), r.Options)
			if err == nil || !strings.Contains(err.Error(), test.text) || test.want != nil && !errors.As(err, test.want) {
				t.Fatalf("want a %T with %q, got %v", test.want, test.text, err)
			}
			var remedy interface{ Remedy() string }
			if test.remedy != "" && (!errors.As(err, &remedy) || !strings.Contains(remedy.Remedy(), test.remedy)) {
				t.Errorf("no remedy with %q in %v", test.remedy, err)
			}
			if all := err.Error() + r.out.String() + r.errs.String(); strings.Contains(all, "wJalr") {
				t.Errorf("the secret key leaked: %s", all)
			}
		})
	}
}

func TestMissingAppDirectoryIsNotCreated(t *testing.T) {
	r := newRun(t, "true"+finished)
	parent := r.Dir
	r.Dir = filepath.Join(parent, "typo")
	r.Output = filepath.Join(r.Dir, "cdk.out")
	var none *synth.NoAppError
	if _, err := synth.Synthesize(t.Context(), r.Options); !errors.As(err, &none) || !strings.Contains(none.Remedy(), "working-directory") {
		t.Errorf("got %v; want a NoAppError that mentions working-directory", err)
	}
	if entries, err := os.ReadDir(parent); err != nil || len(entries) > 0 {
		t.Errorf("made %v, %v; want nothing created", entries, err)
	}
}

func TestAppOutputIsTruncatedAfter16MiB(t *testing.T) {
	r := newRun(t, `yes 'a line of output' | head -c 33554432; echo why >&2; exit 1`)
	_, err := synth.Synthesize(t.Context(), r.Options)
	var failed *synth.AppError
	if !errors.As(err, &failed) || failed.Stderr != "why" {
		t.Errorf("got %v; want an AppError with the last stderr line", err)
	}
	if size := r.out.Len(); size < 16<<20 || size > 17<<20 || !strings.HasSuffix(r.out.String(), "more than 16 MiB; the rest is not shown\n") {
		t.Errorf("got %d bytes of output; want about 16 MiB and a truncation note", size)
	}
}

// cancelOnWrite is a writer that calls cancel as soon as the app prints anything.
type cancelOnWrite struct{ cancel func() }

func (b cancelOnWrite) Write(p []byte) (int, error) {
	b.cancel()
	return len(p), nil
}

func TestCancelKillsTheApp(t *testing.T) {
	// The app and its children ignore interrupts. They hold a named pipe open, so that the test can
	// tell when all of them have exited.
	r := newRun(t, `exec 3>witness; trap '' INT; sleep 1000 & sleep 1000 & echo begun; wait`)
	witness := filepath.Join(r.Dir, "witness")
	if err := syscall.Mkfifo(witness, 0o600); err != nil {
		t.Fatal(err)
	}
	gone := make(chan error, 1)
	go func() {
		f, err := os.Open(witness)
		if err == nil {
			_, err = io.Copy(io.Discard, f) // returns once no process has the pipe open
			f.Close()
		}
		gone <- err
	}()
	ctx, cancel := context.WithCancelCause(t.Context())
	why := errors.New("cancelled")
	r.Stdout, r.Grace = cancelOnWrite{func() { cancel(why) }}, 50*time.Millisecond
	if _, err := synth.Synthesize(ctx, r.Options); !errors.Is(err, why) {
		t.Errorf("got %v; want the context's cause", err)
	}
	select {
	case err := <-gone:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(20 * time.Second):
		t.Error("the app is still running")
	}
}

func TestNoTokenOfTheWorkflowReachesTheApp(t *testing.T) {
	r := newRun(t, "env"+finished)
	r.Environ = append(r.Environ,
		"GITHUB_ACTIONS=true", "GITHUB_REPOSITORY=org/app",
		"GITHUB_TOKEN=t0ken", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=t0ken", "ACTIONS_RUNTIME_TOKEN=t0ken",
		"INPUT_GITHUB-TOKEN=t0ken", "STATE_isPost=t0ken", "GITHUB_ENV=t0ken", "GITHUB_OUTPUT=t0ken",
		"AWS_ACCESS_KEY_ID=AKID")
	r.succeed(t)
	if out := r.out.String(); strings.Contains(out, "t0ken") || !strings.Contains(out, "GITHUB_REPOSITORY=org/app\n") || !strings.Contains(out, "AWS_ACCESS_KEY_ID=AKID\n") {
		t.Errorf("want the repository and AWS key but no tokens; the app saw\n%s", out)
	}
}

func TestContextLookupIsNotSavedWithoutCredentialsForItsAccount(t *testing.T) {
	ask := strings.Replace(missing("db"), `"props":{`, `"props":{"account":"2",`, 1)
	for _, others := range [][]string{nil, {"2"}} {
		r := newRun(t, `case $CDK_CONTEXT_JSON in *answered*) true`+finished+`;; *) `+ask+`;; esac`)
		r.parameters(t, map[string]string{"db": "answered"})
		r.Account, r.Others = func(context.Context) (string, error) { return "1", nil }, others
		if saved := r.succeed(t).Saved; len(saved) != len(others) || len(r.warnings) != 1-len(others) {
			t.Errorf("with credentials of %v: saved %v, warned %q; want a save with credentials and a warning without", others, saved, r.warnings)
		}
	}
}

func TestFailedLookupIsPassedToTheAppWhichMustMarkAStack(t *testing.T) {
	const marked = `{"version": "48.0.0", "missing": [{"key": "a"}], "artifacts": {"Site": {"type": "aws:cloudformation:stack",
		"properties": {"templateFile": "t.json"}, "metadata": {"/Site": [{"type": "aws:cdk:error", "data": "lookup a failed: absent"}]}}}}`
	for name, test := range map[string]struct {
		onFailure string
		continues bool
	}{
		"marks a stack":               {`cp marked.json "$CDK_OUTDIR/manifest.json"; echo '{"Resources": {}}' > "$CDK_OUTDIR/t.json"`, true},
		"marks none":                  {missing("a"), false},
		"takes the error for a value": {"true" + finished, false},
		"crashes":                     {"exit 1", false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRun(t, `case "$CDK_CONTEXT_JSON" in *'"$providerError":"lookup a failed: found no'*) echo passed; `+test.onFailure+`;; *) `+missing("a")+`;; esac`)
			r.PassFailures = true
			r.parameters(t, nil)
			r.write(t, "marked.json", marked)
			result, err := synth.Synthesize(t.Context(), r.Options)
			if continued := err == nil; continued != test.continues {
				t.Fatalf("got %v", err)
			} else if continued {
				err = result.Failed
			}
			if !errors.As(err, new(*lookup.NotFoundError)) || r.out.String() != "passed\n" {
				t.Errorf("got %v and the output %q; want the lookup's error, passed once", err, &r.out)
			}
			if _, err := os.Stat(filepath.Join(r.Dir, "cdk.context.json")); err == nil {
				t.Error("the failure was saved")
			}
		})
	}
}

func TestAppAndBuildCommandFindTheProjectsProgramsLast(t *testing.T) {
	r := newRun(t, "own; hoisted; basename /system"+finished)
	for _, program := range []string{"app/node_modules/.bin/own", "app/node_modules/.bin/basename", "node_modules/.bin/own", "node_modules/.bin/hoisted"} {
		file := filepath.Join(r.Dir, program)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte("#!/bin/sh\necho "+program), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	r.Dir, r.Build = filepath.Join(r.Dir, "app"), "own"
	r.succeed(t)
	want := []string{"app/node_modules/.bin/own", "app/node_modules/.bin/own", "node_modules/.bin/hoisted", "system"}
	if diff := cmp.Diff(want, strings.Fields(r.out.String())); diff != "" {
		t.Error(diff)
	}
}

func TestUserChoosesTheStacksToBundle(t *testing.T) {
	const key = "aws:cdk:bundling-stacks"
	for entry, want := range map[string]string{"other=x": `["InFile"]`, key + "=Dev/**": `["Dev/**"]`, key + `=["A", "B"]`: `["A","B"]`, key + "=[]": "[]"} {
		r := newRun(t, `echo "$CDK_CONTEXT_JSON"`+finished)
		overrides, err := synth.ParseContext([]string{entry})
		if err != nil {
			t.Fatal(err)
		}
		r.Context, r.Overrides = value.NewObject(key, []any{"InFile"}), overrides
		if r.succeed(t); !strings.Contains(r.out.String(), key+`":`+want) {
			t.Errorf("%s: the app got %s, want %s", entry, &r.out, want)
		}
	}
}
