package smoke

import (
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/internal/tools/measure/apps"
)

//go:embed migration stacks
var ownApps embed.FS

//go:embed stacks/handler/index.js
var handler string

// writeApps copies the cloud assemblies to s.dir, and puts this run's unique name into their stack
// names and declared names. Generated names derive from the stack names. It returns the number of
// resources of each type.
func (s *run) writeApps() (map[string]int, error) {
	// Override ~/.cdk.json, whose profile could select another account than the confirmed one.
	err := os.WriteFile(filepath.Join(s.dir, "cdk.json"), []byte(`{"profile": "", "rollback": true}`), 0o644)
	if err != nil {
		return nil, err
	}
	types := map[string]int{}
	for _, files := range []fs.FS{apps.Worker, ownApps} {
		if err := s.copyApps(files, types); err != nil {
			return nil, err
		}
	}
	return types, s.writeManifest()
}

// A manifest is the manifest.json of a cloud assembly.
type manifest struct {
	Version   string              `json:"version"`
	Artifacts map[string]artifact `json:"artifacts"`
}

type artifact struct {
	Type         string            `json:"type"`
	Environment  string            `json:"environment,omitempty"`
	Properties   map[string]string `json:"properties"`
	Dependencies []string          `json:"dependencies,omitempty"`
}

// writeManifest makes an assembly of the templates in the directory stacks. Each check deploys only
// its own stack, so that a failure rolls back nothing else.
func (s *run) writeManifest() error {
	dir := filepath.Join(s.dir, "stacks")
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	text, err := json.Marshal(s.manifestOf(files))
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "manifest.json"), text, 0o644)
}

func (s *run) manifestOf(files []fs.DirEntry) manifest {
	const assets = "Assets"
	artifacts := map[string]artifact{assets: {Type: "cdk:asset-manifest", Properties: map[string]string{"file": "assets.json"}}}
	for _, file := range files {
		name, isTemplate := strings.CutSuffix(file.Name(), ".template.json")
		if !isTemplate {
			continue
		}
		stack := artifact{
			Type:        "aws:cloudformation:stack",
			Environment: "aws://unknown-account/unknown-region",
			Properties:  map[string]string{"templateFile": file.Name()},
		}
		if name == s.name+assetStack {
			stack.Dependencies = []string{assets}
		}
		artifacts[name] = stack
	}
	return manifest{Version: "48.0.0", Artifacts: artifacts}
}

// copyApps copies files to s.dir with their placeholders replaced, and adds their resources to types.
func (s *run) copyApps(files fs.FS, types map[string]int) error {
	code, err := json.Marshal(handler)
	if err != nil {
		return err
	}
	rename := strings.NewReplacer("Preview-1-", s.name, "Smoke", s.name, "STATE_BUCKET", s.bucket(), `"HANDLER"`, string(code))
	return fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := filepath.Join(s.dir, rename.Replace(path))
		if d.IsDir() {
			return os.MkdirAll(target, 0o755)
		}
		text, err := fs.ReadFile(files, path)
		if err != nil {
			return err
		}
		if filepath.Ext(path) == ".json" {
			if err := countResources(text, types); err != nil {
				return fmt.Errorf("parse %s: %w", path, err)
			}
		}
		return os.WriteFile(target, []byte(rename.Replace(string(text))), 0o644)
	})
}

// countResources adds a template's resources to types. Other JSON files have none.
func countResources(text []byte, types map[string]int) error {
	var template struct {
		Resources map[string]struct{ Type string }
	}
	if err := json.Unmarshal(text, &template); err != nil {
		return err
	}
	for _, r := range template.Resources {
		types[r.Type]++
	}
	return nil
}

// deployedID returns the output Id of the stack that was deployed last.
func (s *run) deployedID(stack string) (string, error) {
	body, err := os.ReadFile(filepath.Join(s.dir, outputsFile))
	if err != nil {
		return "", err
	}
	var outputs map[string]map[string]string
	if err := json.Unmarshal(body, &outputs); err != nil {
		return "", fmt.Errorf("parse %s: %w", outputsFile, err)
	}
	id := outputs[s.name+stack]["Id"]
	if id == "" {
		return "", fmt.Errorf("the deploy of %s wrote no output Id", s.name+stack)
	}
	return id, nil
}
