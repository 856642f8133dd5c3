package commands_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

// A lateAttributeStack is a deployed stack of one resource, with an output that reads an attribute
// missing from state.
type lateAttributeStack struct {
	aws    *sandbox.Sandbox
	dir    string
	mu     sync.Mutex
	answer func() (status int, contentType, body string) // the response to a read of the resource
	asked  int
}

const lateKey = "cdkd/Late/us-east-1/state.json"

// startLateAttributeStack writes the stack's template and state file, as if it had been deployed.
// The outputs argument is the JSON object of outputs to put in the state file.
func startLateAttributeStack(t *testing.T, typ, id, properties, attribute, outputs string) *lateAttributeStack {
	t.Helper()
	s, err := enginetest.StartSandbox(t, sandbox.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	s.S3.AddBucket(enginetest.Bucket, "us-east-1", "")
	l := &lateAttributeStack{aws: s, dir: t.TempDir()}
	l.write(t, "manifest.json", `{"version": "48.0.0", "artifacts": {"Late": {"type": "aws:cloudformation:stack",
		"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Late.template.json"}}}}`)
	l.write(t, "Late.template.json", fmt.Sprintf(`{
		"Resources": {"R": {"Type": %q, "Properties": %s}},
		"Outputs": {
			"Out": {"Value": {"Fn::GetAtt": ["R", %q]}, "Export": {"Name": {"Fn::Sub": "late-out"}}},
			"Fixed": {"Value": "new"}
		}}`, typ, properties, attribute))
	r := state.NewRecord("Late", "us-east-1")
	r.Set("R", &state.Resource{ResourceType: typ, PhysicalID: id, Properties: enginetest.ParseObject(t, properties)})
	r.Outputs = enginetest.ParseObject(t, outputs)
	if r.Outputs.Has("late-out") {
		r.ExportNames = []string{"late-out"}
	}
	b, err := r.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	s.S3.PutObject(enginetest.Bucket, lateKey, b)
	return l
}

func (l *lateAttributeStack) write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(l.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Do answers reads of the resource and forwards other requests to the sandbox.
func (l *lateAttributeStack) Do(r *http.Request) (*http.Response, error) {
	body := ""
	if r.Body != nil && r.Method == http.MethodPost {
		b, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		body = string(b)
		r.Body = io.NopCloser(strings.NewReader(body))
	}
	if !strings.Contains(body, "Action=DescribeInstances") && !strings.Contains(body, "Action=DescribeDBInstances") && !strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".GetResource") {
		return http.DefaultClient.Do(r)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asked++
	status, contentType, text := l.answer()
	return &http.Response{
		StatusCode: status, Header: http.Header{"Content-Type": {contentType}}, Request: r,
		Body: io.NopCloser(strings.NewReader(text)), ContentLength: int64(len(text)),
	}, nil
}

// deploy deploys the stack and returns the result and the saved state.
func (l *lateAttributeStack) deploy(t *testing.T, strict bool) (*result.Stack, *state.Record) {
	t.Helper()
	window := signals.Open(signals.Options{Signals: make(chan os.Signal)})
	defer window.Close()
	cfg := l.aws.Config()
	cfg.HTTPClient = l
	cfg.RetryMaxAttempts = 1
	run, err := engine.New(engine.Config{
		AWS: cfg, Bucket: state.Wanted{Environment: enginetest.Bucket}, Prefix: state.DefaultPrefix,
		Owner: "me@test-" + t.Name(), Version: "test", Window: window,
	}).Deploy(t.Context(), engine.DeployOptions{
		Selection:    engine.Selection{Assembly: l.dir, Selection: assembly.Selection{All: true}},
		StrictGetAtt: strict, ResourceTimeout: time.Hour,
	})
	if err != nil {
		t.Fatal(err)
	}
	o, ok := l.aws.S3.Object(enginetest.Bucket, lateKey)
	if !ok {
		t.Fatal("the state file is missing")
	}
	record, err := state.ParseRecord(lateKey, o.Body)
	if err != nil {
		t.Fatal(err)
	}
	return run.Stacks[0], record
}

// instanceResponse returns a DescribeInstances response for i-1.
func instanceResponse(state, members string) func() (int, string, string) {
	return func() (int, string, string) {
		return http.StatusOK, "text/xml", `<DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><reservationSet><item><instancesSet><item>` +
			`<instanceId>i-1</instanceId><instanceState><name>` + state + `</name></instanceState>` + members +
			`</item></instancesSet></item></reservationSet></DescribeInstancesResponse>`
	}
}

func denied() (int, string, string) {
	return http.StatusForbidden, "text/xml", `<Response><Errors><Error><Code>UnauthorizedOperation</Code><Message>encoded at great length</Message></Error></Errors></Response>`
}

// An output that reads an EC2 instance's public IP address is skipped with a warning while the
// instance has no address yet. A later deploy fills the output in, even if nothing else has
// changed.
func TestOutputIsSkippedUntilEC2InstanceHasAnAddress(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name           string
		answer         func() (int, string, string)
		strict         bool
		want           any    // the expected value of the output, or nil if it is omitted
		wantAttribute  any    // the PublicIp attribute expected in state
		wantOutputText string // a warning, or the message of a failure
	}{
		{name: "pending", answer: instanceResponse("pending", ""), wantOutputText: "output Out was skipped: Outputs.Out.Value.Fn::GetAtt: R.PublicIp: R (AWS::EC2::Instance) has no attribute PublicIp"},
		{name: "pending, strictly", answer: instanceResponse("pending", ""), strict: true, wantOutputText: "R (AWS::EC2::Instance) has no attribute PublicIp"},
		{name: "running, without a public address", answer: instanceResponse("running", ""), want: ""},
		{name: "running, with a public address", answer: instanceResponse("running", "<ipAddress>192.0.2.7</ipAddress>"), want: "192.0.2.7", wantAttribute: "192.0.2.7"},
		{name: "read denied", answer: denied, wantOutputText: "reading it failed: UnauthorizedOperation"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := startLateAttributeStack(t, "AWS::EC2::Instance", "i-1", `{"ImageId": "ami-1"}`, "PublicIp", `{"Fixed": "old"}`)
			l.answer = c.answer
			stack, record := l.deploy(t, c.strict)
			says := strings.Join(append(stack.Warnings, stack.Message), "\n")
			if !strings.Contains(says, c.wantOutputText) || strings.Contains(says, "great length") || strings.Contains(says, "i-1") {
				t.Errorf("want %q, got %q", c.wantOutputText, says)
			}
			if failed := stack.Outcome == result.Failed; failed != c.strict {
				t.Errorf("outcome %s; want a failure only with StrictGetAtt", stack.Outcome)
			}
			if got, has := record.Outputs.Get("Out"); got != c.want || has != (c.want != nil) {
				t.Errorf("the output is %v, want %v", got, c.want)
			}
			if got := record.Row("R").Attributes.Value("PublicIp"); got != c.wantAttribute {
				t.Errorf("the recorded attribute is %v, want %v", got, c.wantAttribute)
			}
			if c.strict {
				return
			}
			if got := record.Outputs.Value("Fixed"); got != "new" {
				t.Errorf("the other output is %v; want new", got)
			}
			// The address is assigned later.
			l.answer = instanceResponse("running", "<ipAddress>192.0.2.8</ipAddress>")
			_, record = l.deploy(t, false)
			want := "192.0.2.8"
			if c.wantAttribute != nil {
				// The first address was saved in state, so the instance is not read again.
				want = "192.0.2.7"
			}
			if got := record.Outputs.Value("Out"); got != want {
				t.Errorf("after the next deploy the output is %v, want %s", got, want)
			}
		})
	}
}

// While a database has no endpoint, Fn::GetAtt of Endpoint.Address returns its identifier, with a
// warning. With strict-getatt, the deploy fails instead.
func TestEndpointAttributeReturnsDBIdentifierUntilDatabaseHasAnEndpoint(t *testing.T) {
	t.Parallel()
	described := func(endpoint string) func() (int, string, string) {
		return func() (int, string, string) {
			return http.StatusOK, "text/xml", "<DescribeDBInstancesResponse><DescribeDBInstancesResult><DBInstances><DBInstance>" + endpoint +
				"</DBInstance></DBInstances></DescribeDBInstancesResult></DescribeDBInstancesResponse>"
		}
	}
	for _, typ := range []string{"AWS::RDS::DBInstance", "AWS::DocDB::DBInstance", "AWS::Neptune::DBInstance"} {
		t.Run(typ, func(t *testing.T) {
			l := startLateAttributeStack(t, typ, "db-1", `{"DBInstanceClass": "db.t3.micro"}`, "Endpoint.Address", `{"Fixed": "new"}`)
			l.answer = described("")
			stack, record := l.deploy(t, true)
			if stack.Outcome != result.Failed || record.Outputs.Has("Out") {
				t.Errorf("with StrictGetAtt: outcome %s, output %v; want a failure and no output", stack.Outcome, record.Outputs.Value("Out"))
			}
			stack, record = l.deploy(t, false)
			if got := record.Outputs.Value("Out"); got != "db-1" {
				t.Errorf("without an endpoint the output is %v, want the identifier", got)
			}
			if says := strings.Join(stack.Warnings, "\n"); !strings.Contains(says, "attribute Endpoint.Address of R ("+typ+") is not available yet; using the identifier db-1 until a later deploy reads it") {
				t.Errorf("warnings: %s; want one about the missing endpoint", says)
			}
			if record.Row("R").Attributes.Has("Endpoint.Address") {
				t.Error("the identifier is recorded as if it was the endpoint")
			}
			l.answer = described("<Endpoint><Address>db-1.abc.example</Address><Port>5432</Port></Endpoint>")
			stack, record = l.deploy(t, false)
			if got := record.Outputs.Value("Out"); got != "db-1.abc.example" || len(stack.Warnings) > 0 {
				t.Errorf("with an endpoint the output is %v, warnings %v; want the endpoint and no warnings", got, stack.Warnings)
			}
			if got := record.Row("R").Attributes.Value("Endpoint.Address"); got != "db-1.abc.example" {
				t.Errorf("the recorded attribute is %v; want db-1.abc.example", got)
			}
			asked := l.asked
			if stack, _ = l.deploy(t, false); stack.Outcome != result.NoChange || l.asked != asked {
				t.Errorf("with a stored endpoint: outcome %s, %d reads; want no change and no reads", stack.Outcome, l.asked-asked)
			}
		})
	}
}

// A deploy without changes still resolves the outputs again. An output that cannot be resolved
// keeps its stored value and export name, with a warning. The other outputs are saved as usual.
func TestUnresolvableOutputKeepsStoredValue(t *testing.T) {
	t.Parallel()
	l := startLateAttributeStack(t, "AWS::EC2::Instance", "i-1", `{"ImageId": "ami-1"}`, "PublicIp", `{"Out": "192.0.2.1", "late-out": "192.0.2.1", "Fixed": "old", "Gone": "x"}`)
	l.answer = denied
	stack, record := l.deploy(t, false)
	if want := `{"Out":"192.0.2.1","Fixed":"new","late-out":"192.0.2.1"}`; value.JSON(record.Outputs) != want {
		t.Errorf("outputs %s, want %s", value.JSON(record.Outputs), want)
	}
	if exports := strings.Join(record.ExportNames, ","); exports != "late-out" {
		t.Errorf("exports %s; want late-out", exports)
	}
	if says := strings.Join(stack.Warnings, "\n"); !strings.Contains(says, "output Out keeps its stored value") || strings.Contains(says, "Fixed") {
		t.Errorf("warnings: %s; want one about Out only", says)
	}
	for _, r := range l.aws.Log() {
		if r.Service == "ec2" || r.Service == "cloudcontrolapi" {
			t.Errorf("a deploy without changes called %s:%s", r.Service, r.Action)
		}
	}
}

// With strict-getatt, an unresolvable output fails the deploy. The new resources and the old
// outputs stay until a manual rollback.
func TestUnresolvableOutputFailsStrictDeployWithoutRollback(t *testing.T) {
	t.Parallel()
	l := startLateAttributeStack(t, "AWS::EC2::Instance", "i-1", `{"ImageId": "ami-1"}`, "PublicIp", `{"Fixed": "old"}`)
	l.write(t, "Late.template.json", `{
		"Resources": {"R": {"Type": "AWS::EC2::Instance", "Properties": {"ImageId": "ami-1"}},
			"N": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Name": "/n", "Value": "v"}}},
		"Outputs": {"Out": {"Value": {"Fn::GetAtt": ["R", "PublicIp"]}}, "Fixed": {"Value": "new"}}}`)
	l.answer = denied
	stack, record := l.deploy(t, true)
	if stack.Outcome != result.Failed || record.Row("N") == nil {
		t.Errorf("outcome %s, %d resources; want a failure with N in state", stack.Outcome, len(record.Resources))
	}
	if want := `{"Fixed":"old"}`; value.JSON(record.Outputs) != want {
		t.Errorf("outputs %s, want %s", value.JSON(record.Outputs), want)
	}
	key := "cdkd/Late/us-east-1/rollback-journal.json"
	o, _ := l.aws.S3.Object(enginetest.Bucket, key)
	journal, err := state.ParseJournal(key, o.Body)
	if err != nil {
		t.Fatal(err)
	}
	g := journal.Segments[0]
	if g.Reason != state.NoRollback || len(g.Operations) != 1 || g.Operations[0].LogicalID != "N" {
		t.Errorf("want the create of N in a no-rollback segment:\n%s", o.Body)
	}
	for _, r := range l.aws.Log() {
		if r.Action == "DeleteParameter" {
			t.Error("the new parameter was deleted; want no rollback")
		}
	}
}

var _ aws.HTTPClient = (*lateAttributeStack)(nil)
