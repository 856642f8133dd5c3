package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

// A run is killed just after it creates a resource, and the app then changes a create-only
// property. The next deploy must treat that as a replacement, with the usual checks for conflicts
// and data loss.
func TestImmutablePropertyChangedAfterKilledCreateNeedsReplacement(t *testing.T) {
	t.Parallel()
	const table = `"It": {"Type": "AWS::DynamoDB::Table", "UpdateReplacePolicy": %q, "Properties": {"BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "VALUE", "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": "VALUE", "AttributeType": "S"}]}}`
	subnet := enginetest.VPC + "," + strings.Replace(enginetest.Subnet, `"CidrBlock"`, `"AvailabilityZone": "VALUE", "CidrBlock"`, 1)
	targets := enginetest.VPC + `, "It": {"Type": "AWS::ElasticLoadBalancingV2::TargetGroup", "Properties": {"VpcId": {"Ref": "Vpc"}, "Port": VALUE, "Protocol": "HTTP"}}`
	service := aTask + "," + strings.Replace(aService, "EC2", "VALUE", 1)
	deleteFirst := engine.DeployOptions{Replacements: engine.Replacements{DeleteFirst: true}}
	recreate := engine.DeployOptions{Replacements: engine.Replacements{Recreate: []string{"Subnet"}}}
	loseData := engine.DeployOptions{Replacements: engine.Replacements{LoseData: []string{"true"}}}
	approved := loseData
	approved.Approve = func(*result.Run) error { return nil }
	for name, tt := range map[string]struct {
		noun, app, before, after string
		refused, accepted        engine.DeployOptions
		refusal                  string
		retained                 bool
	}{
		"generated name":       {noun: "TargetGroup", app: targets, before: "8081", after: "8082"},
		"declared name":        {noun: "Service", app: service, before: "EC2", after: "FARGATE", accepted: deleteFirst},
		"unique key":           {noun: "Subnet", app: subnet, before: "us-east-1a", after: "us-east-1b", refusal: "still uses", accepted: recreate},
		"retained data":        {noun: "Table", app: fmt.Sprintf(table, "Retain"), before: "a", after: "b", retained: true, refusal: "empty data store", accepted: loseData},
		"forced data loss":     {noun: "Table", app: fmt.Sprintf(table, "Delete"), before: "a", after: "b", accepted: loseData},
		"refused data loss":    {noun: "Table", app: fmt.Sprintf(table, "Delete"), before: "a", after: "b", refusal: "data would be lost", accepted: loseData},
		"unapproved data loss": {noun: "Table", app: fmt.Sprintf(table, "Delete"), before: "a", after: "b", refused: approved, refusal: "no approved plan", accepted: approved},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			s.Declare(strings.ReplaceAll(tt.app, "VALUE", tt.before))
			s.TableReady.Store(true)
			s.KillAfter("Create"+tt.noun, s.Process().Deploy)
			s.Declare(strings.ReplaceAll(tt.app, "VALUE", tt.after))
			s.ClearLog()
			if tt.refusal != "" {
				st := s.Process().DeployWith(tt.refused)
				if len(st.Failures) != 1 || !strings.Contains(st.Failures[0].Message, tt.refusal) || s.CountRequests("Delete"+tt.noun)+s.CountRequests("DeleteVpc") > 0 {
					t.Fatalf("want a refusal without deletes, got %+v\n%s", st.Failures, &s.Output)
				}
			}
			s.Want(s.Process().DeployWith(tt.accepted), result.Success)
			s.WantOnce("Create" + tt.noun)
			s.WantSettled()
			s.Want(s.Process().Deploy(), result.NoChange)
			if retained := s.CountRequests("Delete"+tt.noun) == 0; retained != tt.retained {
				t.Errorf("retained = %t, want %t\n%s", retained, tt.retained, &s.Output)
			}
		})
	}
}
