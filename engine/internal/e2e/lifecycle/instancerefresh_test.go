package lifecycle_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// groupWith declares a group with more properties and an UpdatePolicy. The CDK always adds the policy for
// scheduled actions.
func groupWith(properties, policy string) string {
	return `"Group": {"Type": "AWS::AutoScaling::AutoScalingGroup",
		"Properties": {"MinSize": "1", "MaxSize": "9", "LaunchTemplate": {"LaunchTemplateId": "lt-1", "Version": "101"}` + properties + `},
		"UpdatePolicy": {"AutoScalingScheduledAction": {"IgnoreUnmodifiedGroupSizeProperties": true}, ` + policy + `}}`
}

func refreshPolicy(preferences string) string {
	return `"AutoScalingInstanceRefresh": {"Strategy": "Rolling", "Preferences": {` + preferences + `}}`
}

const everyPreference = `"MinHealthyPercentage": 50, "MaxHealthyPercentage": 120, "InstanceWarmup": 30, "SkipMatching": false,
	"CheckpointPercentages": [20, 100], "CheckpointDelay": 60, "BakeTime": 90, "AlarmSpecification": {"Alarms": ["errors"]},
	"ScaleInProtectedInstances": "Ignore", "StandbyInstances": "Terminate"`

// refreshes returns the preferences of each instance refresh that was started.
func (f *rollouts) refreshes() (all []string) {
	for i, operation := range f.writes {
		if operation != "StartInstanceRefresh" {
			continue
		}
		var preferences []string
		for field := range strings.SplitSeq(enginetest.Must(url.QueryUnescape(f.bodies[i])), "&") {
			if preference, ok := strings.CutPrefix(field, "Preferences."); ok {
				preferences = append(preferences, preference)
			}
		}
		all = append(all, strings.Join(preferences, " "))
	}
	return all
}

const everyPreferenceSent = "AlarmSpecification.Alarms.member.1=errors BakeTime=90 CheckpointDelay=60 CheckpointPercentages.member.1=20 CheckpointPercentages.member.2=100 " +
	"InstanceWarmup=30 MaxHealthyPercentage=120 MinHealthyPercentage=50 ScaleInProtectedInstances=Ignore SkipMatching=false StandbyInstances=Terminate"

func TestUpdatePolicySelectsTheInstanceRefreshAndItsPreferences(t *testing.T) {
	t.Parallel()
	const (
		maintained = `, "InstanceMaintenancePolicy": {"MinHealthyPercentage": 80, "MaxHealthyPercentage": 150}`
		rolling    = `"AutoScalingRollingUpdate": {}`
		converted  = " ScaleInProtectedInstances=Refresh SkipMatching=true StandbyInstances=Ignore"
	)
	for name, tt := range map[string]struct{ properties, policy, want string }{
		"no preferences":       {"", `"AutoScalingInstanceRefresh": {"Strategy": "Rolling"}`, "MaxHealthyPercentage=110 MinHealthyPercentage=100 SkipMatching=true"},
		"every preference":     {"", refreshPolicy(everyPreference), everyPreferenceSent},
		"a minimum of zero":    {"", refreshPolicy(`"MinHealthyPercentage": 0`), "MaxHealthyPercentage=100 MinHealthyPercentage=0 SkipMatching=true"},
		"only a maximum":       {"", refreshPolicy(`"MaxHealthyPercentage": "200"`), "MaxHealthyPercentage=200 MinHealthyPercentage=100 SkipMatching=true"},
		"a maintenance policy": {maintained, refreshPolicy(""), "SkipMatching=true"},
		// The API accepts a maximum only together with a minimum.
		"a maximum and a maintenance policy": {maintained, refreshPolicy(`"MaxHealthyPercentage": 120`), "MaxHealthyPercentage=120 MinHealthyPercentage=80 SkipMatching=true"},
		"WillReplace comes first":            {"", rolling + `, "AutoScalingReplacingUpdate": {"WillReplace": true}`, "MaxHealthyPercentage=200 MinHealthyPercentage=100" + converted},
		"WillReplace is false":               {"", rolling + `, "AutoScalingReplacingUpdate": {"WillReplace": false}`, "MinHealthyPercentage=75" + converted},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, f := deployGroup(t, groupWith(tt.properties, tt.policy), "")
			s.Edit("101", "102")
			st := deployQuickly(s)
			s.Want(st, result.Success)
			if diff := cmp.Diff([]string{tt.want}, f.refreshes()); diff != "" {
				t.Errorf("instance refreshes (-want +got):\n%s", diff)
			}
			if warnings := fmt.Sprint(st.Warnings); strings.Contains(warnings, "not applied") {
				t.Errorf("got the warnings %s", warnings)
			}
		})
	}
}

func TestNewSizeStartsNoInstanceRefreshAndSendsNoOtherSize(t *testing.T) {
	t.Parallel()
	s, f := deployGroup(t, groupWith(`, "DesiredCapacity": "2"`, refreshPolicy("")), "")
	s.Edit(`"9"`, `"8"`)
	st := deployQuickly(s)
	s.Want(st, result.Success)
	last := f.bodies[len(f.bodies)-1]
	if strings.Contains(last, "MinSize") || strings.Contains(last, "DesiredCapacity") {
		t.Errorf("the update overwrote sizes that a scheduled action may have set: %s", last)
	}
	if f.refreshes() != nil || len(st.Warnings) > 0 {
		t.Errorf("got the refreshes %q and the warnings %q", f.refreshes(), st.Warnings)
	}
}

// CloudFormation's reference of UpdatePolicy lists these triggers, besides the launch template.
func TestNewPlacementRefreshesEveryInstance(t *testing.T) {
	t.Parallel()
	for _, property := range []string{`"AvailabilityZones": ["old"]`, `"AvailabilityZoneIds": ["old"]`, `"VPCZoneIdentifier": ["old"]`, `"PlacementGroup": "old"`} {
		t.Run(property, func(t *testing.T) {
			t.Parallel()
			s, f := deployGroup(t, groupWith(", "+property, refreshPolicy("")), "")
			s.Edit(`"old"`, `"new"`)
			s.Want(deployQuickly(s), result.Success)
			if got := f.refreshes(); len(got) != 1 || !strings.Contains(got[0], "SkipMatching=false") {
				t.Errorf("got the refreshes %q, want one that skips no instance", got)
			}
		})
	}
}

func TestRollbackRefreshesInstancesWithoutAlarmsOrPauses(t *testing.T) {
	t.Parallel()
	s, f := deployGroup(t, groupWith("", refreshPolicy(everyPreference)), "")
	f.onPoll = func() {
		f.status = "Successful"
		if f.version == "102" {
			f.status = "Failed"
		}
	}
	s.Edit("101", "102")
	s.Want(deployQuickly(s), result.Failed)
	want := []string{everyPreferenceSent,
		"InstanceWarmup=30 MaxHealthyPercentage=120 MinHealthyPercentage=50 ScaleInProtectedInstances=Ignore SkipMatching=false StandbyInstances=Terminate"}
	if diff := cmp.Diff(want, f.refreshes()); diff != "" || f.version != "101" {
		t.Errorf("version %s, instance refreshes (-want +got):\n%s", f.version, diff)
	}
}

func TestInstanceRefreshThatCannotStartUpdatesTheGroupAndNeedsAttention(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ policy, denied, want string }{
		"root volumes": {`"AutoScalingInstanceRefresh": {"Strategy": "ReplaceRootVolume"}`, "", "the strategy ReplaceRootVolume is not supported"},
		"an old role": {refreshPolicy(`"AlarmSpecification": {"Alarms": ["errors"]}`), "DescribeInstanceRefreshes",
			`--preferences '{"AlarmSpecification":{"Alarms":["errors"]},"MaxHealthyPercentage":110,"MinHealthyPercentage":100}'`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, f := deployGroup(t, groupWith("", tt.policy), tt.denied)
			s.Edit("101", "102")
			st := deployQuickly(s)
			s.Want(st, result.Partial)
			if got := fmt.Sprint(st.Unaddressed); f.version != "102" || f.refreshes() != nil || !strings.Contains(got, tt.want) {
				t.Errorf("got version %s, the refreshes %q and %s; want only the update, and %s", f.version, f.refreshes(), got, tt.want)
			}
		})
	}
}

func TestPlanWarnsOfAnUnknownUpdatePolicy(t *testing.T) {
	t.Parallel()
	s, _ := deployGroup(t, groupWith("", `"AutoScalingFutureUpdate": {}`), "")
	s.Edit("101", "102")
	st := s.Process().DeployWith(engine.DeployOptions{DryRun: true})
	if got := fmt.Sprint(st.Warnings); !strings.Contains(got, "AutoScalingFutureUpdate in its UpdatePolicy is not applied") {
		t.Errorf("got the warnings %s", got)
	}
}
