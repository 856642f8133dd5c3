package assembly

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// An Environment is one synthesis of an app that declares its environments in cdkd-environments.json.
type Environment struct {
	Name string
	// AccountID and Region are the defaults of its stacks. Each is "" if the file has none.
	AccountID, Region string
	Dir               string // an ordinary assembly
}

// Path returns the stack's construct path, which is its display name without the environment.
func (s *Stack) Path() string { return strings.TrimPrefix(s.DisplayName, Prefix(s.Environment)) }

// InStage reports whether a stack is in a CDK Stage. An environment is no Stage.
func (a *Assembly) InStage(s *Stack) bool {
	return s.Dir != a.Dir && !slices.ContainsFunc(a.Environments, func(e Environment) bool { return e.Dir == s.Dir })
}

// Prefix returns what an environment puts before the construct paths of its stacks. It is "" for no environment.
func Prefix(environment string) string {
	if environment == "" {
		return ""
	}
	return environment + "/"
}

// environment reads the folder of one environment, and gives its stacks their prefix and defaults.
func (r *reader) environment(top *folder, name string, a artifact) {
	manifest := filepath.Join(top.dir, ManifestFile)
	e, err := r.locate(top, name, a)
	if err != nil {
		r.fault(manifest, fmt.Errorf("environment %s: %w", name, err))
		return
	}
	r.a.Environments = append(r.a.Environments, e)
	first, firstFolder := len(r.a.Stacks), len(r.folders)
	r.assembly(e.Dir, nil, name)
	stacks := r.a.Stacks[first:]
	r.validationReport(&Assembly{Dir: e.Dir, Stacks: stacks})
	var missing []string
	for _, f := range r.folders[firstFolder:] {
		missing = append(missing, f.listed...)
	}
	for _, s := range stacks {
		if s.Dir == e.Dir {
			s.missingInStage = missing
		}
		s.Environment, s.DisplayName = name, Prefix(name)+s.DisplayName
		s.AccountID, s.Region = cmp.Or(s.AccountID, e.AccountID), cmp.Or(s.Region, e.Region)
	}
}

func (r *reader) locate(top *folder, name string, a artifact) (Environment, error) {
	if top.dir != r.a.Dir {
		return Environment{}, errors.New("only the outermost assembly can have environments")
	}
	account, region, err := parseEnvironment(a.Environment)
	if err != nil {
		return Environment{}, err
	}
	dir, err := resolveInside(r.a.Dir, top.dir, a.Properties.DirectoryName)
	if err != nil {
		return Environment{}, fmt.Errorf("directoryName: %w", err)
	}
	if slices.ContainsFunc(r.folders, func(f *folder) bool { return f.dir == dir }) {
		return Environment{}, fmt.Errorf("directory %s is already in the assembly", a.Properties.DirectoryName)
	}
	return Environment{Name: name, AccountID: account, Region: region, Dir: dir}, nil
}

// EnvironmentsIn returns the environments of the assembly in dir, without reading their stacks. It returns
// nil for an ordinary assembly.
func EnvironmentsIn(dir string) ([]Environment, error) {
	body, err := readFile(filepath.Join(dir, ManifestFile))
	if err != nil {
		return nil, err
	}
	var m manifest
	if err := decode(body, &m); err != nil {
		return nil, err
	}
	var all []Environment
	r := reader{a: &Assembly{Dir: dir}}
	for _, name := range m.Artifacts.Keys() {
		var a artifact
		if err := decodeMember(m.Artifacts.Object, name, &a); err != nil {
			return nil, err
		}
		if a.Type != environmentArtifact {
			continue
		}
		e, err := r.locate(&folder{dir: dir}, name, a)
		if err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

// WriteEnvironments makes dir the assembly of some environments, each of which is in the folder of its name.
func WriteEnvironments(dir string, all []Environment) error {
	artifacts := value.NewObject()
	for _, e := range all {
		url := "aws://" + cmp.Or(e.AccountID, "unknown-account") + "/" + cmp.Or(e.Region, "unknown-region")
		artifacts.Set(e.Name, value.NewObject("type", environmentArtifact, "environment", url, "properties", value.NewObject("directoryName", e.Name)))
	}
	body, err := value.MarshalIndent(value.NewObject("version", fmt.Sprintf("%d.0.0", SchemaVersion), "artifacts", artifacts))
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, ManifestFile), append(body, '\n'), 0o644)
}

// Within returns the part of the assembly that has one environment's stacks. For "" it returns a.
func (a *Assembly) Within(environment string) *Assembly {
	if environment == "" {
		return a
	}
	part := *a
	part.cachedReferences = nil
	part.Stacks = a.where(func(s *Stack) bool { return s.Environment == environment })
	return &part
}
