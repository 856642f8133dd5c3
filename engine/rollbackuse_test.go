package engine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	oldTopic   = `"It": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "old"}}`
	queueAfter = `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": ["User", "It"]}`
)

func userOf(v string) string {
	return `"User": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": ` + v + `}}`
}

// failingBack is failing with a rollback.
func (s *slow) failingBack() {
	s.t.Helper()
	defer s.RemoveFault(s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"}))
	s.want(s.run().deployWith(engine.DeployOptions{}), result.Failed)
}

// What could not be put back keeps what it uses, until a rollback can (S-115).
func TestRollbackKeepsWhatIsStillUsed(t *testing.T) {
	t.Parallel()
	for name, before := range map[string][]string{
		"a new copy":     {oldTopic, userOf(`{"Ref": "It"}`)},
		"a new resource": {userOf(`"old"`)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSlow(t, "{}")
			s.declare(before...)
			s.want(s.run().deploy(), result.Success)
			s.declare(strings.Replace(oldTopic, "old", "new", 1), userOf(`{"Ref": "It"}`), queueAfter)
			back := s.AddFault(sandbox.Fault{Action: "PutParameter", Nth: 2, Code: "ValidationException"})
			s.failingBack()
			if s.count("DeleteTopic") > 0 || !strings.Contains(s.log.String(), "it stays as long as User") {
				t.Error(&s.log)
			}
			s.RemoveFault(back)
			if s.want(s.run().rollback(), result.Success); s.count("DeleteTopic") != 1 {
				t.Error(&s.log)
			}
			s.declare(before...)
			s.want(s.run().deploy(), result.NoChange)
		})
	}
}

// What is found again goes with what the killed run had made in it (P-35).
func TestRollbackOfWhatWasFoundAgain(t *testing.T) {
	t.Parallel()
	s := startSlowOn(t, withMoto, "{}")
	const vpc = `"Vpc": {"Type": "AWS::EC2::VPC", "Properties": {"CidrBlock": "10.7.0.0/16"}}`
	const subnet = `"Subnet": {"Type": "AWS::EC2::Subnet", "Properties": {"VpcId": {"Ref": "Vpc"}, "CidrBlock": "10.7.1.0/24"}}`
	s.declare(vpc, subnet)
	unsaved := s.AddFault(sandbox.Fault{Action: "PutObject", Mentions: "/state.json", Hold: true, Drop: true})
	s.dies("CreateSubnet", func() *result.Stack {
		go func() { s.await("CreateSubnet"); s.RemoveFault(unsaved) }()
		return s.run().deploy()
	})
	s.declare(vpc, `"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Vpc"}`, strings.Replace(subnet, `"Type"`, `"DependsOn": "Jobs", "Type"`, 1))
	s.failingBack()
	if s.wantSubnets(); s.count("DeleteVpc") != 1 || !strings.Contains(s.log.String(), "found again") {
		t.Error(&s.log)
	}
}

// A rollback cannot bring data back, and says so.
func TestRollbackOfAQueueThatWasDeletedFirst(t *testing.T) {
	t.Parallel()
	s := startSlow(t, "{}")
	s.declare(`"It": {"Type": "AWS::SQS::Queue"}`)
	s.want(s.run().deploy(), result.Success)
	s.declare(`"It": {"Type": "AWS::SQS::Queue"}`, userOf(`{"Ref": "It"}`))
	s.AddFault(sandbox.Fault{Action: "PutParameter", Code: "ValidationException"})
	st := s.run().deployWith(engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"It"}, LoseData: []string{"It"}}})
	if !slices.ContainsFunc(st.Warnings, func(w string) bool { return strings.Contains(w, "without what it held") }) {
		t.Error(&s.log)
	}
}

// Who is asked before a destroy sees the old copies too, and the app can still save them (P-24).
func TestDestroyOfAnOldCopy(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		stack, policy string
		shown, sent   int
	}{
		{"Slow", "Delete", 2, 2},
		{"Slow", "Retain", 1, 1},
		{"Slow~Inner", "Delete", 2, 2},
		{"Slow~Inner", "Retain", 1, 1},
	} {
		t.Run(tt.stack+" "+tt.policy, func(t *testing.T) {
			t.Parallel()
			s := startSlow(t, `{"Resources": {`+nestedRow("Inner", "Slow~Inner.template.json")+`}}`)
			write := func(resources string) { s.write(tt.stack+".template.json", `{"Resources": {`+resources+`}}`) }
			write(oldTopic)
			s.want(s.run().deploy(), result.Success)
			renamed := strings.Replace(oldTopic, "old", "new", 1) + `, "Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "It"}`
			write(renamed)
			s.failing()
			write(strings.Replace(renamed, `"Type"`, `"UpdateReplacePolicy": "`+tt.policy+`", "Type"`, 1))
			shown := 0
			answered(s.run().e.Destroy(t.Context(), engine.DestroyOptions{Selection: deployAll(s.dir).Selection, ResourceTimeout: time.Minute, Consent: func(_ string, p *plan.Plan) bool {
				shown = p.Counts()[plan.Delete]
				return true
			}}))
			if shown != tt.shown || s.count("DeleteTopic") != tt.sent {
				t.Errorf("%d deletes were shown and %d sent\n%s", shown, s.count("DeleteTopic"), &s.log)
			}
		})
	}
}
