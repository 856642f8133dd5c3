package cloudcontrol

import (
	"cmp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

func TestOnlyMeasuredWriteOnlyValuesAreOmittedAndOnlyWhileUnchanged(t *testing.T) {
	const (
		group, environment = "AWS::ElastiCache::ReplicationGroup", "AWS::Batch::ComputeEnvironment"

		policy = `"UpdatePolicy":{"TerminateJobsOnUpdate":true},"ReplaceComputeEnvironment":false,`
	)
	for name, c := range map[string]struct{ typ, declared, old, edited, sent string }{
		"a changed shard count":     {group, `{"NumNodeGroups":2}`, "2", "3", "NumNodeGroups"},
		"a group's security groups": {group, `{"NumNodeGroups":2,"SecurityGroupIds":["s"],"CacheNodeType":"x"}`, `"x"`, `"y"`, "SecurityGroupIds CacheNodeType"},
		"a changed engine version":  {"AWS::AmazonMQ::Broker", `{"EngineVersion":"5.17","Configuration":{"Id":"c"}}`, "17", "18", "EngineVersion"},
		"Fargate Spot":              {environment, `{` + policy + `"ComputeResources":{"Type":"FARGATE_SPOT","MaxvCpus":4}}`, "4", "8", "ComputeResources"},
		"EC2":                       {environment, `{` + policy + `"ComputeResources":{"Type":"EC2","MaxvCpus":4}}`, "4", "8", "UpdatePolicy ReplaceComputeEnvironment ComputeResources"},
	} {
		edited := strings.Replace(c.declared, c.old, c.edited, 1)
		for _, u := range []*update{updateOf(t, c.typ, c.declared, edited), updateOf(t, c.typ, edited, c.declared)} {
			if got := strings.Join(u.diff.properties(), " "); got != c.sent {
				t.Errorf("%s: the patch has %s, want %s", name, got, c.sent)
			}
		}
	}
}

func TestChangedUsersAndTunnelKeysAreSent(t *testing.T) {
	for typ, declared := range map[string]string{
		"AWS::AmazonMQ::Broker":   `{"Users":[{"Username":"u","Password":"old"}]}`,
		"AWS::EC2::VPNConnection": `{"VpnTunnelOptionsSpecifications":[{"PreSharedKey":"old"}]}`,
	} {
		patch, _ := lastPatch(t, typ, declared, declared, strings.Replace(declared, "old", "new", 1), "")
		if !strings.Contains(patch, `"new"`) {
			t.Errorf("%s: the patch %s lacks the new value", typ, patch)
		}
	}
}

// Each refusal is given once, so a second patch would succeed.
func TestRefusalRemovesNothingThatItDoesNotClearlyName(t *testing.T) {
	const app, token = "AWS::Amplify::App", `"AccessToken":"t",`
	for name, c := range map[string]struct{ typ, declared, live, edited, refusal string }{
		"a share's principals": {share, `"Principals":["1"],`, ``, "Name", "Principals must be in the organization"},
		"a word by chance":     {"AWS::Batch::JobQueue", ``, `"State":"DISABLED",`, "SchedulingPolicyArn", "The queue is not in a valid state"},
		"a part of a word":     {"AWS::EC2::Volume", ``, `"Iops":4000,`, "VolumeType", "The parameter iopsLimit is not valid"},
		"a declared parameter": {"AWS::EC2::Volume", `"Iops":4000,`, `"Iops":4000,`, "VolumeType", observed.ReadIops.Message},
		"a key":                {"AWS::EC2::Volume", ``, `"KmsKeyId":"k",`, "VolumeType", "The parameter kmsKeyId is not valid"},
		"only the list":        {app, token, `"EnvironmentVariables":[{"Name":"a","Value":"b"}],`, "", "EnvironmentVariables are too large"},
		"both, in prose":       {app, token, `"EnvironmentVariables":[{"Name":"a","Value":"b"}],`, "", "Check the access token and the environment variables"},
		"a policy":             {domain, `"DomainName":"d",`, `"AccessPolicies":{"Version":"1"},`, "IPAddressType", "AccessPolicies conflicts with IPAddressType"},
		"a named policy":       {"AWS::Logs::Destination", ``, `"DestinationPolicy":"p",`, "TargetArn", "The parameter destinationPolicy is not valid"},
		"an object with a key": {app, token, `"CacheConfig":{"KmsKey":"k"},`, "", "AccessToken conflicts with CacheConfig"},
		"a security setting":   {app, token, `"Tags":[{"Name":"a"}],`, "", "AccessToken conflicts with Tags"},
		"a declared routing": {"AWS::StepFunctions::StateMachineAlias", `"DeploymentPreference":{"Type":"LINEAR"},"RoutingConfiguration":[{"Weight":100}],`,
			`"RoutingConfiguration":[{"Weight":100}],`, "", observed.ReadRouting.Message},
		"a flow from the console": {"AWS::Bedrock::Flow", ``, `"Definition":{"Nodes":[{"Name":"in"}]},`, "", "The flow is being prepared"},
		"unchanged tunnels": {"AWS::EC2::VPNConnection", `"VpnTunnelOptionsSpecifications":[{"DPDTimeoutSeconds":40}],`,
			`"VpnTunnelOptionsSpecifications":[{"DPDTimeoutSeconds":40}],`, "CustomerGatewayId", "DPDTimeoutSeconds is not valid"},
	} {
		edited := `"` + cmp.Or(c.edited, "Description") + `":`
		live := `{` + c.live + `"DestinationName":"n",` + edited + `"a"}`
		patch, err := lastPatch(t, c.typ, live, `{`+c.declared+edited+`"a"}`, `{`+c.declared+edited+`"b"}`, c.refusal)
		if err == nil || !strings.Contains(err.Error(), c.refusal) || strings.Contains(patch, "remove") {
			t.Errorf("%s: got error %v after the patch %s, want the refusal and no removal", name, err, patch)
		}
	}
}

func TestScheduledActionKeepsItsDeclaredTimes(t *testing.T) {
	const live = `{"AutoScalingGroupName":"g","MinSize":1,"StartTime":"2030-01-02T08:00:00Z","EndTime":"2031-01-01T00:00:00Z"}`
	const resize = `{"op":"replace","path":"/MinSize","value":2}`
	for name, c := range map[string]struct{ previous, want, patch string }{
		"declared": {live, strings.Replace(live, ":1,", ":2,", 1), `[` + resize + `]`},
		"an end that is removed": {`{"MinSize":1,"EndTime":"2031-01-01T00:00:00Z"}`, `{"MinSize":2}`,
			`[{"op":"remove","path":"/StartTime"},` + resize + `,{"op":"remove","path":"/EndTime"}]`},
	} {
		patch, err := lastPatch(t, "AWS::AutoScaling::ScheduledAction", live, c.previous, c.want, "")
		if err != nil || patch != c.patch {
			t.Errorf("%s: got error %v after the patch %s, want %s", name, err, patch, c.patch)
		}
	}
}

func TestScheduledActionIsPatchedIfItMayNotBeRead(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const typ = "AWS::AutoScaling::ScheduledAction"
		w := newWorld(t, 0)
		r := w.request(t, typ, `{"AutoScalingGroupName":"g","MinSize":2}`, `{"AutoScalingGroupName":"g"}`)
		r.PhysicalID, _ = w.Put(region, typ, map[string]any{"AutoScalingGroupName": "g"})
		w.refuse = map[string]string{"GetResource": "AccessDeniedException"}
		if _, err := New(Options{}).Update(t.Context(), r); err != nil {
			t.Error(err)
		}
	})
}

func TestFirstConfigurationOfAWorkgroupKeepsItsUndeclaredKey(t *testing.T) {
	const (
		live     = `{"Name":"w","WorkGroupConfiguration":{"CustomerContentEncryptionConfiguration":{"KmsKey":"k"},"RequesterPaysEnabled":true}}`
		declared = `{"Name":"w","WorkGroupConfiguration":{"RequesterPaysEnabled":true,"EngineVersion":{"SelectedEngineVersion":"AUTO"}}}`
	)
	add := func(path string, v any) any { return operation("add", "/WorkGroupConfiguration/"+path, v) }
	for _, c := range []struct{ previous, want, patch string }{
		{`{"Name":"w"}`, declared, value.JSON([]any{add("EngineVersion/SelectedEngineVersion", "AUTO"), add("RequesterPaysEnabled", true)})},
		{declared, `{"Name":"w"}`, `[{"op":"remove","path":"/WorkGroupConfiguration/RequesterPaysEnabled"}]`},
	} {
		patch, err := lastPatch(t, workgroup, live, c.previous, c.want, "")
		if err != nil || patch != c.patch {
			t.Errorf("got error %v after the patch %s, want %s", err, patch, c.patch)
		}
	}
}
