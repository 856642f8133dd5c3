package smoke_test

import (
	"context"
	"errors"
	"io"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/internal/cli"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/smoke"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

const account = "123456789012"

// strayVariable makes any command fail that it reaches.
const strayVariable = "CDKD_STRAY=true"

// The test binary stands in for cdkd-action.
func TestMain(m *testing.M) {
	if os.Getenv("SMOKE_CHILD") != "" {
		if slices.Contains(os.Environ(), strayVariable) {
			panic("the command received " + strayVariable)
		}
		cli.Main("test")
	}
	os.Exit(m.Run())
}

type rehearsal struct {
	smoke.Options
	t     *testing.T
	cloud *sandbox.Sandbox
	log   strings.Builder
}

func start(t *testing.T, upstream sandbox.Upstream) *rehearsal {
	t.Parallel()
	cloud, err := sandbox.Start(t.Context(), sandbox.Options{Region: "eu-west-1", Upstream: upstream, Strict: true, RunCode: upstream == sandbox.Moto})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cloud.Close() })
	front := httptest.NewServer(withAppSyncParts(cloud))
	t.Cleanup(front.Close)
	// Neither the user's settings nor their variables may reach the commands.
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, ".cdk.json"), []byte(`{"profile": "production", "rollback": false}`), 0o600); err != nil {
		t.Fatal(err)
	}
	r := &rehearsal{t: t, cloud: cloud}
	r.Options = smoke.Options{
		Account: account, AWS: cloud.Config(), Program: os.Args[0], Version: "test", Out: io.MultiWriter(&r.log, t.Output()),
		Environ: append(cloud.Env(), "HOME="+home, "SMOKE_CHILD=1", strayVariable), Confirm: func() bool { return true },
	}
	r.AWS.BaseEndpoint = &front.URL
	r.Environ = append(r.Environ, "AWS_ENDPOINT_URL="+front.URL)
	return r
}

// run checks that exactly the named checks fail, and returns the report.
func (r *rehearsal) run(ctx context.Context, failures ...string) string {
	r.t.Helper()
	err := smoke.Run(retry.Faster(ctx, 1000), r.Options)
	_, report, _ := strings.Cut(r.log.String(), "Please paste")
	var got []string
	for _, m := range regexp.MustCompile(`\| (.*?) +\| FAILED`).FindAllStringSubmatch(report, -1) {
		got = append(got, m[1])
	}
	if wantError := len(failures) > 0 || ctx.Err() != nil; !slices.Equal(got, failures) || (err != nil) != wantError {
		r.t.Errorf("got failures %q (%v), want %q", got, err, failures)
	}
	if strings.Contains(report, account) {
		r.t.Error("the report has the account ID")
	}
	return report
}

// during runs the checks, and calls act while the first request that f selects is held.
func (r *rehearsal) during(ctx context.Context, f sandbox.Fault, act func(), failures ...string) {
	f.Hold, f.Count = true, 1
	id := r.cloud.AddFault(f)
	waiting, stop := context.WithCancel(r.t.Context())
	held := make(chan error)
	go func() {
		_, err := r.cloud.Await(waiting, 1, func(q sandbox.Request) bool { return q.Fault == id && q.State == sandbox.Held })
		if err == nil {
			act()
			r.cloud.Release(id)
		}
		held <- err
	}()
	r.run(ctx, failures...)
	stop()
	if <-held != nil {
		r.t.Errorf("the run did not call %s", f.Action)
	}
}

// confirmAssumptions scripts the responses that are expected from AWS. moto ignores an empty object
// or list in an update, so it contradicts three assumptions.
func (r *rehearsal) confirmAssumptions(except ...string) {
	edits := map[string][2]string{
		"ecr":     {`"scanOnPush": true`, `"scanOnPush": false`},
		"states":  {`"enabled": true`, `"enabled": false`},
		"appsync": {`"additionalAuthenticationProviders"`, `"ignored"`},
	}
	for service, edit := range edits {
		if !slices.Contains(except, service) {
			r.cloud.AddFault(sandbox.Fault{Service: service, Replace: edit})
		}
	}
}

func (r *rehearsal) wantBuckets(n int) {
	r.t.Helper()
	if buckets := r.cloud.S3.Buckets(); len(buckets) != n {
		r.t.Errorf("got buckets %v, want %d", buckets, n)
	}
}

// succeeded counts the successful calls of an operation.
func (r *rehearsal) succeeded(action string) (n int) {
	for _, q := range r.cloud.Log() {
		if q.Action == action && q.Status/100 == 2 {
			n++
		}
	}
	return n
}

// cdkd runs a command without the settings and the variable that [start] plants.
func (r *rehearsal) cdkd(args ...string) {
	r.t.Helper()
	cmd := exec.Command(r.Program, args...)
	cmd.Env = slices.DeleteFunc(slices.Clone(r.Environ), func(v string) bool { return v == strayVariable })
	cmd.Env = append(cmd.Env, "HOME="+r.t.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		r.t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

func TestNothingIsCreatedWithoutTheRightAccountAndConsent(t *testing.T) {
	for want, edit := range map[string]func(*rehearsal){
		"are for account " + account: func(r *rehearsal) { r.Account = "111111111111" },
		"declined":                   func(r *rehearsal) { r.Confirm = func() bool { return false } },
	} {
		t.Run(want, func(t *testing.T) {
			r := start(t, sandbox.None)
			edit(r)
			if err := smoke.Run(t.Context(), r.Options); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
			if log := r.cloud.Log(); len(log) != 1 || log[0].Action != "GetCallerIdentity" {
				t.Errorf("got requests %+v, want only GetCallerIdentity", log)
			}
		})
	}
}

func TestFailedBootstrapLeavesNoBucket(t *testing.T) {
	tier.Require(t, tier.Integration)
	for action, row := range map[string]string{"PutBucketVersioning": "Create the state bucket", "CreateRepository": "Create asset storage"} {
		t.Run(action, func(t *testing.T) {
			r := start(t, sandbox.Moto)
			r.cloud.AddFault(sandbox.Fault{Action: action, Status: 403, Code: "AccessDeniedException", Message: "denied in " + account})
			if report := r.run(r.untilFirstDeploy(), row); !strings.Contains(report, "denied in ACCOUNT") {
				t.Error("the report lacks the cause")
			}
			r.wantBuckets(0)
		})
	}
}

// untilFirstDeploy returns a context that is cancelled while the first app is deployed.
func (r *rehearsal) untilFirstDeploy() context.Context {
	ctx, cancel := context.WithCancel(r.t.Context())
	go func() {
		defer cancel()
		r.cloud.Await(ctx, 1, func(q sandbox.Request) bool { return q.Action == "CreateTable" })
	}()
	return ctx
}

func TestInterruptedRunCleansUp(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	if report := r.run(r.untilFirstDeploy()); !regexp.MustCompile(`(?s)skipped.*No resources are left +\| passed`).MatchString(report) {
		t.Error("want skipped checks and a complete cleanup")
	}
	r.wantBuckets(0)
}

func TestSecretInARecoveryWindowIsALeftover(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r.during(ctx, sandbox.Fault{Action: "CreateRepository"}, func() {
		defer cancel()
		secrets, name := secretsmanager.NewFromConfig(r.cloud.LenientConfig()), r.cloud.S3.Buckets()[0]+"-password"
		_, createErr := secrets.CreateSecret(ctx, &secretsmanager.CreateSecretInput{Name: &name, SecretString: new("text")})
		_, deleteErr := secrets.DeleteSecret(ctx, &secretsmanager.DeleteSecretInput{SecretId: &name})
		if err := errors.Join(createErr, deleteErr); err != nil {
			t.Error(err)
		}
	}, "No resources are left")
	if !regexp.MustCompile(`\n  secret \S+-password`).MatchString(r.log.String()) {
		t.Error("the report does not list the secret")
	}
}

func TestSuccessfulRunLeavesTheAccountAsItWas(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	r.cdkd("bootstrap")
	r.setUsersRole()
	r.cloud.ClearLog()
	r.confirmAssumptions()
	r.run(t.Context())
	r.wantBuckets(2)
	r.wantWholeLives(append(slices.Clone(commonestTypes), "AWS::CloudFront::Distribution"))
	if r.succeeded("UpdateAccount") > 0 {
		t.Error("the existing logging role was overwritten")
	}
	if !slices.ContainsFunc(r.cloud.Log(), func(q sandbox.Request) bool {
		return q.Action == "UpdateResource" && strings.Contains(q.Resource, "Topic")
	}) {
		t.Error("the topic was not updated through Cloud Control")
	}
	for _, q := range r.cloud.Log() {
		if regexp.MustCompile(`cdkd-(state|assets|container-assets)-`).MatchString(q.Resource) {
			t.Errorf("%s used the existing %s", q.Action, q.Resource)
		}
	}
}

func TestFalseAssumptionFailsTheRun(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	r.confirmAssumptions("ecr")
	const ofStream = `,\"EventSourceArn\":\"arn:aws:dynamodb` // follows Enabled
	for _, wrong := range []sandbox.Fault{
		{Action: "DescribeUserPool", Replace: [2]string{`"AdminCreateUserConfig"`, `"AdminCreateUserConfig": {"AllowAdminCreateUserOnly": true}, "ignored"`}},
		{Action: "GetResource", Mentions: "EventSourceMapping", Replace: [2]string{"true" + ofStream, "false" + ofStream}},
		{Action: "GetSecretValue", Code: "ResourceNotFoundException"},
		{Action: "GetEventSourceMapping", Replace: [2]string{`"Destination"`, `"Destination": "kept", "ignored"`}},
		{Action: "GetApi", Replace: [2]string{`"maxAge"`, `"maxAge": 600, "ignored"`}},
		{Mentions: "/requestvalidators", Code: "BadRequestException", Message: "Request Validator name cannot be blank"},
		{Action: "GetStage", Replace: [2]string{`"accessLogSettings"`, `"ignored"`}},
	} {
		r.cloud.AddFault(wrong)
	}
	r.run(t.Context(), "ECR scan on push is off", "An existing user pool allows self sign-up", "A stream's new mapping is read as enabled",
		"A function reads its secret by name", "A stream's failure destination is removed",
		"An HTTP API's CORS members are removed", "APIGateway: add a validator without a name", "APIGateway: add a stage with access logs")
	r.wantBuckets(0)
	r.wantLoggingRole("")
}

func TestFailedDestroyListsLeftoversAndTheCommandsThatDeleteThem(t *testing.T) {
	tier.Require(t, tier.Full)
	r := start(t, sandbox.Moto)
	r.confirmAssumptions()
	// Make destroy fail by denying the write of its lock file.
	denial := r.cloud.AddFault(sandbox.Fault{Action: "PutObject", Mentions: `"destroy"`, Status: 403, Code: "AccessDenied"})
	report := r.run(t.Context(), "Destroy", "No resources are left")
	for kind := range strings.SplitSeq("Elastic IP,GraphQL API,HTTP API,IP set,IoT rule,KMS key,NAT gateway,REST API,VPC,alarm,bucket,dashboard,"+
		"distribution,event source mapping,function,internet gateway,log group,managed policy,parameter,queue,repository,role,rule,secret,"+
		"state machine,subscription,table,target group,task definition,topic,user pool", ",") {
		if !strings.Contains(report, "\n  "+kind+" ") {
			t.Errorf("the report lists no %s", kind)
		}
	}
	r.cloud.RemoveFault(denial)
	_, advice, _ := strings.Cut(r.log.String(), "The cleanup is incomplete")
	for line := range strings.Lines(advice) {
		if args, ok := strings.CutPrefix(line, "  "+r.Program); ok {
			r.cdkd(strings.Fields(args)...)
		}
	}
	r.wantBuckets(0)
}
