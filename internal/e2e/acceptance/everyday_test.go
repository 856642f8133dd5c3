package acceptance

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

var (
	historyCount = flag.Int("histories", 100, "number of everyday histories")
	firstSeed    = flag.Int("seed", 0, "seed of the first history")
	program      = flag.String("program", "cdkd-action", "absolute path of another build to run the histories with")
)

// TestRandomAppEditsMatchAFreshDeployAndKeepData deploys random sequences of commits to the apps in
// testdata/everyday, as a user who follows all the advice that the program prints. After each
// successful deploy, the resources must match a first deploy of the same commit, and no data may be
// lost without the user's approval.
//
// The account also holds other copies of the app, which no command may affect. Each sequence ends
// by declaring resources with names that those copies already use, and then destroying the app.
func TestRandomAppEditsMatchAFreshDeployAndKeepData(t *testing.T) {
	tier.Require(t, tier.Full)
	apps := everydayApps(t)
	for i, app := range apps {
		var histories []history
		for seed := *firstSeed; seed < *firstSeed+*historyCount; seed++ {
			if seed%len(apps) == i {
				histories = append(histories, app.history(seed, seed/len(apps)))
			}
		}
		if histories == nil {
			continue
		}
		t.Run(app.Name, func(t *testing.T) {
			t.Parallel()
			app.synthesize(t, histories)
			e := startEnvironment(t, app)
			for _, h := range histories {
				t.Run(fmt.Sprint(h.seed), func(t *testing.T) { e.replay(t, h) })
			}
		})
	}
}

// An environment is the account in which one app's commit sequences run in turn.
type environment struct {
	*sandbox.Sandbox
	app      *everydayApp
	baseline baseline
	// empty and initial are backups of the account before and after the first deploy of the app's
	// dev copy.
	empty, initial *sandbox.Backup
	// fresh maps an assembly's directory to the resources that result from deploying it from
	// scratch.
	fresh map[string]description
}

const everydayStateBucket = "cdkd-state-" + DevAccount

func startEnvironment(t *testing.T, app *everydayApp) *environment {
	s, err := sandbox.Start(t.Context(), sandbox.Options{Upstream: sandbox.Moto, Stock: &stock, RunCode: app.RunCode, NodeModules: Modules(t)})
	check(t, err)
	t.Cleanup(func() { s.Close() })
	s.S3.AddBucket(everydayStateBucket, EdgeRegion, "")
	s.S3.AddBucket("cdk-hnb659fds-assets-"+DevAccount+"-"+EdgeRegion, EdgeRegion, "")
	e := &environment{Sandbox: s, app: app, fresh: map[string]description{}}
	e.deployBystanders(t)
	e.empty, err = s.Backup(t.Context())
	check(t, err)
	if !newUser(t, e).release(commit{}, true) || t.Failed() {
		t.Fatal("a copy that collides with nothing must deploy without advice")
	}
	e.fresh[app.assembly(dev, nil)] = e.describe(t, e.read(t))
	e.initial, err = s.Backup(t.Context())
	check(t, err)
	return e
}

// deployFresh deploys an assembly from scratch, and saves a description of its resources in
// e.fresh. It first resets the account to before the dev copy of the app was deployed.
func (e *environment) deployFresh(t *testing.T, assembly string) {
	if e.fresh[assembly] != nil {
		return
	}
	check(t, e.Restore(t.Context(), e.empty))
	if output, code := newUser(t, e).start(dev, assembly, append([]string{"deploy", "--all", "--yes"}, e.app.DeployFlags...)); code != 0 {
		t.Fatalf("the fresh deploy exited with %d:\n%s", code, output)
	}
	e.fresh[assembly] = e.describe(t, e.read(t))
}

func (e *environment) replay(t *testing.T, h history) {
	for _, c := range h.commits {
		if !slices.Contains(c.edits, mistake) {
			e.deployFresh(t, e.app.assembly(dev, c.edits))
		}
	}
	check(t, e.Restore(t.Context(), e.initial))
	e.AddFault(sandbox.Fault{Service: "ssm", Mentions: "REJECTED-BY-AWS", Code: "ValidationException", Message: injected})
	u, items := newUser(t, e), e.items(t, dev)
	// earlier holds the content of every test item that the app's data stores have contained so
	// far.
	earlier := map[string]bool{}
	var pending []editKind // edits since the last successful deploy
	for _, c := range h.commits {
		t.Logf("commit: toggle %v, which gives %v", c.toggled, c.edits)
		pending = append(pending, e.app.kinds(c)...)
		routine := !slices.ContainsFunc(pending, func(k editKind) bool { return k != editChange && k != editAdd })
		if !u.release(c, routine) {
			continue
		}
		if fresh, live := e.fresh[e.app.assembly(dev, c.edits)], e.describe(t, u.live); !slices.Equal(fresh, live) {
			t.Fatalf("the account differs from a fresh deploy of the commit. Only a fresh deploy has:\n%s\nOnly this account has:\n%s", fresh.without(live), live.without(fresh))
		}
		if u.consented != nil && !slices.Contains(pending, editRemove) && !slices.Contains(pending, editReplace) {
			t.Fatalf("no data store was removed or replaced, but %v needed consent", u.consented)
		}
		now := e.items(t, dev)
		for purpose, before := range items {
			earlier[before.content] = true
			after, used := now[purpose]
			if restored := u.imported && earlier[after.content]; used && !restored && after.content != before.content && !slices.Contains(u.consented, before.location) {
				t.Fatalf("%s lost its item without consent: it was %+v and is %+v", purpose, before, after)
			}
		}
		items, pending, u.consented, u.imported = now, nil, nil, false
	}
	last := h.commits[len(h.commits)-1]
	u.addNamed(last, h.takenNames(t))
	if _, code := u.execute(e.app.assembly(dev, last.edits), []string{"destroy", "*-dev", "--yes"}); code != 0 {
		t.Fatalf("the destroy exited with %d", code)
	}
}
