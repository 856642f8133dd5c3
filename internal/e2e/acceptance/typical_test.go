package acceptance

import (
	"context"
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/internal/sandbox"
)

const typicalSource = "testdata/typical"

var (
	typicalApps     = []string{"api", "containers", "graphql", "messaging", "network", "site"}
	typicalReleases = []string{"first", "second", "first+mistake", "second+mistake"}
)

// Each app of testdata/typical/apps.js gets its edits twice: in a release that fails, and in one that
// succeeds. Another failing release then reverses them, so that each edit is rolled back in both directions.
func TestTypicalAppIsDeployedEditedRolledBackAndDestroyed(t *testing.T) {
	t.Parallel()
	var variants []string
	for _, name := range typicalApps {
		for _, release := range typicalReleases {
			variants = append(variants, name+"."+release)
		}
	}
	assemblies := variantAssemblies(t, readFile(t, filepath.Join(typicalSource, "apps.js")), variants)
	moto := &sandbox.Stock{Script: string(readFile(t, filepath.Join(typicalSource, "moto_gaps.py")))}
	t.Cleanup(moto.Close)
	for _, name := range typicalApps {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := startTypicalApp(t, name, assemblies, moto)
			empty := a.describe()

			first := a.deploy("first")
			a.rollBack("second+mistake", "first", first)
			second := a.deploy("second")
			a.wantEdits(first, second)
			a.rollBack("first+mistake", "second", second)

			a.run(0, "destroy", "second", "--all", "--yes")
			a.wantSame("the destroy", empty, a.describe())
		})
	}
}

// A typicalApp is one of the apps, in an account of its own.
type typicalApp struct {
	strictAccount
	t          *testing.T
	name       string
	assemblies map[string]string // by APP.RELEASE
	types      map[string]bool   // the resource types of all releases
}

func startTypicalApp(t *testing.T, name string, assemblies map[string]string, moto *sandbox.Stock) typicalApp {
	account := startStrictAccountWith(t, sandbox.Options{Stock: moto, RunCode: true, NodeModules: Modules(t)})
	a := typicalApp{strictAccount: account, t: t, name: name, assemblies: assemblies, types: map[string]bool{}}
	for _, release := range typicalReleases {
		var template struct {
			Resources map[string]struct{ Type string }
		}
		check(t, json.Unmarshal(readFile(t, filepath.Join(a.assembly(release), "App.template.json")), &template))
		for _, r := range template.Resources {
			a.types[r.Type] = true
		}
	}
	// This handler needs the EC2 client of the AWS SDK for JavaScript, which is not installed.
	a.box.Handle("*CustomVpcRestrictDefault*", func(ctx context.Context, event map[string]any) (any, error) {
		return nil, sandbox.Respond(ctx, event, nil)
	})
	if a.types["AWS::Route53::RecordSet"] {
		a.addZone()
	}
	return a
}

// addZone creates the hosted zone that the site expects.
func (a typicalApp) addZone() {
	config := a.box.LenientConfig()
	zone := call(a.t, route53.NewFromConfig(config).CreateHostedZone, &route53.CreateHostedZoneInput{Name: new("example.com"), CallerReference: new("zone")})
	id := strings.TrimPrefix(*zone.HostedZone.Id, "/hostedzone/")
	call(a.t, ssm.NewFromConfig(config).PutParameter, &ssm.PutParameterInput{Name: new("/dns/zone"), Type: "String", Value: &id})
}

func (a typicalApp) assembly(release string) string { return a.assemblies[a.name+"."+release] }

func (a typicalApp) run(exitCode int, command, release string, flags ...string) string {
	a.t.Helper()
	a.box.Settle()
	output := a.Run(exitCode, append([]string{command, "--app", a.assembly(release)}, flags...)...)
	if strings.Contains(output, "cloud assembly has version") {
		a.t.Errorf("%s warns of the assembly's version", command)
	}
	return output
}

// deploy deploys a release, and describes the account afterwards.
func (a typicalApp) deploy(release string) description {
	a.t.Helper()
	a.run(0, "deploy", release, "--yes")
	a.run(0, "diff", release, "--fail")
	return a.describe()
}

// rollBack deploys a release that fails after all its other changes. The account must return to want,
// which describes the deployed release.
func (a typicalApp) rollBack(failing, deployed string, want description) {
	a.t.Helper()
	rejection := sandbox.Fault{Action: "PutParameter", Mentions: "REJECTED-BY-AWS", Code: "ValidationException", Message: injected}
	defer a.box.RemoveFault(a.box.AddFault(rejection))
	output := a.run(1, "deploy", failing, "--yes")
	if !strings.Contains(output, injected) || !strings.Contains(output, "rolled back") {
		a.t.Fatalf("%s was not rolled back because of its mistake", failing)
	}
	a.run(0, "diff", deployed, "--fail")
	a.wantSame("the rollback of "+failing, want, a.describe())
}

func (a typicalApp) wantSame(after string, want, got description) {
	a.t.Helper()
	if !slices.Equal(want, got) {
		a.t.Errorf("after %s, the account lacks:\n%s\nand has:\n%s", after, want.without(got), got.without(want))
	}
}

// wantEdits checks that each of the app's edits has reached its service.
func (a typicalApp) wantEdits(before, after description) {
	a.t.Helper()
	lineStart := regexp.MustCompile(`(?m)^`)
	changes := lineStart.ReplaceAllString(before.without(after), "- ") + "\n" + lineStart.ReplaceAllString(after.without(before), "+ ")
	a.t.Logf("the edits changed:\n%s", changes)
	for _, pattern := range a.patterns(a.name) {
		sign, setting, _ := strings.Cut(pattern, " ")
		edit := regexp.MustCompile(`(?m)^[` + sign + `] .*` + setting)
		if !edit.MatchString(changes) {
			a.t.Errorf("no change matches %s", pattern)
		}
	}
}

// patterns returns the regular expressions in a section of settings.txtar.
func (a typicalApp) patterns(section string) (patterns []string) {
	a.t.Helper()
	for _, file := range txtar.Parse(readFile(a.t, filepath.Join(typicalSource, "settings.txtar"))).Files {
		for line := range strings.Lines(string(file.Data)) {
			line = strings.TrimSpace(line)
			if file.Name == section && line != "" && line[0] != '#' {
				patterns = append(patterns, line)
			}
		}
	}
	if patterns == nil {
		a.t.Fatalf("settings.txtar has no section %s", section)
	}
	return patterns
}

// describe lists the settings of the account's resources, without help from state or the providers.
func (a typicalApp) describe() (d description) {
	e := &environment{Sandbox: a.box, app: &everydayApp{types: a.types}}
	ignored := regexp.MustCompile(`\b(?:` + strings.Join(a.patterns("ignored"), "|") + `)$`)
	f := flattener{strings.NewReplacer(), ignored}
	for _, r := range slices.Concat(e.read(a.t), e.readDetails(a.t)) {
		d = append(d, f.resource(a.t, r.typ+" "+r.ids[0], r)...)
	}
	slices.Sort(d)
	return d
}
