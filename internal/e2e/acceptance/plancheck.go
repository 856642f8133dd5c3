package acceptance

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/testutil/plancheck"
)

// recordingsVariable names the directory in which this package's cdkd-action records its deploys.
const recordingsVariable = "PLANCHECK_RECORDINGS"

// A planCheck checks the deploys of other processes against their plans.
type planCheck struct {
	t   testing.TB
	dir string
}

// newPlanCheck returns a planCheck that checks any remaining deploys when the test ends.
func newPlanCheck(t testing.TB) planCheck {
	p := planCheck{t, t.TempDir()}
	t.Cleanup(func() { p.verify() })
	return p
}

// variable returns the environment variable that makes a process record its deploys.
func (p planCheck) variable() string { return recordingsVariable + "=" + p.dir }

func (p planCheck) outputsFile() string { return filepath.Join(p.dir, "outputs") }

// arguments makes a deploy write its outputs, so that they are checked as the user receives them.
// A test that asks for the file itself also checks it itself.
func (p planCheck) arguments(args []string) []string {
	if args[0] != "deploy" || slices.Contains(args, "--outputs-file") {
		return args
	}
	return append(slices.Clip(args), "--outputs-file", p.outputsFile())
}

// verify checks and removes the recordings, and returns their number.
func (p planCheck) verify() int {
	p.t.Helper()
	files, err := filepath.Glob(filepath.Join(p.dir, "*.json"))
	check(p.t, err)
	outputs := p.takeOutputs()
	for _, file := range files {
		var d plancheck.Deploy
		text, err := os.ReadFile(file)
		check(p.t, errors.Join(err, json.Unmarshal(text, &d), os.Remove(file)))
		for _, s := range d.Stacks {
			if outputs != nil && s.Outputs.Len() > 0 {
				place := (&result.Stack{Region: s.Region, Account: s.Account}).Place()
				s.Outputs = cmp.Or(outputs.Object(s.Name), outputs.Object(s.Name+" ("+place+")"))
			}
		}
		if err := d.Check(); err != nil {
			p.t.Error(err)
		}
	}
	return len(files)
}

// takeOutputs reads and removes the outputs file. It returns nil if there is none.
func (p planCheck) takeOutputs() *value.Object {
	text, err := os.ReadFile(p.outputsFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	check(p.t, errors.Join(err, os.Remove(p.outputsFile())))
	outputs, err := value.ParseObject(text)
	check(p.t, err)
	return outputs
}
