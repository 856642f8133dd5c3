package engine_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	hiddenParameter = `"Parameters": {"Hidden": {"Type": "String", "NoEcho": true, "Default": "opensesame1"}}`
	hiddenUser      = `"User": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Description": {"Ref": "Hidden"}, "Value": %s}}`
)

func (s *slow) declareHidden(resources ...string) {
	s.write("Slow.template.json", `{`+hiddenParameter+`, "Resources": {`+strings.Join(resources, ",")+`}}`)
}

// No mask is sent to a handler: the run that sent the value sends it again, any other says what it leaves out (S-62, S-160).
func TestDeleteOfWhatWasSentASecret(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		takeDown func(*slow) *result.Stack
		sent     string
		warnings int
	}{
		"its rollback": {func(s *slow) *result.Stack {
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			return s.run().deployWith(engine.DeployOptions{})
		}, "map[Password:opensesame1 User:me]", 0},
		"a destroy": {func(s *slow) *result.Stack {
			s.want(s.run().deploy(), result.Success)
			return s.run().destroy()
		}, "map[User:me]", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSlow(t, only("Thing"))
			s.edit(`"Size":3`, `"Login":{"User": "me", "Password": {"Ref": "Hidden"}}`)
			s.edit(`"Resources":{`, hiddenParameter+`, "Resources":{"Jobs": {"Type": "AWS::SQS::Queue", "DependsOn": "Thing"},`)
			deletes := make(chan any, 1)
			s.Handle("handler", func(_ context.Context, event map[string]any) (any, error) {
				if event["RequestType"] == "Delete" {
					deletes <- event["ResourceProperties"].(map[string]any)["Login"]
				}
				return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "it"}, nil
			})
			st := tt.takeDown(s)
			if close(deletes); fmt.Sprint(<-deletes) != tt.sent || len(st.Warnings) != tt.warnings || strings.Contains(s.log.String(), "opensesame1") {
				t.Errorf("%q\n%s", st.Warnings, &s.log)
			}
		})
	}
}

// What cannot be put back for its secret keeps what it uses, and that what it depends on, until a deploy (S-115).
func TestRollbackKeepsWhatASecretsHolderUses(t *testing.T) {
	t.Parallel()
	newTopic := strings.NewReplacer("old", "new", `"Type"`, `"DependsOn": "Base", "Type"`).Replace(oldTopic) + `, "Base": {"Type": "AWS::SNS::Topic"}`
	below := func(s *slow, v string) string {
		s.write("child.json", `{"Parameters": {"It": {"Type": "String"}, "Hidden": {"Type": "String", "NoEcho": true}}, "Resources": {`+fmt.Sprintf(hiddenUser, `{"Ref": "It"}`)+`}}`)
		return strings.NewReplacer(`"Child"`, `"User"`, `{"Ref": "It"}`, v+`, "Hidden": {"Ref": "Hidden"}`).Replace(tableBelow)
	}
	here := func(_ *slow, v string) string { return fmt.Sprintf(hiddenUser, v) }
	for name, tt := range map[string]struct {
		user        func(s *slow, v string) string
		copy, later bool
	}{
		"a new resource":            {user: here},
		"a new copy":                {user: here, copy: true},
		"by the rollback command":   {user: here, later: true},
		"from a nested stack":       {user: below},
		"from there, by that later": {user: below, copy: true, later: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startSlow(t, "{}")
			before := []string{tt.user(s, `"old"`)}
			if tt.copy {
				before = []string{oldTopic, tt.user(s, `{"Ref": "It"}`)}
			}
			opt := engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}, NoRollback: tt.later}
			s.declareHidden(before...)
			s.want(s.run().deployWith(opt), result.Success)
			s.declareHidden(newTopic, tt.user(s, `{"Ref": "It"}`), queueAfter)
			s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
			if s.want(s.run().deployWith(opt), result.Failed); tt.later {
				s.want(s.rollBack(), result.Partial)
			}
			if s.count("DeleteTopic") > 0 || !strings.Contains(s.log.String(), "it stays as long as User") {
				t.Fatal(&s.log)
			}
			s.declareHidden(newTopic, tt.user(s, `{"Ref": "It"}`))
			s.want(s.run().deployWith(opt), result.Success)
			if s.want(s.run().destroy(), result.Success); s.count("DeleteTopic") != s.count("CreateTopic") {
				t.Error(&s.log)
			}
		})
	}
}

// A deploy that is not rolled back says so; what two of them changed is named once.
func TestRollbackOfTwoRunsNamesOnce(t *testing.T) {
	t.Parallel()
	s := startSlow(t, "{}")
	s.AddFault(sandbox.Fault{Action: "CreateQueue", Code: "InvalidAttributeName"})
	for i, more := range []string{oldTopic, oldTopic + "," + queueAfter, oldTopic + "," + queueAfter} {
		s.declareHidden(fmt.Sprintf(hiddenUser, fmt.Sprintf(`"%d"`, i)), more)
		s.run().deployWith(engine.DeployOptions{Parameters: map[string]string{"Hidden": "opensesame1"}, NoRollback: true})
	}
	if st := s.rollBack(); len(st.Unaddressed) != 1 || strings.Count(s.log.String(), "not rolled back, as asked") != 2 {
		t.Errorf("%v\n%s", st.Unaddressed, &s.log)
	}
}
