package awssdk

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/provider"
)

func TestUpdatesThatBypassCloudControl(t *testing.T) {
	const (
		domain, pipe = "AWS::OpenSearchService::Domain", "AWS::Pipes::Pipe"
		volume       = `{"EngineVersion": "OpenSearch_2.13", "AdvancedOptions": {"a": "b"}, "EBSOptions": {"VolumeSize": 10}}`
		stream       = `{"RoleArn": "role", "Source": "s", "Target": "t", "SourceParameters": {"DynamoDBStreamParameters": {"StartingPosition": "LATEST", "BatchSize": 1}}}`
	)
	const group = "AWS::RDS::DBProxyTargetGroup"
	target := func(properties string) string {
		return `{"DBProxyName": "p", "TargetGroupName": "default", ` + properties + `}`
	}
	pool := func(members string) string { return target(`"ConnectionPoolConfigurationInfo": {` + members + `}`) }
	blue, green := target(`"DBClusterIdentifiers": ["blue"]`), target(`"DBClusterIdentifiers": ["green"]`)
	grown := strings.Replace(volume, "10", "20", 1)
	filtered := strings.Replace(stream, `{"Dynamo`, `{"FilterCriteria": {"Filters": [{"Pattern": "p"}]}, "Dynamo`, 1)
	change := func(end string) responses {
		const status = `{"DomainStatus": {"ChangeProgressDetails": {"ChangeId": %q, "ConfigChangeStatus": %q}}}`
		return responses{
			"UpdateDomainConfig": {`{"DomainConfig": {"ChangeProgressDetails": {"ChangeId": "new"}}}`},
			"DescribeDomain":     {fmt.Sprintf(status, "old", "Completed"), fmt.Sprintf(status, "new", end)},
		}
	}
	becomes := func(state string) responses { return responses{"DescribePipe": {`{"CurrentState": "` + state + `"}`}} }
	for name, c := range map[string]apiCase{
		"a volume grows": {typ: domain, old: volume, new: grown, responses: change("Completed"),
			calls: "UpdateDomainConfig DescribeDomain DescribeDomain", sent: []string{`domain/res/config {"EBSOptions":{"VolumeSize":20}}`}},
		"a change fails validation": {typ: domain, old: volume, new: grown, responses: change("ValidationFailed"),
			calls: "UpdateDomainConfig DescribeDomain DescribeDomain", err: "ValidationFailed"},
		"a domain's tags":  {typ: domain, old: `{"Tags": [{"Key": "a", "Value": "1"}]}`, new: `{"Tags": [{"Key": "b", "Value": "2"}]}`, calls: "RemoveTags AddTags", sent: []string{`"ARN":"arn","TagKeys":["a"]`, `"Key":"b"`}},
		"an upgrade":       {typ: domain, old: volume, new: strings.Replace(grown, "2.13", "2.15", 1), err: "unsupported"},
		"a removed option": {typ: domain, old: volume, new: strings.Replace(grown, `"a": "b"`, "", 1), err: "unsupported"},
		"a new filter": {typ: pipe, old: stream, new: filtered, responses: becomes("RUNNING"), calls: "UpdatePipe DescribePipe",
			sent: []string{`pipes/res {"RoleArn":"role","SourceParameters":{"DynamoDBStreamParameters":{"BatchSize":1},"FilterCriteria":{"Filters":[{"Pattern":"p"}]}}}`}},
		"a removed filter": {typ: pipe, old: filtered, new: stream, responses: becomes("RUNNING"), calls: "UpdatePipe DescribePipe", sent: []string{`"Filters":[]`}},
		"removed target parameters": {typ: pipe, old: `{"TargetParameters": {"InputTemplate": "x"},` + stream[1:], new: stream, responses: becomes("STOPPED"),
			calls: "UpdatePipe DescribePipe", sent: []string{`"Target":"t","TargetParameters":{"InputTemplate":""}`}},
		"a pipe fails":  {typ: pipe, old: stream, new: filtered, responses: becomes("UPDATE_FAILED"), calls: "UpdatePipe DescribePipe", err: "UPDATE_FAILED"},
		"a pipe's tags": {typ: pipe, old: `{"Tags": {"a": "1"}}`, new: `{"Tags": {"b": "2"}}`, calls: "UntagResource TagResource", sent: []string{"tagKeys=a", `{"b":"2"}`}},

		"a proxy's database in another case": {typ: group, old: blue, new: strings.Replace(blue, "blue", "Blue", 1)},
		"a proxy's database has already changed": {typ: group, old: blue, new: green, calls: "DeregisterDBProxyTargets RegisterDBProxyTargets",
			responses: responses{"DeregisterDBProxyTargets": {"!DBProxyTargetNotFoundFault"}, "RegisterDBProxyTargets": {"!DBProxyTargetAlreadyRegisteredFault"}}},
		"a proxy's new database is missing": {typ: group, old: blue, new: green, calls: "DeregisterDBProxyTargets RegisterDBProxyTargets",
			responses: responses{"RegisterDBProxyTargets": {"!DBClusterNotFoundFault"}}, err: "DBClusterNotFoundFault"},
		"a pool loses its settings": {typ: group, old: pool(`"InitQuery": "SET a=1", "ConnectionBorrowTimeout": 5, "SessionPinningFilters": ["EXCLUDE_VARIABLE_SETS"]`), new: pool(""),
			calls: "ModifyDBProxyTargetGroup", sent: []string{"ConnectionBorrowTimeout=120", "InitQuery=&", "SessionPinningFilters=&"}},
		"a pool loses its idle limit": {typ: group, old: pool(`"MaxConnectionsPercent": 80, "MaxIdleConnectionsPercent": 1`), new: pool(`"MaxConnectionsPercent": 80`),
			calls: "ModifyDBProxyTargetGroup", sent: []string{"MaxConnectionsPercent=80", "MaxIdleConnectionsPercent=40"}},
		"a pool for SQL Server loses its size": {typ: group, old: pool(`"MaxConnectionsPercent": 80`), new: pool(""),
			responses: responses{"DescribeDBProxies": {"<DBProxies><member><EngineFamily>SQLSERVER</EngineFamily></member></DBProxies>"}},
			calls:     "DescribeDBProxies ModifyDBProxyTargetGroup", sent: []string{"MaxConnectionsPercent=10&", "MaxIdleConnectionsPercent=5&"}},
		"a proxy's engine cannot be read": {typ: group, old: pool(`"MaxConnectionsPercent": 80`), new: pool(""), responses: responses{"DescribeDBProxies": {"!AccessDenied"}},
			calls: "DescribeDBProxies ModifyDBProxyTargetGroup", sent: []string{"MaxConnectionsPercent=100&"}},
	} {
		t.Run(name, func(t *testing.T) {
			withFakeAWS(t, c.responses, func(f *fakeAWS) {
				err := DirectUpdate(f.t.Context(), &provider.Request{Session: f.session, Stack: stack, Type: c.typ, PhysicalID: "res",
					Previous: object(f.t, c.old), Properties: object(f.t, c.new), Attributes: object(f.t, `{"Arn": "arn"}`)})
				if (err == nil) != (c.err == "") || !strings.Contains(fmt.Sprint(err), c.err) || strings.Join(f.operations(), " ") != c.calls {
					f.t.Errorf("got %v after %v, want %q after %s", err, f.operations(), c.err, c.calls)
				}
				for _, want := range c.sent {
					if !strings.Contains(fmt.Sprint(f.sent), want) {
						f.t.Errorf("sent %v, want %s", f.sent, want)
					}
				}
			})
		})
	}
}
