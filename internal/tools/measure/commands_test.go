package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/internal/sandbox"
)

var (
	benchedProgram = flag.String("program", "", "the absolute path of the binary that the benchmarks of commands run (default: build it)")
	benchedLatency = flag.Duration("latency", latency, "the latency of each request in those benchmarks")
)

// An invocation is a command with its inputs, which can run as a step or from a terminal.
type invocation struct {
	command string
	stacks  []string
	inputs  []string // name=value
	env     []string // further variables, which override the usual ones
	fails   bool
	says    string // a text that the output must have
}

// A workload prepares a sandbox for the invocation that it returns.
type workload func(*testing.B, *testbed) invocation

// BenchmarkCommands times the whole process, as the Action and as the CLI. Each run has a new sandbox.
func BenchmarkCommands(b *testing.B) {
	program := programToBench(b)
	for _, w := range []struct {
		name    string
		prepare workload
	}{
		{"scrub/12 stacks", rehearsal("scrub")},
		{"export/12 stacks", rehearsal("export")},
		{"import/12 stacks", rehearsal("import")},
		{"check/2 small environments", pullRequestCheck(2, 2, 10)},
		{"check/10 small environments", pullRequestCheck(10, 2, 10)},
		{"check/2 large environments", pullRequestCheck(2, 4, 100)},
		{"check/10 large environments", pullRequestCheck(10, 4, 100)},
		{"prune/10 objects", firstPruning(site{objects: 10})},
		{"prune/100000 objects", firstPruning(site{objects: 100_000})},
		{"prune/100000 excluded objects", firstPruning(site{objects: 100_000, filters: `"Exclude": ["uploads/*"],`})},
		{"prune/100000 objects excluded by suffix", firstPruning(site{objects: 100_000, filters: `"Exclude": ["*.jpg"],`})},
		{"prune/100000 random names excluded by suffix", firstPruning(site{objects: 100_000, randomNames: true, filters: `"Exclude": ["*.jpg"],`})},
		{"prune/10 objects beside 20 stacks", firstPruning(site{objects: 10, otherStacks: 20})},
		{"rename/12 resources", stackRename("deploy", 12, true)},
		{"rename/504 resources", stackRename("deploy", 504, true)},
		{"rename/504 resources planned", stackRename("diff", 504, true)},
		{"rename/504 resources planned without the entry", stackRename("diff", 504, false)},
		{"state list/2 stacks", stateList(2)},
		{"state list/200 stacks", stateList(200)},
		{"state list/200 stacks long", stateList(200, "long=true")},
	} {
		benchmark{w.name, w.prepare, bothSurfaces, sandbox.Kumo}.run(b, program)
	}
}

// A benchmark is a workload with the surfaces on which its command exists.
type benchmark struct {
	name     string
	prepare  workload
	surfaces []string
	upstream sandbox.Upstream
}

var (
	bothSurfaces = []string{"Action", "CLI"}
	onlyAction   = []string{"Action"}
	onlyCLI      = []string{"CLI"}
)

func (c benchmark) run(b *testing.B, program string) {
	for _, surface := range c.surfaces {
		b.Run(c.name+"/"+surface, func(b *testing.B) { c.time(b, program, surface == "Action") })
	}
}

func programToBench(b *testing.B) string {
	if *benchedProgram != "" {
		return *benchedProgram
	}
	program, err := build(b.Context(), b.TempDir())
	mustSucceed(b, err)
	return program
}

func (c benchmark) time(b *testing.B, program string, asAction bool) {
	var samples []sample
	for b.Loop() {
		g, err := prepare(b.Context(), program, b.TempDir(), 0, c.upstream)
		mustSucceed(b, err)
		in := c.prepare(b, g)
		g.aws.SetLatency("", "", *benchedLatency)
		g.hub.latency.Store(int64(*benchedLatency))
		samples = append(samples, g.invoke(b, in, asAction))
		mustSucceed(b, g.close())
	}
	s := median(samples)
	b.ReportMetric(float64(s.wall), "ns/op") // without the preparation
	b.ReportMetric(float64(s.cpu.Milliseconds()), "cpu-ms")
	b.ReportMetric(float64(len(s.log)), "requests")
	b.ReportMetric(float64(len(chain(s.log))), "round-trips")
}

func (g *testbed) invoke(b *testing.B, in invocation, asAction bool) sample {
	args, env := append(strings.Fields(in.command), in.stacks...), append(g.aws.Env(), "HOME="+g.dir, "CDKD_STATE_BUCKET="+bucket)
	for _, input := range in.inputs {
		name, v, _ := strings.Cut(input, "=")
		args = append(args, "--"+input)
		if asAction {
			env = append(env, "INPUT_"+strings.ToUpper(name)+"="+v)
		}
	}
	if asAction {
		args = []string{"action"}
		env = append(env, "GITHUB_ACTIONS=true", "CI=true", "GITHUB_RUN_ID=1000", "GITHUB_RUN_ATTEMPT=1",
			"GITHUB_REPOSITORY=acme/wide", "GITHUB_SERVER_URL=https://github.com", "GITHUB_EVENT_NAME=push",
			"GITHUB_OUTPUT="+filepath.Join(g.dir, "output"), "GITHUB_STEP_SUMMARY="+filepath.Join(g.dir, "summary"), "GITHUB_STATE="+filepath.Join(g.dir, "state"),
			"INPUT_COMMAND="+in.command, "INPUT_STACKS="+strings.Join(in.stacks, "\n"))
	}
	var out bytes.Buffer
	cmd := exec.CommandContext(b.Context(), g.program, args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = g.dir, append(env, in.env...), &out, &out
	g.aws.ClearLog()
	start := time.Now()
	err := cmd.Run()
	if cmd.ProcessState == nil || (err != nil) != in.fails {
		b.Fatalf("%s: %v, want a failure: %t\n%.4000s", in.command, err, in.fails, out.String())
	}
	if !strings.Contains(out.String(), in.says) {
		b.Fatalf("%s did not say %q:\n%.4000s", in.command, in.says, out.String())
	}
	s := sample{wall: time.Since(start), log: g.hub.mergeLog(g.aws.Log()), cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	if testing.Verbose() {
		list(&out, s.log)
		b.Log(out.String())
	}
	return s
}

func rehearsal(command string) workload {
	return func(b *testing.B, g *testbed) invocation {
		on := func(command string, inputs ...string) invocation {
			return invocation{command: command, stacks: []string{"**"}, inputs: append(inputs, "app=app")}
		}
		writeTiers(b, filepath.Join(g.dir, "app"), strongReference, 1, 2, 6, 3)
		g.readBackAs(b, filepath.Join(g.dir, "app"))
		g.invoke(b, on("deploy"), false)
		if command != "import" {
			return on(command, "dry-run=true")
		}
		g.invoke(b, on("export", "yes=true"), false)
		return on(command, "dry-run=true", "migrate-from-cloudformation=true")
	}
}

func pullRequestCheck(environments, stacks, resources int) workload {
	return func(b *testing.B, g *testbed) invocation {
		jobs := g.writePullRequest(b, environments, stacks, resources)
		return invocation{command: "diff", stacks: jobs, inputs: []string{"app=head", "base-app=base", "only-new-changes=true"}}
	}
}

func firstPruning(s site) workload {
	return func(b *testing.B, g *testbed) invocation {
		s.write(b, g)
		g.models.Store(&map[string]object{})
		return invocation{command: "deploy", stacks: []string{"Site"}, inputs: []string{"app=app"}, fails: s.filters == ""}
	}
}

func stackRename(command string, resources int, withEntry bool) workload {
	return func(b *testing.B, g *testbed) invocation {
		deployed, dir := app{each: resources / len(kinds)}, filepath.Join(g.dir, "app")
		mustSucceed(b, deployed.write(dir))
		g.readBackAs(b, dir)
		g.invoke(b, invocation{command: "deploy", inputs: []string{"app=app"}}, false)
		manifest, err := os.ReadFile(filepath.Join(dir, assembly.ManifestFile))
		mustSucceed(b, err)
		files := map[string]string{"app/" + assembly.ManifestFile: strings.ReplaceAll(string(manifest), `"`+deployed.stack()+`"`, `"Renamed"`)}
		if withEntry {
			files["cdkd-moves.json"] = fmt.Sprintf(`{"environments": [{"stacks": {%q: "Renamed"}}]}`, deployed.stack())
		}
		mustSucceed(b, layOut(g.dir, files))
		return invocation{command: command, stacks: []string{"Renamed"}, inputs: []string{"app=app"}}
	}
}

func stateList(stacks int, inputs ...string) workload {
	return func(b *testing.B, g *testbed) invocation {
		for i := range stacks {
			g.putState(b, fmt.Sprint("Stack", i), mesh{resources: 60}.template("old"))
		}
		return invocation{command: "state list", inputs: inputs}
	}
}
