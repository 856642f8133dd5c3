package cli

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/txtar"

	"github.com/org/cdkd-action/internal/testutil/jobrunner"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// A destroyWorld is a repository with the workflows that the last release generated, and the accounts A and B.
type destroyWorld struct {
	*pullWorld
	places map[string]string // the ACCOUNT/REGION of each environment or Stage
	staged bool              // they are Stages
	jobs   []releasedJob
	// additions has further members of a stack's template, and protected the stacks with termination
	// protection. Both use display names.
	additions map[string]string
	protected []string
}

// A releasedJob has the values in which the last release's workflows differ between apps.
type releasedJob struct{ id, stacks, account, region string }

// newDestroyWorld sets up the workflows for an app. layout is "environments" or "stages", followed by a
// NAME=ACCOUNT/REGION for each, or "" for an app with neither.
func newDestroyWorld(t *testing.T, layout, app string) *destroyWorld {
	tier.Require(t, tier.Integration) // needs git
	w := &destroyWorld{pullWorld: newPullWorld(t), places: map[string]string{}, additions: map[string]string{}}
	w.env = append(w.env, "GITHUB_WORKSPACE="+w.dir)
	w.hub.Push("main", merged, "")
	kind, list, _ := strings.Cut(layout, " ")
	w.staged = kind == "stages"
	hasTopLevelStack := slices.ContainsFunc(strings.Fields(app), func(spec string) bool { return !strings.Contains(spec, "/") })
	if layout == "" {
		w.jobs = []releasedJob{{id: "aws", stacks: "**", account: accountIDs["A"]}}
	} else if w.staged && hasTopLevelStack {
		w.jobs = []releasedJob{{id: "aws", stacks: "*", account: accountIDs["A"]}}
	}
	var entries []string
	for spec := range strings.FieldsSeq(list) {
		name, place, _ := strings.Cut(spec, "=")
		job := releasedJob{id: strings.ToLower(name), stacks: name + "/**", account: accountIDs[place[:1]]}
		w.places[name] = job.account + place[1:]
		if !w.staged {
			entries = append(entries, fmt.Sprintf(`{"name": %q, "account": %q, "region": %q, "context": {"env": %[1]q}}`, name, job.account, place[2:]))
		} else if strings.Contains(list, "us-east-1") && strings.Contains(list, "eu-west-1") {
			job.region = place[2:] // for stacks of the same name
		}
		w.jobs = append(w.jobs, job)
	}
	if entries != nil {
		w.write("cdkd-environments.json", `{"environments": [`+strings.Join(entries, ", ")+`]}`)
	}
	w.write("cdk.json", `{"app": "node app.js"}`)
	w.declare(app)
	git := exec.CommandContext(t.Context(), "sh", "-c", "git init --quiet --initial-branch main && git remote add origin https://github.com/"+repository)
	git.Dir = w.dir
	w.must(git.Run())
	return w
}

func (w *destroyWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// declare writes the assembly. Each word of app is a stack, as DISPLAY-NAME[~NAME]. It has one table, whose name
// is the display name with dots for slashes.
func (w *destroyWorld) declare(app string) {
	w.must(os.RemoveAll(filepath.Join(w.dir, "cdk.out")))
	artifacts := map[string][]string{"": nil}
	for _, name := range slices.Sorted(maps.Keys(w.places)) {
		entry := fmt.Sprintf(`%q: {"type": "cdkd:environment", "environment": "aws://%s", "properties": {"directoryName": %[1]q}}`, name, w.places[name])
		if w.staged {
			entry = fmt.Sprintf(`%q: {"type": "cdk:cloud-assembly", "properties": {"directoryName": %[1]q}}`, name)
		}
		artifacts[""], artifacts[name] = append(artifacts[""], entry), nil
	}
	for spec := range strings.FieldsSeq(app) {
		shown, name, _ := strings.Cut(spec, "~")
		folder, id := path.Split(shown)
		folder = strings.TrimSuffix(folder, "/")
		constructPath, place := id, "unknown-account/unknown-region"
		if w.staged && folder != "" {
			constructPath, place = shown, w.places[folder]
		}
		artifacts[folder] = append(artifacts[folder], fmt.Sprintf(`%q: {"type": "aws:cloudformation:stack", "displayName": %q, "environment": "aws://%s",
			"properties": {"templateFile": "%[1]s.json", "stackName": %[4]q, "terminationProtection": %[5]t}}`,
			id, constructPath, place, cmp.Or(name, strings.ReplaceAll(constructPath, "/", "-")), slices.Contains(w.protected, shown)))
		table := strings.Replace(resourceJSON(constructPath, "Orders"), `"BillingMode"`, fmt.Sprintf(`"TableName": %q, "BillingMode"`, strings.ReplaceAll(shown, "/", ".")), 1)
		w.write(path.Join("cdk.out", folder, id+".json"), `{"Resources": {`+table+w.additions[shown]+`}}`)
	}
	for folder, list := range artifacts {
		w.write(path.Join("cdk.out", folder, "manifest.json"), `{"version": "48.0.0", "artifacts": {`+strings.Join(list, ",")+`}}`)
	}
}

// A generatedWorkflow has the conditions and inputs of a workflow's steps.
type generatedWorkflow struct {
	Env  map[string]string
	Jobs map[string]generatedJob
}

type generatedJob struct {
	Steps []struct {
		If   string
		With map[string]string
	}
}

// override replaces inputs in the steps that have them.
func (j generatedJob) override(inputs map[string]string) {
	for _, s := range j.Steps {
		for name, text := range inputs {
			if _, found := s.With[name]; found {
				s.With[name] = text
			}
		}
	}
}

// workflow returns a recorded workflow, with the stacks, roles and regions of the world's jobs.
func (w *destroyWorld) workflow(name string) generatedWorkflow {
	role := func(j releasedJob, kind string) string {
		return "arn:aws:iam::" + j.account + ":role/cdkd-acme-shop-" + kind
	}
	each := func(separator string, valueOf func(releasedJob) string) string {
		var values []string
		for _, j := range w.jobs {
			values = append(values, valueOf(j))
		}
		return strings.Join(slices.Compact(values), separator)
	}
	chosen := func(valueOf func(releasedJob) string) string {
		return "${{ " + each(" || ", func(j releasedJob) string { return "inputs.environment == '" + j.id + "' && '" + valueOf(j) + "'" }) + " || '' }}"
	}
	stacks := func(j releasedJob) string { return j.stacks }
	workflow := w.recordedWorkflow(name)
	switch name {
	case "deploy":
		clear(workflow.Jobs)
		for _, j := range w.jobs {
			job := w.recordedWorkflow(name).Jobs["deploy-dev"]
			job.override(map[string]string{"stacks": j.stacks, "role-arn": role(j, "deploy")})
			workflow.Jobs["deploy-"+j.id] = job
		}
	case "diff":
		workflow.Jobs["cdk-check"].override(map[string]string{"stacks": each("\n", stacks), "role-arn": each(", ", func(j releasedJob) string { return role(j, "plan") })})
	case "manual":
		workflow.Env["STACKS"], workflow.Env["DEPLOY_ROLES"] = chosen(stacks), chosen(func(j releasedJob) string { return role(j, "deploy") })
		workflow.Env["STACK_REGION"] = chosen(func(j releasedJob) string { return j.region })
		workflow.Jobs["manual"].override(map[string]string{"stack-region": "${{ inputs.region || env.STACK_REGION }}"})
	}
	return workflow
}

func (w *destroyWorld) recordedWorkflow(name string) (workflow generatedWorkflow) {
	archive, err := txtar.ParseFile("../e2e/compat/testdata/release/workflows-stages.txtar")
	w.must(err)
	files, err := txtar.FS(archive)
	w.must(err)
	text, err := fs.ReadFile(files, "cdkd-"+name+".yml")
	w.must(err)
	w.must(yaml.Unmarshal(text, &workflow))
	return workflow
}

// inputsOf returns the inputs of the only step of a job that runs the Action, with w.inputs in place of its own.
func (w *destroyWorld) inputsOf(workflow generatedWorkflow, job string, contexts map[string]string) (with map[string]string) {
	w.t.Helper()
	for name, text := range workflow.Env {
		contexts["env."+name] = jobrunner.Interpolate(w.t, text, contexts)
	}
	for _, s := range workflow.Jobs[job].Steps {
		if s.With["command"] == "" || !jobrunner.Holds(w.t, s.If, contexts) {
			continue
		}
		if with != nil {
			w.t.Fatalf("job %s runs the Action twice", job)
		}
		with = map[string]string{}
		for name, text := range s.With {
			with[name] = jobrunner.Interpolate(w.t, text, contexts)
		}
	}
	maps.Copy(with, w.inputs)
	return with
}

// merge declares an app, and runs every job of the deploy workflow.
func (w *destroyWorld) merge(app string) {
	w.t.Helper()
	w.declare(app)
	workflow := w.workflow("deploy")
	for _, job := range slices.Sorted(maps.Keys(workflow.Jobs)) {
		if log, passed := w.step(w.inputsOf(workflow, job, map[string]string{}), "push"); !passed {
			w.t.Fatalf("%s:\n%s", job, log)
		}
	}
}

// destroy runs the manual workflow. form is "ENVIRONMENT STACK [REGION]".
func (w *destroyWorld) destroy(form, digest string) (log string, passed bool) {
	w.t.Helper()
	fields := append(strings.Fields(form), "")
	return w.step(w.inputsOf(w.workflow("manual"), "manual", map[string]string{
		"inputs.command": "destroy", "inputs.environment": fields[0], "inputs.stack": fields[1], "inputs.region": fields[2], "inputs.approved-plan": digest,
	}), "workflow_dispatch")
}

var advisedDigest = regexp.MustCompile(`approved-plan: ([0-9a-f]{32})`)

// plan starts the first run, which must fail without a write, and returns the digest that it advises.
func (w *destroyWorld) plan(form string) string {
	w.t.Helper()
	log := w.wantRefusal(form, "", "needs approval")
	return advisedDigest.FindStringSubmatch(log)[1]
}

// wantRefusal requires that a run fails with a message, and has only read from AWS.
func (w *destroyWorld) wantRefusal(form, digest, pattern string) (log string) {
	w.t.Helper()
	for _, account := range w.accounts {
		account.ClearLog()
	}
	log, passed := w.destroy(form, digest)
	if passed || !regexp.MustCompile("(?s)"+pattern).MatchString(log) {
		w.t.Fatalf("destroy %s passed: %t; want a failure that matches %q:\n%s", form, passed, pattern, log)
	}
	for _, account := range w.accounts {
		for _, r := range account.Log() {
			if !readsOnly.MatchString(r.Action) {
				w.t.Errorf("destroy %s sent %s for %s", form, r.Action, r.Resource)
			}
		}
	}
	return log
}

var readsOnly = regexp.MustCompile(`^(Get|List|Describe|Head|AssumeRole)`)

// wantDestroyed starts both runs, and requires that they delete one table and no other.
func (w *destroyWorld) wantDestroyed(form, table string) {
	w.t.Helper()
	before := w.tables()
	if log, passed := w.destroy(form, w.plan(form)); !passed {
		w.t.Fatalf("destroy %s:\n%s", form, log)
	}
	want := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return name == table })
	if got := w.tables(); !slices.Equal(got, want) || len(want) == len(before) {
		w.t.Errorf("the tables were %q and are %q; want only %s deleted", before, got, table)
	}
}

func (w *destroyWorld) tables() (names []string) {
	for _, account := range w.accounts {
		for _, region := range []string{"us-east-1", "eu-west-1"} {
			list, err := dynamodb.NewFromConfig(account.Config(), func(o *dynamodb.Options) { o.Region = region }).ListTables(w.t.Context(), &dynamodb.ListTablesInput{})
			w.must(err)
			names = append(names, list.TableNames...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// editObjects rewrites the objects of a name in both state buckets.
func (w *destroyWorld) editObjects(suffix string, edit func(string) string) {
	for i, id := range []string{accountIDs["A"], accountIDs["B"]} {
		client, bucket := s3.NewFromConfig(w.accounts[i].Config(), func(o *s3.Options) { o.UsePathStyle = true }), aws.String("cdkd-state-"+id)
		list, err := client.ListObjectsV2(w.t.Context(), &s3.ListObjectsV2Input{Bucket: bucket})
		w.must(err)
		for _, o := range list.Contents {
			if !strings.HasSuffix(*o.Key, suffix) {
				continue
			}
			got, err := client.GetObject(w.t.Context(), &s3.GetObjectInput{Bucket: bucket, Key: o.Key})
			w.must(err)
			body, err := io.ReadAll(got.Body)
			w.must(cmp.Or(err, got.Body.Close()))
			_, err = client.PutObject(w.t.Context(), &s3.PutObjectInput{Bucket: bucket, Key: o.Key, Body: strings.NewReader(edit(string(body)))})
			w.must(err)
		}
	}
}

var recordedOwner = regexp.MustCompile(`,\s*"(appDirectory|environment|path)": "[^"]*"`)

// forgetOwners leaves the records of deploys as earlier releases wrote them.
func (w *destroyWorld) forgetOwners() {
	w.editObjects("deployed.json", func(text string) string { return recordedOwner.ReplaceAllString(text, "") })
}
