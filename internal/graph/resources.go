package graph

import (
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/stackname"
)

// A Resource holds the parts of a declared resource that determine creation order.
type Resource struct {
	LogicalID, Type string
	DependsOn       []string      // the DependsOn attribute from the template
	References      []string      // logical IDs that the resource's properties refer to
	Properties      *value.Object // unevaluated; used to infer dependencies that the template omits
}

// Creation returns two sets of edges: waits orders the creates and updates, and recorded is saved
// in state to order later deletes.
//
// waits omits a DependsOn on a network route if the resource, such as an IAM role, can be created
// without the route. Set declared to keep every DependsOn. recorded always keeps them.
func Creation(resources []Resource, declared bool) (waits, recorded Edges, err error) {
	types := map[string]string{}
	for _, r := range resources {
		types[r.LogicalID] = r.Type
	}
	waits, recorded = Edges{}, Edges{}
	for _, r := range resources {
		for _, p := range r.References {
			if _, ok := types[p]; ok {
				recorded.Add(r.LogicalID, p)
				waits.Add(r.LogicalID, p)
			}
		}
		for _, p := range r.DependsOn {
			t, ok := types[p]
			if !ok {
				continue
			}
			recorded.Add(r.LogicalID, p)
			if declared || !(catalog.Of(r.Type).NeedsNoRoutes && catalog.Of(t).Routing) {
				waits.Add(r.LogicalID, p)
			}
		}
	}
	addHandlerRoutes(resources, waits, recorded)
	addHandlerPolicies(resources, waits, recorded)
	if err := recorded.Check(); err != nil {
		return nil, nil, err
	}
	return waits, recorded, nil
}

// addHandlerRoutes makes a custom resource wait for the network routes that its Lambda function
// depends on. The function itself does not wait: it can be created without the routes, but cannot
// run without them. A nested stack waits too, because it may contain the custom resource.
func addHandlerRoutes(resources []Resource, waits, recorded Edges) {
	for _, route := range resources {
		if !catalog.Of(route.Type).Routing {
			continue
		}
		for _, r := range resources {
			mayInvoke := catalog.IsCustom(r.Type) || r.Type == stackname.NestedType
			if mayInvoke && recorded.Reaches(r.LogicalID, route.LogicalID) {
				waits.Add(r.LogicalID, route.LogicalID)
			}
		}
	}
}

// addHandlerPolicies makes a custom resource wait for the role policies of its handler function,
// and of the functions that the handler calls (the provider framework's onEvent and isComplete).
// Templates often omit that dependency, so the function could run without its permissions.
//
// The handler needs the policy for its Delete too, so the edge is also recorded, unless the policy
// belongs to a custom resource. The calls of AwsCustomResource share a role and have a policy each.
// With those edges, one failed Delete would keep the others' policies and all that they refer to.
func addHandlerPolicies(resources []Resource, waits, recorded Edges) {
	owned := dependenciesOfCustomResources(resources, recorded)
	addPolicy := func(custom, policy string) {
		if waits.Reaches(policy, custom) {
			return
		}
		waits.Add(custom, policy)
		ordered := recorded.Reaches(custom, policy) || recorded.Reaches(policy, custom)
		if !owned[policy] && !ordered {
			recorded.Add(custom, policy)
		}
	}
	byID := map[string]*Resource{}
	policies := policiesByRole(resources)
	for i := range resources {
		byID[resources[i].LogicalID] = &resources[i]
	}
	if len(policies) == 0 {
		return
	}
	for _, r := range resources {
		if !catalog.IsCustom(r.Type) {
			continue
		}
		seen := map[string]bool{r.LogicalID: true}
		next := Mentioned(r.Properties.Value("ServiceToken"))
		// Follow references at most four levels deep from the ServiceToken, to find the functions
		// that the handler may call. They are named in its environment variables and its role's
		// policies, or in a state machine that those refer to.
		for range 4 {
			var found []string
			for _, id := range next {
				p := byID[id]
				if p == nil || seen[id] {
					continue
				}
				seen[id] = true
				switch p.Type {
				case "AWS::Lambda::Function":
					for _, role := range Mentioned(p.Properties.Value("Role")) {
						found = append(found, policies[role]...)
						for _, policy := range policies[role] {
							addPolicy(r.LogicalID, policy)
						}
					}
					found = append(found, Mentioned(p.Properties.Value("Environment"))...)
				case "AWS::IAM::Policy", "AWS::IAM::RolePolicy", "AWS::IAM::ManagedPolicy":
					found = append(found, Mentioned(p.Properties.Value("PolicyDocument"))...)
				case "AWS::StepFunctions::StateMachine":
					found = append(found, Mentioned(p.Properties.Value("DefinitionString"))...)
				}
			}
			next = found
		}
	}
}

// policiesByRole returns the logical IDs of the policies that are attached to each role.
func policiesByRole(resources []Resource) map[string][]string {
	policies := map[string][]string{}
	for _, r := range resources {
		switch r.Type {
		case "AWS::IAM::Policy", "AWS::IAM::RolePolicy", "AWS::IAM::ManagedPolicy":
			for _, member := range []string{"Roles", "RoleName"} {
				for _, role := range Mentioned(r.Properties.Value(member)) {
					policies[role] = append(policies[role], r.LogicalID)
				}
			}
		}
	}
	return policies
}

// AddRolePolicies makes each selected resource wait for the policies of the roles that it names, unless such a
// policy waits for the resource. IAM's own resources name a role without using its permissions.
func (e Edges) AddRolePolicies(resources []Resource, selected func(logicalID string) bool) {
	policies := policiesByRole(resources)
	for _, r := range resources {
		if !selected(r.LogicalID) || strings.HasPrefix(r.Type, "AWS::IAM::") {
			continue
		}
		for _, role := range r.References {
			for _, policy := range policies[role] {
				if !e.Reaches(policy, r.LogicalID) {
					e.Add(r.LogicalID, policy)
				}
			}
		}
	}
}

// dependenciesOfCustomResources returns the logical IDs on which a custom resource depends directly.
func dependenciesOfCustomResources(resources []Resource, edges Edges) map[string]bool {
	ids := map[string]bool{}
	for _, r := range resources {
		if !catalog.IsCustom(r.Type) {
			continue
		}
		for _, id := range edges[r.LogicalID] {
			ids[id] = true
		}
	}
	return ids
}

// Reaches reports whether there is a chain of dependencies from the first ID to the second. An ID
// reaches itself.
func (e Edges) Reaches(from, to string) bool {
	seen := map[string]bool{}
	var visit func(id string) bool
	visit = func(id string) bool {
		if id == to {
			return true
		}
		if seen[id] {
			return false
		}
		seen[id] = true
		return slices.ContainsFunc(e[id], visit)
	}
	return visit(from)
}

// Mentioned lists the ids that Ref, Fn::GetAtt or Fn::Sub name anywhere in v.
func Mentioned(v any) []string {
	var ids []string
	switch v := v.(type) {
	case []any:
		for _, m := range v {
			ids = append(ids, Mentioned(m)...)
		}
	case *value.Object:
		if name, arg, ok := v.Sole(); ok {
			switch name {
			case "Ref":
				if id, ok := arg.(string); ok {
					return []string{id}
				}
			case "Fn::GetAtt":
				if l, ok := arg.([]any); ok && len(l) > 0 {
					if id, ok := l[0].(string); ok {
						return []string{id}
					}
				}
				if s, ok := arg.(string); ok {
					id, _, _ := strings.Cut(s, ".")
					return []string{id}
				}
			case "Fn::Sub":
				text, _ := arg.(string)
				if l, ok := arg.([]any); ok && len(l) > 0 {
					text, _ = l[0].(string)
				}
				for _, m := range placeholder.FindAllStringSubmatch(text, -1) {
					ids = append(ids, m[1])
				}
			}
		}
		for _, m := range v.All() {
			ids = append(ids, Mentioned(m)...)
		}
	}
	return ids
}

var placeholder = regexp.MustCompile(`\$\{([A-Za-z0-9]+)(?:\.[^}]*)?\}`)
