package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
	"github.com/org/cdkd-action/signals"
)

const codeUpdate, settingsUpdate = "UpdateFunctionCode", "UpdateFunctionConfiguration"

// besideQueues is [functions] with a second stack of 100 queues, whose delay changes with each revision.
type besideQueues struct{ functions }

func (b besideQueues) write(dir string) error {
	if err := b.functions.write(dir); err != nil {
		return err
	}
	const stack = "Preview-1-Queues"
	var resources []string
	for i := range 100 {
		resources = append(resources, fmt.Sprintf(`"Queue%d": {"Type": "AWS::SQS::Queue", "Properties": {"DelaySeconds": %d}}`, i, b.revision))
	}
	manifest, err := os.ReadFile(filepath.Join(dir, "manifest.json"))
	if err != nil {
		return err
	}
	const artifacts = `"artifacts": {`
	return layOut(dir, map[string]string{
		stack + ".template.json": `{"Resources": {` + strings.Join(resources, ",") + `}}`,
		"manifest.json":          strings.Replace(string(manifest), artifacts, artifacts+fmt.Sprintf(stackArtifact, stack, "")+",", 1),
	})
}

func TestSlowFunctionUpdatesDoNotDelayAnotherStacksQueues(t *testing.T) {
	tier.Require(t, tier.Integration)
	app := besideQueues{functions{stacks: 1, each: 100}}
	g := virtualTestbed(t, app)
	g.playVirtual(t, runSpec{name: "setup", command: "deploy", app: app, noBaseline: true}, nil)
	app.revision++
	push := runSpec{name: "push", command: "deploy", app: app, noBaseline: true, lambda: lambdaConditions{update: 20 * time.Second}}
	log := g.playVirtual(t, push, push.model()).log
	queues, code := accepted(log, "SetQueueAttributes"), accepted(log, codeUpdate)
	// Ten rounds of ten queues, with a few requests each.
	if took := queues[len(queues)-1].End.Sub(queues[0].Start); len(queues) != 100 || took > 5*time.Second {
		t.Errorf("%d queues were updated in %s, want 100 in at most 5s", len(queues), took)
	}
	firstEnds := code[0].Start.Add(push.lambda.update)
	if atOnce := slices.IndexFunc(code, func(r sandbox.Request) bool { return r.Start.After(firstEnds) }); atOnce != 40 {
		t.Errorf("%d functions were updated at once, want 40", atOnce)
	}
}

func TestCancelLeavesAtMostTenFunctionsHalfUpdated(t *testing.T) {
	tier.Require(t, tier.Integration)
	for _, n := range []int{5, 15, 31} {
		t.Run(fmt.Sprint("during code update ", n), func(t *testing.T) {
			g, cancelled := virtualTestbed(t, newSettings.app), newSettings
			g.playVirtual(t, beforeSettings, nil)
			cancelled.interrupt = nth(n, codeUpdate)
			before, after := cancelled.model(), cancelled.model()
			if s := g.playVirtual(t, cancelled, before); s.wall > signals.SealTarget {
				t.Errorf("the run ended %s after the signal, want at most %s", s.wall, signals.SealTarget)
			}
			if half := len(accepted(before.accepted, settingsUpdate)) - len(accepted(before.accepted, codeUpdate)); half < 1 || half > 10 {
				t.Errorf("%d functions have new settings and old code, want between 1 and 10", half)
			}
			g.playVirtual(t, newSettings, after)
			if n := len(updatesByFunction(slices.Concat(before.accepted, after.accepted))); n != 40 {
				t.Errorf("%d functions got their code, want 40", n)
			}
		})
	}
}

func TestFailureAmongWaitingUpdatesRollsAllOfThemBack(t *testing.T) {
	tier.Require(t, tier.Integration)
	g, failing := virtualTestbed(t, slowUpdates.app), slowUpdates
	g.playVirtual(t, beforeSlow, nil)
	failing.fails, failing.rollsBack = true, true
	model := failing.model()
	model.failFirstUpdate = true
	g.playVirtual(t, failing, model)
	updates := updatesByFunction(model.accepted)
	if len(updates) != 40 {
		t.Errorf("the release reached %d functions, want 40", len(updates))
	}
	for function, n := range updates {
		if n != 2 {
			t.Errorf("%s got %d updates, want the release and its revert", function, n)
		}
	}
	if slices.ContainsFunc(g.playVirtual(t, beforeSlow, nil).log, change) {
		t.Error("the previous release has changes after the rollback")
	}
}

func updatesByFunction(log []sandbox.Request) map[string]int {
	updates := map[string]int{}
	for _, r := range accepted(log, codeUpdate) {
		updates[r.Resource]++
	}
	return updates
}
