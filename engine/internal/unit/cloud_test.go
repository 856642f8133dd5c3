package unit

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider/awssdk"
)

// offlineClient returns a client for methods that send no requests.
func offlineClient(opt run.Options) *cloud.Client {
	r := run.New(run.NewEnv(run.Config{}, run.Catalog{Types: awssdk.Resources}), &state.Store{}, "id", opt)
	return cloud.New(checkpoint.New(r, &app.Target{Name: "App", Region: "us-east-1"}, nil))
}

func TestSecretsReadFromAWSAreRedactedBeforeBeingStored(t *testing.T) {
	const ref = `"{{resolve:secretsmanager:db}}"`
	for _, tt := range []struct{ name, recorded, read, want string }{
		{"no secret", `{"A":"a"}`, `{"A":"b","More":[1]}`, `{"A":"b","More":[1]}`},
		{"a whole value", `{"Env":{"DB":` + ref + `,"X":"x"}}`, `{"Env":{"DB":"plain","X":"y"}}`, `{"Env":{"DB":` + ref + `,"X":"y"}}`},
		{"part of a string", `{"URL":"postgres://{{resolve:secretsmanager:db}}@h"}`, `{"URL":"postgres://plain@h"}`, `{"URL":"postgres://{{resolve:secretsmanager:db}}@h"}`},
		{"a mask", `{"Key":"***"}`, `{"Key":"plain"}`, `{"Key":"***"}`},
		{"not returned by AWS", `{"Password":` + ref + `}`, `{"Name":"n"}`, `{"Name":"n"}`},
		{"in a list of the same length", `{"L":[{"V":` + ref + `}]}`, `{"L":[{"V":"plain"}]}`, `{"L":[{"V":` + ref + `}]}`},
		{"in a list that came back longer", `{"L":[{"V":` + ref + `}],"B":1}`, `{"L":[{"V":"other"},{"V":"plain"}],"B":1}`, `{"B":1}`},
		{"a list of another length without secrets", `{"L":[1]}`, `{"L":[1,2]}`, `{"L":[1,2]}`},
		{"as another kind of value", `{"Doc":{"S":` + ref + `}}`, `{"Doc":"{\"S\":\"plain\"}"}`, `{}`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := offlineClient(run.Options{})
			recorded, err := value.ParseObject([]byte(tt.recorded))
			if err != nil {
				t.Fatal(err)
			}
			read, err := value.ParseObject([]byte(tt.read))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(tt.want, value.JSON(c.Storable(read, recorded))); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

func TestResourceTimeoutFollowsOverridesAndTypeDefaults(t *testing.T) {
	c := offlineClient(run.Options{ResourceTimeout: 30 * time.Minute, TypeTimeouts: map[string]time.Duration{"AWS::RDS::DBCluster": 5 * time.Minute, "AWS::SQS::Queue": 2 * time.Hour}})
	for typ, want := range map[string]time.Duration{
		"AWS::SNS::Topic":                     30 * time.Minute,
		"AWS::SQS::Queue":                     2 * time.Hour,   // TypeTimeouts overrides ResourceTimeout
		"AWS::RDS::DBCluster":                 5 * time.Minute, // TypeTimeouts applies even if it is shorter
		"AWS::RDS::DBInstance":                time.Hour,       // types that are known to be slow get an hour
		"AWS::ElastiCache::CacheCluster":      time.Hour,
		"AWS::Elasticsearch::Domain":          270 * time.Minute,
		"AWS::OpenSearchService::Domain":      36 * time.Hour, // the timeout in the type's schema
		"AWS::AppConfig::Deployment":          1445 * time.Minute,
		"AWS::Backup::RestoreTestingPlan":     90 * time.Minute, // a shorter timeout in the schema is ignored
		"AWS::DirectoryService::MicrosoftAD":  210 * time.Minute,
		"AWS::Brand::New":                     90 * time.Minute,
		"AWS::Budgets::Budget":                time.Hour, // through CloudFormation
		"Custom::Thing":                       time.Hour,
		"AWS::CloudFormation::CustomResource": time.Hour,
	} {
		if got := c.Timeout(typ); got != want {
			t.Errorf("timeout of %s = %s, want %s", typ, got, want)
		}
	}
	for _, tt := range []struct {
		typ, provisionedBy string
		want               time.Duration
	}{
		{"AWS::DynamoDB::GlobalTable", state.ByCloudControl, 20 * time.Hour},
		{"AWS::DynamoDB::GlobalTable", state.BySDK, 30 * time.Minute},
		{"AWS::Kinesis::Stream", state.ByCloudControl, 30 * time.Minute}, // only tables depend on their provider
	} {
		if got := c.TimeoutVia(tt.typ, tt.provisionedBy); got != tt.want {
			t.Errorf("timeout of %s through %s = %s, want %s", tt.typ, tt.provisionedBy, got, tt.want)
		}
	}
	c.Stack().Run.Options.ResourceTimeout = 3 * time.Hour
	if got := c.Timeout("AWS::OpenSearchService::Domain"); got != 3*time.Hour {
		t.Errorf("timeout of a slow type = %s, want the general limit of 3h", got)
	}
}
