package assembly

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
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
	first := len(r.a.Stacks)
	r.assembly(e.Dir, nil, name)
	stacks := r.a.Stacks[first:]
	r.validationReport(&Assembly{Dir: e.Dir, Stacks: stacks})
	for _, s := range stacks {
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
