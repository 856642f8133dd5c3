package acceptance

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// namedResources returns the resources in named.json, which have explicit physical names. They
// contain two placeholders: OWNER for the copy of the app that a name belongs to, and COPY for the
// copy that declares the resource.
func namedResources(t *testing.T) (all map[string]json.RawMessage) {
	check(t, json.Unmarshal(readFile(t, filepath.Join(everydaySource, "named.json")), &all))
	return all
}

func fixedName(owner appCopy, id string) string {
	return "named-" + string(owner) + "-" + strings.ToLower(id)
}

// withNamed copies an assembly, and adds resources from named.json to one of declarer's stacks. The
// keys of owners are the resources to add. Each value is the copy of the app whose physical name
// that resource will use.
func withNamed(t *testing.T, assembly string, declarer appCopy, owners map[string]appCopy) string {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(assembly)))
	files, err := filepath.Glob(filepath.Join(dir, "*-"+string(declarer)+".template.json"))
	check(t, err)
	template := map[string]map[string]json.RawMessage{"Resources": {}}
	check(t, json.Unmarshal(readFile(t, files[0]), &template))
	for id, body := range namedResources(t) {
		if owner, ok := owners[id]; ok {
			template["Resources"]["Named"+id] = []byte(strings.NewReplacer("OWNER", string(owner), "COPY", string(declarer)).Replace(string(body)))
		}
	}
	check(t, os.WriteFile(files[0], encode(t, template), 0o600))
	return dir
}

// takenNames chooses the name conflicts for a commit sequence. It maps three resources in
// named.json to the three other copies of the app, whose physical names they will use. Nine
// consecutive seeds cover every combination of resource and copy.
func (h history) takenNames(t *testing.T) map[string]appCopy {
	ids := slices.Sorted(maps.Keys(namedResources(t)))
	owners := map[string]appCopy{}
	for i, owner := range bystanders {
		owners[ids[(h.seed+i*len(bystanders))%len(ids)]] = owner
	}
	return owners
}

var renameAdvice = regexp.MustCompile(`(?i)\b(?:another name|rename the resource)\b`)

// addNamed deploys new resources whose physical names other copies of the app already use, without
// running diff first. The deploy must fail until all of them are renamed. The simulated user
// renames a resource only if the error mentions its name and suggests renaming.
func (u *user) addNamed(c commit, owners map[string]appCopy) {
	u.t.Logf("commit: add resources with the names of %v", owners)
	for {
		output, code := u.deploy(withNamed(u.t, u.env.app.assembly(dev, c.edits), dev, owners))
		renamed := false
		for id, owner := range owners {
			switch name := fixedName(owner, id); {
			case owner == dev:
			case code == 0:
				u.t.Errorf("the deploy succeeded, although %s belongs to %s", name, owner)
			case strings.Contains(output, name) && renameAdvice.MatchString(output):
				owners[id], renamed = dev, true
			}
		}
		if code == 0 {
			return
		} else if !renamed {
			u.t.Fatal("the deploy failed, and did not advise another name")
		}
	}
}
