package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestAliasPointsToCurrentCodeAfterFunctionOrVersionMoves(t *testing.T) {
	t.Parallel()
	_, cloud := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	r := &refactoring{MultiStack: &enginetest.MultiStack{T: t, AWS: cloud}}
	version := func(hash string) string { return "Version" + strings.Repeat(hash, 32) }
	app := func(hash, handler string) string {
		return fmt.Sprintf(`"Role": {"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
				"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}},
			"Fn": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "fn", "Runtime": "nodejs22.x", "Handler": %[2]q, "Code": {"ZipFile": "0"}, "Role": {"Fn::GetAtt": ["Role", "Arn"]}}},
			%[1]q: {"Type": "AWS::Lambda::Version", "Properties": {"FunctionName": {"Ref": "Fn"}}},
			"Alias": {"Type": "AWS::Lambda::Alias", "Properties": {"Name": "live", "FunctionName": {"Ref": "Fn"}, "FunctionVersion": {"Fn::GetAtt": [%[1]q, "Version"]}}}`, version(hash), handler)
	}
	wantLive := func(handler string, deleted int) {
		t.Helper()
		client := lambda.NewFromConfig(cloud.Config())
		alias := enginetest.Must(client.GetAlias(t.Context(), &lambda.GetAliasInput{FunctionName: new("fn"), Name: new("live")}))
		live := enginetest.Must(client.GetFunctionConfiguration(t.Context(), &lambda.GetFunctionConfigurationInput{FunctionName: new("fn"), Qualifier: alias.FunctionVersion}))
		if n := r.sent("DeleteFunction"); *live.Handler != handler || n != deleted {
			t.Fatalf("the alias runs %s after %d deletes, want %s after %d", *live.Handler, n, handler, deleted)
		}
	}
	r.deploy(revision{"A": app("a", "index.one")}, nil, 0)

	release := revision{"A": app("b", "index.two")}
	r.wantSuggested(r.diff(release, nil), mapping{})
	r.deploy(release, mapping{"A." + version("a"): "A." + version("b")}, 0)
	wantLive("index.two", 1)

	// Moving a function to another stack can change the hash in its version's logical ID although
	// the function is unchanged. PublishVersion then returns the existing version, which neither a
	// rollback nor the cleanup may delete.
	moved, moves := revision{"A": "", "B<A": app("c", "index.two")}, mapping{"A.Role": "B.Role", "A.Fn": "B.Fn", "A.Alias": "B.Alias"}
	r.wantSuggested(r.diff(moved, nil), moves)
	cloud.AddFault(sandbox.Fault{Service: "ssm", Mentions: "BOOM", Code: "ValidationException"})
	r.deploy(revision{"A": "", "B<A": moved["B<A"] + enginetest.FailingResource("Alias")}, moves, 1)
	wantLive("index.two", 1)
	r.deploy(moved, moves, 0)
	wantLive("index.two", 1)
}
