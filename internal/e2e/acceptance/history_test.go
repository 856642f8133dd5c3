package acceptance

import (
	"encoding/json"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const everydaySource = "testdata/everyday"

// An editKind classifies an edit to a test app's source, such as adding or removing a resource.
type editKind string

// The kinds of edit that the test refers to. The apps also use the kind "rename", which includes
// moves between stacks.
const (
	editChange  editKind = "change" // changes code or a setting
	editAdd     editKind = "add"
	editRemove  editKind = "remove"
	editReplace editKind = "replace" // replaces a data store
)

// mistake names an edit that makes the deploy fail. It can be applied to every app.
const mistake = "mistake"

// An everydayApp is a test app, defined by a file in testdata/everyday/apps. The exported fields
// are documented in testdata/everyday/synth.js.
type everydayApp struct {
	Name, Service string
	Edits         map[string]editKind
	DeployFlags   []string
	RunCode       bool

	cache string
	// types holds the resource types that any commit declares, and retained the types that any
	// commit declares with DeletionPolicy: Retain.
	types, retained map[string]bool
	templates       string // the templates of all commits, concatenated
}

type history struct {
	seed    int
	commits []commit
}

type commit struct {
	toggled []string // the edits that this commit applies or reverts
	edits   []string // all edits in effect after this commit, sorted
	reject  bool     // AWS rejects one write request of this commit's deploy
}

// history returns the app's nth random sequence of commits. The first commit applies the app's nth
// edit, wrapping around, so that enough sequences cover every edit.
func (a *everydayApp) history(seed, n int) history {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	names := slices.Sorted(maps.Keys(a.Edits))
	pick := func() string { return names[random.IntN(len(names))] }
	h, on := history{seed: seed}, map[string]bool{}
	toggled := []string{names[n%len(names)]}
	for remaining := 3; remaining > 0; remaining-- {
		if other := pick(); random.IntN(4) == 0 && !slices.Contains(toggled, other) {
			toggled = append(slices.Clone(toggled), other)
		}
		for _, name := range toggled {
			if on[name] = !on[name]; !on[name] {
				delete(on, name)
			}
		}
		c := commit{toggled: toggled, edits: slices.Sorted(maps.Keys(on))}
		if remaining > 1 && random.IntN(4) == 0 {
			if c.reject = random.IntN(2) == 0; !c.reject {
				c.edits = append(c.edits, mistake)
			}
		}
		h.commits = append(h.commits, c)
		// One time in five, toggled stays the same, so that the next commit reverts this commit.
		if random.IntN(5) > 0 {
			toggled = []string{pick()}
		}
	}
	return h
}

func (c commit) reverts(edit string) bool { return !slices.Contains(c.edits, edit) }

func (a *everydayApp) kinds(c commit) (kinds []editKind) {
	for _, edit := range c.toggled {
		kind := a.Edits[edit]
		if opposite, ok := map[editKind]editKind{editAdd: editRemove, editRemove: editAdd}[kind]; ok && c.reverts(edit) {
			kind = opposite
		}
		kinds = append(kinds, kind)
	}
	return kinds
}

func everydayApps(t *testing.T) (apps []*everydayApp) {
	key := func(files ...string) []byte {
		all := []byte(Modules(t))
		for _, file := range append(files, "synth.js", "shared.js") {
			all = append(all, readFile(t, filepath.Join(everydaySource, file))...)
		}
		return all
	}
	files, err := fs.Glob(os.DirFS(everydaySource), "apps/*.js")
	check(t, err)
	dir := cached(t, key(files...), func(dir string) { runSynth(t, "list", filepath.Join(dir, "apps.json")) })
	check(t, json.Unmarshal(readFile(t, filepath.Join(dir, "apps.json")), &apps))
	for _, a := range apps {
		a.cache = cached(t, key("apps/"+a.Name+".js"), func(string) {})
	}
	return apps
}

func (a *everydayApp) assembly(c appCopy, edits []string) string {
	return filepath.Join(a.cache, strings.Join(append([]string{a.Name, string(c)}, edits...), "+"))
}

// synthesize synthesizes the app at each commit of the given sequences, unless that assembly is
// cached, and reads the resulting templates.
func (a *everydayApp) synthesize(t *testing.T, histories []history) {
	type request struct {
		App, Dir string
		Copy     appCopy
		Edits    []string
	}
	assemblies := map[string]request{}
	add := func(c appCopy, edits []string) {
		dir := a.assembly(c, edits)
		assemblies[dir] = request{a.Name, dir, c, edits}
	}
	add(dev, nil)
	for _, c := range bystanders {
		add(c, nil)
	}
	for _, h := range histories {
		for _, c := range h.commits {
			add(dev, c.edits)
		}
	}
	var missing []request
	for dir, r := range assemblies {
		if _, err := os.Stat(dir); err != nil {
			missing = append(missing, r)
		}
	}
	if missing != nil {
		file := filepath.Join(t.TempDir(), "commits.json")
		check(t, os.WriteFile(file, encode(t, missing), 0o600))
		runSynth(t, "synth", file)
	}
	a.types, a.retained = map[string]bool{}, map[string]bool{}
	for dir := range assemblies {
		files, err := filepath.Glob(filepath.Join(dir, "*.template.json"))
		check(t, err)
		for _, file := range files {
			var template struct {
				Resources map[string]struct{ Type, DeletionPolicy string }
			}
			body := readFile(t, file)
			check(t, json.Unmarshal(body, &template))
			a.templates += string(body)
			for _, r := range template.Resources {
				a.types[r.Type], a.retained[r.Type] = true, a.retained[r.Type] || r.DeletionPolicy == "Retain"
			}
		}
	}
}

func runSynth(t *testing.T, command, file string) {
	script, err := filepath.Abs(filepath.Join(everydaySource, "synth.js"))
	check(t, err)
	execute(t, t.TempDir(), synthEnv(t), "node", script, command, file)
}

func synthEnv(t testing.TB) []string {
	return []string{"PATH=" + os.Getenv("PATH"), "NODE_PATH=" + Modules(t), "CDK_VALIDATION=false", "CDK_CONTEXT_JSON=" + string(recommendedFlags(t))}
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	body, err := os.ReadFile(name)
	check(t, err)
	return body
}

func encode(t *testing.T, v any) []byte {
	t.Helper()
	body, err := json.Marshal(v)
	check(t, err)
	return body
}
