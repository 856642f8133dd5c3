package smoke

import (
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/internal/measure/apps"
)

//go:embed migration questions services
var ownApps embed.FS

// writeApps copies the cloud assemblies to s.dir, and puts this run's unique name into their stack
// names and declared names. Generated names derive from the stack names. It returns the number of
// resources of each type.
func (s *run) writeApps() (map[string]int, error) {
	types := map[string]int{}
	// Override ~/.cdk.json, whose profile could select another account than the confirmed one.
	err := os.WriteFile(filepath.Join(s.dir, "cdk.json"), []byte(`{"profile": "", "rollback": true}`), 0o644)
	return types, errors.Join(err, s.copyApps(apps.Worker, types), s.copyApps(ownApps, types))
}

func (s *run) copyApps(files fs.FS, types map[string]int) error {
	rename := strings.NewReplacer("Preview-1-", s.name, "Smoke", s.name, "STATE_BUCKET", s.bucket())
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
		var template struct {
			Resources map[string]struct{ Type string }
		}
		if json.Unmarshal(text, &template) == nil {
			for _, r := range template.Resources {
				types[r.Type]++
			}
		}
		return os.WriteFile(target, []byte(rename.Replace(string(text))), 0o644)
	})
}

// output returns an output of a stack of the latest successful deploy.
func (s *run) output(stack, name string) (string, error) {
	body, err := os.ReadFile(filepath.Join(s.dir, outputsFile))
	if err != nil {
		return "", err
	}
	var outputs map[string]map[string]string
	err = json.Unmarshal(body, &outputs)
	return outputs[s.name+stack][name], err
}
