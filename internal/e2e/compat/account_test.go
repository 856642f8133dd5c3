package compat

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
)

const (
	program = "cdkd-action"
	bucket  = "state"
	region  = "us-east-1"
)

// programEnv returns the variables that every command gets. A command skips garbage collection, unless it
// grows unusually large.
func programEnv() []string {
	return []string{"GOGC=off", "GOMEMLIMIT=512MiB"}
}

// An account is an emulated AWS account, with a directory that holds the apps of testdata/apps.txtar.
type account struct {
	*sandbox.Sandbox
	t        *testing.T
	dir, url string
	consent  bool // deploy and diff get --force-stateful-recreation
	env      []string
	comments []string // posted on a pull request, or the bodies of issues
	postEnv  []string // what a step saved for its post step, as NAME=value

	mu      sync.Mutex
	changes []request
	stacks  []url.Values
	buckets []bucketRequest
	// interrupt is called after each recorded request has taken effect, with its body or the name of its
	// bucket. If it returns true, the client gets no response.
	interrupt func(string) bool
}

// A request is an API call that changes a queue, an SSM parameter, a secret or a table. Requests are
// recorded so that a later test can replay them to recreate the resources.
type request struct {
	Target string
	Body   json.RawMessage
}

// A bucketRequest is a PUT that creates or configures the bucket of an app.
type bucketRequest struct{ URI, Body string }

// cloudState holds what is needed to recreate the AWS resources of a recorded state bucket.
type cloudState struct {
	Requests     []request
	CloudControl []cloudcontrol.Resource
	Stacks       []url.Values    `json:",omitempty"` // requests that create and update CloudFormation stacks
	Buckets      []bucketRequest `json:",omitempty"`
	Comments     []string        `json:",omitempty"`
	PostEnv      []string        `json:",omitempty"`
}

const cloudFile = "cloud.json"

// responseKey is the only binary object of a state bucket. An archive has it in hexadecimal.
const responseKey = "cdkd-password-hashes/response-key"

func newAccount(t *testing.T) *account {
	t.Helper()
	aws, err := sandbox.StartFor(t, sandbox.Options{})
	check(t, err)
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket(bucket, region, "")
	a := &account{Sandbox: aws, t: t, dir: t.TempDir(), consent: true}
	server := httptest.NewServer(http.HandlerFunc(a.serve))
	t.Cleanup(server.Close)
	a.url = server.URL

	archive, err := txtar.ParseFile("testdata/apps.txtar")
	check(t, err)
	apps, err := txtar.FS(archive)
	check(t, err)
	check(t, os.CopyFS(a.dir, apps))
	return a
}

// serve records the requests that change something, and rejects those that contain "REJECT".
func (a *account) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has disconnected
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if form, err := url.ParseQuery(string(body)); err == nil && slices.Contains([]string{"CreateStack", "CreateChangeSet", "ExecuteChangeSet"}, form.Get("Action")) {
		a.mu.Lock()
		a.stacks = append(a.stacks, form)
		a.mu.Unlock()
	}
	if name := strings.Trim(r.URL.Path, "/"); r.Method == http.MethodPut && strings.Contains(name, appBucket) {
		response := httptest.NewRecorder()
		a.ServeHTTP(response, r)
		a.mu.Lock()
		a.buckets = append(a.buckets, bucketRequest{r.RequestURI, string(body)})
		a.mu.Unlock()
		a.respond(w, r, name, response)
		return
	}
	target := r.Header.Get("X-Amz-Target")
	_, operation, _ := strings.Cut(target, ".")
	if !slices.Contains([]string{"CreateQueue", "SetQueueAttributes", "TagQueue", "DeleteQueue", "PutParameter", "DeleteParameter", "CreateSecret", "UpdateSecret", "DeleteSecret", "CreateTable", "UpdateTable"}, operation) {
		a.ServeHTTP(w, r)
		return
	}
	if bytes.Contains(body, []byte("REJECT")) {
		http.Error(w, `{"__type": "ValidationException", "message": "Invalid value."}`, http.StatusBadRequest)
		return
	}
	change := request{target, body}
	response := a.send(change)
	a.mu.Lock()
	if response.Code == http.StatusOK {
		a.changes = append(a.changes, change)
	}
	a.mu.Unlock()
	a.respond(w, r, string(body), response)
}

// respond passes on the response to a recorded request, unless that request interrupts the command.
func (a *account) respond(w http.ResponseWriter, r *http.Request, text string, response *httptest.ResponseRecorder) {
	a.mu.Lock()
	unanswered := a.interrupt != nil && a.interrupt(text)
	a.mu.Unlock()
	if unanswered {
		<-r.Context().Done()
		return
	}
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	w.Write(response.Body.Bytes())
}

func (a *account) send(req request) *httptest.ResponseRecorder {
	service, version := "ssm", "1.1"
	if strings.HasPrefix(req.Target, "AmazonSQS.") {
		service, version = "sqs", "1.0"
	} else if strings.HasPrefix(req.Target, "DynamoDB_") {
		service, version = "dynamodb", "1.0"
	} else if strings.HasPrefix(req.Target, "secretsmanager.") {
		service = "secretsmanager"
	}
	r := httptest.NewRequest(http.MethodPost, a.URL+"/", bytes.NewReader(req.Body))
	r.Header.Set("X-Amz-Target", req.Target)
	r.Header.Set("Content-Type", "application/x-amz-json-"+version)
	return a.sendTo(service, r)
}

func (a *account) sendTo(service string, r *http.Request) *httptest.ResponseRecorder {
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=AKIDSANDBOX/20260101/"+region+"/"+service+"/aws4_request")
	w := httptest.NewRecorder()
	a.ServeHTTP(w, r)
	return w
}

func (a *account) command(line string, env ...string) *exec.Cmd {
	if a.consent && (strings.HasPrefix(line, "deploy ") || strings.HasPrefix(line, "diff ")) {
		line += " --force-stateful-recreation true"
	}
	cmd := exec.CommandContext(a.t.Context(), program, strings.Fields(line)...)
	cmd.Dir = a.dir
	cmd.Env = slices.Concat(a.Env(), []string{"AWS_ENDPOINT_URL=" + a.url, "CDKD_STATE_BUCKET=" + bucket, "HOME=" + a.dir}, programEnv(), a.env, env)
	return cmd
}

// run returns a command's standard output and exit code.
func (a *account) run(line string, env ...string) ([]byte, int) {
	a.t.Helper()
	var stderr bytes.Buffer
	cmd := a.command(line, env...)
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if cmd.ProcessState == nil {
		a.t.Fatal(err)
	}
	if err != nil {
		a.t.Logf("%s: %v\n%s", line, err, &stderr)
	}
	return stdout, cmd.ProcessState.ExitCode()
}

func (a *account) wantExit(want int, line string) {
	a.t.Helper()
	if stdout, code := a.run(line); code != want {
		a.t.Fatalf("%s: exit code %d, want %d\n%s", line, code, want, stdout)
	}
}

// runInterrupted runs a command, and sends it a signal once a request that contains text has taken
// effect. That request gets no response.
func (a *account) runInterrupted(line string, signal os.Signal, text string) ([]byte, int) {
	a.t.Helper()
	var stdout bytes.Buffer
	cmd := a.command(line)
	cmd.Stdout = &stdout
	a.mu.Lock()
	a.interrupt = func(sent string) bool { return strings.Contains(sent, text) && cmd.Process.Signal(signal) == nil }
	err := cmd.Start()
	a.mu.Unlock()
	check(a.t, err)
	if cmd.Wait() == nil {
		a.t.Fatalf("%s was not interrupted", line)
	}
	return stdout.Bytes(), cmd.ProcessState.ExitCode()
}

var userAtHost = regexp.MustCompile(`("owner": ?")[^":]+`)

// save returns the bucket's objects and the account's resources as a txtar archive.
func (a *account) save() []byte {
	a.mu.Lock()
	defer a.mu.Unlock()
	cloud, err := json.MarshalIndent(cloudState{a.changes, a.CloudControl.Resources(), a.stacks, a.buckets, a.comments, a.postEnv}, "", "  ")
	check(a.t, err)
	archive := &txtar.Archive{Files: []txtar.File{{Name: cloudFile, Data: cloud}}}
	for _, o := range a.S3.Objects(bucket) {
		data := userAtHost.ReplaceAll(o.Body, []byte("${1}user@host"))
		if o.Key == responseKey {
			data = hex.AppendEncode(nil, o.Body)
		}
		archive.Files = append(archive.Files, txtar.File{Name: o.Key, Data: data})
	}
	return txtar.Format(archive)
}

var (
	unixMillis = regexp.MustCompile(`": ?\d{13}\b`)
	isoTime    = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z`)
)

// backdated moves an object's timestamps ten years back. The engine compares them with the
// clock, and the result must not depend on when the bucket was recorded.
func backdated(object []byte) []byte {
	const decade = 10 * 365 * 24 * time.Hour
	object = isoTime.ReplaceAllFunc(object, func(match []byte) []byte {
		const layout = "2006-01-02T15:04:05.000Z"
		at, _ := time.Parse(layout, string(match)) // cannot fail: isoTime matches only this layout
		return at.Add(-decade).AppendFormat(nil, layout)
	})
	return unixMillis.ReplaceAllFunc(object, func(match []byte) []byte {
		millis, _ := strconv.ParseInt(strings.TrimLeft(string(match), `": `), 10, 64) // cannot fail: the match has 13 digits
		return fmt.Appendf(nil, `": %d`, millis-decade.Milliseconds())
	})
}

// secretARN matches a secret's ARN. Group 1 omits its random end, which differs in a replay.
var secretARN = regexp.MustCompile(`(arn:aws:secretsmanager:[\w:/-]+)-\w{6}\b`)

// replay sends recorded requests. It returns a function that gives the secrets in a text their new ARNs.
func (a *account) replay(requests []request) (withNewARNs func([]byte) []byte) {
	arns := map[string]string{}
	withNewARNs = func(text []byte) []byte {
		return secretARN.ReplaceAllFunc(text, func(arn []byte) []byte {
			return []byte(cmp.Or(arns[string(secretARN.FindSubmatch(arn)[1])], string(arn)))
		})
	}
	for _, r := range requests {
		r.Body = withNewARNs(r.Body)
		w := a.send(r)
		if w.Code != http.StatusOK {
			a.t.Fatalf("replay %s: %s", r.Target, w.Body)
		}
		if match := secretARN.FindStringSubmatch(w.Body.String()); match != nil {
			arns[match[1]] = match[0]
		}
	}
	return withNewARNs
}

func (a *account) restore(archive []byte) {
	var cloud cloudState
	files := txtar.Parse(archive).Files // [account.save] writes cloudFile first
	check(a.t, json.Unmarshal(files[0].Data, &cloud))
	withNewARNs := a.replay(cloud.Requests)
	for _, f := range files[1:] {
		switch {
		case f.Name == responseKey:
			key, err := hex.AppendDecode(nil, bytes.TrimSpace(f.Data))
			check(a.t, err)
			a.S3.PutObject(bucket, f.Name, key)
		case strings.HasPrefix(f.Name, "cdkd-password-hashes/"):
			a.S3.PutObject(bucket, f.Name, bytes.TrimSpace(f.Data)) // remove the newline that txtar added
		case path.Base(f.Name) == "create-tokens.json" && cloud.Buckets != nil:
			a.S3.PutObject(bucket, f.Name, f.Data) // a bucket's ownership tag is a hash of the time of its create
		default:
			a.S3.PutObject(bucket, f.Name, backdated(withNewARNs(f.Data)))
		}
	}
	for _, r := range cloud.Buckets {
		if w := a.sendTo("s3", httptest.NewRequest(http.MethodPut, a.URL+r.URI, strings.NewReader(r.Body))); w.Code >= http.StatusMultipleChoices {
			a.t.Fatalf("replay %s: %s", r.URI, w.Body)
		}
	}
	for _, form := range cloud.Stacks {
		_, _, err := a.CloudFormation.Answer(a.t.Context(), region, form)
		check(a.t, err)
		// An emulated stack stays CREATE_IN_PROGRESS until it is polled, so describe it once.
		form.Set("Action", "DescribeStacks")
		_, _, err = a.CloudFormation.Answer(a.t.Context(), region, form)
		check(a.t, err)
	}
	a.stacks, a.comments = cloud.Stacks, cloud.Comments
	a.postEnv = cloud.PostEnv
	for _, r := range cloud.CloudControl {
		_, err := a.CloudControl.Put(r.Region, r.TypeName, r.Model)
		check(a.t, err)
	}
}

// resources lists the queues, the parameters with their values, the Cloud Control resources and the CloudFormation stacks.
func (a *account) resources() (all []string) {
	queues, err := sqs.NewFromConfig(a.Config()).ListQueues(a.t.Context(), &sqs.ListQueuesInput{})
	check(a.t, err)
	for _, url := range queues.QueueUrls {
		all = append(all, path.Base(url))
	}
	client := ssm.NewFromConfig(a.Config())
	parameters, err := client.DescribeParameters(a.t.Context(), &ssm.DescribeParametersInput{})
	check(a.t, err)
	for _, p := range parameters.Parameters {
		out, err := client.GetParameter(a.t.Context(), &ssm.GetParameterInput{Name: p.Name})
		check(a.t, err)
		all = append(all, *p.Name+"="+*out.Parameter.Value)
	}
	for _, r := range a.CloudControl.Resources() {
		all = append(all, fmt.Sprint(cmp.Or(r.Model["Name"], r.Model["TopicName"])))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, form := range a.stacks {
		if stack, ok := a.CloudFormation.Stack(region, form.Get("StackName")); ok {
			all = append(all, "stack "+stack.Status)
		}
	}
	slices.Sort(all)
	return all
}
