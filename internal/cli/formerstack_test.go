package cli

import (
	"regexp"
	"strings"
	"testing"
)

func TestNewStackDoesNotStartOnEmptyStoresBesideItsFormerSelf(t *testing.T) {
	const (
		api     = "dev@A/us-east-1:Api=Orders,Log30"
		movies  = "dev@A/us-east-1:Movies=Orders,Log30"
		renamed = `looks renamed.*"stacks".*force-stateful-recreation: Movies:Orders`
	)
	for name, tt := range map[string]struct {
		deployed, app, refusal string
		stacks                 string
		remedy                 map[string]string // inputs
		entry                  string
	}{
		"a rename, with the entry": {deployed: api, app: movies, refusal: renamed, entry: `"Api": "Movies"`},
		"a rename, with consent":   {deployed: api, app: movies, refusal: renamed, remedy: map[string]string{"force-stateful-recreation": "Movies:Orders"}},
		"another region":           {deployed: api, app: "dev@A/eu-west-1:Api=Orders,Log30", refusal: "us-east-1.*force-stateful-recreation: Api:Orders", remedy: map[string]string{"force-stateful-recreation": "Api:Orders"}},
		"another environment":      {deployed: "prod@A/us-east-1:Api=Orders,Log30", app: movies},
		"another one's region":     {deployed: "prod@A/eu-west-1:Api=Orders,Log30", app: api},
		"a copy beside the stack":  {deployed: api, app: api + " " + movies},
		"no data":                  {deployed: "dev@A/us-east-1:Api=Jobs", app: "dev@A/us-east-1:Movies=Jobs"},
		"an unrelated successor":   {deployed: api, app: "dev@A/us-east-1:Movies=Films,Jobs"},
		"a preview":                {deployed: "Preview-6=Orders,Log30", app: "Preview-7=Orders,Log30", stacks: "**"},
		"a stack without a region": {deployed: "dev@A/eu-west-1:Api=Orders,Log30", app: "dev@A:Api=Orders,Log30"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			w.hub.Push("main", merged, "")
			w.deployed(tt.deployed, "A")
			w.synth("cdk.out", tt.app)
			with := map[string]string{"command": "deploy", "app": "cdk.out", "stacks": "dev/**", "role-arn": roleIn("A"), "comment": "off"}
			if tt.stacks != "" {
				with["stacks"] = tt.stacks
			}
			if tt.refusal != "" {
				log, passed := w.step(with, "push")
				if passed || !regexp.MustCompile("(?s)"+tt.refusal).MatchString(log) || strings.Contains(log, "destroy") {
					t.Fatalf("the deploy passed: %t; want a refusal that matches %q, and advises no destroy:\n%s", passed, tt.refusal, log)
				}
				w.wantTablesCreated(1)
			}
			for name, text := range tt.remedy {
				with[name] = text
			}
			if tt.entry != "" {
				w.write("cdkd-moves.json", `{"environments": [{"stacks": {`+tt.entry+`}}]}`)
			}
			if strings.Contains(tt.deployed+tt.app, "eu-west-1") { // the emulator has one region's names
				with["dry-run"] = "true"
			}
			if log, passed := w.step(with, "push"); !passed {
				t.Errorf("the deploy failed:\n%s", log)
			}
		})
	}
}

func TestCopyThatAVariableNamesIsNoRename(t *testing.T) {
	w := newPullWorld(t)
	w.hub.Push("main", merged, "")
	w.deployed("dev@A/us-east-1:Api~Api-ci=Orders,Log30", "A")
	w.write("cdkd-environments.json", `{"environments": [{"name": "dev", "context": {"user": "${CDK_USER}"}}]}`)
	with := map[string]string{"command": "deploy", "app": "cdk.out", "stacks": "dev/**", "role-arn": roleIn("A"), "comment": "off"}

	w.env = append(w.env, "CDK_USER=ci")
	w.synth("cdk.out", "dev@A/us-east-1:Movies~Movies-ci=Orders,Log30")
	if log, passed := w.step(with, "push"); passed || !strings.Contains(log, "force-stateful-recreation") {
		t.Errorf("the rename was not refused:\n%s", log)
	}

	w.env = append(w.env, "CDK_USER=alice")
	w.synth("cdk.out", "dev@A/us-east-1:Api~Api-alice=Orders,Log30")
	if log, passed := w.step(with, "push"); !passed {
		t.Errorf("the deploy of a copy failed:\n%s", log)
	}
}

func TestCopyThatDependsOnTheJobIsNoRenameOrChangedRegion(t *testing.T) {
	const (
		api      = "dev@A/us-east-1:Api=Orders,Log30"
		inEurope = "dev@A/eu-west-1:Api=Orders,Log30"
		fixed    = `"region": "us-east-1"`
	)
	named := func(name string) string { return "dev@A/us-east-1:" + name + "=Orders,Log30" }
	for name, tt := range map[string]struct {
		deployed, app, entry, variables string
		refused                         bool
	}{
		"another person's copy":          {named("Api-runner"), named("Api-alice"), fixed, "USER=alice", false},
		"a copy of the shared stack":     {api, named("JaneDoeApi"), fixed, "DEVELOPER=jane.doe", false},
		"a renamed copy":                 {named("Api-alice"), named("Movies-alice"), fixed, "USER=alice", true},
		"a name that a variable has":     {api, named("Movies"), fixed, "PROJECT=movies", true},
		"the environment's name":         {api, named("Api-dev"), fixed, "STAGE=dev", true},
		"a version":                      {api, named("Api2"), fixed, "SHLVL=2", true},
		"a region from a variable":       {api, inEurope, `"region": "${REGION}"`, "", false},
		"the job's region":               {api, inEurope, `"variables": {}`, "AWS_REGION=eu-west-1", false},
		"a region that the app reads":    {api, inEurope, fixed, "TARGET=eu-west-1", false},
		"a region that the app changed":  {api, inEurope, fixed, "", true},
		"a region that the file changed": {api, inEurope, `"region": "eu-west-1"`, "AWS_REGION=eu-west-1", true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPullWorld(t)
			w.hub.Push("main", merged, "")
			w.deployed(tt.deployed, "A")
			w.write("cdkd-environments.json", `{"environments": [{"name": "dev", `+tt.entry+`}]}`)
			w.synth("cdk.out", tt.app)
			w.env = append(w.env, strings.Fields(tt.variables)...)
			with := map[string]string{"command": "diff", "app": "cdk.out", "stacks": "dev/**", "role-arn": roleIn("A"), "comment": "off"}
			if log, passed := w.step(with, "push"); passed == tt.refused || strings.Contains(log, "its data stays in") != tt.refused {
				t.Errorf("passed: %t; want a refusal: %t:\n%s", passed, tt.refused, log)
			}
		})
	}
}

func TestCheckOfAChangedRegionAdvisesTheLabelAndNoDestroy(t *testing.T) {
	const base = "prod@B/us-east-1:Api=Orders"
	w := newPullWorld(t)
	w.deployed(base, "B")
	w.propose(base, "prod@B/eu-west-1:Api=Orders")
	w.want(false, "the region us-east-1 again", lossLabel, "!destroy")
	w.label()
	w.want(true, "force-stateful-recreation")
}
