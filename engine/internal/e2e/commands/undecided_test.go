package commands_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// conditionalReader declares a queue unless the writer's topic is named none.
const conditionalReader = `"Queue": {"Type": "AWS::SQS::Queue", "Condition": "Wanted"},
	"Copy": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::If": ["Wanted", {"Ref": "Queue"}, "none"]}}}},
	"Outputs": {"URL": {"Condition": "Wanted", "Value": {"Ref": "Queue"}}},
	"Conditions": {"Wanted": {"Fn::Not": [{"Fn::Equals": [{"Fn::Select": [5, {"Fn::Split": [":", {"Ref": "Read"}]}]}, "none"]}]}},
	"Parameters": {"Read": {"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/shop/topic"}`

func TestConditionThatAwaitsAnotherStackIsUndecided(t *testing.T) {
	a := startLinkedApp(t, conditionalReader, linkedWriter("old"))
	a.opt.Approve = func(*result.Run) error { return nil }
	for _, topic := range []string{"old", "new"} {
		a.write(conditionalReader, linkedWriter(topic))
		dryRun := a.opt
		dryRun.DryRun = true
		for _, run := range []*result.Run{
			enginetest.Must(a.engine().Diff(t.Context(), engine.DiffOptions{Selection: a.opt.Selection, StackConcurrency: 1})),
			enginetest.WantOutcomes(t, a.cloud, dryRun, result.Success, result.Success),
		} {
			st := run.Stacks[0]
			if !slices.Equal(st.Plan.Undecided, []string{"Queue"}) || st.Plan.Destructive() || st.Plan.Outputs != nil {
				t.Errorf("%s: got the plan %+v", topic, st.Plan)
			}
			if len(st.Warnings) != 1 || !strings.Contains(st.Warnings[0], "Queue (AWS::SQS::Queue) is undecided") {
				t.Errorf("%s: got the warnings %q", topic, st.Warnings)
			}
		}
		if run := a.deploy(); run.Outcome != result.Success || !run.Stacks[0].Outputs.Has("URL") {
			t.Fatalf("%s: got %+v", topic, run.Stacks[0])
		}
	}
}

func TestUndecidedResourceIsNotDeletedWithoutConsentAndApproval(t *testing.T) {
	for want, approve := range map[string]func(*result.Run) error{
		"needs consent":            nil,
		"beyond the approved plan": func(*result.Run) error { return nil },
	} {
		t.Run(want, func(t *testing.T) {
			a := startLinkedApp(t, conditionalReader, linkedWriter("old"))
			a.deploy(result.Success, result.Success)
			a.write(conditionalReader, linkedWriter("none"))
			a.opt.Approve = approve
			run := a.deploy()
			if got := run.Stacks[0].Message + enginetest.Failures(run); !strings.Contains(got, want) || enginetest.NamesOf(a.cloud.Log(), "DeleteQueue") != nil {
				t.Errorf("got %q; want the queue kept", got)
			}
			a.wantOrder("PutParameter /shop/topic")
		})
	}
}

func TestUndecidedResourceCountsForFailOn(t *testing.T) {
	const role = `"Admin": {"Type": "AWS::IAM::Role", "Condition": "Wanted", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
		"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::999999999999:root"}}]}}},
		"Topic": {"Type": "AWS::SNS::Topic", "Condition": "Wanted"},
		"Kept": {"Type": "AWS::SQS::Queue", "Condition": "Wanted", "DeletionPolicy": "Retain"},`
	a := startLinkedApp(t, role+conditionalReader, linkedWriter("old"))
	check := func(want map[ci.FailCondition]string, shown string) {
		t.Helper()
		run := enginetest.Must(a.engine().Diff(t.Context(), engine.DiffOptions{Selection: a.opt.Selection, StackConcurrency: 1}))
		for condition, names := range want {
			findings := strings.Join(condition.Findings(run), " ")
			got := slices.DeleteFunc([]string{"Admin", "Topic", "Kept", "Queue"}, func(id string) bool {
				return !strings.Contains(findings, run.Stacks[0].Name+"."+id+" ")
			})
			if strings.Join(got, " ") != names {
				t.Errorf("%s: got %q, want %s", condition, findings, names)
			}
		}
		if text := strings.Join(strings.Fields(report.Text(run)), " "); !strings.Contains(text, shown) {
			t.Errorf("the plan lacks %q:\n%s", shown, report.Text(run))
		}
		p := run.Stacks[0].Plan
		digest := p.Digest()
		if p.Possible = nil; p.Digest() != digest {
			t.Error("possible changes are part of the digest")
		}
	}
	check(map[ci.FailCondition]string{ci.FailBroadening: "Admin", ci.FailDestructive: ""}, "999999999999")
	a.deploy(result.Success, result.Success)
	a.write(role+conditionalReader, linkedWriter("none"))
	check(map[ci.FailCondition]string{ci.FailBroadening: "", ci.FailDestructive: "Admin Topic Queue", ci.FailDataLoss: "Queue"}, "may be deleted, because its condition is unknown")
}
