package scaffold

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/internal/testutil/tier"
)

// fakeSynth prints the arguments of cdk synth, and writes an assembly.
const fakeSynth = `printf '<%s>' "$@"; mkdir -p cdk.out && touch cdk.out/manifest.json`

// withStubs returns a runner whose package managers only print their commands.
func withStubs(t *testing.T, root string) *runner {
	tier.Require(t, tier.Integration) // needs Node.js
	r := newRunner(t, root, withoutCertificates)
	for _, program := range []string{"npm", "pnpm", "bun", "corepack", "pip", "poetry", "pipenv"} {
		r.stub(program, "")
	}
	for _, program := range []string{"python", "uv"} {
		r.stub(program, `mkdir -p .venv/bin && cp "${0%/*}/pip" .venv/bin`)
	}
	r.stub("npx", "command -v pip; "+fakeSynth)
	r.stub("yarn", fakeSynth)
	return r
}

func synthJob(inputs string) string {
	return `jobs: {synth: {steps: [{uses: ` + synthAction + `, with: {` + inputs + `}}]}}`
}

func TestEachToolchainIsInstalledAndCachedOnlyBeforeAMerge(t *testing.T) {
	for _, app := range apps {
		t.Run(app.name, func(t *testing.T) {
			t.Parallel()
			root, _ := generate(t, app.dir, app.command, app.files)
			r, workflow := withStubs(t, root), readWorkflow(t, root, slug("synth-"+app.dir))
			download := filepath.Join(r.Home, app.downloads, "package")
			first := r.run(workflow+fmt.Sprintf("        env: {BASH_ENV: %q}\n", writeDownloader(t, download)), "pull_request")
			if !regexp.MustCompile("(?s)" + app.runs).MatchString(first.Log) {
				t.Errorf("want %s in:\n%s", app.runs, first.Log)
			}
			for event, want := range map[string]bool{"pull_request": true, "merge_group": true, "merged": false, "push": false, "schedule": false} {
				r.run(workflow, event)
				if _, err := os.Stat(download); (err == nil) != want {
					t.Errorf("%s: want the downloads restored: %t, got %v", event, want, err)
				}
			}
			r.Store = t.TempDir()
			for _, event := range []string{"merge_group", "merged", "push", "pull_request_target"} {
				if r.run(workflow, event).Saved {
					t.Errorf("%s saved a cache after the app ran", event)
				}
			}
		})
	}
}

// writeDownloader returns a script that creates a file, as a package manager would.
func writeDownloader(t *testing.T, file string) string {
	dir := t.TempDir()
	writeFiles(t, dir, "download", fmt.Sprintf("mkdir -p %q && touch %q", filepath.Dir(file), file))
	return filepath.Join(dir, "download")
}

func TestSynthActionPassesContextAsText(t *testing.T) {
	r := withStubs(t, checkout(t, "my app/cdk.json"))
	log := r.run(synthJob(`working-directory: my app/, install: false, context: " a=b  c\r\n\n# note\nd=$(echo 'e') * \\n=,\nempty="`), "push").Log
	wantText(t, log, `<synth><**><--quiet><--output><cdk.out><--context><a=b  c><--context><d=$(echo 'e') * \n=,><--context><empty=>`, true)
}

func TestInitPrintsTheArgumentsOfAPreviewsSynthesis(t *testing.T) {
	r := withStubs(t, checkout(t, "cdk.json", "package.json"))
	wantText(t, r.run(synthJob("preview: Preview-1"), "pull_request").Log,
		"<synth>"+r.shell(".", "printf '<%s>' "+previewSynth, "PREVIEW=Preview-1")+"<--quiet>", true)
}

func TestSynthActionUploadsNothingAfterAnError(t *testing.T) {
	r := withStubs(t, checkout(t, "cdk.json", "cdk.out/manifest.json"))
	r.stub("npx", "")
	for inputs, want := range map[string]string{
		"working-directory: infra":              "Found no cdk.json",
		"":                                      "Set the install input",
		`context: "a=b\nhunter2"`:               "Line 2 of the context input",
		`context: "--context a=hunter2"`:        "Line 1 of the context input",
		`preview: "*"`:                          "name of a Stage",
		`install: "(exit 7) | cat; true"`:       "exit status 7",
		`install: false, build: "exit 8 | cat"`: "exit status 8",
		"install: false":                        "wrote no assembly",
	} {
		failure := fmt.Sprint(r.try(synthJob(inputs), "push").Err)
		wantText(t, failure, want, true)
		wantText(t, failure, "hunter2", false)
	}
	if _, err := os.Stat(r.Artifact("", "assembly")); err == nil {
		t.Error("an assembly was uploaded")
	}
}

func TestSynthActionRefusesTheCDKsFallbackRegion(t *testing.T) {
	for _, tt := range []struct {
		name, directory, region, variable string
		fails                             bool
	}{
		{"no variable", ".", "us-east-1", "AWS_REGION=", true},
		{"in a Stage", "assembly-Prod", "us-east-1", "AWS_REGION=", true},
		{"the remedy", ".", "us-east-1", "AWS_REGION=us-east-1", false},
		{"the older variable", ".", "us-east-1", "AWS_DEFAULT_REGION=eu-west-1", false},
		{"another region", ".", "eu-west-1", "AWS_REGION=", false},
		{"a stack for any region", ".", "unknown-region", "AWS_REGION=", false},
		{"a file of an asset", "asset.1234", "us-east-1", "AWS_REGION=", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := withStubs(t, checkout(t, "cdk.json"))
			r.Env = append(r.Env, "AWS_REGION=", "AWS_DEFAULT_REGION=", tt.variable)
			manifest := `{"artifacts": {"Shop": {"environment": "aws://unknown-account/` + tt.region + `"}}}`
			r.stub("npx", fmt.Sprintf("%s; mkdir -p cdk.out/%s; echo '%s' >cdk.out/%[2]s/manifest.json", fakeSynth, tt.directory, manifest))
			failure := r.try(synthJob("install: false"), "push").Err
			wantText(t, fmt.Sprint(failure), "Set AWS_REGION in this job's env", tt.fails)
			if _, err := os.Stat(r.Artifact("", "assembly")); (err != nil) != tt.fails {
				t.Errorf("got %v and %v; want an uploaded assembly: %t", failure, err, !tt.fails)
			}
		})
	}
}

func TestSynthActionWarnsIfTheAppCouldGetAnIDToken(t *testing.T) {
	r := withStubs(t, checkout(t, "cdk.json", "package.json"))
	wantText(t, r.run(synthJob(""), "push").Log, "::warning", false)
	r.Env = append(r.Env, "ACTIONS_ID_TOKEN_REQUEST_URL=set")
	wantText(t, r.run(synthJob(""), "push").Log, "::warning title=cdkd-action synth::This job has the permission id-token", true)
}

func TestAssemblyKeepsModesAndLinks(t *testing.T) {
	r := withStubs(t, checkout(t, "cdk.json", "package.json"))
	r.stub("npx", fakeSynth+" cdk.out/.bootstrap && chmod 755 cdk.out/.bootstrap && ln -s .bootstrap cdk.out/link")
	r.run(synthJob("artifact: shop"), "push")
	r.run(strings.Replace(synthJob("artifact: shop, working-directory: my app"), synthAction, assemblyAction, 1), "push")
	r.shell("my app/cdk.out", "test -L link && test -x link")
}

func TestCLIRunsAlthoughTheAppIsNamedCDK(t *testing.T) {
	for name, program := range map[string]string{"one": `"name": "cdk", "bin": "app.js"`, "several": `"bin": {"cdk": "app.js"}`} {
		t.Run(name, func(t *testing.T) {
			a := newNPMApp(t, program+`, "dependencies": {"aws-cdk": "1.0.0", "esbuild": "1.0.0"}`)
			a.Skip = nil
			writeFiles(t, a.opt.Dir, "app.js", "#!/bin/sh\n", "app.sh", "npx --no-install other ran")
			initPreviews(t, a.opt, devAccount)
			wantText(t, a.run(readWorkflow(t, a.source, "previews-infra"), "pull_request").Log, "1.0.0 by exec ran", true)

			a.shell("infra", "rm -r cdk.out")
			a.opt.Dir = filepath.Join(a.Workspace, "infra") // has the packages
			printed := initPreviews(t, a.opt, devAccount)
			for _, command := range []string{`credentials, (.* diff '\*\*')`, `(.* synth "Preview.*)`} {
				wantText(t, a.shell("infra", regexp.MustCompile(command).FindStringSubmatch(printed)[1]), "1.0.0 by exec ran", true)
			}
		})
	}
}

func TestUnpinnedPNPMIsReportedUntilItIsPinned(t *testing.T) {
	tier.Require(t, tier.Integration) // needs npm
	root := checkout(t, "my app/pnpm-lock.yaml")
	writeFiles(t, root, "my app/package.json", "{}")
	opt := Options{Dir: filepath.Join(root, "my app"), App: "node app.js", Region: "eu-west-1"}
	command := regexp.MustCompile(`npm pkg set .*`).FindString(initPipeline(t, opt))
	wantText(t, initPreviews(t, opt, devAccount), command, true)
	run(t, root, "sh", "-c", "pnpm() { echo 10.1.0; }; "+command)
	wantText(t, readText(t, opt.Dir, "package.json"), `"pnpm@10.1.0"`, true)
	wantText(t, initPipeline(t, opt), "packageManager", false)
}

func TestPNPMMayBePinnedInAParentDirectory(t *testing.T) {
	// That action fails if its version differs from package.json's: https://github.com/pnpm/action-setup/pull/122
	const otherWorkflows = "Then remove version from any pnpm/action-setup step"
	for manifest, warns := range map[string]bool{`{"packageManager": "pnpm@10.1.0"}`: false, "{}": true} {
		root := checkout(t, "apps/infra/pnpm-lock.yaml", "apps/infra/package.json", "apps/infra/cdk.json")
		writeFiles(t, root, "package.json", manifest)
		opt := Options{Dir: filepath.Join(root, "apps/infra"), App: "node app.js", Region: "eu-west-1"}
		printed := initPreviews(t, opt, devAccount)

		r := withStubs(t, root)
		// The action warns only on a runner that lacks pnpm.
		writeFiles(t, root, "hide.sh", `command() { [[ $* != "-v pnpm" ]] && builtin command "$@"; }`)
		r.Env = append(r.Env, "BASH_ENV="+filepath.Join(root, "hide.sh"))
		for _, text := range []string{printed, r.run(synthJob("working-directory: apps/infra"), "push").Log} {
			wantText(t, text, "the newest pnpm", warns)
			wantText(t, text, otherWorkflows, warns)
		}
	}
}

func TestTheGuidesBuildCommandsWork(t *testing.T) {
	commands := captures(regexp.MustCompile(`(?m)^ +build: (.*)`), readText(t, "../../docs/start/comments.md"))
	if len(commands) != 2 {
		t.Fatalf("want two examples, got %q", commands)
	}
	fromRoot, settings := commands[0], commands[1]
	r := withStubs(t, checkout(t, "infra/cdk.json"))
	r.stub("npm", `echo "$*" >>npm.log`)
	r.stub("npx", "cat settings.json || exit 1; "+fakeSynth)
	r.Env = append(r.Env, `SETTINGS={"name": "it's $HOME"}`)
	job := func(build string) string {
		return synthJob(fmt.Sprintf("working-directory: infra, install: false, build: %q", build))
	}
	wantText(t, r.run(job(settings), "push").Log, `{"name": "it's $HOME"}`, true)

	failure := fmt.Sprint(r.try(job(fromRoot), "push").Err)
	wantText(t, r.shell(".", "cat npm.log"), "ci\nrun build", true)
	wantText(t, failure, "a file that git ignores. The build input runs beside infra/cdk.json", true)
}

func TestAssemblyNamesItsAppAndCommit(t *testing.T) {
	r := withStubs(t, checkout(t, "my app/cdk.json", "my app/package.json"))
	run(t, r.source, "git", "-c", "user.name=n", "-c", "user.email=e@example.com", "commit", "--allow-empty", "--message", "Start")
	r.run(synthJob("working-directory: my app"), "push")
	commit := strings.TrimSpace(r.shell(".", "git rev-parse HEAD"))
	log := r.run(strings.Replace(synthJob(""), synthAction, assemblyAction, 1), "push").Log
	wantText(t, log, "Unpacked the assembly of my app/cdk.json at commit "+commit+" into ./cdk.out.\n", true)
	if got := strings.TrimSpace(r.shell(".", "cat cdk.out/cdkd-action-origin.txt")); got != "my app/cdk.json at commit "+commit {
		t.Errorf("the assembly records %q, want its app and commit", got)
	}
}

// No manifest refers to these files, so only their absence says that an assembly lacks them.
func TestActionsRemoveTheReportAndOriginOfAnEarlierAssembly(t *testing.T) {
	const report, origin = "cdk.out/validation-report.json", "cdk.out/cdkd-action-origin.txt"
	r := withStubs(t, checkout(t, "cdk.json", "package.json", report, origin))
	r.run(synthJob(""), "push")
	archive := "RUNNER_TEMP=" + r.Artifact("", "assembly")
	packed := strings.Fields(r.shell(".", `tar -tf "$RUNNER_TEMP/assembly.tar"`, archive))
	if diff := cmp.Diff([]string{"./", "./manifest.json", "cdkd-action-origin.txt"}, packed); diff != "" {
		t.Errorf("packed files (-want +got):\n%s", diff)
	}

	r.shell(".", `tar -cf "$RUNNER_TEMP/assembly.tar" -C cdk.out manifest.json`, archive) // as an earlier release did
	r.run(strings.Replace(synthJob(""), synthAction, assemblyAction, 1), "push")
	if files := r.files("cdk.out"); len(files) != 1 {
		t.Errorf("want only the manifest, got %q", files)
	}
}

// An approval can wait for 30 days, so a deploy may open the archive of an earlier release.
func TestAssemblyOpensTheArchiveOfAnEarlierRelease(t *testing.T) {
	const pack = `tar -cf "$RUNNER_TEMP/assembly.tar" -C cdk.out .` // from c98e0975's synth/synthesize.sh
	r := withStubs(t, checkout(t, "cdk.json"))
	r.checkOut()
	r.shell(".", `mkdir -p "$RUNNER_TEMP" cdk.out/asset && cd cdk.out && echo {} >manifest.json && echo run >asset/.bootstrap &&
		chmod 755 asset/.bootstrap && ln -s .bootstrap asset/link && cd .. && `+pack, "RUNNER_TEMP="+r.Artifact("", "assembly"))
	want := r.files("cdk.out")
	log := r.run(strings.Replace(synthJob(""), synthAction, assemblyAction, 1), "push").Log
	if diff := cmp.Diff(want, r.files("cdk.out")); diff != "" || log != "Unpacked the assembly into ./cdk.out.\n" {
		t.Errorf("printed %q; files (-packed +unpacked):\n%s", log, diff)
	}
}

func TestSynthActionKeepsTheUsersNodeOptions(t *testing.T) {
	r := withStubs(t, checkout(t, "cdk.json", "package.json"))
	r.stub("npx", `node -p '"frames " + Error.stackTraceLimit + ", " + process.title'; `+fakeSynth)
	for options, want := range map[string]string{"": "frames 40,", "--title=mine": "frames 40, mine", "--stack-trace-limit=7": "frames 7,"} {
		r.Env = append(r.Env, "NODE_OPTIONS="+options)
		wantText(t, r.run(synthJob(""), "push").Log, want, true)
	}
}

func TestACacheNeverFailsTheJob(t *testing.T) {
	for name, c := range map[string]struct {
		npm, outage, want string
		saved             bool
	}{
		"no key":        {npm: `[ "$1" != config ]`, want: "npm ci\n", saved: true}, // the downloads
		"failed fetch":  {npm: `[ "$2" != --ignore-scripts ]`, want: "npm ci\n"},
		"no restore":    {outage: "actions/cache/restore", want: "npm ci --ignore-scripts\n", saved: true},
		"no save":       {outage: "actions/cache/save", want: "npm ci --ignore-scripts\n"},
		"no later save": {npm: `[ "$1" != config ]`, outage: "actions/cache/save", want: "npm ci\n"},
	} {
		t.Run(name, func(t *testing.T) {
			r := withStubs(t, checkout(t, "cdk.json", "package.json"))
			writeFiles(t, r.source, "package-lock.json", `{"packages": {"": {}}}`)
			r.stub("npm", c.npm)
			r.Outages = strings.Fields(c.outage)
			result := r.run(synthJob(""), "pull_request")
			wantText(t, result.Log, c.want, true)
			if result.Saved != c.saved {
				t.Errorf("saved a cache: %t, want %t", result.Saved, c.saved)
			}
			r.run(synthJob("preview: Preview-"), "schedule")
		})
	}
}

func TestCustomInstallGetsThePackageManagerThatItNames(t *testing.T) {
	// The stub of Corepack writes a program into the directory after --install-directory.
	const corepack = `printf '#!/bin/sh\necho lent pnpm "$@"' >"$3/$4" && chmod +x "$3/$4"`
	const own = `printf '#!/bin/sh\necho own pnpm \"$@\"' >$BIN/pnpm && chmod +x $BIN/pnpm && `
	for before, want := range map[string]string{"": "lent pnpm install\nlent pnpm build\n", own: "own pnpm install\nown pnpm build\n"} {
		r := withStubs(t, checkout(t, "cdk.json", "package.json"))
		check(t, os.Remove(filepath.Join(r.bin, "pnpm")))
		r.stub("corepack", corepack)
		// Hide any pnpm of this machine.
		for _, program := range strings.Fields("node bash cat chmod cp cut dirname grep mkdir mktemp rm tar touch tr") {
			path, err := exec.LookPath(program)
			check(t, err)
			check(t, os.Symlink(path, filepath.Join(r.bin, program)))
		}
		r.Env = append(r.Env, "PATH="+r.bin, "BIN="+r.bin)
		wantText(t, r.run(synthJob(`install: "`+before+`pnpm install", build: pnpm build`), "push").Log, want, true)
	}
}

func TestReleasedWorkflowsHandTheirAssemblyToTheNextJob(t *testing.T) {
	workflows := map[string]string{}
	for _, name := range []string{"workflows.txtar", "workflows-previews.txtar"} {
		archive, err := txtar.ParseFile("../e2e/compat/testdata/release/" + name)
		check(t, err)
		for _, file := range archive.Files {
			workflows[file.Name] = string(file.Data)
		}
	}
	for _, c := range []struct{ synth, workflow, job, event string }{
		{"cdkd-synth.yml", "cdkd-diff.yml", "cdk-check", "pull_request"},
		{"cdkd-previews.yml", "cdkd-previews.yml", "preview", "pull_request"},
		{"cdkd-synth.yml", "cdkd-deploy.yml", "deploy-aws", "push"},
	} {
		r := withStubs(t, checkout(t, "cdk.json", "package-lock.json"))
		r.run(workflows[c.synth], c.event)
		r.checkOut()
		check(t, r.Run(t, workflows[c.workflow], c.job, nil).Err)
		r.shell(".", "test -f cdk.out/manifest.json")
	}
}
