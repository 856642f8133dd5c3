package format

import (
	"strings"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/stackname"
)

// A stackNode is a stack and its nested stacks.
type stackNode struct {
	state.Ref
	children []*stackNode
}

// forest builds the stack tree from names of the form parent~logicalId. A stack whose parent is
// missing becomes a root.
func forest(refs []state.Ref) (roots []*stackNode) {
	nodes := map[state.Ref]*stackNode{}
	for _, r := range refs {
		nodes[r] = &stackNode{Ref: r}
	}
	for _, r := range refs {
		parent, _ := nestedIn(r)
		if n := nodes[parent]; n != nil {
			n.children = append(n.children, nodes[r])
		} else {
			roots = append(roots, nodes[r])
		}
	}
	return roots
}

// nestedIn returns a nested stack's parent and its logical ID there.
func nestedIn(r state.Ref) (parent state.Ref, logicalID string) {
	name, logicalID, nested := stackname.Parent(r.Stack)
	if !nested {
		return state.Ref{}, ""
	}
	return state.Ref{Stack: name, Region: r.Region}, logicalID
}

// TreeText draws stacks with their nested stacks below them.
func TreeText(refs []state.Ref) string {
	var b strings.Builder
	var write func(nodes []*stackNode, indent string)
	write = func(nodes []*stackNode, indent string) {
		for i, n := range nodes {
			branch, below := "├── ", "│   "
			if i == len(nodes)-1 {
				branch, below = "└── ", "    "
			}
			b.WriteString(indent + branch + RefText(n.Ref) + "\n")
			write(n.children, indent+below)
		}
	}
	for _, n := range forest(refs) {
		b.WriteString(RefText(n.Ref) + "\n")
		write(n.children, "")
	}
	return b.String()
}

// TreeJSON is the JSON form of [TreeText].
func TreeJSON(refs []state.Ref) []any { return forestJSON(forest(refs)) }

func forestJSON(nodes []*stackNode) []any {
	list := []any{}
	for _, n := range nodes {
		o := value.NewObject("stackName", n.Stack, "region", RegionJSON(n.Ref), "parentStack", nil, "parentLogicalId", nil, "parentRegion", nil)
		if parent, id := nestedIn(n.Ref); id != "" {
			o.Set("parentStack", parent.Stack)
			o.Set("parentLogicalId", id)
			o.Set("parentRegion", RegionJSON(parent))
		}
		o.Set("children", forestJSON(n.children))
		list = append(list, o)
	}
	return list
}
