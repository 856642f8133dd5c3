// Package wire parses the bodies of AWS requests and responses (JSON, XML and
// form-encoded) into one kind of tree.
package wire

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// A Node is a field, a list element or the whole body of a request or response. The elements of
// JSON lists are named "1", "2" and so on, as in the query protocol.
type Node struct {
	Name     string
	Text     string
	Children []*Node
}

// Parse reads a JSON object or an XML document. Any other body gives an empty node.
func Parse(body []byte) *Node {
	body = bytes.TrimSpace(body)
	if bytes.HasPrefix(body, []byte("<")) {
		var root element
		if xml.Unmarshal(body, &root) != nil {
			return &Node{}
		}
		return root.node()
	}
	var object map[string]any
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if decoder.Decode(&object) != nil {
		return &Node{}
	}
	return FromValue(object)
}

type element struct {
	XMLName  xml.Name
	Text     string    `xml:",chardata"`
	Children []element `xml:",any"`
}

func (e element) node() *Node {
	n := &Node{Name: e.XMLName.Local, Text: e.Text}
	for _, child := range e.Children {
		n.Children = append(n.Children, child.node())
	}
	return n
}

// FromValue converts decoded JSON or CBOR. Null members are omitted.
func FromValue(v any) *Node {
	n := &Node{}
	add := func(name string, v any) {
		if v != nil {
			child := FromValue(v)
			child.Name = name
			n.Children = append(n.Children, child)
		}
	}
	switch v := v.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			add(name, v[name])
		}
	case []any:
		for i, item := range v {
			add(strconv.Itoa(i+1), item)
		}
	default:
		n.Text = fmt.Sprint(v)
	}
	return n
}

// FromForm converts the parameters of the query protocol, such as Tags.member.1.Key.
func FromForm(form url.Values) *Node {
	root := &Node{}
	for _, key := range slices.Sorted(maps.Keys(form)) {
		n := root
		for name := range strings.SplitSeq(key, ".") {
			if len(n.Named(name)) == 0 {
				n.Children = append(n.Children, &Node{Name: name})
			}
			n = n.Named(name)[0]
		}
		n.Text = form.Get(key)
	}
	return root
}

// Named returns the children that have the given name. "*" matches every name.
func (n *Node) Named(name string) []*Node {
	var found []*Node
	for _, child := range n.Children {
		if child.Name == name || name == "*" {
			found = append(found, child)
		}
	}
	return found
}

// Values returns the text of the nodes at a path, such as "Targets.*.Id".
func (n *Node) Values(path string) []string {
	if path == "" {
		return []string{n.Text}
	}
	name, rest, _ := strings.Cut(path, ".")
	var values []string
	for _, child := range n.Named(name) {
		values = append(values, child.Values(rest)...)
	}
	return values
}

// Value returns the text of the first node at a path, or "".
func (n *Node) Value(path string) string { return append(n.Values(path), "")[0] }

// Has reports whether a node exists at a path.
func (n *Node) Has(path string) bool { return len(n.Values(path)) > 0 }

// ContainsFunc reports whether the text of the node or of a descendant satisfies f.
func (n *Node) ContainsFunc(f func(text string) bool) bool {
	return f(n.Text) || slices.ContainsFunc(n.Children, func(child *Node) bool { return child.ContainsFunc(f) })
}
