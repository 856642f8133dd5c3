package cloudcontrol

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/internal/cfn/schema"
)

// A Registry has complete resource schemas, including constraints such as minLength that the
// schemas embedded in internal/cfn/schema omit.
type Registry struct {
	files fs.FS
	// hashes maps a resource type to the hash that names its schema file.
	hashes map[string]string
}

// NewRegistry opens a directory with the layout of cfn-lint's data/schemas.
func NewRegistry(files fs.FS) (*Registry, error) {
	table, err := fs.ReadFile(files, "providers/us_east_1.py")
	if err != nil {
		return nil, err
	}
	r := &Registry{files, map[string]string{}}
	for _, m := range regexp.MustCompile(`"(\w+::\w+::\w+)": "(\w+)"`).FindAllStringSubmatch(string(table), -1) {
		r.hashes[m[1]] = m[2]
	}
	return r, nil
}

// InstalledRegistry returns the schemas of the cfn-lint that is installed with moto.
var InstalledRegistry = sync.OnceValues(func() (*Registry, error) {
	out, err := exec.Command("python3", "-c", "import importlib.util as u; print(u.find_spec('cfnlint').origin)").Output()
	if err != nil {
		return nil, fmt.Errorf("find cfn-lint's resource schemas: %w", err)
	}
	return NewRegistry(os.DirFS(filepath.Join(filepath.Dir(strings.TrimSpace(string(out))), "data", "schemas")))
})

// A constraint is a node of a JSON schema.
type constraint struct {
	Ref                     string `json:"$ref"`
	Properties, Definitions map[string]*constraint
	Items                   *constraint
	Required                []string
	ReadOnlyProperties      []string
	Pattern                 string
	MinLength, MinItems     float64
}

// check returns the schema violations in model, or "". It checks required properties at every
// depth, minimum list sizes, and whether empty strings are allowed. Other strings are not checked,
// because IDs that the sandbox invents may not match the schema's patterns.
func (r *Registry) check(t *schema.Type, model map[string]any) string {
	if r == nil || r.hashes[t.Name] == "" {
		return ""
	}
	var root constraint
	body, err := fs.ReadFile(r.files, "resources/"+r.hashes[t.Name]+".json")
	if err == nil {
		err = json.Unmarshal(body, &root)
	}
	// Test the result instead of err. Unmarshal also returns an error when it skips a node that
	// does not fit the constraint struct, which is harmless.
	if root.Properties == nil {
		return fmt.Sprintf("unreadable schema: %v", err)
	}
	// The sandbox invents the read-only values of the embedded schema, which may be the newer one.
	for _, at := range t.ReadOnly {
		root.ReadOnlyProperties = append(root.ReadOnlyProperties, "/properties/"+at)
	}
	// Neither a read nor a patch can supply these. cfn-lint requires two of a Cloud9 environment, whose
	// updates succeed on AWS (cdkd issue 8040).
	root.Required = slices.DeleteFunc(root.Required, func(name string) bool {
		return slices.Contains(t.WriteOnly, name) && slices.Contains(t.CreateOnly, name)
	})
	return strings.Join(root.violations(&root, "#", model), "\n")
}

// readOnly reports whether the value v at a path is a read-only property, or an object with only
// read-only properties. Such values are not validated, because the sandbox invents them.
func (c *constraint) readOnly(at string, v any) bool {
	members, _ := v.(map[string]any)
	writable := func(name string) bool { return !c.readOnly(at+"/"+name, members[name]) }
	return slices.Contains(c.ReadOnlyProperties, "/properties"+at[1:]) || (len(members) > 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(members)), writable))
}

func (c *constraint) violations(root *constraint, at string, v any) (all []string) {
	if c == nil || root.readOnly(at, v) {
		return nil
	}
	if c.Ref != "" {
		return root.Definitions[path.Base(c.Ref)].violations(root, at, v)
	}
	switch v := v.(type) {
	case map[string]any:
		for _, name := range c.Required {
			if v[name] == nil {
				all = append(all, fmt.Sprintf("%s: required key [%s] not found", at, name))
			}
		}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			all = append(all, c.Properties[name].violations(root, at+"/"+name, v[name])...)
		}
	case []any:
		if len(v) < int(c.MinItems) {
			all = append(all, fmt.Sprintf("%s: expected minimum item count: %v, found: %d", at, c.MinItems, len(v)))
		}
		for i, e := range v {
			all = append(all, c.Items.violations(root, fmt.Sprintf("%s/%d", at, i), e)...)
		}
	case string:
		if v != "" {
			break
		}
		if c.MinLength > 0 {
			all = append(all, fmt.Sprintf("%s: expected minLength: %v, actual: 0", at, c.MinLength))
		} else if ok, err := regexp.MatchString(c.Pattern, v); !ok && err == nil {
			all = append(all, at+": failed validation constraint for keyword [pattern]")
		}
	}
	return all
}
