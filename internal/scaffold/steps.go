package scaffold

import "strings"

// steps builds the steps of a job.
type steps struct {
	lines     []string
	condition string // the "if" expression for the steps that are added next
}

func (s *steps) String() string { return strings.Join(s.lines, "\n") }

func (s *steps) add(depth int, lines ...string) {
	for _, line := range lines {
		s.lines = append(s.lines, strings.Repeat("  ", 3+depth)+line)
	}
}

func (s *steps) begin(line string) {
	if s.add(0, "- "+line); s.condition != "" {
		s.add(1, "if: "+s.condition)
	}
}

// when adds steps that run only if an expression is true. With "", they always run.
func (s *steps) when(condition string, add func()) {
	s.condition = condition
	add()
	s.condition = ""
}

func (s *steps) uses(action string, inputs ...string) {
	s.begin("uses: " + action)
	s.add(1, "with:")
	s.add(2, inputs...)
}

func (s *steps) directory(depth int, dir string) {
	if dir != "." {
		s.add(depth, `working-directory: "`+dir+`"`)
	}
}

func (s *steps) run(name, dir string, commands ...string) {
	if len(commands) > 0 {
		s.begin("name: " + name)
		s.directory(1, dir)
		s.add(1, "run: |")
		s.add(2, commands...)
	}
}

func checkoutSteps(inputs ...string) *steps {
	s := &steps{}
	s.uses("actions/checkout@v5", append([]string{"persist-credentials: false"}, inputs...)...)
	return s
}

// synthSteps returns the YAML steps that run the app and upload its assembly. A template can append
// inputs to the upload step.
func (p project) synthSteps() string {
	s, t, selection := checkoutSteps(chosenCommit), p.toolchain, "'**'"
	// A deploy must not use the package cache, because another workflow could have tampered with it.
	mayCache := "github.event_name == 'pull_request' || github.event_name == 'merge_group'"
	if p.opt.Previews {
		s, selection, mayCache = checkoutSteps(), previewSynth, ""
	}
	p.setUpRuntimes(s)
	p.install(s, mayCache)
	if p.npm.esbuild {
		s.add(0, "# Otherwise the CDK starts npm for each NodejsFunction, which takes longer than bundling it.")
		s.when(mayCache, func() { s.run("Run esbuild without npx", ".", npxShortcut...) })
	}
	s.add(0, "# EDIT: steps that build what the app deploys, such as a site or a binary.")
	s.run("Build", p.Dir, t.Build...)
	s.add(0, "# EDIT: the app's context. Append --context KEY=VALUE to cdk synth.")
	s.add(0, "# Commit cdk.context.json if the app uses lookups. tar keeps file modes and links.")
	s.run("Synthesize", p.Dir, t.CDK+" synth "+selection+" --quiet --output cdk.out", `tar -cf "$RUNNER_TEMP/assembly.tar" -C cdk.out .`)
	if p.opt.Previews && p.checksTypesInTSNode() {
		s.add(1, "env:")
		s.add(2, "TS_NODE_TRANSPILE_ONLY: true # only production waits for the type check; delete if the app imports a const enum")
	}
	s.uses("actions/upload-artifact@v6", "name: assembly", "path: ${{ runner.temp }}/assembly.tar", "overwrite: true")
	return s.String()
}

// restoreSteps returns the YAML steps that check out the repository, for cdk.json and the mapping
// file, and then download and unpack the synthesized assembly.
func (p project) restoreSteps() string { return p.unpack(checkoutSteps(), "name: assembly") }

// restorePlanSteps is like restoreSteps, for the manual workflow. It prefers the assembly that the
// job find-plan accepted. Without a token, download-artifact reads from the current run.
func (p project) restorePlanSteps() string {
	s := checkoutSteps(chosenCommit)
	s.condition = needsApp
	return p.unpack(s, "name: ${{ needs.find-plan.outputs.artifact || 'assembly' }}",
		"run-id: ${{ needs.find-plan.outputs.run || github.run_id }}",
		"github-token: ${{ needs.find-plan.outputs.run && github.token || '' }}")
}

func (p project) unpack(s *steps, artifact ...string) string {
	s.uses("actions/download-artifact@v7", append(artifact, "path: ${{ runner.temp }}")...)
	s.run("Unpack the assembly", p.Dir, `mkdir -p cdk.out && tar -xpf "$RUNNER_TEMP/assembly.tar" -C cdk.out`)
	return s.String()
}

// Generated workflows use one of two variants of the Action. The slim variant's image downloads
// faster, but cannot build assets.
const (
	fullAction = "org/cdkd-action@v1"
	slimAction = "org/cdkd-action/slim@v1"
)

// deployAction is the Action for workflows that publish assets.
func (p project) deployAction() string {
	if p.mayBuildAssets {
		return fullAction
	}
	return slimAction + " # remove /slim when the app has container images"
}

// actionStep returns the YAML step that runs the Action. A template can append further inputs.
func (p project) actionStep(action string) string {
	s := &steps{}
	s.uses(action, "behavior-version: 4")
	s.directory(2, p.Dir)
	return s.String()
}
