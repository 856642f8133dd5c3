package commands_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/apigateway"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestStageStopsServingARemovedMethod(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	cloud.AddFault(sandbox.Fault{Service: "ssm", Mentions: "BOOM", Code: "ValidationException"})
	r := &refactoring{MultiStack: &enginetest.MultiStack{T: t, AWS: cloud}}
	app := func(verbs ...string) string {
		resources, after := `"Api": {"Type": "AWS::ApiGateway::RestApi", "Properties": {"Name": "api"}}`, `"Api"`
		for _, verb := range verbs {
			after += fmt.Sprintf(", %q", verb)
			resources += fmt.Sprintf(`, %[1]q: {"Type": "AWS::ApiGateway::Method", "Properties": {"RestApiId": {"Ref": "Api"},
				"ResourceId": {"Fn::GetAtt": ["Api", "RootResourceId"]}, "HttpMethod": %[1]q, "AuthorizationType": "NONE", "Integration": {"Type": "MOCK"}}}`, verb)
		}
		return resources + fmt.Sprintf(`, "D%[1]d": {"Type": "AWS::ApiGateway::Deployment", "DependsOn": [%[2]s], "Properties": {"RestApiId": {"Ref": "Api"}}},
			"Stage": {"Type": "AWS::ApiGateway::Stage", "Properties": {"RestApiId": {"Ref": "Api"}, "StageName": "prod", "DeploymentId": {"Ref": "D%[1]d"}}}`, len(verbs), after)
	}
	want := func(verbs ...string) {
		t.Helper()
		ctx, c := t.Context(), apigateway.NewFromConfig(cloud.Config())
		api := enginetest.Must(c.GetRestApis(ctx, nil)).Items[0].Id
		stage := enginetest.Must(c.GetStage(ctx, &apigateway.GetStageInput{RestApiId: api, StageName: new("prod")}))
		served := enginetest.Must(c.GetDeployment(ctx, &apigateway.GetDeploymentInput{RestApiId: api, DeploymentId: stage.DeploymentId, Embed: []string{"apisummary"}})).ApiSummary["/"]
		defined := enginetest.Must(c.GetResources(ctx, &apigateway.GetResourcesInput{RestApiId: api})).Items[0].ResourceMethods
		if !slices.Equal(slices.Sorted(maps.Keys(served)), verbs) || len(defined) != len(verbs) {
			t.Fatalf("the API has %d methods and serves %v, want %v", len(defined), served, verbs)
		}
	}
	r.deploy(revision{"A": app("GET", "PUT")}, nil, 0)
	if run := r.deploy(revision{"A": app("GET") + enginetest.FailingResource("Stage")}, nil, 1); !run.Stacks[0].RolledBack {
		t.Fatalf("got %v; want a complete rollback", messagesOf(run))
	}
	want("GET", "PUT")
	if n := r.deploy(revision{"A": app("GET")}, nil, 0).Stacks[0].Counts; n.Deleted != 2 {
		t.Errorf("counted %+v, want the method and the deployment as deleted", n)
	}
	want("GET")

	// A method in a nested stack is deleted only after the parent stack has created its new API
	// deployment, so the stage still serves the method. The deploy must warn about that, and one
	// more API deployment fixes it.
	release := func(deployment, methods string) *result.Run {
		parent := strings.NewReplacer(`"D1"`, deployment, `"DependsOn": [`, `"DependsOn": ["N", `).Replace(app("GET"))
		return r.deploy(revision{"A": parent + "," + enginetest.NestedStack("N", "A~N.json"), "A~N": declare("S") + methods}, nil, 0)
	}
	api := enginetest.Must(apigateway.NewFromConfig(cloud.Config()).GetRestApis(t.Context(), nil)).Items[0]
	release(`"Added"`, fmt.Sprintf(`, "M": {"Type": "AWS::ApiGateway::Method", "Properties": {"RestApiId": %q, "ResourceId": %q,
		"HttpMethod": "PUT", "AuthorizationType": "NONE", "Integration": {"Type": "MOCK"}}}`, *api.Id, *api.RootResourceId))
	want("GET", "PUT")
	r.wantMessage(release(`"Removed"`, ""), "keep serving this method")
	release(`"Advised"`, "")
	want("GET")
}
