package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// A denial is a statement of the plan role that denies actions on every resource.
type denial struct {
	Actions   []string
	Condition map[string]map[string]string
}

// planRoleDenials runs init, and reads the roles that it generates.
func (w *leakWorld) planRoleDenials() (all []denial) {
	w.t.Helper()
	w.write("cdk.json", `{"app": "node app.js"}`)
	w.write("package-lock.json", "{}")
	script := "git init --initial-branch main && git remote add origin https://github.com/" + repository + " && cdkd-action init --region us-east-1"
	out, err := w.command("sh", []string{"GITHUB_ACTIONS="}, "-c", script).CombinedOutput()
	if err != nil {
		w.t.Fatalf("init: %v\n%s", err, out)
	}
	text, err := os.ReadFile(filepath.Join(w.dir, ".github/cdkd-roles.yml"))
	if err != nil {
		w.t.Fatal(err)
	}
	type statement struct {
		Effect    string    `yaml:"Effect"`
		Action    yaml.Node `yaml:"Action"`
		Resource  yaml.Node `yaml:"Resource"`
		Condition yaml.Node `yaml:"Condition"`
	}
	var roles struct {
		Resources map[string]struct {
			Properties struct {
				Policies []struct {
					Document struct {
						Statements []statement `yaml:"Statement"`
					} `yaml:"PolicyDocument"`
				} `yaml:"Policies"`
			} `yaml:"Properties"`
		} `yaml:"Resources"`
	}
	if err := yaml.Unmarshal(text, &roles); err != nil {
		w.t.Fatal(err)
	}
	for _, policy := range roles.Resources["PlanRole"].Properties.Policies {
		for _, s := range policy.Document.Statements {
			if s.Effect != "Deny" || s.Resource.Value != "*" {
				continue
			}
			d := denial{Actions: strings.Fields(s.Action.Value)}
			if err := s.Condition.Decode(&d.Condition); err != nil {
				w.t.Fatal(err)
			}
			for _, action := range s.Action.Content {
				d.Actions = append(d.Actions, action.Value)
			}
			all = append(all, d)
		}
	}
	return all
}

func TestPlansAndDriftNeedNothingThatThePlanRoleDenies(t *testing.T) {
	tier.Require(t, tier.Integration) // needs git and moto
	t.Parallel()
	// Drift detection reads a log group through Cloud Control, which sees only moto's resources.
	w := newLeakWorldOn(t, sandbox.Moto)
	denials := w.planRoleDenials()
	want := []denial{
		{[]string{"kms:Decrypt"}, map[string]map[string]string{"StringLike": {"kms:ViaService": "ssm.*"}}},
		// The actions whose responses have log events, or samples of them. GetLogObject has no IAM action of its
		// own name, and needs a pointer that only these return.
		{Actions: strings.Fields("logs:FilterLogEvents logs:GetLogEvents logs:GetLogRecord logs:GetQueryResults logs:ListAnomalies logs:StartLiveTail logs:StartQuery")},
		{Actions: strings.Fields("states:DescribeExecution states:GetExecutionHistory")},
	}
	if diff := cmp.Diff(want, denials); diff != "" {
		t.Fatalf("(-want +got):\n%s", diff)
	}

	const template = `{"Resources": {
		"Logs": {"Type": "AWS::Logs::LogGroup", "Properties": {"RetentionInDays": 7}},
		"Queue": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": <delay>, "Tags": [
			{"Key": "secure", "Value": "{{resolve:ssm-secure:/planted/secure}}"}, {"Key": "plain", "Value": "{{resolve:ssm:/planted/secure}}"}]}}}}`
	run := func(delay, command string, want string) {
		t.Helper()
		w.write("app/Planted.template.json", strings.Replace(template, "<delay>", delay, 1))
		out, err := w.run("cdkd-action", nil, []string{"INPUT_COMMAND=" + command, "INPUT_APP=app", "INPUT_STACKS=Planted"}, "action")
		if err != nil || !strings.Contains(out, want) {
			t.Fatalf("%s: %v; want %q in:\n%s", command, err, want, out)
		}
	}
	run("1", "deploy", "Deployed Planted")

	// The sandbox's policies have no conditions, so faults stand for the denials.
	deny := func(service, action, mentions string) {
		w.aws.AddFault(sandbox.Fault{Service: service, Action: action, Mentions: mentions, Code: "AccessDeniedException", Optional: true})
	}
	deny("ssm", "", `"WithDecryption":true`)
	for _, action := range denials[1].Actions {
		deny("logs", strings.TrimPrefix(action, "logs:"), "")
	}
	run("1", "diff", "No changes")
	run("2", "diff", "1 to update")
	run("1", "drift", "No drift")
	for _, r := range w.aws.Log() {
		if r.Fault != "" {
			t.Errorf("%s:%s was denied", r.Service, r.Action)
		}
	}

	// A deploy does decrypt the parameter, which shows that the denial works.
	w.write("app/Planted.template.json", strings.Replace(template, "<delay>", "2", 1))
	if out, err := w.run("cdkd-action", nil, []string{"INPUT_COMMAND=deploy", "INPUT_APP=app", "INPUT_STACKS=Planted"}, "action"); err == nil || !strings.Contains(out, "AccessDenied") {
		t.Errorf("got %v; want a denied deploy:\n%s", err, out)
	}
}
