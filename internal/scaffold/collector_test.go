package scaffold

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

const collectorFlag = "set --external-memory-accounted-in-global-limit"

// withNode returns a runner whose cdk synth runs a script. The installed Node.js claims a version, and logs
// the flags that it gets. Only a real Node.js 24 applies them.
func withNode(t *testing.T, version, script string) *runner {
	r := withStubs(t, checkout(t, "cdk.json"))
	node, err := exec.LookPath("node")
	check(t, err)
	writeFiles(t, r.source, "package.json", "{}", "app.cjs", script, "node_modules/aws-cdk-lib/index.js", "module.exports = new Error().stack;")
	writeFiles(t, r.bin, "version.cjs", fmt.Sprintf(`
		const v8 = require('node:v8'), set = v8.setFlagsFromString, real = process.versions.node.startsWith('24.');
		Object.defineProperty(process.versions, 'node', { value: %q });
		v8.setFlagsFromString = (flag) => { console.log('set', flag); if (real) set(flag); };`, version))
	r.stub("node", fmt.Sprintf(`[ "$1" != --version ] || exec echo v%s; exec %q "$@"`, version, node))
	r.stub("npx", fmt.Sprintf("%q app.cjs || exit; %s", node, fakeSynth))
	r.Env = append(r.Env, "NODE_OPTIONS=--require "+filepath.Join(r.bin, "version.cjs"))
	return r
}

// Node.js does not start if NODE_OPTIONS has the flag itself.
func TestCollectorIsSetOnlyBeforeAMergeAndOnNode24(t *testing.T) {
	for _, tt := range []struct {
		version, event string
		want           bool
	}{
		{"24.1.0", "pull_request", true}, {"24.1.0", "merge_group", true}, {"24.1.0", "push", false}, {"24.1.0", "merged", false},
		{"22.1.0", "pull_request", false}, {"26.1.0", "pull_request", false},
	} {
		log := withNode(t, tt.version, "").run(synthJob(""), tt.event).Log
		wantText(t, log, collectorFlag, tt.want)
		wantText(t, log, "illegal value", false) // V8's answer to an unknown flag
	}
}

// A worker rejects V8's flags among its arguments.
func TestWorkersStartWithTheArgumentsOfTheirProcess(t *testing.T) {
	r := withNode(t, "24.1.0", `new (require('node:worker_threads').Worker)('console.log("worker ran")', { eval: true, execArgv: process.execArgv });`)
	wantText(t, r.run(synthJob(""), "pull_request").Log, collectorFlag+"\nworker ran\n", true)
}

func TestAppSeesTheSameOptionsAndFramesAsAfterTheMerge(t *testing.T) {
	for name, script := range map[string]string{
		"options":                `require('aws-cdk-lib'); record(process.env.NODE_OPTIONS);`,
		"options before the CDK": `record(process.env.NODE_OPTIONS);`,
		"options in ESM":         `import('aws-cdk-lib').then(() => { require('aws-cdk-lib/index.js'); record(process.env.NODE_OPTIONS); });`,
		"frames of loading":      `record(require('aws-cdk-lib'));`,
	} {
		t.Run(name, func(t *testing.T) {
			r := withNode(t, "24.1.0", `const record = (text) => require('node:fs').writeFileSync('seen', text);`+script)
			r.run(synthJob(""), "push")
			want := readText(t, r.Workspace, "seen")
			wantText(t, r.run(synthJob(""), "pull_request").Log, collectorFlag, true)
			if got := readText(t, r.Workspace, "seen"); got != want {
				t.Errorf("got %s\nwant %s", got, want)
			}
		})
	}
}

func TestRunnerPassesTheCollectorOnToTheApp(t *testing.T) {
	r := withNode(t, "24.1.0", `console.log('app ran');`)
	writeFiles(t, r.source, "node_modules/runner/start.js", `require('./spawn.js');`,
		"node_modules/runner/spawn.js", `require('child_process').spawnSync(process.execPath, ['app.cjs'], { stdio: 'inherit' });`)
	r.stub("npx", "node node_modules/runner/start.js || exit; "+fakeSynth)
	wantText(t, r.run(synthJob(""), "pull_request").Log, collectorFlag+"\n"+collectorFlag+"\napp ran\n", true)
}

// copyOfSynthAction returns a directory for Runner.Actions.
func copyOfSynthAction(t testing.TB, name string) string {
	dir := filepath.Join(t.TempDir(), name)
	check(t, os.CopyFS(filepath.Join(dir, "synth"), os.DirFS("../../synth")))
	return dir
}

// NODE_OPTIONS has its own quoting, and a Windows runner's paths have backslashes.
func TestCollectorIsSetWhateverTheActionsPathIs(t *testing.T) {
	r := withNode(t, "24.1.0", `require('aws-cdk-lib'); console.log(process.env.NODE_OPTIONS.includes('runner') ? 'kept' : 'dropped');`)
	r.Actions = copyOfSynthAction(t, `my own\runner`)
	wantText(t, r.run(synthJob(""), "pull_request").Log, collectorFlag+"\ndropped\n", true)
}
