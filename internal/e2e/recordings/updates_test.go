package recordings

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
	"github.com/org/cdkd-action/internal/retry"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// Each resource in the recordings of real AWS responses must be updatable, even though its live
// properties include values that AWS added. The test then makes AWS reject every update. After a
// failed deploy, with or without a rollback, deploying the previous template must still succeed.
func TestRevertedAppDeploysAfterFailedUpdate(t *testing.T) {
	tier.Require(t, tier.Full)
	router := provider.NewRouter(provider.RouterOptions{}, nil, nil, nil, awssdk.Resources())
	tested, all, resources := map[string]bool{}, map[string]bool{}, 0
	for _, r := range models(t) {
		if router.Driver(r.Type) != nil {
			continue
		}
		all[r.Type] = true
		typ, _ := schema.Lookup(r.Type)
		declared := r.Declared.Clone()
		for _, name := range r.Unresolved {
			if r.Live.Has(name) {
				declared.Set(name, r.Live.Value(name))
			}
		}
		// Use the live value, because the recorded template capitalizes a nested property
		// differently from the schema.
		if r.Type == "AWS::DataBrew::Recipe" {
			declared.Set("Steps", r.Live.Value("Steps"))
		}
		if edited := edit(typ, declared); edited != nil {
			tested[r.Type] = true
			resources++
			t.Run(r.Name, func(t *testing.T) { refuseAndRevert(t, r.Type, declared, edited) })
		} else {
			t.Logf("%s has no readable property that is updated in place", r.Name)
		}
	}
	t.Logf("updated %d resources, of %d of %d types", resources, len(tested), len(all))
}

// inconclusive lists the types for which the engine cannot tell from the live properties that a
// failed update changed nothing. The engine then sends the previous values again, so the test must
// let that update succeed. GuardDuty returns a property under another name, and the other types
// have a default for the description that the test adds.
var inconclusive = []string{"AWS::GuardDuty::Filter", "AWS::ApplicationSignals::ServiceLevelObjective", "AWS::ElastiCache::ServerlessCache"}

func refuseAndRevert(t *testing.T, typ string, declared, edited *value.Object) {
	box, err := sandbox.Start(t.Context(), sandbox.Options{Upstream: sandbox.None, Strict: true})
	check(t, err)
	defer box.Close()
	box.S3.AddBucket(bucket, region, "")
	deploy := func(step string, properties *value.Object, noRollback bool, want result.Outcome) {
		t.Helper()
		template := value.NewObject("Resources", value.NewObject("R", value.NewObject("Type", typ, "Properties", properties)))
		run, err := (&replay{Sandbox: box}).engine(t).Deploy(retry.Faster(t.Context(), 1000), engine.DeployOptions{Selection: app(t, []byte(value.JSON(template))), NoRollback: noRollback, ResourceTimeout: time.Minute})
		check(t, err)
		if st := run.Stacks[0]; st.Outcome != want || st.RollbackIncomplete {
			t.Fatalf("%s of %v: %s: %+v %+v", step, provider.Compare(declared, edited).Properties(), st.Outcome, st.Failures, st.Unaddressed)
		}
	}
	deploy("create", declared, false, result.Success)
	deploy("update", edited, false, result.Success)
	deploy("revert", declared, false, result.Success)

	refusal := cloudcontrol.Failure{Operation: "UPDATE", Code: "InvalidRequest", Message: "refused", Times: 100}
	if slices.Contains(inconclusive, typ) {
		refusal.Times = 1
	}
	box.CloudControl.Fail(refusal)
	deploy("refused update", edited, false, result.Failed)
	deploy("revert after a rollback", declared, false, result.NoChange)
	box.CloudControl.Fail(refusal)
	deploy("refused update", edited, true, result.Failed)
	deploy("revert without a rollback", declared, false, result.Success)
}

// edit returns a copy of declared with changes to the values that can be read back and updated in
// place. It also adds tags and a description if they are missing. It returns nil if nothing can be
// changed.
func edit(typ *schema.Type, declared *value.Object) *value.Object {
	fixed := slices.Concat(typ.CreateOnly, typ.ConditionalCreateOnly, typ.ReadOnly, typ.WriteOnly, typ.PrimaryIdentifier)
	// CloudFormation rejects changes to these properties, although the schema allows them.
	if typ.Name == "AWS::EC2::Volume" {
		fixed = append(fixed, "AvailabilityZone", "Encrypted")
	}
	// CloudFormation replaces the group, although the schema does not say so (cdkd issue 9049).
	if typ.Name == "AWS::WAFv2::RuleGroup" {
		fixed = append(fixed, "Capacity")
	}
	var change func(path string, v any) any
	change = func(path string, v any) any {
		if slices.Contains(fixed, path) {
			return v
		}
		switch v := v.(type) {
		case *value.Object:
			for name, member := range v.All() {
				v.Set(name, change(strings.TrimPrefix(path+"/"+name, "/"), member))
			}
		case []any:
			if len(v) > 0 && !slices.ContainsFunc(fixed, func(p string) bool { return strings.HasPrefix(p, path+"/") }) {
				v[0] = change(path+"/*", v[0])
			}
		case bool:
			return !v
		case json.Number:
			return json.Number("77")
		case string:
			if shape := typ.At(path); shape == nil || shape.Type == "string" {
				return v + "x"
			}
		}
		return v
	}
	edited := change("", declared.Clone()).(*value.Object)
	for _, name := range []string{typ.TagProperty, "Description"} {
		switch shape := typ.Properties[name]; {
		case shape == nil || edited.Has(name) || slices.Contains(fixed, name):
		case shape.Type == "string":
			edited.Set(name, "added")
		case shape.Items == nil:
			edited.Set(name, value.NewObject("added", "tag"))
		default:
			edited.Set(name, []any{value.NewObject("Key", "added", "Value", "tag")})
		}
	}
	if value.Equal(edited, declared) {
		return nil
	}
	return edited
}
