package commands_test

import (
	"fmt"
	"strings"
	"testing"

	logs "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
)

const otherState = "cdkd/Other/us-east-1/state.json"

func unavailable(action, mentions string) sandbox.Fault {
	return sandbox.Fault{Action: action, Mentions: mentions, Status: 503, Code: "ServiceUnavailable"}
}

func deniedRead(action, mentions string) sandbox.Fault {
	return sandbox.Fault{Action: action, Mentions: mentions, Status: 403, Code: "AccessDenied"}
}

// deployWithoutBackoff deploys an app with shorter pauses between retries.
func deployWithoutBackoff(v *enginetest.MultiStack, app enginetest.Stacks) *result.Run {
	v.Write(app)
	return enginetest.Must(v.Engine().Deploy(retry.Faster(v.T.Context(), 1000), enginetest.DeployAll(v.T, v.Dir)))
}

func wantRequests(t *testing.T, cloud *sandbox.Sandbox, action string, want int) {
	t.Helper()
	got := 0
	for _, r := range cloud.Log() {
		if r.Action == action {
			got++
		}
	}
	if got != want {
		t.Errorf("got %d requests of %s, want %d", got, action, want)
	}
}

func TestFailedReadStopsTheWriteThatItGuards(t *testing.T) {
	t.Parallel()
	type stacks = enginetest.Stacks
	const (
		bucket       = `"Bucket": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "own"}}`
		rolePolicy   = `"P": {"Type": "AWS::IAM::Policy", "Properties": {"Roles": ["p"], ` + enginetest.NamedPolicy + `}}`
		topicARN     = "arn:aws:sns:us-east-1:123456789012:made"
		topicPolicy  = `"P": {"Type": "AWS::SNS::TopicPolicy", "Properties": {"Topics": ["` + topicARN + `"], "PolicyDocument": ` + anyGrant + `}}`
		subscription = `"P": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": "` + topicARN + `", "Protocol": "sqs", "Endpoint": "arn:aws:sqs:us-east-1:123456789012:q"}}`
	)
	role, bucketPolicy := fmt.Sprintf(enginetest.Role, `"RoleName": "p", `), strings.Replace(policyOnX("P", "Ours"), `"x"`, `"own"`, 1)
	throttled := sandbox.Fault{Action: "GetRolePolicy", Status: 400, Code: "Throttling"}
	for name, c := range map[string]struct {
		own, outside, added string
		fault               sandbox.Fault
		write               string
		stops               bool
	}{
		"an outside role's policy, throttled": {outside: role, added: rolePolicy, fault: throttled, write: "PutRolePolicy", stops: true},
		"an outside role's policy, denied":    {outside: role, added: rolePolicy, fault: deniedRead("GetRolePolicy", ""), write: "PutRolePolicy", stops: true},
		"the own bucket's policy, denied":     {own: bucket, added: bucketPolicy, fault: deniedRead("GetBucketPolicy", ""), write: "PutBucketPolicy", stops: true},
		"an outside topic's policy, outage":   {outside: enginetest.Topic, added: topicPolicy, fault: unavailable("GetTopicAttributes", ""), write: "SetTopicAttributes", stops: true},
		"an outside topic's policy, denied":   {outside: enginetest.Topic, added: topicPolicy, fault: deniedRead("GetTopicAttributes", ""), write: "SetTopicAttributes", stops: true},
		"an outside subscription, outage":     {outside: enginetest.Topic, added: subscription, fault: unavailable("ListSubscriptionsByTopic", ""), write: "Subscribe", stops: true},
		"a declared name, denied":             {added: queueNamed("q"), fault: deniedRead("GetQueueUrl", ""), write: "CreateQueue", stops: true},

		"another account's topic may deny the listing":   {outside: enginetest.Topic, added: subscription, fault: deniedRead("ListSubscriptionsByTopic", ""), write: "Subscribe"},
		"the own topic's listing only serves a rollback": {own: enginetest.Topic, added: subscription, fault: unavailable("ListSubscriptionsByTopic", ""), write: "Subscribe"},
		"the own topic's policy only serves a rollback":  {own: enginetest.Topic, added: topicPolicy, fault: unavailable("GetTopicAttributes", ""), write: "SetTopicAttributes"},
		"a denied bucket may be another account's":       {added: bucket, fault: deniedRead("HeadBucket", "own"), write: "CreateBucket"},
		"a generated name, denied":                       {added: `"Q": {"Type": "AWS::SQS::Queue"}`, fault: deniedRead("GetQueueUrl", ""), write: "CreateQueue"},
		"an error that nothing cures": {outside: role, added: rolePolicy, write: "PutRolePolicy",
			fault: sandbox.Fault{Action: "GetRolePolicy", Status: 501, Code: "NotImplemented"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v, base := enginetest.NewMultiStack(t), enginetest.NoResource
			if c.own != "" {
				base = c.own
			}
			wantRun(t, v.Deploy(stacks{"Web": base, "Other": c.outside}), result.Success)
			app, fault := stacks{"Web": base + "," + c.added}, v.AWS.AddFault(c.fault)
			v.AWS.ClearLog()
			run := deployWithoutBackoff(v, app)
			if c.stops {
				wantRun(t, run, result.Failed)
				wantRequests(t, v.AWS, c.write, 0)
				if f := run.Stacks[0].Failures[0]; !strings.Contains(f.Message, c.fault.Action) || !strings.Contains(f.Remedy, "rerun the command") {
					t.Errorf("want the failed action and the advice to rerun, got %+v", f)
				}
				v.AWS.RemoveFault(fault)
				run = v.Deploy(app)
			}
			wantRun(t, run, result.Success)
			wantRequests(t, v.AWS, c.write, 1)
		})
	}
}

// shareWithOther gives the stack Other a copy of the state of Web, so that both manage the same resources.
func shareWithOther(v *enginetest.MultiStack) {
	web, _ := v.AWS.S3.Object(enginetest.Bucket, "cdkd/Web/us-east-1/state.json")
	v.AWS.S3.PutObject(enginetest.Bucket, otherState, []byte(strings.ReplaceAll(string(web.Body), `"Web"`, `"Other"`)))
}

func TestOutageOfAnotherStacksStateStopsADelete(t *testing.T) {
	t.Parallel()
	v := enginetest.NewMultiStack(t)
	wantRun(t, v.Deploy(enginetest.Stacks{"Web": enginetest.Topic}), result.Success)
	shareWithOther(v)
	outage := v.AWS.AddFault(unavailable("GetObject", otherState))
	app := enginetest.Stacks{"Web": enginetest.NoResource}
	if run := v.Deploy(app); run.Outcome == result.Success {
		t.Error("the deploy succeeded")
	}
	v.AWS.RemoveFault(outage)
	wantRun(t, v.Deploy(app), result.Success)
	wantRequests(t, v.AWS, "DeleteTopic", 0)
}

func TestOutageOfAnotherStacksStateStopsACreateButNotAPlan(t *testing.T) {
	t.Parallel()
	for _, dryRun := range []bool{true, false} {
		t.Run(fmt.Sprint("plan ", dryRun), func(t *testing.T) {
			t.Parallel()
			v := enginetest.NewMultiStack(t)
			wantRun(t, v.Deploy(enginetest.Stacks{"Other": enginetest.Topic}), result.Success)
			v.AWS.AddFault(unavailable("GetObject", otherState))
			v.Write(enginetest.Stacks{"Web": queueNamed("q")})
			opt := enginetest.DeployAll(t, v.Dir)
			opt.DryRun = dryRun
			s := enginetest.Must(v.Engine().Deploy(t.Context(), opt)).Stacks[0]
			if text := fmt.Sprint(s.Message, s.Warnings); (s.Outcome == result.Success) != dryRun || !strings.Contains(text, otherState) {
				t.Errorf("got %s: %s", s.Outcome, text)
			}
			wantRequests(t, v.AWS, "CreateQueue", 0)
		})
	}
}

func TestUnreadableStateOfAnUnrelatedStackStopsNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		spoil    func(*enginetest.MultiStack)
		warnings int
	}{
		"malformed": {func(v *enginetest.MultiStack) { v.AWS.S3.PutObject(enginetest.Bucket, otherState, []byte("{")) }, 1},
		"denied":    {func(v *enginetest.MultiStack) { v.AWS.AddFault(deniedRead("GetObject", otherState)) }, 1},
		"a short outage": {func(v *enginetest.MultiStack) {
			outage := unavailable("GetObject", otherState)
			outage.Count = 12 // more than the SDK's retries
			v.AWS.AddFault(outage)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := enginetest.NewMultiStack(t)
			wantRun(t, v.Deploy(enginetest.Stacks{"Web": enginetest.Topic, "Other": queueNamed("other")}), result.Success)
			c.spoil(v)
			wantRun(t, v.Deploy(enginetest.Stacks{"Web": queueNamed("q")}), result.Success)
			wantRequests(t, v.AWS, "DeleteTopic", 1)
			if got := v.CountEvents("could not check"); got != c.warnings {
				t.Errorf("got %d warnings, want %d", got, c.warnings)
			}
		})
	}
}

func TestOutageOfAnotherStacksStateKeepsTheEntriesThatItDeclares(t *testing.T) {
	t.Parallel()
	v := newTwoForms(t)
	wantRun(t, v.Deploy(enginetest.Stacks{"Web": v.standalone()}), result.Success)
	wantRun(t, v.Deploy(enginetest.Stacks{"Base": v.hosts(true)}), result.Success)
	outage := v.AWS.AddFault(unavailable("GetObject", "cdkd/Web/us-east-1/state.json"))
	wantRun(t, v.Deploy(enginetest.Stacks{"Base": v.hosts(false)}), result.Failed)
	v.want("after the outage", "GetObject")
	v.AWS.RemoveFault(outage)
	wantRun(t, v.Deploy(enginetest.Stacks{"Base": v.hosts(false)}), result.Success)
	v.want("after the rerun", "PutObject")
}

func TestOutageInAnotherAccountStopsADestroy(t *testing.T) {
	t.Parallel()
	for fault, deletes := range map[sandbox.Fault]int{unavailable("ListObjectsV2", ""): 0, deniedRead("ListObjectsV2", ""): 1} {
		t.Run(fault.Code, func(t *testing.T) {
			t.Parallel()
			e, o := newOrganization(t)
			dir := appOf(t, accountStack{id: "Web", name: "Web", account: ours,
				resources: enginetest.Topic + `}, "Outputs": {"Arn": {"Value": {"Ref": "Made"}}`})
			wantRun(t, enginetest.Must(e.Deploy(t.Context(), enginetest.DeployAll(t, dir))), result.Success)
			o.theirs.AddFault(fault)
			_, _ = engine.New(o.config(t)).Destroy(t.Context(), destroyOptions(dir, "Web"))
			wantRequests(t, o.ours, "DeleteTopic", deletes)
		})
	}
}

func TestOutageInAnotherAccountStopsADeploysDelete(t *testing.T) {
	t.Parallel()
	e, o := newOrganization(t)
	web := func(resources string) engine.DeployOptions {
		return enginetest.DeployAll(t, appOf(t, accountStack{id: "Web", name: "Web", account: ours, resources: resources}))
	}
	wantRun(t, enginetest.Must(e.Deploy(t.Context(), web(enginetest.Topic+`}, "Outputs": {"Arn": {"Value": {"Ref": "Made"}}`))), result.Success)
	// The role of one account's job need not read the other accounts, so a denial only warns.
	for deletes, fault := range []sandbox.Fault{unavailable("ListObjectsV2", ""), deniedRead("ListObjectsV2", "")} {
		id := o.theirs.AddFault(fault)
		enginetest.Must(engine.New(o.config(t)).Deploy(t.Context(), web(enginetest.NoResource)))
		wantRequests(t, o.ours, "DeleteTopic", deletes)
		o.theirs.RemoveFault(id)
	}
}

func TestOutageStopsTheResumeOfATableThatMayHaveBeenRecreated(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStack(t, enginetest.Only("Table"))
	s.Want(s.CancelAfter("DescribeTable"), result.Cancelled)
	s.Finish()
	outage := s.AddFault(unavailable("DescribeTable", ""))
	ctx, opt := retry.Faster(t.Context(), 1000), enginetest.DeployAll(t, s.Dir)
	st := enginetest.Must(s.Process().Engine.Deploy(ctx, opt)).Stacks[0]
	if s.Want(st, result.Failed); !strings.Contains(st.Message, "could not check whether Table still belongs to this stack") {
		t.Errorf("got %s", st.Message)
	}
	s.RemoveFault(outage)
	if st := s.Process().Deploy(); st.Outcome == result.Failed {
		t.Errorf("the rerun failed: %s", st.Message)
	}
	s.WantOnce("CreateTable")
}

func TestOutageStopsATakeBackFromOverwritingUnreadSettings(t *testing.T) {
	t.Parallel()
	s := newSharedAccount(t).stack(t, "Unread")
	app := func(name string) string {
		return retainedP("SNS::Topic", `"TopicName": "kept", "DisplayName": "`+name+`"`)
	}
	topic := s.leave(app("first"))
	enginetest.Must(sns.NewFromConfig(s.Config()).SetTopicAttributes(t.Context(), &sns.SetTopicAttributesInput{
		TopicArn: &topic, AttributeName: new("DisplayName"), AttributeValue: new("by hand"),
	}))
	// The settings are read through Cloud Control, and the name is looked up in SNS.
	outage := s.AddFault(unavailable("GetResource", ""))
	s.writes = nil
	if s.want(s.deploy(app("second")), result.Failed); s.writes != nil {
		t.Errorf("the deploy sent %q", s.writes)
	}
	s.RemoveFault(outage)
	s.want(s.deploy(app("second")), result.Success)
}

func TestFailedLookupOfAFunctionsLogGroupKeepsItsRetention(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	for i, fault := range []sandbox.Fault{unavailable("DescribeLogGroups", ""), deniedRead("DescribeLogGroups", "")} {
		name := fmt.Sprint("busy", i)
		s, group := account.stack(t, name), "/aws/lambda/"+name
		enginetest.Must(logs.NewFromConfig(s.Config()).CreateLogGroup(t.Context(), &logs.CreateLogGroupInput{LogGroupName: &group}))
		id := s.AddFault(fault)
		s.want(s.deploy(functionWithLogs(name, "Retain")), result.Failed)
		s.RemoveFault(id)
		s.wantRetention(group, 0)
	}
}
