package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestPlanSuggestsNoTargetGroupForAListenerThatChangesItsLoadBalancer(t *testing.T) {
	t.Parallel()
	app := func(group, listensOn string, balancers ...string) string {
		resources := declareTypes("EC2::VPC", "EC2::Subnet")
		for _, id := range balancers {
			resources += fmt.Sprintf(`, %q: {"Type": "AWS::ElasticLoadBalancingV2::LoadBalancer", "Properties": {"Subnets": [{"Ref": "EC2Subnet"}]}}`, id)
		}
		return resources + fmt.Sprintf(`,
			%q: {"Type": "AWS::ElasticLoadBalancingV2::TargetGroup", "Properties": {"Port": 80, "Protocol": "HTTP", "VpcId": {"Ref": "EC2VPC"}}},
			"L": {"Type": "AWS::ElasticLoadBalancingV2::Listener", "Properties": {"LoadBalancerArn": {"Ref": %q}, "Port": 80, "Protocol": "HTTP",
				"DefaultActions": [{"Type": "forward", "TargetGroupArn": {"Ref": %[1]q}}]}}`, group, listensOn)
	}
	s := newSharedAccount(t).stack(t, "Web")
	s.want(s.deploy(app("Old", "A", "A", "B")), result.Success)
	for name, c := range map[string]struct {
		app   string
		moves int
	}{
		"to an existing one":     {app("New", "B", "A", "B"), 0},
		"to a new one":           {app("New", "C", "A", "B", "C"), 0},
		"to none":                {app("New", "A", "A", "B"), 1},
		"to its own, once moved": {app("New", "C", "B", "C"), 2},
	} {
		if moves := s.plan(c.app).PossibleMoves; len(moves) != c.moves {
			t.Errorf("%s: suggested %v, want %d", name, moves, c.moves)
		}
	}
}

func TestImportWarnsIfItCannotCheckForAPublicPolicy(t *testing.T) {
	t.Parallel()
	account, bucket := newSharedAccount(t), retainedP("S3::Bucket", `"BucketName": "files"`)
	account.stack(t, "A").leave(bucket)
	for i, code := range []string{"", "AccessDenied", "InvalidBucketState"} {
		s, warned := account.stack(t, fmt.Sprint("Shop", i)), make(chan string, 100)
		s.config.Observe = func(e engine.Event) {
			if strings.Contains(e.Text, "have a public policy") {
				warned <- e.Text
			}
		}
		if code != "" {
			account.AddFault(sandbox.Fault{Action: "GetBucketPolicy", Status: 409, Code: code, Count: 1})
		}
		s.importP(s.name, bucket, "files")
		if got := len(warned) > 0; got != (code != "") {
			t.Errorf("with the error %q, warned is %v", code, got)
		}
	}
}
