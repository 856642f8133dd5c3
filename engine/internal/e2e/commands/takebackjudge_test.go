package commands_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/analysis/loss"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/provider/cloudcontrol"
)

// A subject is a resource that a stack leaves with one set of properties and takes back with another.
type subject struct {
	provider.Resource
	before, after *value.Object
}

// subjects returns one subject for each SDK type that can be recognized by its name or ID, and that
// moto emulates. All tags change, and testdata/takeback.json adds, changes and drops other settings.
func subjects(t *testing.T, account *sharedAccount) (all []subject) {
	cases := typeCases()
	var resources []string
	for typ, c := range cases {
		if !c.NotEmulated && typ != "AWS::Lambda::LayerVersion" {
			resources = append(resources, c.declare(logicalIDOf(typ), typ))
		}
	}
	base := account.stack(t, "Base")
	base.options.NoRollback = true
	base.want(base.deploy(strings.Join(resources, ",")), result.Success)
	var edits map[string][2]json.RawMessage
	enginetest.Must(0, json.Unmarshal(enginetest.Must(os.ReadFile("testdata/takeback.json")), &edits))
	record := base.record()
	for _, res := range awssdk.Resources() {
		row := record.Row(logicalIDOf(res.Type))
		uniqueID := slices.Contains([]string{"AWS::SecretsManager::Secret", "AWS::EC2::SecurityGroup", "AWS::EC2::LaunchTemplate"}, res.Type)
		if _, named := plan.NameRuleOf(res.Type); row == nil || !named || !provider.Drive(res, nil).FoundByName() && !uniqueID || notJudged[res.Type] != "" {
			continue
		}
		s := subject{res, row.Properties.Clone(), row.Properties.Clone()}
		for i, properties := range []*value.Object{s.before, s.after} {
			if shape, _ := schema.Lookup(res.Type); shape.Properties["Tags"] != nil && !slices.Contains(fixedTags, res.Type) {
				tags := value.NewObject("changed", fmt.Sprint(i), []string{"dropped", "added"}[i], "x")
				if properties.Set("Tags", tags); shape.Properties["Tags"].Items != nil {
					properties.Set("Tags", tagList(tags))
				}
			}
			if edit := edits[res.Type][i]; edit != nil {
				for name, v := range enginetest.ParseObject(t, string(edit)).All() {
					properties.Set(name, v)
				}
			}
		}
		all = append(all, s)
	}
	return all
}

// notJudged says why moto cannot show that a type is taken back correctly.
var notJudged = map[string]string{
	"AWS::CloudWatch::CompositeAlarm": "no PutCompositeAlarm",
	"AWS::CodeBuild::Project":         "no UpdateProject",
}

// fixedTags lists the types whose tags moto cannot update.
var fixedTags = []string{"AWS::CloudWatch::Dashboard"}

func tagList(tags *value.Object) (list []any) {
	for key, v := range tags.All() {
		list = append(list, value.NewObject("Key", key, "Value", v))
	}
	return list
}

// A trial takes subjects along one route.
type trial struct {
	*tenant
	subjects []subject
	generate bool                       // the subjects have generated names
	rows     map[string]*state.Resource // as first deployed, by type
}

// declare returns the subjects with a suffix on their logical IDs, and a resource P that follows them.
func (r *trial) declare(after bool, suffix string) string {
	var resources, ids []string
	for i, s := range r.subjects {
		properties := s.before.Clone()
		if after {
			properties = s.after.Clone()
		}
		rule, _ := plan.NameRuleOf(s.Type)
		if properties.Set(rule.Property, fmt.Sprint(strings.ToLower(r.name), i)); r.generate {
			properties.Delete(rule.Property)
		}
		ids = append(ids, logicalIDOf(s.Type)+suffix)
		resources = append(resources, fmt.Sprintf(`%q: {"Type": %q, "DeletionPolicy": "Retain", "Properties": %s}`, ids[i], s.Type, value.JSON(properties)))
	}
	return fmt.Sprintf(`%s, "P": {"Type": "AWS::SSM::Parameter", "DependsOn": %s, "Properties": {"Type": "String", "Value": "%v"}}`,
		strings.Join(resources, ","), enginetest.Must(json.Marshal(ids)), after)
}

func (r *trial) run(stacks map[string]string, dryRun bool) *result.Run {
	enginetest.WriteApp(r.t, r.options.Assembly, stacks)
	opt := r.options
	opt.DryRun = dryRun
	return enginetest.Must(engine.New(r.config).Deploy(r.context(), opt))
}

func (r *trial) noteRows() {
	record := r.record()
	r.rows = map[string]*state.Resource{}
	for _, s := range r.subjects {
		r.rows[s.Type] = record.Row(logicalIDOf(s.Type))
	}
	for _, o := range record.Orphans {
		r.rows[o.State.ResourceType] = o.State
	}
}

// settings reads, by type, the properties that differ between the two versions from the emulator.
func (r *trial) settings() map[string]string {
	all := map[string]string{}
	for _, s := range r.subjects {
		row := r.rows[s.Type]
		live, err := provider.Drive(s.Resource, cloudcontrol.New(cloudcontrol.Options{})).Read(r.context(), &provider.Request{
			Session: provider.NewSession(r.Config(), nil), Stack: provider.Stack{Region: "us-east-1", AccountID: "123456789012", Partition: "aws"},
			Type: s.Type, PhysicalID: row.PhysicalID, Properties: row.Properties, Attributes: row.Attributes,
		})
		if err != nil {
			r.t.Errorf("read %s: %v", s.Type, err)
		}
		for _, name := range provider.Compare(s.before, s.after).Properties() {
			if name == "Tags" || strings.HasSuffix(name, "Attributes") {
				all[s.Type] += fmt.Sprintln(name, provider.TagMap(live.Value(name)))
			} else {
				all[s.Type] += fmt.Sprintln(name, value.JSON(live.Value(name)), live.String(name+"String"))
			}
		}
	}
	return all
}

// observations holds, by type, what a user can see of a change.
type observations struct{ plan, rolledBack, deployed map[string]string }

// observe plans the second version, deploys it with a failure, and then without.
func (r *trial) observe(stacks map[string]string, stack, suffix string) (o observations) {
	stacks[stack], o.plan = r.declare(true, suffix), map[string]string{}
	planOf := func(run *result.Run) *plan.Plan {
		return run.Stacks[slices.IndexFunc(run.Stacks, func(s *result.Stack) bool { return s.Name == stack })].Plan
	}
	p := planOf(r.run(stacks, true))
	for _, s := range r.subjects {
		c := p.Change(logicalIDOf(s.Type) + suffix)
		_, destructive := loss.Destructive(p, loss.Alert)[c]
		o.plan[s.Type] = fmt.Sprintf("creates: %v, destructive: %v, refused: %q", c.Action == plan.Create, destructive, c.Refused)
	}
	failing := maps.Clone(stacks)
	failing[stack] += failsAfterP
	if run := r.run(failing, false); !strings.Contains(enginetest.Failures(run), "PutParameter") {
		r.t.Errorf("want only the injected failure, got %s", enginetest.Failures(run))
	}
	o.rolledBack = r.settings()
	if run := r.run(stacks, false); run.Outcome != result.Success {
		r.t.Errorf("the deploy ended with %s: %s %+v", run.Outcome, enginetest.Failures(run), run.Stacks[0].Unaddressed)
	}
	if o.deployed = r.settings(); planOf(r.run(stacks, true)).Changed() {
		r.t.Error("the next plan has changes")
	}
	return o
}

func TestResourceThatIsTakenBackEqualsAnOrdinaryUpdate(t *testing.T) {
	t.Parallel()
	account := newSharedAccount(t)
	all := subjects(t, account)
	adopting := slices.DeleteFunc(slices.Clone(all), func(s subject) bool { return !s.Adopts })
	t.Logf("%d types, of which %d adopt", len(all), len(adopting))

	control := &trial{tenant: account.stack(t, "Control"), subjects: all}
	control.want(control.deploy(control.declare(false, "")), result.Success)
	control.noteRows()
	original := control.settings()
	want := control.observe(map[string]string{}, control.name, "")
	if t.Failed() {
		return
	}

	const other = `"Other": {"Type": "AWS::SQS::Queue"}`
	for name, c := range map[string]struct {
		route    string
		subjects []subject
		generate bool
	}{
		"Destroy": {"destroy", all, false}, "Removal": {"removal", all, false}, "Rollback": {"rollback", all, false},
		"Rename": {"rename", adopting, false}, "Handover": {"handover", adopting, false},
		"DestroyGenerated": {"destroy", adopting, true}, "RemovalGenerated": {"removal", adopting, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := &trial{tenant: account.stack(t, name), subjects: c.subjects, generate: c.generate}
			if c.route == "rollback" {
				r.rollBack(r.declare(false, ""))
			} else {
				r.want(r.deploy(r.declare(false, "")), result.Success)
			}
			r.noteRows()
			stacks, stack, suffix := map[string]string{}, r.name, ""
			switch c.route {
			case "destroy":
				r.destroy()
			case "removal":
				r.want(r.deploy(other), result.Success)
			case "rename":
				suffix = "Renamed"
			case "handover":
				stacks[r.name], stack = other, r.name+"Next"
			}
			got := r.observe(stacks, stack, suffix)
			for _, s := range r.subjects {
				check := func(what string, got, want map[string]string) {
					if got[s.Type] != want[s.Type] {
						t.Errorf("%s, %s:\n%s\nwant:\n%s", s.Type, what, got[s.Type], want[s.Type])
					}
				}
				check("the plan", got.plan, want.plan)
				check("after the deploy", got.deployed, want.deployed)
				// An ordinary rollback may leave an empty value where there was none.
				if got.rolledBack[s.Type] != want.rolledBack[s.Type] {
					check("after the rollback", got.rolledBack, original)
				}
			}
		})
	}
}
