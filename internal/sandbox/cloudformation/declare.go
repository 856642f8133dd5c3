package cloudformation

import (
	"cmp"
	"crypto/rand"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/value"
)

// Declare adds stacks and their nested stacks as if they were deployed with their parameters'
// defaults, but creates no resource. A stack without a region goes to us-east-1.
func (s *Server) Declare(stacks ...*assembly.Stack) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, stack := range stacks {
		c := call{Server: s, region: cmp.Or(stack.Region, "us-east-1")}
		c.declare(stack.Name, "", &assembly.Nested{Template: stack.Template, Nested: stack.Nested})
		top := s.stacks[len(s.stacks)-1]
		top.Tags, top.Protected, top.Topics = stack.Tags, stack.TerminationProtection, stack.NotificationARNs
	}
}

func (c call) declare(name, parent string, n *assembly.Nested) (id string) {
	k := &Stack{
		ID: c.id("stack", name), Name: name, Region: c.region, Parent: parent, Status: "CREATE_COMPLETE",
		Body: value.JSON(n.Template.Body), Parameters: map[string]string{},
		template: value.NewObject("Parameters", n.Template.Body.Value("Parameters")), // outputs would need resources
	}
	for _, p := range n.Template.Parameters {
		k.Parameters[p.Name], _ = value.Text(p.Default)
	}
	for _, r := range n.Template.Resources {
		physicalID := name + "-" + r.LogicalID + "-" + rand.Text()[:12]
		if child := n.Nested[r.LogicalID]; child != nil {
			physicalID = c.declare(physicalID, k.ID, child)
		}
		k.Resources = append(k.Resources, Resource{r.LogicalID, r.Type, physicalID, "CREATE_COMPLETE"})
	}
	c.stacks = append(c.stacks, k)
	return k.ID
}
