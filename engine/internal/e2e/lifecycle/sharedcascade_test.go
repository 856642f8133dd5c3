package lifecycle_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/appsync"

	"github.com/org/cdkd-action/engine/result"
)

// Both recreations read the dependent, and the slower one finds that it has already left state.
func TestTwoRecreationsRestoreTheDependentThatTheyShare(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		const namesBoth = `"ApiId": "api", "TypeName": "Query", "FieldName": "shared", "RequestMappingTemplate": "api|Query|a api|Query|b"`
		shared := resource("Shared", "AWS::AppSync::Resolver", namesBoth, "Resolver0", "Resolver1")
		app := append(resolversOf([]string{"a", "b"}, "Schema"), schemaWith("a", "b", "shared"), shared)
		g := startGraphAPI(s, app)
		var latency time.Duration
		cascade := func(input any) any {
			switch in := input.(type) {
			case *appsync.DeleteResolverInput:
				delete(g.resolvers, "shared")
			case *appsync.GetResolverInput:
				if *in.FieldName == "shared" {
					latency += time.Second
					pause := latency
					s.mu.Unlock()
					time.Sleep(pause)
					s.mu.Lock()
				}
			}
			return nil
		}
		s.answers = append([]func(any) any{cascade}, s.answers...)
		s.options.Recreate = []string{"Resolver0", "Resolver1"}
		s.deploy(result.Success, app...)
		g.want(s, "a", "b", "shared")
	})
}
