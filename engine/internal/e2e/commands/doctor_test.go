package commands_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/signals"
)

// A skewedClient is an HTTP client that shifts the Date header of each response, to simulate a
// wrong local clock.
type skewedClient struct {
	aws.HTTPClient
	by time.Duration
}

func (s skewedClient) Do(r *http.Request) (*http.Response, error) {
	resp, err := s.HTTPClient.Do(r)
	if err == nil {
		resp.Header.Set("Date", time.Now().Add(s.by).UTC().Format(http.TimeFormat))
	}
	return resp, err
}

// Lock expiry depends on the local clock, so the doctor command compares that clock with the time
// that AWS reports.
func TestDoctorDetectsClockSkew(t *testing.T) {
	t.Parallel()
	sandboxed, err := enginetest.StartSandbox(t, sandbox.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sandboxed.Close() })
	sandboxed.S3.AddBucket(enginetest.Bucket, "us-east-1", "")
	window := signals.Open(signals.Options{})
	t.Cleanup(window.Close)
	for name, tt := range map[string]struct {
		by   time.Duration
		want result.Verdict
	}{
		"right":                  {0, result.OK},
		"a few seconds":          {-10 * time.Second, result.OK},
		"minutes behind":         {3 * time.Minute, result.Warn},
		"minutes ahead":          {-3 * time.Minute, result.Warn},
		"beyond AWS's tolerance": {-10 * time.Minute, result.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := sandboxed.Config()
			cfg.HTTPClient = skewedClient{http.DefaultClient, tt.by}
			e := engine.New(engine.Config{AWS: cfg, Bucket: state.Wanted{Environment: enginetest.Bucket}, Prefix: state.DefaultPrefix, Window: window})
			for _, f := range e.Doctor(t.Context(), "") {
				if f.Subject == "clock" {
					if f.Verdict != tt.want || (f.Verdict == result.OK) != (f.Remedy == "") {
						t.Errorf("got %+v, want %s", f, tt.want)
					}
					return
				}
			}
			t.Error("no finding about the clock")
		})
	}
}

// Doctor makes the CloudFormation calls that the deploy would need, and names any missing
// permission.
func TestDoctorChecksCloudFormationAccess(t *testing.T) {
	t.Parallel()
	const plain = `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic", "Properties": {}}}}`
	const declared = `{"Resources": {"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "formed"}}}}`
	const importing = `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::ImportValue": "a"}}}}}`
	denied := func(action string) func(*enginetest.Migration) {
		return func(f *enginetest.Migration) {
			f.AWS.AddFault(sandbox.Fault{Service: "cloudformation", Action: action, Status: 403, Code: "AccessDenied", Message: "no", Optional: true})
		}
	}
	for name, tt := range map[string]struct {
		template string
		before   func(*enginetest.Migration)
		verdict  result.Verdict // the expected severity, or "" if doctor should report nothing
		subject  string
		remedy   string
	}{
		"a first deploy that duplicates":          {plain, func(f *enginetest.Migration) { f.Deploy(); f.MustExport() }, result.Warn, "stack Formed", "import Formed --migrate-from-cloudformation"},
		"first deploy with declared names":        {declared, func(*enginetest.Migration) {}, result.OK, "CloudFormation", ""},
		"first deploy of a CloudFormation stack":  {declared, func(f *enginetest.Migration) { f.Deploy(); f.MustExport() }, result.Fail, "stack Formed", "import Formed --migrate-from-cloudformation"},
		"it is deployed already":                  {declared, func(f *enginetest.Migration) { f.Deploy(); denied("DescribeStacks")(f) }, "", "", ""},
		"DescribeStacks denied on a first deploy": {declared, denied("DescribeStacks"), result.Warn, "CloudFormation", "allow cloudformation:DescribeStacks"},
		"ListExports denied":                      {importing, denied("ListExports"), result.Warn, "CloudFormation", "allow cloudformation:ListExports"},
		"DescribeStacks denied during a migration": {plain, func(f *enginetest.Migration) {
			f.Deploy()
			f.FailOnce("ExecuteChangeSet", 1)
			if _, err := f.Export(); err == nil {
				f.T.Fatal("the export succeeded despite the fault")
			}
			denied("DescribeStacks")(f)
		}, result.Warn, "CloudFormation", "permissions printed by `cdkd-action permissions --for"},
	} {
		t.Run(name, func(t *testing.T) {
			f := enginetest.NewMigration(t, tt.template)
			tt.before(f)
			var found []result.Finding
			for _, one := range f.Engine.Doctor(t.Context(), f.Dir) {
				if one.Subject == "CloudFormation" || one.Subject == "stack Formed" {
					found = append(found, one)
				}
			}
			switch {
			case tt.verdict == "" && found == nil:
			case len(found) != 1 || found[0].Verdict != tt.verdict || found[0].Subject != tt.subject || !strings.Contains(found[0].Remedy, tt.remedy):
				t.Errorf("unexpected doctor findings: %+v", found)
			}
		})
	}
}
