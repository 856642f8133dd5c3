package awssdk

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func TestPropertyThatNoUpdateChangesCanBeRemovedAndRolledBack(t *testing.T) {
	reads := map[string]responses{
		"RDS::DBCluster":            {"DescribeDBClusters": {`{"DBClusters": [{}]}`}},
		"ElastiCache::CacheCluster": {"DescribeCacheClusters": {`{"CacheClusters": [{}]}`}},
	}
	cases := map[string]exchange{}
	for _, c := range [][3]string{
		{"ECS::Service", "LaunchType", `"FARGATE"`},
		{"ElastiCache::CacheCluster", "TransitEncryptionEnabled", "true"},
		{"RDS::DBCluster", "MasterUsername", `"root"`},
		{"RDS::DBCluster", "ReplicationSourceIdentifier", `"source"`},
		{"S3::Bucket", "ObjectLockEnabled", "true"},
	} {
		declared, writes := fmt.Sprintf(`{%q: %s}`, c[1], c[2]), []string{"Modify", "Update", "Put"}
		cases[c[1]+" is removed"] = exchange{
			typ: c[0], before: declared, after: `{}`, responses: reads[c[0]], has: []string{"unchanged in AWS: " + c[1]},
			lacks: append(writes, "declare the intended value"),
		}
		cases[c[1]+" is put back"] = exchange{typ: c[0], before: `{}`, after: declared, responses: reads[c[0]], rollback: true, lacks: writes}
	}
	runExchanges(t, cases)
}

func TestPropertyThatNoUpdateChangesGetsNoOtherValue(t *testing.T) {
	const refused = "in place"
	runExchanges(t, map[string]exchange{
		"another launch type": {typ: "ECS::Service", before: `{"LaunchType": "FARGATE"}`, after: `{"LaunchType": "EC2"}`, err: refused},
		"a first launch type": {typ: "ECS::Service", before: `{}`, after: `{"LaunchType": "FARGATE"}`, err: refused},
		"another user":        {typ: "RDS::DBCluster", before: `{"MasterUsername": "a"}`, after: `{"MasterUsername": "b"}`, err: refused},
		"no encryption": {
			typ: "ElastiCache::CacheCluster", before: `{"TransitEncryptionEnabled": true}`, after: `{"TransitEncryptionEnabled": false}`, err: refused,
		},
		"no lock": {typ: "S3::Bucket", before: `{"ObjectLockEnabled": true}`, after: `{"ObjectLockEnabled": false}`, err: refused},
		"capacity providers do take the place of a launch type": {
			typ: "ECS::Service", before: `{"LaunchType": "FARGATE"}`, after: `{"CapacityProviderStrategy": [{"CapacityProvider": "FARGATE_SPOT"}]}`,
			wait: provider.WaitNone, has: []string{"FARGATE_SPOT"}, lacks: []string{"unchanged"},
		},
	})
}

func TestObjectLockOutlastsARollback(t *testing.T) {
	const (
		versioned = `"VersioningConfiguration": {"Status": "Enabled"}`
		retention = `"ObjectLockConfiguration": {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}`
		locked    = `{"ObjectLockEnabled": true, ` + versioned + `}`
	)
	refusal := responses{"PutBucketVersioning": refusedWith(observed.VersioningIsLocked)}
	runExchanges(t, map[string]exchange{
		"the lock stays": {
			typ: "S3::Bucket", before: locked, after: `{` + versioned + `}`, rollback: true, has: []string{"Object Lock stays"}, lacks: []string{"Put"},
		},
		"it was declared as false": {
			typ: "S3::Bucket", before: locked, after: `{"ObjectLockEnabled": false, ` + versioned + `}`, rollback: true, has: []string{"Object Lock stays"},
		},
		"versioning stays with it": {typ: "S3::Bucket", before: locked, after: `{}`, rollback: true, responses: refusal, has: []string{"versioning stays"}},
		"a deploy cannot suspend versioning": {
			typ: "S3::Bucket", before: locked, after: `{}`, responses: refusal, err: observed.VersioningIsLocked.Code,
		},
		"declaring it again keeps the default retention": {
			typ: "S3::Bucket", before: `{` + retention + `}`, after: `{"ObjectLockEnabled": true, ` + retention + `}`, lacks: []string{"Put"},
		},
	})
}

func TestPlanShowsWhatBecomesOfARemovedValue(t *testing.T) {
	for _, c := range []struct {
		typ, before, after string
		action             plan.Action
		want               string
	}{
		{"ECS::Service", `{"LaunchType": "FARGATE"}`, `{}`, plan.Update, `LaunchType stays "FARGATE"`},
		{"ECS::Service", `{"LaunchType": "FARGATE"}`, `{"CapacityProviderStrategy": [{"CapacityProvider": "FARGATE"}]}`, plan.Update, ""},
		{"ECS::Service", `{"LaunchType": "FARGATE"}`, `{"LaunchType": "EC2"}`, plan.MayReplace, ""},
		{
			"ECS::Service", `{"DeploymentConfiguration": {"Strategy": "LINEAR", "BakeTimeInMinutes": 5}}`, `{"DeploymentConfiguration": {"Strategy": "LINEAR"}}`,
			plan.Update, "DeploymentConfiguration.BakeTimeInMinutes is 15",
		},
		{"RDS::DBCluster", `{"MasterUsername": "root"}`, `{}`, plan.Update, `MasterUsername stays "root"`},
		{"Cognito::UserPool", `{"SmsConfiguration": {}}`, `{}`, plan.Update, "SmsConfiguration stays {}"},
		{"Cognito::UserPoolClient", `{"EnableTokenRevocation": false}`, `{}`, plan.Update, "EnableTokenRevocation stays false"},
		{"Cognito::UserPoolClient", `{"AccessTokenValidity": 5}`, `{}`, plan.Update, ""},
		{"Logs::LogGroup", `{"LogGroupClass": "INFREQUENT_ACCESS"}`, `{}`, plan.Replace, ""},
		{"Logs::LogGroup", `{"LogGroupClass": "STANDARD"}`, `{"LogGroupClass": "INFREQUENT_ACCESS"}`, plan.Replace, ""},
		{"Logs::LogGroup", `{"LogGroupClass": "STANDARD"}`, `{}`, plan.NoChange, ""},
		{"WAFv2::RuleGroup", `{"Capacity": 10}`, `{"Capacity": 20}`, plan.Replace, ""},
	} {
		current := state.NewRecord(stack.Name, stack.Region)
		current.Set("Res", &state.Resource{ResourceType: "AWS::" + c.typ, Properties: object(t, c.before)})
		p, err := plan.Compute(plan.Input{Current: current, Desired: []plan.Resource{{LogicalID: "Res", Type: "AWS::" + c.typ, Properties: object(t, c.after)}}})
		if err != nil {
			t.Fatal(err)
		}
		change := p.Changes[0]
		change.Route.ProvisionedBy = state.BySDK
		var shown []string
		for _, property := range change.Properties {
			for _, r := range change.Removals(property) {
				shown = append(shown, r.Path+map[bool]string{true: " stays ", false: " is "}[r.Kept]+value.JSON(r.Value))
			}
		}
		if got := strings.Join(shown, ", "); change.Action != c.action || got != c.want {
			t.Errorf("%s from %s to %s: got %v with %q, want %v with %q", c.typ, c.before, c.after, change.Action, got, c.action, c.want)
		}
	}
}
