package enginetest

import (
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/stateshape"
	"github.com/org/cdkd-action/internal/testutil/tier"
	"github.com/org/cdkd-action/signals"
)

// Bucket is the state bucket of every fixture.
const Bucket = "state"

// ShopKey is the key prefix of the stack Shop.
const ShopKey = "cdkd/Shop/us-east-1/"

// ShopLock is the key of Shop's lock.
const ShopLock = "cdkd/Shop/us-east-1/lock.json"

// ExportsKey is the suffix of the S3 key of the exports index.
const ExportsKey = "/_index/us-east-1/exports.json"

// WithMoto backs a sandbox with moto, which requires the integration tier.
var WithMoto = sandbox.Options{Upstream: sandbox.Moto}

// StartSandbox starts a sandbox that validates the format of everything written to a state bucket.
func StartSandbox(t *testing.T, options sandbox.Options) (*sandbox.Sandbox, error) {
	options.Stored = stateshape.Watch(t, t.Name(), Bucket, "other")
	options.Stock = &stock
	cloud, err := sandbox.StartFor(t, options)
	if err == nil {
		ReportViolations(t, cloud, func(err error) { t.Error(err) })
	}
	return cloud, err
}

// NewEngine returns an engine and its sandbox.
func NewEngine(t *testing.T) (*engine.Engine, *sandbox.Sandbox) {
	t.Helper()
	return NewEngineOn(t, sandbox.Options{Upstream: sandbox.Kumo})
}

// NewEngineOn is NewEngine with sandbox options.
func NewEngineOn(t *testing.T, options sandbox.Options) (*engine.Engine, *sandbox.Sandbox) {
	t.Helper()
	if options.Upstream == sandbox.Moto {
		tier.Require(t, tier.Integration)
	}
	aws, err := StartSandbox(t, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket(Bucket, "us-east-1", "")
	return engine.New(ConfigOn(t, aws)), aws
}

// ConfigOn returns an engine configuration for a sandbox.
func ConfigOn(t *testing.T, aws *sandbox.Sandbox) engine.Config {
	window := signals.Open(signals.Options{Signals: make(chan os.Signal)})
	t.Cleanup(window.Close)
	return engine.Config{
		AWS: aws.Config(), Bucket: state.Wanted{Environment: Bucket}, Prefix: state.DefaultPrefix,
		Owner: "me@test-" + t.Name(), Version: "test", Window: window,
	}
}

// CreateFunction creates the Lambda function for a sandbox handler.
func CreateFunction(t *testing.T, cloud *sandbox.Sandbox, name string) {
	t.Helper()
	if _, err := lambda.NewFromConfig(cloud.Config()).CreateFunction(t.Context(), &lambda.CreateFunctionInput{
		FunctionName: &name, Role: aws.String("arn:aws:iam::123456789012:role/r"), Runtime: types.RuntimeNodejs22x,
		Handler: aws.String("index.handler"), Code: &types.FunctionCode{ZipFile: []byte("zip")},
	}); err != nil {
		t.Fatal(err)
	}
}

// ShopRecord returns a state file for stack Shop with one SSM parameter for each logical ID. The
// parameters do not exist in AWS.
func ShopRecord(rows ...string) []byte {
	r := state.NewRecord("Shop", "us-east-1")
	for _, id := range rows {
		r.Set(id, &state.Resource{ResourceType: "AWS::SSM::Parameter", PhysicalID: "/shop/" + id})
	}
	b, err := r.Marshal()
	if err != nil {
		panic(err)
	}
	return b
}

// RecordOf reads a stack's state; nil if there is none.
func RecordOf(t *testing.T, cloud *sandbox.Sandbox, key string) *state.Record {
	t.Helper()
	o, ok := cloud.S3.Object(Bucket, key+"state.json")
	if !ok {
		return nil
	}
	r, err := state.ParseRecord(key+"state.json", o.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// RemainingObjects lists the keys in the state bucket, except those that are meant to survive a
// destroy: the deployment history, retained.json and the indexes.
func RemainingObjects(cloud *sandbox.Sandbox) (keys []string) {
	for _, o := range cloud.S3.Objects(Bucket) {
		if !strings.Contains(o.Key, "/deployments/") && !strings.HasSuffix(o.Key, "/retained.json") && !strings.Contains(o.Key, "/_index/") {
			keys = append(keys, o.Key)
		}
	}
	return keys
}

// Must returns the result of a call that must not fail.
func Must[T any](answer T, err error) T {
	if err != nil {
		panic(err)
	}
	return answer
}

// ParseObject parses a JSON object.
func ParseObject(t *testing.T, text string) *value.Object {
	t.Helper()
	o, err := value.ParseObject([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return o
}
