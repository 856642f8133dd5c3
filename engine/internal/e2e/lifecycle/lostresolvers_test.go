package lifecycle_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/appsync/types"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox/observed"
)

// A graphAPI answers for an API whose schema is a list of fields. A new schema deletes the resolver of each
// field that it lacks.
type graphAPI struct {
	fields    []string
	resolvers map[string]bool // by field
	calls     []string        // those for resolvers
	denyReads bool
}

func (g *graphAPI) answer(input any) any {
	row := observed.ResolverDeletedWithItsField
	notFound := statusError(row.Status, row.Code, row.Message)
	switch in := input.(type) {
	case *appsync.StartSchemaCreationInput:
		g.fields = strings.Fields(string(in.Definition))
		maps.DeleteFunc(g.resolvers, func(field string, _ bool) bool { return !slices.Contains(g.fields, field) })
		return &appsync.StartSchemaCreationOutput{}
	case *appsync.GetSchemaCreationStatusInput:
		return &appsync.GetSchemaCreationStatusOutput{Status: types.SchemaStatusSuccess}
	case *appsync.GetIntrospectionSchemaInput:
		return &appsync.GetIntrospectionSchemaOutput{Schema: []byte(strings.Join(g.fields, " "))}
	case *appsync.CreateResolverInput:
		g.calls = append(g.calls, "create "+*in.FieldName)
		if !slices.Contains(g.fields, *in.FieldName) {
			return notFound
		}
		g.resolvers[*in.FieldName] = true
		return &appsync.CreateResolverOutput{}
	case *appsync.GetResolverInput:
		g.calls = append(g.calls, "get "+*in.FieldName)
		if g.denyReads {
			return statusError(http.StatusForbidden, "AccessDeniedException", "not authorized to perform: appsync:GetResolver")
		}
		if !g.resolvers[*in.FieldName] {
			return notFound
		}
		return &appsync.GetResolverOutput{Resolver: &types.Resolver{TypeName: in.TypeName, FieldName: in.FieldName}}
	case *appsync.DeleteResolverInput:
		g.calls = append(g.calls, "delete "+*in.FieldName)
		if !g.resolvers[*in.FieldName] {
			return notFound
		}
		delete(g.resolvers, *in.FieldName)
		return &appsync.DeleteResolverOutput{}
	}
	return nil
}

func (g *graphAPI) want(s *scriptedAccount, fields ...string) {
	s.t.Helper()
	if got := slices.Sorted(maps.Keys(g.resolvers)); !slices.Equal(got, fields) {
		s.t.Errorf("resolvers %q after %q; want %q\n%s", got, g.calls, fields, s.log(s.elapsed()))
	}
	if slices.Contains(g.calls, "create kept") {
		s.t.Errorf("a resolver that still existed was written: %q", g.calls)
	}
}

func startGraphAPI(s *scriptedAccount, resources []string) *graphAPI {
	g := &graphAPI{resolvers: map[string]bool{}}
	s.answers = append(s.answers, g.answer, refuseParameters)
	s.deploy(result.Success, resources...)
	g.calls = nil
	return g
}

func schemaWith(fields ...string) string {
	return resource("Schema", "AWS::AppSync::GraphQLSchema", `"ApiId": "api", "Definition": "`+strings.Join(fields, " ")+`"`)
}

// resolversOf declares a resolver for each field. Its logical ID depends only on its position.
func resolversOf(fields []string, dependsOn ...string) (all []string) {
	for i, field := range fields {
		properties := `"ApiId": "api", "TypeName": "Query", "FieldName": "` + field + `"`
		all = append(all, resource(fmt.Sprint("Resolver", i), "AWS::AppSync::Resolver", properties, dependsOn...))
	}
	return all
}

// graphLayouts declare a schema and its resolvers.
var graphLayouts = map[string]func(s *scriptedAccount, fields ...string) []string{
	"one stack": func(_ *scriptedAccount, fields ...string) []string {
		return append(resolversOf(fields, "Schema"), schemaWith(fields...))
	},
	"nested resolvers": func(s *scriptedAccount, fields ...string) []string {
		return []string{schemaWith(fields...), s.nest("Inner", []string{"Schema"}, resolversOf(fields)...)}
	},
	"nested schema": func(s *scriptedAccount, fields ...string) []string {
		return append(resolversOf(fields, "Api"), s.nest("Api", nil, schemaWith(fields...)))
	},
	"sibling stacks": func(s *scriptedAccount, fields ...string) []string {
		return []string{s.nest("Api", nil, schemaWith(fields...)), s.nest("Inner", []string{"Api"}, resolversOf(fields)...)}
	},
}

func thenRefused(resources []string) []string {
	var ids []string
	for _, r := range resources {
		ids = append(ids, strings.Split(r, `"`)[1])
	}
	return append(resources, refusedAfter(ids...))
}

func TestUndoneSchemaGetsBackTheResolversThatItDeleted(t *testing.T) {
	t.Parallel()
	for layout, app := range graphLayouts {
		for edit, fields := range map[string][]string{"removed": {"kept"}, "renamed": {"kept", "other"}} {
			for name, undo := range undoings {
				t.Run(layout+"/"+edit+"/"+name, func(t *testing.T) {
					withScripted(t, func(s *scriptedAccount) {
						earlier := func() []string { return app(s, "kept", "lost") }
						g := startGraphAPI(s, earlier())
						undo(s, func() []string { return thenRefused(app(s, fields...)) }, earlier)
						g.want(s, "kept", "lost")
						s.deploy(result.NoChange, earlier()...)
					})
				})
			}
		}
	}
}

func TestUndoneSchemaGetsBackTheResolversOfARemovedNestedStack(t *testing.T) {
	t.Parallel()
	for name, undo := range undoings {
		t.Run(name, func(t *testing.T) {
			withScripted(t, func(s *scriptedAccount) {
				earlier := func() []string { return graphLayouts["nested resolvers"](s, "kept", "lost") }
				g := startGraphAPI(s, earlier())
				undo(s, func() []string { return thenRefused([]string{schemaWith("kept")}) }, earlier)
				g.want(s, "kept", "lost")
			})
		})
	}
}

func TestResolverThatADeployRemovesStaysRemoved(t *testing.T) {
	t.Parallel()
	for layout, app := range graphLayouts {
		for _, history := range []string{"first attempt", "reads denied", "after a failure"} {
			t.Run(layout+"/"+history, func(t *testing.T) {
				withScripted(t, func(s *scriptedAccount) {
					g := startGraphAPI(s, app(s, "kept", "lost"))
					g.denyReads, s.options.NoRollback = history == "reads denied", true
					if history == "after a failure" {
						s.deploy(result.Failed, thenRefused(app(s, "kept"))...)
					}
					fixed := append(app(s, "kept"), enginetest.NoResource)
					if st := s.deploy(result.Success, fixed...); len(st.Warnings) > 0 || slices.Contains(g.calls, "get kept") {
						s.t.Errorf("warnings %q and calls %q; want no warning, and no read of the resolver that stays", st.Warnings, g.calls)
					}
					g.want(s, "kept")
					s.deploy(result.NoChange, fixed...)
				})
			})
		}
	}
}

func TestRollbackOfOneReleaseLeavesTheResolverThatAnEarlierOneDeleted(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		app := graphLayouts["nested resolvers"]
		g := startGraphAPI(s, app(s, "kept", "lost"))
		s.options.NoRollback = true
		s.deploy(result.Failed, thenRefused(app(s, "kept"))...)
		s.options.NoRollback = false
		failing := func() []string { return thenRefused([]string{schemaWith("kept", "added"), app(s, "kept")[1]}) }
		undoings["automatic rollback"](s, failing, nil)
		g.want(s, "kept")
		undoings["rollback command"](s, failing, nil)
		g.want(s, "kept", "lost")
	})
}
