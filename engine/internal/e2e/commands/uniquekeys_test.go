package commands_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/internal/sandbox"
)

// withState stores resources in state without creating them.
func (a *checkedApp) withState(resources ...string) {
	record := state.NewRecord(a.stack, "us-east-1")
	all := enginetest.ParseObject(a.t, "{"+strings.Join(resources, ",")+"}")
	for _, id := range all.Keys() {
		r := all.Object(id)
		record.Set(id, &state.Resource{ResourceType: r.String("Type"), PhysicalID: id, Properties: r.Object("Properties"), ProvisionedBy: state.BySDK})
	}
	a.aws.S3.PutObject(enginetest.Bucket, "cdkd/"+a.stack+"/us-east-1/state.json", enginetest.Must(record.Marshal()))
}

func TestPlanAndFailedDeployGiveSameAdviceForAUniqueKeyConflict(t *testing.T) {
	t.Parallel()
	const mapping, recreate = `"App.Old": "App.New"`, "list App:Old in recreate"
	const source = `"FunctionName": "f", "EventSourceArn": "stream", "StartingPosition": "LATEST"`
	for _, c := range []struct{ typ, properties, id, from, to, call, remedy string }{
		{"Cognito::UserPoolDomain", `"UserPoolId": "pool", "Domain": "first"`, "Old", "first", "second", "cognito-idp:CreateUserPoolDomain", recreate},
		{"AppSync::Resolver", `"ApiId": "a", "TypeName": "Query", "FieldName": "f"`, "New", "", "", "appsync:", mapping},
		{"Lambda::EventSourceMapping", source, "New", `"f"`, `"f", "BatchSize": 1`, "lambda:CreateEventSourceMapping", mapping},
		{"Lambda::EventSourceMapping", source, "Old", "LATEST", "TRIM_HORIZON", "lambda:CreateEventSourceMapping", recreate},
		{"Route53::RecordSet", `"HostedZoneId": "Z", "Name": "a.example.com", "Type": "CNAME", "TTL": 1, "ResourceRecords": ["x"]`, "New", "CNAME", "A", "route53:ChangeResourceRecordSets", mapping},
		{"ElasticLoadBalancingV2::Listener", `"LoadBalancerArn": "lb", "Port": 80, "DefaultActions": []`, "New", "80", `80, "Protocol": "UDP"`, "elasticloadbalancing:CreateListener", mapping},
	} {
		t.Run(c.typ, func(t *testing.T) {
			_, aws := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
			a, edited := checkedAppOn(t, aws, "App"), declareAWS(c.id, c.typ, strings.Replace(c.properties, c.from, c.to, 1))
			a.withState(declareAWS("Old", c.typ, c.properties))
			planned := a.diff("likely-to-fail: .* conflicts with .*App.Old.*", edited).Risks
			service, action, _ := strings.Cut(c.call, ":")
			a.aws.AddFault(sandbox.Fault{Service: service, Action: action, Status: 400, Code: "BadRequestException", Message: "only one is allowed"})
			if failed := a.deploy(result.Failed, edited).Failures[0]; !strings.Contains(fmt.Sprint(planned), c.remedy) || !strings.Contains(failed.Remedy, c.remedy) {
				t.Errorf("want %s in %v and in %v", c.remedy, planned, failed)
			}
		})
	}
}

func TestIdenticalListenerUnderNewLogicalIDIsNoConflict(t *testing.T) {
	t.Parallel()
	a, listener := newCheckedApp(t), declareAWS("Old", "ElasticLoadBalancingV2::Listener", `"LoadBalancerArn": "lb", "Port": 80, "DefaultActions": []`)
	a.withState(listener)
	a.diff("", strings.Replace(listener, "Old", "New", 1))
}

// One rule takes a priority that another rule gives up in the same deploy. There is no warning if
// DependsOn orders the two updates.
func TestPlanWarnsIfListenerRulesRaceForAPriority(t *testing.T) {
	t.Parallel()
	rule := func(id string, priority int) string {
		return declareAWS(id, "ElasticLoadBalancingV2::ListenerRule", fmt.Sprintf(`"ListenerArn": "l", "Actions": [], "Conditions": [], "Priority": %d`, priority))
	}
	a := newCheckedApp(t)
	a.aws.AddFault(sandbox.Fault{Action: "DescribeRules", Status: 400, Code: "ListenerNotFound"})
	a.withState(rule("A", 1), rule("B", 2))
	const race = "likely-to-fail: Priority . conflicts with App.. until that is updated.*"
	a.diff(race+"\n"+race, rule("A", 2), rule("B", 1))
	a.diff(race, rule("A", 2), rule("B", 3))
	a.diff("", strings.Replace(rule("A", 2), "{", `{"DependsOn": "B", `, 1), rule("B", 3))
	a.diff("", rule("A", 4), rule("B", 3))
}

func TestPlanWarnsOfUserPoolDomainThatAnotherPoolUses(t *testing.T) {
	t.Parallel()
	_, aws := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	app := func(prefix string) string {
		return declareAWS("Pool", "Cognito::UserPool", "") + "," + declareAWS("R", "Cognito::UserPoolDomain", `"UserPoolId": {"Ref": "Pool"}, "Domain": "`+prefix+`"`)
	}
	a := checkedAppOn(t, aws, "App")
	a.createOutside(app("taken"))
	a.diff("likely-to-fail: Domain taken conflicts with the existing .*", app("taken"))
	a.deploy(result.Success, app("first"))

	remedy := a.diff("likely-to-fail: .*", app("second")).Risks[0].Remedy
	a.opt.Recreate = enginetest.RecreateOptions(regexp.MustCompile(`list (\S+) in recreate`).FindStringSubmatch(remedy)[1]).Recreate
	a.deploy(result.Success, app("second"))
}

func TestPlanWarnsOfUpdateThatCloudControlCannotApply(t *testing.T) {
	t.Parallel()
	a, project := newCheckedApp(t), declareAWS("R", "DataZone::Project", `"DomainIdentifier": "d", "Name": "first"`)
	a.deploy(result.Success, project)
	renamed := strings.Replace(project, "first", "second", 1)
	a.diff("likely-to-fail: Cloud Control cannot update it, because DomainIdentifier .*", renamed)
	a.deploy(result.Failed, renamed)
	a.deploy(result.NoChange, project)
	a.opt.Recreate = enginetest.RecreateOptions("R").Recreate
	a.deploy(result.Success, renamed)
}
