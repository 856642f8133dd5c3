package commands_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A guardingRead is a read whose result decides whether a command may send a write.
type guardingRead struct {
	before     []string // the resources of stack Web in earlier deploys
	other      string   // the resources of stack Other, which is deployed first
	nested     string   // the resources of Web's nested stack N
	unanswered string   // an action that fails in the earlier deploys, with an unknown outcome
	noRollback bool     // of the earlier deploys

	command    string // destroy or rollback; by default, a deploy of app
	app        string
	parameters map[string]string // of all deploys

	read, mentions string // select the requests that fail
	write          string // the action that the read guards

	stopped string // a part of the report after an outage
	warning string // a part of the warning after a denial, or "" if a denial stops the write too
}

// guardingReads returns the cases by what they read. A comment says why a denial does not stop the write.
// Reads that need another fixture fail in failedreads_test.go, in lifecycle/guardreads_test.go, or beside the
// tests of their feature.
func guardingReads() map[string]guardingRead {
	const none, topic = enginetest.NoResource, enginetest.Topic
	queue := declareAWS("Q", "SQS::Queue", "")
	table := tableCalled("orders")
	store := declareAWS("P", "S3::Bucket", "")
	nested := enginetest.NestedStack("N", "Web~N.json")
	orphan := retainedP("SQS::Queue", "")
	kept := func(text string) string {
		return retainedP("SNS::Topic", `"TopicName": "kept", "DisplayName": "`+text+`"`)
	}
	rule := func(text string) string {
		return declareAWS("P", "Events::Rule", `"ScheduleExpression": "rate(1 hour)", "Description": "`+text+`"`)
	}
	schedule := func(text string) string {
		return declareAWS("P", "Scheduler::Schedule", `"ScheduleExpression": "rate(1 hour)", "FlexibleTimeWindow": {"Mode": "OFF"}, "Description": "`+text+`",
			"Target": {"Arn": "arn:aws:sqs:us-east-1:123456789012:q", "RoleArn": "arn:aws:iam::123456789012:role/r"}`)
	}
	parameter := func(text string) string {
		return declareAWS("P", "SSM::Parameter", `"Type": "String", "Value": "v", "Description": "`+text+`"`)
	}
	pool := func(text string) string {
		return declareAWS("P", "Cognito::UserPool", `"EmailVerificationSubject": "`+text+`"`)
	}
	secret := func(text string) string {
		return declareAWS("P", "SecretsManager::Secret", `"SecretString": {"Ref": "Hidden"}, "Description": "`+text+`"`) +
			`}, "Parameters": {"Hidden": {"Type": "String", "NoEcho": true, "Default": "opensesame1"}`
	}
	hidden := map[string]string{"Hidden": "opensesame1"}
	return map[string]guardingRead{
		"a declared name": {
			app:  topic,
			read: "GetTopicAttributes", write: "CreateTopic", stopped: "GetTopicAttributes",
		},
		// Generated names rarely collide.
		"a generated name": {
			app:  queue,
			read: "GetQueueUrl", write: "CreateQueue", stopped: "GetQueueUrl", warning: "skipped the name conflict check",
		},
		"the owner of a retained resource": {
			before: []string{kept("first"), none}, app: kept("second"),
			read: "GetTopicAttributes", write: "SetTopicAttributes", stopped: "could not check whether the stack takes back",
		},
		// The resource is the stack's own, and an update overwrites drift too.
		"the settings of a retained resource": {
			before: []string{kept("first"), none}, app: kept("second"),
			read: "GetResource", write: "SetTopicAttributes", stopped: "could not check the settings of", warning: "its settings could not be read",
		},
		// An earlier read has shown that the resource exists, so the record decides.
		"what a rollback retained": {
			before: []string{orphan + enginetest.FailingResource("P")}, app: orphan + ", " + enginetest.UserOf(`{"Ref": "P"}`),
			read: "ListQueueTags", write: "PutParameter", stopped: "was not re-imported", warning: "is re-imported",
		},
		// The stack sent no delete, so state is more likely right than not.
		"the tags of a named store": {
			before: []string{table}, command: "destroy",
			read: "ListTagsOfResource", write: "DeleteTable",
			stopped: "could not check whether P still belongs", warning: "could not check whether P still belongs",
		},
		"a resource after an unanswered delete": {
			before: []string{topic, none}, unanswered: "DeleteTopic", app: none,
			read: "GetTopicAttributes", write: "DeleteTopic", stopped: "could not verify the identity",
		},
		// A role may read only its own team's state.
		"the references that order a destroy": {
			other: queue, before: []string{topic}, command: "destroy",
			read: "GetObject", mentions: "Other/us-east-1/state.json", write: "DeleteTopic",
			stopped: "read the references between the stacks", warning: "could not check the imports and resources of stack Other",
		},
		"the record of a former stack": {
			other: store, app: declareAWS("Q", "S3::Bucket", ""),
			read: "GetObject", mentions: "Other/us-east-1/deployed.json", write: "CreateBucket",
			stopped: "whether the app switches to an empty data store", warning: "not compared with stack Other",
		},
		// A role may be limited to the objects that the cdkd CLI uses, and these reads look for no name or content.
		"the registry": {
			app:      queue,
			mentions: "_cdkd-registry/", write: "CreateQueue", stopped: "find the state prefix", warning: "could not use the stack registry",
		},
		"the owner of a stack": {
			before: []string{topic}, command: "destroy",
			read: "GetObject", mentions: "Web/us-east-1/deployed.json", write: "DeleteTopic",
			stopped: "read the deployment record", warning: "deployed.json",
		},
		"the deployed commit": {
			before: []string{topic}, app: queue,
			read: "GetObject", mentions: "deployed.json", write: "CreateQueue",
			stopped: "read the deployment record", warning: "neither checked nor recorded",
		},
		"later deploys": {
			before: []string{topic + enginetest.FailingResource("Made")}, noRollback: true, command: "rollback",
			read: "GetObject", mentions: "index.json", write: "DeleteTopic", stopped: "index.json", warning: "whether a later deploy",
		},
		"pending operations of nested stacks": {
			before: []string{nested}, nested: topic, app: nested + ", " + queue,
			read: "ListObjectsV2", mentions: "Web~", write: "CreateQueue",
			stopped: "check for pending operations", warning: "could not check for pending",
		},
		"the hash of a password": {
			before: []string{secret("first")}, app: secret("second"), parameters: hidden,
			read: "GetObject", mentions: "cdkd-password-hashes", write: "UpdateSecret", stopped: "could not check whether the NoEcho values",
		},
		// A secret's policy may allow writing but never reading, and the app declares the value.
		"the value of a secret": {
			before: []string{secret("first")}, app: declareAWS("P", "SecretsManager::Secret", `"SecretString": "another value"`),
			read: "GetSecretValue", write: "UpdateSecret", stopped: "GetSecretValue", warning: "written again",
		},
		// A role that may change a resource but not read it must still deploy.
		"the state of a rule": {
			before: []string{rule("first")}, app: rule("second"),
			read: "DescribeRule", write: "PutRule", stopped: "DescribeRule", warning: "could not read its State",
		},
		"the state of a schedule": {
			before: []string{schedule("first")}, app: schedule("second"),
			read: "GetSchedule", write: "PUT /schedules/Web-P", stopped: "GetSchedule", warning: "could not read its State",
		},
		"the value of a parameter": {
			before: []string{parameter("first")}, app: parameter("second"),
			read: "GetParameters", write: "PutParameter", stopped: "GetParameters", warning: "could not read its Value",
		},
		"the triggers of a pool": {
			before: []string{pool("first")}, app: pool("second"),
			read: "DescribeUserPool", write: "UpdateUserPool", stopped: "DescribeUserPool", warning: "could not read its LambdaConfig",
		},
		"the schedules of a group": {
			before: []string{declareAWS("P", "Scheduler::ScheduleGroup", "")}, app: none,
			read: "ListSchedules", write: "DELETE /schedule-groups/Web-P", stopped: "ListSchedules", warning: "could not check for schedules",
		},
	}
}

func TestGuardingReadStopsItsWriteInAnOutageAndStopsOrWarnsIfDenied(t *testing.T) {
	t.Parallel()
	for name, c := range guardingReads() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := c.prepare(t)
			sent, report := c.runWith(v, unavailable(c.read, c.mentions))
			if sent || !strings.Contains(report, c.stopped) {
				t.Errorf("after an outage, sent %s: %t; want no write, and %q in:\n%s", c.write, sent, c.stopped, report)
			}
			sent, report = c.runWith(v, deniedRead(c.read, c.mentions))
			if sent != (c.warning != "") || !strings.Contains(report, c.warning) {
				t.Errorf("after a denial, sent %s: %t; want the warning %q in:\n%s", c.write, sent, c.warning, report)
			}
			if sent {
				return
			}
			sent, report = c.run(v)
			if !sent {
				t.Errorf("the rerun did not send %s:\n%s", c.write, report)
			}
		})
	}
}

// prepare makes the earlier deploys.
func (c guardingRead) prepare(t *testing.T) *enginetest.MultiStack {
	v := enginetest.NewMultiStack(t)
	if c.unanswered != "" {
		id := v.AWS.AddFault(unavailable(c.unanswered, ""))
		defer v.AWS.RemoveFault(id)
	}
	deploy := func(app enginetest.Stacks) {
		v.Write(app)
		opt := c.options(v)
		opt.NoRollback, opt.LoseData = c.noRollback, []string{"true"}
		enginetest.Must(v.Engine().Deploy(retry.Faster(t.Context(), 1000), opt))
	}
	if c.other != "" {
		deploy(enginetest.Stacks{"Other": c.other})
	}
	for _, resources := range c.before {
		deploy(enginetest.Stacks{"Web": resources, "Web~N": c.nested})
	}
	return v
}

// options deploys all stacks as a workflow does, so that each gets a deployment record.
func (c guardingRead) options(v *enginetest.MultiStack) engine.DeployOptions {
	opt := enginetest.DeployAll(v.T, v.Dir)
	opt.Revision.Origin = state.Origin{Repository: "acme/shop", Commit: "c"}
	opt.Parameters = c.parameters
	return opt
}

func (c guardingRead) runWith(v *enginetest.MultiStack, fault sandbox.Fault) (sent bool, report string) {
	id := v.AWS.AddFault(fault)
	defer v.AWS.RemoveFault(id)
	return c.run(v)
}

// run runs the command. It returns whether that sent the write, and what it reported.
func (c guardingRead) run(v *enginetest.MultiStack) (sent bool, report string) {
	var said strings.Builder
	config := enginetest.ConfigOn(v.T, v.AWS)
	config.OwnsFormer = func(context.Context, string, engine.StackStatus) bool { return true }
	config.Observe = func(e engine.Event) {
		v.Mu.Lock()
		defer v.Mu.Unlock()
		fmt.Fprintln(&said, e.Text)
	}
	v.AWS.ClearLog()
	res, err := c.start(v, config)
	sent = slices.ContainsFunc(v.AWS.Log(), func(r sandbox.Request) bool { return r.Action == c.write })
	v.Mu.Lock()
	defer v.Mu.Unlock()
	for _, s := range cmp.Or(res, &result.Run{}).Stacks {
		fmt.Fprintln(&said, s.Message, s.Warnings, s.Failures, s.Unaddressed)
	}
	fmt.Fprintln(&said, err)
	return sent, said.String()
}

func (c guardingRead) start(v *enginetest.MultiStack, config engine.Config) (*result.Run, error) {
	ctx := retry.Faster(v.T.Context(), 1000)
	switch c.command {
	case "rollback":
		return engine.New(config).Rollback(ctx, engine.RollbackOptions{Stack: "Web", ResourceTimeout: time.Minute})
	case "destroy":
		config.CheckStack = func(s engine.StackStatus) (warnings []error, _ error) {
			if s.Unread != nil {
				warnings = append(warnings, s.Unread)
			}
			return warnings, nil
		}
		v.Write(enginetest.Stacks{"Web": enginetest.NoResource, "Other": enginetest.NoResource})
		return engine.New(config).Destroy(ctx, destroyOptions(v.Dir, "Web", "Other"))
	}
	v.Write(enginetest.Stacks{"Web": c.app, "Web~N": c.nested})
	return engine.New(config).Deploy(ctx, c.options(v))
}
