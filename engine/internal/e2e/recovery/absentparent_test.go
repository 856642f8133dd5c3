package recovery_test

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestUnfinishedListenerCreateIsForgottenOnceItsLoadBalancerIsGone(t *testing.T) {
	t.Parallel()
	const app = `"Web": {"Type": "AWS::ElasticLoadBalancingV2::LoadBalancer", "DeletionPolicy": %q, "Properties": {"Subnets": [{"Ref": "Subnet"}]}},
		"Listener": {"Type": "AWS::ElasticLoadBalancingV2::Listener", "Properties": {"LoadBalancerArn": {"Ref": "Web"}, "Protocol": "HTTP", "Port": 80, "DefaultActions": %s}},
		"Rule": {"Type": "AWS::ElasticLoadBalancingV2::ListenerRule", "Properties": {"ListenerArn": {"Ref": "Listener"}, "Priority": 1, "Actions": %[2]s,
			"Conditions": [{"Field": "path-pattern", "Values": ["/"]}]}}`
	const actions = `[{"Type": "fixed-response", "FixedResponseConfig": {"StatusCode": "404"}}]`
	start := func(t *testing.T, policy, killedAfter string) *enginetest.Stack {
		t.Parallel()
		s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
		s.Declare(enginetest.VPC, enginetest.Subnet, fmt.Sprintf(app, policy, actions))
		s.KillAfter(killedAfter, s.Process().Deploy, `"Web"`, `"Listener"`, `"Rule"`)
		return s
	}
	t.Run("destroyed", func(t *testing.T) {
		s := start(t, "Delete", "CreateLoadBalancer")
		s.Want(s.Process().Destroy(), result.Success)
		s.WantOnce("DeleteLoadBalancer")
	})
	for name, tt := range map[string]struct {
		policy, killedAfter string
		warnings            int
	}{
		"never created": {"Delete", "CreateSubnet", 0},
		"dropped":       {"Delete", "CreateLoadBalancer", 0},
		"retained":      {"Retain", "CreateLoadBalancer", 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, tt.policy, tt.killedAfter)
			s.Declare(enginetest.VPC, enginetest.Subnet)
			for range 2 {
				if st := s.Process().Deploy(); st.Outcome.ExitCode() != 0 || len(st.Warnings) != tt.warnings {
					t.Errorf("%s with warnings %q, want %d", st.Outcome, st.Warnings, tt.warnings)
				}
			}
		})
	}
}

// The CDK attaches a secret to its database. Neither the attachment nor a rotation can be found by a tag.
func TestDestroyAfterAKillNeedsNoManualStepForThePartsOfADeletedSecret(t *testing.T) {
	t.Parallel()
	const app = `"Secret": {"Type": "AWS::SecretsManager::Secret", "DeletionPolicy": %q, "Properties": {"SecretString": "{}"}},
		"Attachment": {"Type": "AWS::SecretsManager::SecretTargetAttachment", "Properties": {"SecretId": {"Ref": "Secret"}, "TargetId": "db", "TargetType": "AWS::RDS::DBInstance"}},
		"Rotation": {"Type": "AWS::SecretsManager::RotationSchedule", "Properties": {"SecretId": {"Ref": "Attachment"}}}`
	for policy, want := range map[string]result.Outcome{"Delete": result.Success, "Retain": result.Partial} {
		t.Run(policy, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(fmt.Sprintf(app, policy))
			s.KillAfter("CreateSecret", s.Process().Deploy, `"Attachment"`, `"Rotation"`)
			s.Want(s.Process().Destroy(), want)
		})
	}
}
