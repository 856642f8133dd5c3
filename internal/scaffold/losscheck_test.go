package scaffold

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/org/cdkd-action/internal/testutil/githubtest"
	"github.com/org/cdkd-action/internal/testutil/jobrunner"
)

// Package cli runs the steps of this job.
func TestOneJobChecksEveryPullRequestAndMergeGroup(t *testing.T) {
	opt := stagesApp(t)
	wantText(t, initPipeline(t, opt), "cdk-check as a status check", true)
	jobs := readJobs(t, opt.Dir, "diff").Jobs
	if got := fmt.Sprint(slices.Sorted(maps.Keys(jobs))); got != "[base cdk-check synth]" {
		t.Errorf("the workflow has the jobs %s", got)
	}
	for _, event := range []string{"pull_request", "merge_group"} {
		contexts := map[string]string{"github.event_name": event}
		for id, job := range jobs {
			if !jobrunner.Holds(t, job.If, contexts) {
				t.Errorf("%s skips %s", event, id)
			}
		}
		if !jobrunner.HoldsAfterFailure(t, jobs["cdk-check"].If, contexts) {
			t.Errorf("%s skips the check after a failed synth, which counts as passed", event)
		}
	}
	workflow, err := githubtest.ReadWorkflow([]byte(readWorkflow(t, opt.Dir, "diff")))
	check(t, err)
	if got, want := fmt.Sprint(workflow.Granted("cdk-check")), "map[actions:read contents:read id-token:write pull-requests:write]"; got != want {
		t.Errorf("the check has the permissions %s, want %s", got, want)
	}
}

func TestMergeQueuePostsNoCommentAndVerifiesEachJobsReview(t *testing.T) {
	for _, tt := range []struct {
		event    string
		reviewed bool
		want     string
	}{
		{"pull_request", false, "diff test, prod changes data-loss, likely-to-fail"},
		{"pull_request", true, "diff test, prod changes data-loss, likely-to-fail"},
		{"merge_group", false, "diff test, prod false never"},
		{"merge_group", true, "check test  "}, // a merge does not deploy prod,
	} {
		opt := stagesApp(t)
		opt.RequireReview = tt.reviewed
		initPipeline(t, opt)
		got := readJobs(t, opt.Dir, "diff").commands(t, "cdk-check", map[string]string{"github.event_name": tt.event}, "command", "target", "comment", "fail-on")
		if got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestBaseOfAMergeGroupIsTheCommitThatTheEventNames(t *testing.T) {
	opt := stagesApp(t)
	initPipeline(t, opt)
	steps := readJobs(t, opt.Dir, "synth").Jobs["synth"].Steps
	for _, tt := range []struct{ event, base, queueBase, commit, want string }{
		{"merge_group", "true", "b1", "", "b1"},
		{"merge_group", "false", "b1", "", ""},
		{"pull_request", "true", "", "", "^1"},
		{"workflow_dispatch", "false", "", "c1", "c1"},
	} {
		contexts := map[string]string{"github.event_name": tt.event, "inputs.base": tt.base, "github.event.merge_group.base_sha": tt.queueBase, "inputs.commit": tt.commit}
		got := jobrunner.Interpolate(t, steps[0].With["ref"], contexts)
		if jobrunner.Holds(t, steps[1].If, contexts) {
			got += "^1"
		}
		if got != tt.want {
			t.Errorf("%+v: checks out %q", tt, got)
		}
	}
}

func TestInitRefusesASynthWorkflowThatTheNewOnesCannotCall(t *testing.T) {
	const synth, diff = ".github/workflows/cdkd-synth.yml", ".github/workflows/cdkd-diff.yml"
	opt := stagesApp(t)
	writeFiles(t, opt.Dir, synth, readText(t, "testdata/inline-synth-job.yml"))
	wantText(t, fmt.Sprint(Write(t.Context(), opt, io.Discard)), synth+" lacks the input base", true)
	if files, _ := filepath.Glob(filepath.Join(opt.Dir, ".github/workflows/*")); len(files) != 1 {
		t.Errorf("init wrote files before it failed: %q", files)
	}
	// The other forms of init do not call that workflow.
	initComments(t, opt)
	initPreviews(t, opt, devAccount)

	check(t, os.Remove(filepath.Join(opt.Dir, synth)))
	wantText(t, initPipeline(t, opt), "Created "+diff, true)
	check(t, os.Remove(filepath.Join(opt.Dir, diff)))
	wantText(t, initPipeline(t, opt), "Skipped "+synth+" (already exists)", true)
}
