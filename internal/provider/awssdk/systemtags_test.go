package awssdk

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// scriptedRefusal returns an observed refusal as an element of [responses].
func scriptedRefusal(r observed.Refusal) string { return "!" + r.Code + ": " + r.Message }

const migratedPool = `{"UserPool": {"UserPoolTags": {"a": "1", "b": "2", "aws:cloudformation:stack-name": "Shop"}}}`

// The roles of earlier releases allow each call here.
func TestUpdateOfAMigratedResourceKeepsItsSystemTags(t *testing.T) {
	const (
		pool, project = "Cognito::UserPool", "CodeBuild::Project"
		poolTags      = `"UserPoolTags": {"a": "1", "b": "2"}`
		projectTags   = `"Tags": [{"Key": "a", "Value": "1"}]`
		systemTag     = `{"key":"aws:cloudformation:stack-name","value":"Shop"}`
		resendsPool   = "DescribeUserPool UpdateUserPool DescribeUserPool UpdateUserPool"
		resends       = "UpdateProject BatchGetProjects UpdateProject"
	)
	poolScript := func(answers ...string) responses {
		return responses{"UpdateUserPool": append([]string{scriptedRefusal(observed.PoolSystemTags)}, answers...), "DescribeUserPool": {migratedPool}}
	}
	projectScript := func() responses {
		return responses{
			"UpdateProject":    {scriptedRefusal(observed.ProjectSystemTags), ""},
			"BatchGetProjects": {`{"projects": [{"tags": [{"key": "a", "value": "1"}, ` + systemTag + `]}]}`},
		}
	}
	runAPICases(t, map[string]apiCase{
		"a pool's setting": {typ: pool, old: "{" + poolTags + "}", new: `{"SmsAuthenticationMessage": "m", ` + poolTags + "}", responses: poolScript(""),
			calls: resendsPool, sent: []string{`{"a":"1","aws:cloudformation:stack-name":"Shop","b":"2"}`}},
		"a pool loses a tag": {typ: pool, old: "{" + poolTags + "}", new: `{"UserPoolTags": {"a": "1"}}`, responses: poolScript(""),
			calls: resendsPool + " UntagResource", sent: []string{`{"a":"1","aws:cloudformation:stack-name":"Shop"}`, `"TagKeys":["b"]`}},
		"the refusal lasts": {typ: pool, old: `{}`, new: "{" + poolTags + "}", responses: poolScript(), calls: resendsPool, err: "system tags"},
		"a project's description": {typ: project, old: "{" + projectTags + "}", new: `{"Description": "d", ` + projectTags + "}", responses: projectScript(),
			calls: resends, sent: []string{`"tags":[{"key":"a","value":"1"},` + systemTag + "]"}},
		"a project loses its tags": {typ: project, old: "{" + projectTags + "}", new: `{}`, responses: projectScript(),
			calls: resends, sent: []string{`"tags":[` + systemTag + "]"}},
		"a pool that was not migrated is sent once":   {typ: pool, old: `{}`, new: "{" + poolTags + "}", calls: "DescribeUserPool UpdateUserPool"},
		"a project that was not migrated is not read": {typ: project, old: `{}`, new: "{" + projectTags + "}", calls: "UpdateProject"},
	})
}

func TestMigratedPoolCanBeUnprotected(t *testing.T) {
	script := responses{"UpdateUserPool": {scriptedRefusal(observed.PoolSystemTags), ""}, "DescribeUserPool": {migratedPool}}
	withFakeAWS(t, script, func(f *fakeAWS) {
		const typ = "AWS::Cognito::UserPool"
		r := &provider.Request{Session: f.session, Stack: stack, Type: typ, PhysicalID: "res", Properties: object(f.t, `{"UserPoolTags": {"a": "1"}}`)}
		err := provider.Drive(resourceDefinition(f.t, typ), nil).Unprotect(f.t.Context(), r)
		if err != nil || !strings.Contains(joined(f.sent), "aws:cloudformation:stack-name") {
			f.t.Errorf("got %v after\n%swant an update with the system tag", err, joined(f.sent))
		}
	})
}
