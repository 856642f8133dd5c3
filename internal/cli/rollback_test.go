package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"
	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// A change holds one resource's properties in two versions of an app; nil means absent. The
// physical name starts with rb-ID-.
type change struct {
	id, typ, service string
	before, after    map[string]any
	more             map[string]any // resource attributes other than Properties
}

var role = map[string]any{"Statement": []any{}, "Version": "2012-10-17"}

// mixed is a deploy of twenty resources that creates, updates, replaces and
// deletes.
var mixed = []change{
	{"U1", "AWS::SQS::Queue", "sqs", props("QueueName", "rb-U1-q", "DelaySeconds", 1), props("QueueName", "rb-U1-q", "DelaySeconds", 2), nil},
	{"U2", "AWS::SSM::Parameter", "ssm", props("Name", "rb-U2-p", "Type", "String", "Value", "a"), props("Name", "rb-U2-p", "Type", "String", "Value", "b"), after("U1")},
	{"U3", "AWS::SNS::Topic", "sns", props("TopicName", "rb-U3-t", "DisplayName", "a"), props("TopicName", "rb-U3-t", "DisplayName", "b"), nil},
	{"U4", "AWS::Logs::LogGroup", "logs", props("LogGroupName", "rb-U4-l", "RetentionInDays", 1), props("LogGroupName", "rb-U4-l", "RetentionInDays", 3), after("C1")},
	{"U5", "AWS::SQS::Queue", "sqs", props("QueueName", "rb-U5-q", "DelaySeconds", 1), props("QueueName", "rb-U5-q", "DelaySeconds", 2), after("R1")},
	{"R1", "AWS::SQS::Queue", "sqs", props("QueueName", "rb-R1-old"), props("QueueName", "rb-R1-new", "DelaySeconds", 5), nil},
	{"R2", "AWS::SNS::Topic", "sns", props("TopicName", "rb-R2-old"), props("TopicName", "rb-R2-new"), after("U3")},
	{"R3", "AWS::SQS::Queue", "sqs", props("QueueName", "rb-R3-old"), props("QueueName", "rb-R3-new"), after("R2")},
	{"R4", "AWS::SNS::Topic", "sns", props("TopicName", "rb-R4-old"), props("TopicName", "rb-R4-new"),
		map[string]any{"UpdateReplacePolicy": "Retain", "DependsOn": []string{"C2"}}},
	{"D1", "AWS::SQS::Queue", "sqs", props("QueueName", "rb-D1-q"), nil, nil},
	{"D2", "AWS::SNS::Topic", "sns", props("TopicName", "rb-D2-t"), nil, nil},
	{"D3", "AWS::SSM::Parameter", "ssm", props("Name", "rb-D3-p", "Type", "String", "Value", "a"), nil, nil},
	{"D4", "AWS::SQS::Queue", "sqs", props("QueueName", "rb-D4-q"), nil, after("D1")},
	{"C1", "AWS::SQS::Queue", "sqs", nil, props("QueueName", "rb-C1-q"), nil},
	{"C2", "AWS::SSM::Parameter", "ssm", nil, props("Name", "rb-C2-p", "Type", "String", "Value", "a"), after("C1")},
	{"C3", "AWS::SNS::Topic", "sns", nil, props("TopicName", "rb-C3-t"), after("C2")},
	{"C4", "AWS::IAM::Role", "iam", nil, props("RoleName", "rb-C4-r", "AssumeRolePolicyDocument", role), nil},
	{"C5", "AWS::Logs::LogGroup", "logs", nil, props("LogGroupName", "rb-C5-l"), after("C3")},
	{"C6", "AWS::SNS::Topic", "sns", nil, props("TopicName", "rb-C6-t"), after("R3", "U5")},
	{"C7", "AWS::SQS::Queue", "sqs", nil, props("QueueName", "rb-C7-q"), map[string]any{"DeletionPolicy": "RetainExceptOnCreate", "DependsOn": []string{"U2"}}},
}

// consent lets a deploy replace and delete the queues and log groups, which are data stores.
const consent = "--force-stateful-recreation=true"

func props(pairs ...any) map[string]any {
	m := map[string]any{}
	for i := 0; i < len(pairs); i += 2 {
		m[pairs[i].(string)] = pairs[i+1]
	}
	return m
}

func after(ids ...string) map[string]any { return map[string]any{"DependsOn": ids} }

// This test makes each resource of a deploy fail in turn, with
// automatic and with manual rollback. Afterwards, a resource must differ from before in AWS or
// state if and only if the run reports it as not rolled back. A failed delete causes no rollback.
func TestRollbackRestoresEachResourceOrReportsItAsNotRolledBack(t *testing.T) {
	tier.Require(t, tier.Full)
	w := newMixedWorld(t)
	w.deploy("before")
	aws, record := w.inventory(), w.record()
	for _, c := range mixed {
		for _, byHand := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s by hand %t", c.id, byHand), func(t *testing.T) {
				w := *w
				w.t = t
				fault := w.aws.AddFault(sandbox.Fault{Service: c.service, Mentions: "rb-" + c.id + "-", Status: 403, Code: "AccessDenied", Message: "as the test wants it"})
				args := []string{"deploy", "--app", "after", "--json", consent}
				if byHand {
					args = append(args, "--rollback=false")
				}
				code, out := w.run(args...)
				w.aws.RemoveFault(fault)
				// Deletes run last, so a failed one gives a partial outcome.
				want := 1
				if c.after == nil {
					want = 2
				}
				if code != want || !bytes.Contains(out, []byte("as the test wants it")) {
					t.Fatalf("deploy exited with %d, want %d and the injected error\n%s", code, want, out)
				}
				if c.after == nil {
					if left := w.left(out); !slices.Contains(left, c.id) {
						t.Errorf("left %v; want the failed resource listed", left)
					}
					w.deploy("before")
					w.sweep()
					w.sweepQueue("rb-C7-q") // retained because of its DeletionPolicy
					if diff := cmp.Diff(aws, w.inventory()); diff != "" {
						t.Fatalf("deployed again (-before +after):\n%s", diff)
					}
					return
				}
				if byHand {
					code, out = w.run("rollback", "Mixed", "--yes", "--json")
				}
				left := w.left(out)
				if byHand && code != map[bool]int{true: 0, false: 2}[len(left) == 0] {
					t.Errorf("the rollback ended with %d, left %v; want 0 if nothing is left, and otherwise 2", code, left)
				}
				w.compare([]map[string]string{aws, record}, []map[string]string{w.inventory(), w.record()}, left)
				w.sweep()
				w.deploy("before")
				if diff := cmp.Diff(aws, w.inventory()); diff != "" {
					t.Fatalf("deployed again (-before +after):\n%s", diff)
				}
			})
		}
	}
}

type mixedWorld struct {
	t   *testing.T
	aws *sandbox.Sandbox
	dir string
}

func newMixedWorld(t *testing.T) *mixedWorld {
	aws, err := startSandbox(t, sandbox.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket(stateBucket, "us-east-1", "")
	w := &mixedWorld{t: t, aws: aws, dir: t.TempDir()}
	for app, version := range map[string]func(change) map[string]any{
		"before": func(c change) map[string]any { return c.before },
		"after":  func(c change) map[string]any { return c.after },
	} {
		resources := map[string]any{}
		for _, c := range mixed {
			if p := version(c); p != nil {
				r := map[string]any{"Type": c.typ, "Properties": p}
				maps.Copy(r, c.more)
				resources[c.id] = r
			}
		}
		for _, r := range resources { // drop DependsOn entries for resources that this version lacks
			r := r.(map[string]any)
			if on, ok := r["DependsOn"].([]string); ok {
				r["DependsOn"] = slices.DeleteFunc(slices.Clone(on), func(id string) bool { return resources[id] == nil })
			}
		}
		w.write(app+"/manifest.json", map[string]any{"version": "48.0.0", "artifacts": map[string]any{"Mixed": map[string]any{
			"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region",
			"properties": map[string]any{"templateFile": "Mixed.template.json"},
		}}})
		w.write(app+"/Mixed.template.json", map[string]any{"Resources": resources})
	}
	return w
}

func (w *mixedWorld) write(name string, v any) {
	b, err := json.Marshal(v)
	if err == nil {
		err = os.MkdirAll(filepath.Join(w.dir, filepath.Dir(name)), 0o700)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(w.dir, name), b, 0o600)
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// run runs the program and returns its exit code and standard output.
func (w *mixedWorld) run(args ...string) (int, []byte) {
	w.t.Helper()
	var out, log bytes.Buffer
	cmd := exec.CommandContext(w.t.Context(), "cdkd-action", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = w.dir, &out, &log
	cmd.Env = append(os.Environ(), w.aws.Env()...)
	cmd.Env = append(cmd.Env, "CDKD_STATE_BUCKET="+stateBucket)
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		if w.t.Failed() {
			w.t.Logf("%s:\n%s", strings.Join(args, " "), &log)
		}
	})
	return cmd.ProcessState.ExitCode(), out.Bytes()
}

func (w *mixedWorld) deploy(app string) {
	w.t.Helper()
	if code, out := w.run("deploy", "--app", app, consent); code != 0 {
		w.t.Fatalf("deploy of %s ended with %d; want 0:\n%s", app, code, out)
	}
}

// left returns the logical IDs of the resources that a run's JSON output reports as not rolled back
// or not deleted.
func (w *mixedWorld) left(out []byte) (ids []string) {
	w.t.Helper()
	var run struct {
		Stacks []struct {
			Unaddressed []struct{ LogicalID string }
		}
	}
	if err := json.Unmarshal(out, &run); err != nil {
		w.t.Fatalf("parse the JSON output: %v\n%s", err, out)
	}
	for _, s := range run.Stacks {
		for _, u := range s.Unaddressed {
			ids = append(ids, u.LogicalID)
		}
	}
	slices.Sort(ids)
	return ids
}

// compare checks that left lists exactly the resources that differ between before and after, in AWS
// or in state.
func (w *mixedWorld) compare(before, after []map[string]string, left []string) {
	w.t.Helper()
	for _, c := range mixed {
		of := func(all []map[string]string) (one []map[string]string) {
			for _, m := range all {
				m = maps.Clone(m)
				maps.DeleteFunc(m, func(key, _ string) bool { return !strings.HasPrefix(key, "rb-"+c.id+"-") })
				one = append(one, m)
			}
			return one
		}
		diff := cmp.Diff(of(before), of(after))
		if named := slices.Contains(left, c.id); named != (diff != "") {
			w.t.Errorf("%s reported as left: %t, want true only if AWS or state differs (-before +after):\n%s", c.id, named, diff)
		}
	}
}

// record summarizes each resource in state.
func (w *mixedWorld) record() map[string]string {
	w.t.Helper()
	o, ok := w.aws.S3.Object(stateBucket, "cdkd/Mixed/us-east-1/state.json")
	if !ok {
		w.t.Fatal("the state file is missing")
	}
	var r struct {
		Resources map[string]struct {
			PhysicalID string
			Properties json.RawMessage
		}
	}
	if err := json.Unmarshal(o.Body, &r); err != nil {
		w.t.Fatal(err)
	}
	rows := map[string]string{}
	for id, row := range r.Resources {
		var p bytes.Buffer
		if err := json.Compact(&p, row.Properties); err != nil {
			w.t.Fatal(err)
		}
		rows["rb-"+id+"-"] = row.PhysicalID + " " + p.String()
	}
	return rows
}

// inventory summarizes the resources in AWS, by name.
func (w *mixedWorld) inventory() map[string]string {
	w.t.Helper()
	cfg, ctx, all := w.aws.Config(), w.t.Context(), map[string]string{}
	queues := sqs.NewFromConfig(cfg)
	for _, url := range must(queues.ListQueues(ctx, &sqs.ListQueuesInput{}))(w.t).QueueUrls {
		a := must(queues.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: &url, AttributeNames: []sqstypes.QueueAttributeName{"DelaySeconds"}}))(w.t)
		all[lastOf(url, "/")] = "delay " + a.Attributes["DelaySeconds"]
	}
	topics := sns.NewFromConfig(cfg)
	for _, t := range must(topics.ListTopics(ctx, &sns.ListTopicsInput{}))(w.t).Topics {
		a := must(topics.GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: t.TopicArn}))(w.t)
		all[lastOf(*t.TopicArn, ":")] = "topic " + a.Attributes["DisplayName"]
	}
	parameters := ssm.NewFromConfig(cfg)
	for _, p := range must(parameters.DescribeParameters(ctx, &ssm.DescribeParametersInput{}))(w.t).Parameters {
		v := must(parameters.GetParameter(ctx, &ssm.GetParameterInput{Name: p.Name}))(w.t)
		all[*p.Name] = string(ssmtypes.ParameterTypeString) + " " + *v.Parameter.Value
	}
	for _, g := range must(cloudwatchlogs.NewFromConfig(cfg).DescribeLogGroups(ctx, &cloudwatchlogs.DescribeLogGroupsInput{}))(w.t).LogGroups {
		all[*g.LogGroupName] = fmt.Sprintf("kept for %d", aws.ToInt32(g.RetentionInDays))
	}
	for _, r := range must(iam.NewFromConfig(cfg).ListRoles(ctx, &iam.ListRolesInput{}))(w.t).Roles {
		all[*r.RoleName] = "role"
	}
	return all
}

// sweep deletes the resources that a rollback retained.
func (w *mixedWorld) sweep() {
	topics := sns.NewFromConfig(w.aws.Config())
	for _, t := range must(topics.ListTopics(w.t.Context(), &sns.ListTopicsInput{}))(w.t).Topics {
		if strings.HasSuffix(*t.TopicArn, ":rb-R4-new") {
			must(topics.DeleteTopic(w.t.Context(), &sns.DeleteTopicInput{TopicArn: t.TopicArn}))(w.t)
		}
	}
}

func (w *mixedWorld) sweepQueue(name string) {
	queues := sqs.NewFromConfig(w.aws.Config())
	for _, url := range must(queues.ListQueues(w.t.Context(), &sqs.ListQueuesInput{QueueNamePrefix: &name}))(w.t).QueueUrls {
		must(queues.DeleteQueue(w.t.Context(), &sqs.DeleteQueueInput{QueueUrl: &url}))(w.t)
	}
}

func lastOf(s, separator string) string { return s[strings.LastIndex(s, separator)+1:] }

// must fails the test if a call returns an error.
func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}
