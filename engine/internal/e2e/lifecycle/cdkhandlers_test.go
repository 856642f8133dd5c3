package lifecycle_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

// A handledStack has a function that behaves as the CDK's handlers do; package acceptance runs the real
// ones. The bucket "uploads" is outside the stack, and has the object "v1/photo".
type handledStack struct {
	*enginetest.Stack

	mu sync.Mutex
	// settings holds what the handlers wrote, other than objects: a retention, a delegation or a notification.
	settings map[string]string
	failures map[string]string // by event, the reason with which it fails once, after it has taken effect
	events   []string          // such as "Create Site"
}

func startHandled(t *testing.T, resources ...string) *handledStack {
	t.Helper()
	s := &handledStack{Stack: enginetest.StartStack(t, "{}"), settings: map[string]string{}, failures: map[string]string{}}
	s.CreateHandler()
	s.Handle("handler", s.handle)
	s.S3.AddBucket("uploads", "us-east-1", "")
	s.S3.PutObject("uploads", "v1/photo", nil)
	s.deploy(result.Success, resources...)
	s.events = nil
	return s
}

// declare adds a resource that stays, so that no deploy is the stack's first.
func (s *handledStack) declare(resources ...string) {
	s.Declare(append(slices.Clone(resources), enginetest.NoResource)...)
}

func (s *handledStack) deploy(want result.Outcome, resources ...string) *result.Stack {
	s.T.Helper()
	s.declare(resources...)
	st := s.Process().DeployWith(engine.DeployOptions{})
	s.Want(st, want)
	return st
}

// rollBack deploys resources, fails after the last of them and rolls back.
func (s *handledStack) rollBack(resources ...string) *result.Stack {
	s.T.Helper()
	defer s.RemoveFault(s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"}))
	return s.deploy(result.Failed, enginetest.ThenQueue(resources...)...)
}

// leaveUnfinished is like rollBack, but does not roll back.
func (s *handledStack) leaveUnfinished(resources ...string) {
	s.T.Helper()
	s.declare(enginetest.ThenQueue(resources...)...)
	s.FailDeploy()
}

var withHidden = engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}}

// deployHidden deploys a resource that reads the NoEcho parameter Hidden.
func (s *handledStack) deployHidden(resource string) {
	s.T.Helper()
	s.DeclareNoEcho(resource)
	s.Want(s.Process().DeployWith(withHidden), result.Success)
}

// killAtInvocation kills a deploy at the nth event that it sends. If after is set, the handler gets it.
func (s *handledStack) killAtInvocation(nth int, after bool) {
	s.T.Helper()
	revive := s.KillAt(nth, after, func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/invocations") })
	s.Process().Deploy()
	if !revive() {
		s.T.Fatalf("the deploy sent only %q", s.events)
	}
}

func (s *handledStack) failOnce(event, reason string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failures[event] = reason
}

func (s *handledStack) wantObjects(bucket string, want ...string) {
	s.T.Helper()
	var got []string
	for _, o := range s.S3.Objects(bucket) {
		got = append(got, o.Key)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		s.T.Errorf("objects in %s:\n%s\n%s", bucket, diff, &s.Output)
	}
}

// wantSettings takes each setting as NAME=VALUE.
func (s *handledStack) wantSettings(want ...string) {
	s.T.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	var got []string
	for _, name := range slices.Sorted(maps.Keys(s.settings)) {
		got = append(got, name+"="+s.settings[name])
	}
	if diff := cmp.Diff(want, got); diff != "" {
		s.T.Errorf("settings after %q:\n%s\n%s", s.events, diff, &s.Output)
	}
}

func (s *handledStack) wantEvents(want ...string) {
	s.T.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if diff := cmp.Diff(want, s.events); diff != "" {
		s.T.Errorf("events:\n%s\n%s", diff, &s.Output)
	}
}

// wantOneWarning checks that the resources of a run were all addressed, with one warning that has the text.
func (s *handledStack) wantOneWarning(st *result.Stack, text string) {
	s.T.Helper()
	if len(st.Warnings) != 1 || !strings.Contains(st.Warnings[0], text) || st.Unaddressed != nil {
		s.T.Errorf("warnings %q, unaddressed %v; want one warning with %q", st.Warnings, st.Unaddressed, text)
	}
}

// A handlerEvent is a custom resource request.
type handlerEvent struct {
	request         string
	properties, old map[string]any
}

func textOf(properties map[string]any, name string) string {
	text, _ := properties[name].(string)
	return text
}

func (s *handledStack) handle(ctx context.Context, event map[string]any) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := handlerEvent{request: textOf(event, "RequestType")}
	e.properties, _ = event["ResourceProperties"].(map[string]any)
	e.old, _ = event["OldResourceProperties"].(map[string]any)
	name := e.request + " " + textOf(event, "LogicalResourceId")
	s.events = append(s.events, name)

	response := map[string]any{}
	var err error
	switch event["ResourceType"] {
	case "Custom::CDKBucketDeployment":
		err = s.syncFiles(ctx, e)
	case "Custom::S3AutoDeleteObjects":
		if e.request == "Delete" {
			err = s.empty(ctx, textOf(e.properties, "BucketName"), "")
		}
	case "Custom::LogRetention":
		response["PhysicalResourceId"], err = e.properties["LogGroupName"], s.setRetention(ctx, e)
	case "Custom::S3BucketNotifications":
		err = s.notify(e)
	case "Custom::CrossAccountZoneDelegation":
		s.set(e, textOf(e.properties, "DelegatedZoneName")+parentZoneOf(e))
	case "Custom::VpcRestrictDefaultSG":
		s.set(e, textOf(e.properties, "DefaultSecurityGroupId"))
	default:
		response["PhysicalResourceId"] = e.properties["ID"]
		s.set(e, textOf(e.properties, "Name"))
	}
	keepsName := event["ResourceType"] == "Custom::S3BucketNotifications"
	if e.request == "Create" && response["PhysicalResourceId"] == nil && !keepsName {
		response["PhysicalResourceId"] = uuid.NewString()
	}
	if reason := s.failures[name]; reason != "" {
		delete(s.failures, name)
		err = errors.New(reason)
	}
	if err != nil {
		response["Status"], response["Reason"] = "FAILED", err.Error()
	}
	maps.DeleteFunc(response, func(_ string, v any) bool { return v == nil })
	return nil, sandbox.Respond(ctx, event, response)
}

func (s *handledStack) set(e handlerEvent, name string) {
	s.settings[name] = textOf(e.properties, "Value")
	if e.request == "Delete" {
		delete(s.settings, name)
	}
}

// parentZoneOf returns " in ID" for the hosted zone that has a delegation's record. A name is looked up in
// the role's account.
func parentZoneOf(e handlerEvent) string {
	id := strings.TrimPrefix(textOf(e.properties, "ParentZoneId"), "/hostedzone/")
	switch {
	case id != "":
		return " in " + id
	case textOf(e.properties, "ParentZoneName") == "":
		return ""
	case strings.Contains(textOf(e.properties, "AssumeRoleArn"), ":111111111111:"):
		return " in Z1"
	}
	return " in Z2"
}

func (s *handledStack) syncFiles(ctx context.Context, e handlerEvent) error {
	destination := func(properties map[string]any) (bucket, directory string) {
		return textOf(properties, "DestinationBucketName"), textOf(properties, "DestinationBucketKeyPrefix") + "/"
	}
	bucket, directory := destination(e.properties)
	oldBucket, oldDirectory := destination(e.old)
	retains, moves := e.properties["RetainOnDelete"] != "false", oldBucket != bucket || oldDirectory != directory
	switch {
	case e.request == "Delete" && retains:
		return nil
	case e.request == "Delete":
		return s.empty(ctx, bucket, directory)
	case e.request == "Update" && moves && !retains:
		if err := s.empty(ctx, oldBucket, oldDirectory); err != nil {
			return err
		}
	}
	if e.properties["Prune"] != "false" {
		if err := s.empty(ctx, bucket, directory); err != nil {
			return err
		}
	}
	s.S3.PutObject(bucket, directory+"index", []byte(textOf(e.properties, "Value")))
	return nil
}

func (s *handledStack) empty(ctx context.Context, bucket, directory string) (err error) {
	config := s.Config()
	if bucket == "remote" {
		config.Region = "eu-west-1"
	}
	for _, o := range s.S3.Objects(bucket) {
		if strings.HasPrefix(o.Key, directory) && err == nil {
			_, err = s3.NewFromConfig(config).DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &bucket, Key: &o.Key})
		}
	}
	return err
}

func (s *handledStack) setRetention(ctx context.Context, e handlerEvent) (err error) {
	client, name := cloudwatchlogs.NewFromConfig(s.Config()), textOf(e.properties, "LogGroupName")
	_, exists := s.settings[name]
	if e.request == "Delete" {
		delete(s.settings, name)
		_, err = client.DeleteLogGroup(ctx, &cloudwatchlogs.DeleteLogGroupInput{LogGroupName: &name})
		return err
	}
	if !exists {
		_, err = client.CreateLogGroup(ctx, &cloudwatchlogs.CreateLogGroupInput{LogGroupName: &name})
	}
	s.settings[name] = textOf(e.properties, "RetentionInDays")
	return err
}

// addLogGroup creates a log group outside the stack.
func (s *handledStack) addLogGroup(name string) {
	enginetest.Must(cloudwatchlogs.NewFromConfig(s.Config()).CreateLogGroup(s.T.Context(), &cloudwatchlogs.CreateLogGroupInput{LogGroupName: &name}))
	s.settings[name] = "forever"
}

// notify models a bucket of another owner. A Delete removes every notification with the stack's ID.
func (s *handledStack) notify(e handlerEvent) error {
	prefix := textOf(e.properties, "Prefix")
	switch {
	case e.request == "Delete":
		maps.DeleteFunc(s.settings, func(_, owner string) bool { return owner == "stack" })
	case s.settings[prefix] != "":
		return errors.New("Configuration is ambiguously defined")
	default:
		s.settings[prefix] = "stack"
	}
	return nil
}

func handled(id, typ, properties string) string {
	return fmt.Sprintf(`%q: {"Type": "Custom::%s", "Properties": {"ServiceToken": "arn:aws:lambda:us-east-1:123456789012:function:handler", %s}}`, id, typ, properties)
}

func filesIn(id, bucket, prefix string) string {
	return handled(id, "CDKBucketDeployment", `"RetainOnDelete": false, "Prune": false, "DestinationBucketName": `+bucket+`, "DestinationBucketKeyPrefix": "`+prefix+`"`)
}

func filesAt(id, prefix string) string { return filesIn(id, `"uploads"`, prefix) }

func retentionOf(id, days string) string {
	return handled(id, "LogRetention", `"LogGroupName": "logs", "RemovalPolicy": "destroy", "RetentionInDays": `+days)
}
