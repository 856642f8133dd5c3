package living_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

// CloudFormation merges the stack's tags into every replica, and a replica's own value wins (cdkd issue 6891).

const (
	ownTeam     = `"Tags": [{"Key": "team", "Value": "own"}]`
	twoReplicas = `{"Region": "us-east-1"}, {"Region": "eu-west-1", ` + ownTeam + `}`
)

func tableV2(logicalID, replicas string) string {
	return resource(logicalID, "DynamoDB::GlobalTable", strings.Replace(table, "orders", logicalID, 1)+", "+onDemand+
		`, "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"}, "Replicas": [`+replicas+`]`)
}

type taggedStack struct{ *enginetest.Stack }

func newTaggedStack(t *testing.T, upstream sandbox.Upstream, resources ...string) taggedStack {
	s := taggedStack{enginetest.StartStackOn(t, sandbox.Options{Upstream: upstream}, "{}")}
	s.TableReady.Store(true)
	s.Declare(resources...)
	return s
}

func (s taggedStack) deploy(tags string, want result.Outcome) *result.Stack {
	s.T.Helper()
	s.Write("manifest.json", `{"version": "48.0.0", "artifacts": {"Slow": {"type": "aws:cloudformation:stack",
		"environment": "aws://unknown-account/unknown-region", "properties": {"templateFile": "Slow.template.json", "tags": {`+tags+`}}}}}`)
	s.ClearLog()
	deployed := s.Process().DeployWith(engine.DeployOptions{})
	s.Want(deployed, want)
	return deployed
}

// replicaTags lists the tags that Cloud Control has for a table, as "region key=value".
func (s taggedStack) replicaTags(name string) (all []string) {
	var model struct {
		Replicas []struct {
			Region string
			Tags   []struct{ Key, Value string }
		}
	}
	err := json.Unmarshal(enginetest.Must(json.Marshal(s.CloudControl.Resource("us-east-1", "AWS::DynamoDB::GlobalTable", name))), &model)
	if err != nil {
		s.T.Fatal(err)
	}
	for _, r := range model.Replicas {
		for _, tag := range r.Tags {
			all = append(all, r.Region+" "+tag.Key+"="+tag.Value)
		}
	}
	return all
}

func (s taggedStack) wantReplicaTags(name string, want ...string) {
	s.T.Helper()
	if diff := cmp.Diff(want, s.replicaTags(name)); diff != "" {
		s.T.Fatalf("tags of %s (-want +got):\n%s", name, diff)
	}
}

func TestStackTagsReachEveryReplica(t *testing.T) {
	t.Parallel()
	s := newTaggedStack(t, sandbox.None, tableV2("Orders", twoReplicas))
	s.deploy(`"team": "a"`, result.Success)
	s.wantReplicaTags("Orders", "us-east-1 team=a", "eu-west-1 team=own")
	s.deploy(`"team": "a"`, result.NoChange)
	s.deploy(`"cost": "b"`, result.Success)
	s.wantReplicaTags("Orders", "us-east-1 cost=b", "eu-west-1 team=own", "eu-west-1 cost=b")
}

// A deploy without stack tags leaves the state of a release that did not apply them, or of an import.
func TestStackTagsDoNotResendTheReplicasOfADeployedTable(t *testing.T) {
	t.Parallel()
	for name, replicas := range map[string]string{
		"no tags":                     `{"Region": "us-east-1"}, {"Region": "eu-west-1"}`,
		"its own value for a tag key": twoReplicas,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const tags = `"team": "a", "cost": "b"`
			s := newTaggedStack(t, sandbox.None, tableV2("Old", replicas))
			s.deploy("", result.Success)
			want := []string{"stack tags cost, team are not applied to Old; add them with Tags.of(stack).add()"}
			if diff := cmp.Diff(want, s.deploy(tags, result.NoChange).Warnings); diff != "" {
				t.Errorf("warnings (-want +got):\n%s", diff)
			}

			// The cdkd CLI deploys such a table without Cloud Control, but an update goes through it.
			saved := s.Object(enginetest.SlowKey + "state.json")
			s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", bytes.ReplaceAll([]byte(saved), []byte(state.ByCloudControl), []byte(state.BySDK)))
			s.deploy(tags, result.NoChange)
			s.S3.PutObject(enginetest.Bucket, enginetest.SlowKey+"state.json", []byte(saved))

			s.Declare(tableV2("Old", replicas), tableV2("New", twoReplicas))
			s.deploy(tags, result.Success)
			s.wantReplicaTags("New", "us-east-1 cost=b", "us-east-1 team=a", "eu-west-1 team=own", "eu-west-1 cost=b")
			s.deploy(tags, result.NoChange)

			const added = `"Tags": [{"Key": "cost", "Value": "b"}, {"Key": "team", "Value": "a"}]`
			s.Declare(tableV2("Old", `{"Region": "us-east-1", `+added+`}, {"Region": "eu-west-1", `+added+`}`), tableV2("New", twoReplicas))
			if warnings := s.deploy(tags, result.Success).Warnings; warnings != nil {
				t.Errorf("after following the advice: %q", warnings)
			}
		})
	}
}

func TestStackTagsOfADeployedTableWithOneReplicaTakeOneCall(t *testing.T) {
	t.Parallel()
	s := newTaggedStack(t, sandbox.Moto, tableV2("Orders", `{"Region": "us-east-1", `+ownTeam+`}`))
	s.deploy("", result.Success)
	s.deploy(`"team": "a", "cost": "b"`, result.Success)
	if diff := cmp.Diff([]string{"TagResource"}, slices.DeleteFunc(actionsOf(s.Log(), "dynamodb"), read.MatchString)); diff != "" {
		t.Errorf("writes (-want +got):\n%s", diff)
	}
	arn := s.SavedState().Row("Orders").Attributes.String("Arn")
	got := map[string]string{}
	for _, tag := range enginetest.Must(dynamodb.NewFromConfig(s.Config()).ListTagsOfResource(t.Context(), &dynamodb.ListTagsOfResourceInput{ResourceArn: &arn})).Tags {
		got[*tag.Key] = *tag.Value
	}
	if got["team"] != "own" || got["cost"] != "b" {
		t.Errorf("the table has the tags %v", got)
	}
	s.deploy(`"team": "a", "cost": "b"`, result.NoChange)
}

func TestStackTagsReachASecretWithOrWithoutReplicas(t *testing.T) {
	t.Parallel()
	s := newTaggedStack(t, sandbox.Moto, resource("Plain", "SecretsManager::Secret", `"Name": "plain"`),
		resource("Copied", "SecretsManager::Secret", `"Name": "copied", "ReplicaRegions": [{"Region": "eu-west-1"}]`))
	if warnings := s.deploy(`"team": "a"`, result.Success).Warnings; warnings != nil {
		t.Errorf("got the warnings %q", warnings)
	}
	for _, id := range []string{"Plain", "Copied"} {
		if tags := s.SavedState().Row(id).Properties.List("Tags"); len(tags) != 1 {
			t.Errorf("%s has the tags %v, want the stack's", id, tags)
		}
	}
}

func actionsOf(log []sandbox.Request, service string) (actions []string) {
	for _, r := range log {
		if r.Service == service {
			actions = append(actions, r.Action)
		}
	}
	return actions
}
