package commands_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox"
)

func badRequest(code, message string) error {
	return &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusBadRequest}},
		Err:      &smithy.GenericAPIError{Code: code, Message: message},
	}}
}

// killAfterFirstWrite deploys resources, fails every request after the first write outside the state bucket, and
// removes the lock. No save of state arrives.
func (s *tenant) killAfterFirstWrite(resources string) {
	s.t.Helper()
	alive, die := context.WithTimeout(s.t.Context(), time.Minute)
	defer die()
	kill := func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (out middleware.InitializeOutput, m middleware.Metadata, err error) {
		if put, ok := in.Parameters.(*s3.PutObjectInput); ok && *put.Key == s.stateKey() {
			<-alive.Done()
		}
		if alive.Err() == nil {
			out, m, err = next.HandleInitialize(ctx, in)
			isRead := readOperation.MatchString(reflect.TypeOf(in.Parameters).Elem().Name())
			if isRead || strings.Contains(string(enginetest.Must(json.Marshal(in.Parameters))), s.bucket) {
				return out, m, err
			}
			die()
		}
		return out, m, badRequest("Gone", "killed")
	}
	config := s.config
	config.AWS.APIOptions = append(slices.Clone(config.AWS.APIOptions), func(stack *middleware.Stack) error {
		return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("Kill", kill), middleware.Before)
	})
	enginetest.WriteApp(s.t, s.options.Assembly, map[string]string{s.name: resources})
	_, _ = engine.New(config).Deploy(s.context(), s.options)
	if !errors.Is(alive.Err(), context.Canceled) {
		s.t.Fatal("the deploy wrote nothing")
	}
	enginetest.Must(engine.New(s.config).ForceUnlock(s.context(), []string{s.name}, "us-east-1"))
}

// destroyApp is like destroy, for a stack that may have no state.
func (s *tenant) destroyApp() {
	s.t.Helper()
	run := enginetest.Must(engine.New(s.config).Destroy(s.context(), destroyOptions(s.options.Assembly)))
	if _, remains := s.S3.Object(s.bucket, s.ledgerKey()); remains {
		s.t.Fatalf("the destroy left the ledger: %s %+v", run.Outcome, run.Stacks[0].Unaddressed)
	}
}

func (s *tenant) ledgerKey() string { return "cdkd/" + s.name + "/us-east-1/create-tokens.json" }

// downgradeLedger leaves the ledger as an earlier release does if its last write is lost.
func (s *tenant) downgradeLedger() {
	key := s.ledgerKey()
	stored, _ := s.S3.Object(s.bucket, key)
	ledger := enginetest.ParseObject(s.t, regexp.MustCompile(` ?place!=[^ "]+`).ReplaceAllString(string(stored.Body), ""))
	ledger.Object("sent").Delete("P@properties")
	s.S3.PutObject(s.bucket, key, []byte(value.JSON(ledger)))
}

// withLateHost declares P on a host that the plan does not know.
func withLateHost(typ string, properties *value.Object) string {
	late := func(host any) any {
		joined := value.NewObject("Fn::Join", []any{"|", []any{host, value.NewObject("Ref", "Late")}})
		return value.NewObject("Fn::Select", []any{"0", value.NewObject("Fn::Split", []any{"|", joined})})
	}
	properties = properties.Clone()
	for _, name := range []string{"AutoScalingGroupName", "Bucket", "FunctionName", "LoadBalancerArn", "NetworkAclId", "Queues", "SubnetId", "TopicArn", "Topics"} {
		if hosts := properties.List(name); hosts != nil {
			properties.Set(name, []any{late(hosts[0])})
		} else if properties.Has(name) {
			properties.Set(name, late(properties.Value(name)))
		}
	}
	return typeCase{Properties: []byte(value.JSON(properties))}.declare("P", typ) + "," + declaration("Late", "AWS::EC2::VPC", `"CidrBlock": "10.9.0.0/16"`)
}

func TestKilledDeployResumesOnlyTheAttachmentThatItWrote(t *testing.T) {
	t.Parallel()
	types := maps.Clone(outsideAttachments)
	types["S3::BucketPolicy"] = []string{"S3::Bucket"}
	for typ, hosts := range types {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			account := newSharedAccount(t)
			owner := account.stack(t, "Owner")
			owner.want(owner.deploy(declareTypes(append(hosts, typ)...)), result.Success)
			theirs := owner.record().Row(logicalIDOf(typ))
			app := withLateHost(theirs.ResourceType, theirs.Properties)

			s := account.stack(t, "Copy")
			s.killAfterFirstWrite(app)
			for range 2 {
				if got := enginetest.Failures(s.deploy(app)); !strings.Contains(got, "already exists") {
					t.Fatalf("want a conflict, got %q", got)
				}
			}

			owner.want(owner.deploy(declareTypes(hosts...)), result.Success)
			app = typeCase{Properties: []byte(value.JSON(theirs.Properties))}.declare("P", theirs.ResourceType)
			for _, name := range []string{"Current", "Earlier"} {
				clear(account.results)
				s = account.stack(t, name)
				s.killAfterFirstWrite(app)
				if name == "Earlier" {
					s.downgradeLedger()
				}
				s.want(s.deploy(app), result.Success)
				s.destroy()
			}
		})
	}
}

func outsideTopic(s *tenant) string {
	return *enginetest.Must(sns.NewFromConfig(s.Config()).CreateTopic(s.t.Context(), &sns.CreateTopicInput{Name: &s.name})).TopicArn
}

func setTopicPolicy(s *tenant, topic, policy string) {
	enginetest.Must(sns.NewFromConfig(s.Config()).SetTopicAttributes(s.t.Context(), &sns.SetTopicAttributesInput{
		TopicArn: &topic, AttributeName: new("Policy"), AttributeValue: &policy,
	}))
}

func policyOfTopic(topic, id string) string {
	return declaration("P", "AWS::SNS::TopicPolicy", fmt.Sprintf(`"Topics": [%q], "PolicyDocument": {"Id": %q, "Statement": []}`, topic, id))
}

func subscriptionTo(topic, protocol, endpoint string) string {
	return declaration("P", "AWS::SNS::Subscription", fmt.Sprintf(`"TopicArn": %q, "Protocol": %q, "Endpoint": %q`, topic, protocol, endpoint))
}

func TestLedgerOfAnEarlierReleaseExcusesOnlyTheHostsThatItLists(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	owner, s := account.stack(t, "Owner"), account.stack(t, "Copy")
	theirs := policyOfTopic(outsideTopic(owner), "app")
	owner.want(owner.deploy(theirs), result.Success)
	own := policyOfTopic(outsideTopic(s), "app")
	s.killAfterFirstWrite(own)
	s.downgradeLedger()
	s.want(s.deploy(theirs), result.Failed)
	s.want(s.deploy(theirs), result.Failed)
	s.want(s.deploy(own), result.Success)
}

const outsideQueueARN = "arn:aws:sqs:us-east-1:123456789012:outside"

func TestAttachmentThatAKillAndADestroyLeftIsNotRefused(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	longID := strings.Repeat("x", 600) // the ledger omits such a document
	for name, declare := range map[string]func(topic string) string{
		"Subscription":       func(topic string) string { return subscriptionTo(topic, "sqs", outsideQueueARN) },
		"Policy":             func(topic string) string { return policyOfTopic(topic, "app") },
		"LongPolicy":         func(topic string) string { return policyOfTopic(topic, longID) },
		"ReplacedPolicy":     func(topic string) string { return policyOfTopic(topic, "app") },
		"ReplacedLongPolicy": func(topic string) string { return policyOfTopic(topic, longID) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := account.stack(t, name)
			topic, want := outsideTopic(s), result.Success
			s.killAfterFirstWrite(declare(topic))
			s.destroyApp()
			if strings.HasPrefix(name, "Replaced") {
				setTopicPolicy(s, topic, `{"Id": "theirs", "Statement": []}`)
				want = result.Failed
			}
			s.want(s.deploy(declare(topic)), want)
		})
	}
	t.Run("OlderThanTheCreate", func(t *testing.T) {
		t.Parallel()
		owner, s := account.stack(t, "Owner"), account.stack(t, "Copy")
		owner.want(owner.deploy(subscriptionTo(outsideTopic(owner), "sqs", outsideQueueARN)), result.Success)
		theirs := owner.record().Row("P")
		app := withLateHost(theirs.ResourceType, theirs.Properties)
		s.killAfterFirstWrite(app)
		s.destroyApp()
		s.want(s.deploy(app), result.Failed)
	})
}

func TestStacksOfOneRunTakeTurnsAtAnOutsidePlace(t *testing.T) {
	t.Parallel()
	const topic = "arn:aws:sns:us-east-1:123456789012:made"
	subscription := subscriptionTo(topic, "sqs", outsideQueueARN)
	for name, c := range map[string]struct {
		first, second string
		slow          sandbox.Fault
		want          result.Outcome
	}{
		"they share a subscription": {subscription, subscription, sandbox.Fault{Action: "Subscribe", After: true}, result.Success},
		"they share a policy":       {policyOfTopic(topic, "a"), policyOfTopic(topic, "a"), sandbox.Fault{Action: "SetTopicAttributes"}, result.Success},
		"another policy is refused": {policyOfTopic(topic, "a"), policyOfTopic(topic, "b"), sandbox.Fault{Action: "SetTopicAttributes"}, result.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := enginetest.NewMultiStack(t)
			wantRun(t, v.Deploy(enginetest.Stacks{"Base": enginetest.Topic}), result.Success)
			// The second stack reaches the place while the first one's write awaits its answer.
			c.slow.Count, c.slow.Delay = 1, 2*time.Second
			v.AWS.AddFault(c.slow)
			v.AWS.AddFault(sandbox.Fault{Action: "CreateQueue", Delay: time.Second})
			second := strings.Replace(c.second, "{", `{"DependsOn": "Queue", `, 1) + "," + queueNamed("q")
			v.Write(enginetest.Stacks{"First": c.first, "Second": second})
			options := enginetest.DeployAll(t, v.Dir)
			options.StackConcurrency = 2
			wantRun(t, enginetest.Must(v.Engine().Deploy(t.Context(), options)), c.want)
		})
	}
}

func TestPolicyOnAQueueThatASecretNamesIsTheStacksOwn(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	for name, position := range map[string]int{"First": 0, "Second": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := account.stack(t, name)
			queues, secrets := sqs.NewFromConfig(s.Config()), secretsmanager.NewFromConfig(s.Config())
			queue := func(suffix string) *string {
				return enginetest.Must(queues.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new(name + suffix)})).QueueUrl
			}
			enginetest.Must(secrets.CreateSecret(t.Context(), &secretsmanager.CreateSecretInput{Name: &name, SecretString: queue("Named")}))
			hosts := slices.Insert([]any{*queue("Plain")}, position, any("{{resolve:secretsmanager:"+name+"}}"))
			policy := func(id string, hosts ...any) string {
				document := `{"Id": "` + id + `", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "sqs:SendMessage"}]}`
				return declaration("P", "AWS::SQS::QueuePolicy", `"Queues": `+value.JSON(hosts)+`, "PolicyDocument": `+document)
			}
			s.want(s.deploy(policy("first", hosts...)), result.Success)
			s.want(s.deploy(policy("second", hosts...)), result.Success)

			theirs := []string{"different"}
			if position == 0 { // only the physical ID can tell a copy's policy from the stack's
				theirs = append(theirs, "second")
			}
			for _, id := range theirs {
				other, url := account.stack(t, name+id), queue(id)
				other.want(other.deploy(policy(id, *url)), result.Success)
				enginetest.Must(secrets.PutSecretValue(t.Context(), &secretsmanager.PutSecretValueInput{SecretId: &name, SecretString: url}))
				s.writes = nil
				if s.want(s.deploy(policy("third", hosts...)), result.Failed); s.writes != nil {
					t.Errorf("the deploy sent %q", s.writes)
				}
			}
		})
	}
}

func TestOnlyAnUneditedDefaultTopicPolicyIsOverwritten(t *testing.T) {
	t.Parallel()
	const original = `{"Version": "2008-10-17", "Id": "__default_policy_ID", "Statement": [{"Sid": "__default_statement_ID",
		"Effect": "Allow", "Principal": {"AWS": "*"}, "Resource": "TOPIC",
		"Action": ["SNS:GetTopicAttributes", "SNS:SetTopicAttributes", "SNS:AddPermission", "SNS:RemovePermission", "SNS:DeleteTopic",
			"SNS:ListSubscriptionsByTopic", "SNS:Subscribe", "SNS:Publish"],
		"Condition": {"StringEquals": {"AWS:SourceOwner": "123456789012"}}}]}`
	account := newSharedAccount(t)
	for name, c := range map[string]struct {
		old, new string
		want     result.Outcome
	}{
		"Reordered":      {`"SNS:Subscribe", "SNS:Publish"`, `"SNS:Publish", "SNS:Subscribe"`, result.Success},
		"Receive":        {`"SNS:Publish"`, `"SNS:Publish", "SNS:Receive"`, result.Success},
		"SourceAccount":  {"SourceOwner", "SourceAccount", result.Success},
		"Condition":      {`"StringEquals": {"AWS:SourceOwner": "123456789012"}`, `"ArnLike": {"aws:SourceArn": "arn:aws:s3:::uploads"}`, result.Failed},
		"AddedCondition": {`"StringEquals"`, `"Bool": {"aws:SecureTransport": "true"}, "StringEquals"`, result.Failed},
		"NoCondition":    {`"Condition": {"StringEquals": {"AWS:SourceOwner": "123456789012"}}`, `"Condition": {}`, result.Failed},
		"Account":        {`: "123456789012"`, `: "210987654321"`, result.Failed},
		"Effect":         {"Allow", "Deny", result.Failed},
		"Principal":      {`"AWS": "*"`, `"Service": "s3.amazonaws.com"`, result.Failed},
		"Actions":        {`"SNS:Subscribe", `, "", result.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := account.stack(t, name)
			topic := outsideTopic(s)
			setTopicPolicy(s, topic, strings.NewReplacer(c.old, c.new, "TOPIC", topic).Replace(original))
			s.want(s.deploy(policyOfTopic(topic, "app")), c.want)
		})
	}
}

// listSubscriptionsAs makes SNS list every subscription with status in place of its ARN. As SNS's API reference
// says, one that is pending confirmation cannot be unsubscribed. That lasts until confirm is called.
func (s *tenant) listSubscriptionsAs(status string) (confirm func()) {
	answer := func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (out middleware.InitializeOutput, m middleware.Metadata, err error) {
		if _, ok := in.Parameters.(*sns.UnsubscribeInput); ok {
			return out, m, badRequest("InvalidParameter", "Cannot unsubscribe a subscription that is pending confirmation")
		}
		out, m, err = next.HandleInitialize(ctx, in)
		switch got := out.Result.(type) {
		case *sns.ListSubscriptionsByTopicOutput:
			for i := range got.Subscriptions {
				got.Subscriptions[i].SubscriptionArn = &status
			}
		case *sns.GetSubscriptionAttributesOutput:
			got.Attributes["PendingConfirmation"] = "true"
		}
		return out, m, err
	}
	before := s.config.AWS.APIOptions
	s.config.AWS.APIOptions = append(slices.Clone(before), func(stack *middleware.Stack) error {
		return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("Status", answer), middleware.Before)
	})
	return func() { s.config.AWS.APIOptions = before }
}

func (s *tenant) unsubscribed() bool {
	return slices.ContainsFunc(s.writes, func(write string) bool { return strings.HasPrefix(write, "Unsubscribe ") })
}

// The subscription may be what an earlier preview's destroy left, or someone else's.
func TestAnothersUnconfirmedSubscriptionIsUsedButNotDeleted(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	deploy := func(s *tenant, app string) { s.want(s.deploy(app), result.Success) }
	for name, history := range map[string]func(s *tenant, app string){
		"Deployed": deploy,
		"Updated": func(s *tenant, app string) {
			deploy(s, app)
			deploy(s, strings.Replace(app, `"Protocol"`, `"FilterPolicy": {"kind": ["a"]}, "Protocol"`, 1))
		},
		"Renamed": func(s *tenant, app string) {
			deploy(s, app)
			deploy(s, strings.Replace(app, `"P"`, `"Q"`, 1))
		},
		"Destroyed": func(s *tenant, app string) {
			deploy(s, app)
			s.destroy()
			deploy(s, app)
		},
		"Retained": func(s *tenant, app string) {
			deploy(s, retaining(app))
			s.destroy()
			deploy(s, app)
		},
		"RolledBack": func(s *tenant, app string) {
			s.want(s.deploy(app+failsAfterP), result.Failed)
			deploy(s, app)
		},
		"Killed": func(s *tenant, app string) {
			s.killAfterFirstWrite(app)
			deploy(s, app)
		},
		"KilledAndDestroyed": func(s *tenant, app string) {
			s.killAfterFirstWrite(app)
			s.destroyApp()
			deploy(s, app)
		},
		"SharedWithAnotherPreview": func(s *tenant, app string) {
			first := *s
			first.name, first.options = "First", enginetest.DeployAll(s.t, s.t.TempDir())
			deploy(&first, app)
			deploy(s, app)
			first.destroy()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			owner, s := account.stack(t, name+"Owner"), account.stack(t, name)
			app := subscriptionTo(outsideTopic(owner), "email", "a@example.com")
			deploy(owner, app)
			confirm := s.listSubscriptionsAs("PendingConfirmation")
			history(s, app)
			confirm()
			if run := s.destroy(); s.unsubscribed() || run.Stacks[0].Warnings == nil {
				t.Errorf("want a warning and no delete, got %v after %q", run.Stacks[0].Warnings, s.writes)
			}
		})
	}
}

func TestStackTakesBackTheUnconfirmedSubscriptionThatItLeft(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	for name, leave := range map[string]func(s *tenant, app string){
		"Destroyed": func(s *tenant, app string) {
			s.want(s.deploy(app), result.Success)
			s.destroy()
		},
		"Retained": func(s *tenant, app string) {
			s.want(s.deploy(retaining(app)), result.Success)
			s.destroy()
		},
		"RolledBackTwice": func(s *tenant, app string) {
			s.rollBack(app)
			s.want(s.deploy(app+failsAfterP), result.Failed)
		},
		"Renamed": func(s *tenant, app string) { s.want(s.deploy(strings.Replace(app, `"P"`, `"Q"`, 1)), result.Success) },
		"Killed":  func(s *tenant, app string) { s.killAfterFirstWrite(app) },
		"KilledAndDestroyed": func(s *tenant, app string) {
			s.killAfterFirstWrite(app)
			s.destroyApp()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := account.stack(t, name)
			confirm := s.listSubscriptionsAs("PendingConfirmation")
			app := subscriptionTo(outsideTopic(s), "email", "a@example.com")
			leave(s, app)
			s.want(s.deploy(app), result.Success)
			confirm()
			if s.destroy(); !s.unsubscribed() {
				t.Error("the destroy left the stack's own subscription")
			}
		})
	}
	t.Run("Deleted", func(t *testing.T) {
		t.Parallel()
		owner, s := account.stack(t, "Owner"), account.stack(t, "Later")
		app := subscriptionTo(outsideTopic(owner), "email", "a@example.com")
		owner.want(owner.deploy(app), result.Success)
		s.listSubscriptionsAs("Deleted")
		run := s.deploy(app)
		if s.want(run, result.Success); run.Stacks[0].Warnings != nil {
			t.Errorf("got warnings %v", run.Stacks[0].Warnings)
		}
	})
}
