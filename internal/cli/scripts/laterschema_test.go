package scripts

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/value"
)

// stateWriters lists, for each command, arguments with which it would write or delete one of the
// state files that the script later-schema-writers.txt passes to every-writer.
var stateWriters = map[ci.Name][]string{
	ci.Deploy: {
		"Api --app changed", "Outer --app changed",
		"Ours --app moved-out --override-file out.json", "Ours --app moved-in --override-file in.json",
	},
	ci.Drift:        {"Api --accept --yes", "Api --revert --yes"},
	ci.Destroy:      {"Api --yes", "Outer --yes"},
	ci.Rollback:     {"Failed --yes"},
	ci.OrphanPaths:  {"Api/Queue --yes"},
	ci.Refactor:     {"--app moved-out --override-file out.json --yes", "--app moved-in --override-file in.json --yes"},
	ci.Import:       {"Api --force --yes"},
	ci.Export:       {"Api --yes", "Outer --yes"},
	ci.Scrub:        {"Api", "Outer"},
	ci.StateOrphan:  {"Api --yes", "Api --force", "Api --resource Queue --yes", "Outer~Inner --force"},
	ci.StateDestroy: {"Api --yes", "Outer --yes"},
	ci.StateRefresh: {"Api", "Outer"},
	ci.StateMigrate: {"--legacy-bucket state --new-bucket copy --remove-legacy --yes"},
	ci.Sweep:        {"Pr{pr} --yes"},
}

// writeNoState lists the other commands. Bootstrap deletes no bucket that has state, and the demo and
// the smoke test deploy only their own new stacks.
var writeNoState = []ci.Name{
	ci.Diff, ci.Check, ci.Synth, ci.List, ci.Publish, ci.Init, ci.Bootstrap, ci.GC, ci.StateInfo, ci.StateList, ci.StateShow,
	ci.StateRows, ci.Events, ci.EventsPrune, ci.ForceUnlock, ci.Permissions, ci.Doctor, ci.Demo, ci.SmokeTest,
}

// every-writer STACK… gives the stacks each schema version from 12 to 19. It asserts that every
// command that writes state refuses them and changes nothing, and that force-unlock works.
func everyWriter(ts *testscript.TestScript, _ bool, stacks []string) {
	var lines []string
	for _, c := range ci.Commands() {
		if stateWriters[c.Name] == nil && !c.ActionOnly && !slices.Contains(writeNoState, c.Name) {
			ts.Fatalf("add %s to stateWriters or writeNoState", c.Name)
		}
		for _, arguments := range stateWriters[c.Name] {
			lines = append(lines, string(c.Name)+" "+arguments)
		}
	}
	for version := 12; version <= 19; version++ {
		laterSchema(ts, false, append([]string{strconv.Itoa(version)}, stacks...))
		before := stateFiles(ts)
		var problems []string
		for _, line := range lines {
			ts.Logf("$ %s", line)
			awsOf(ts).ClearLog()
			err := ts.Exec("cdkd-action", strings.Fields(line)...)
			if err == nil || !strings.Contains(printed(ts), fmt.Sprintf("state.json has version %d,", version)) {
				problems = append(problems, line+": not refused")
			}
			for _, r := range awsOf(ts).Log() {
				if changes(r) {
					problems = append(problems, line+": sent "+r.Action+" "+r.Resource)
				}
			}
		}
		lock := "cdkd/" + stacks[0] + "/us-east-1/lock.json"
		put(ts, false, []string{lock, "lock.json"})
		ts.Check(ts.Exec("cdkd-action", "force-unlock", stacks[0]))
		object(ts, true, []string{lock})
		if diff := cmp.Diff(before, stateFiles(ts)); diff != "" {
			problems = append(problems, "state changed:\n"+diff)
		}
		if problems != nil {
			ts.Fatalf("version %d:\n%s", version, strings.Join(problems, "\n"))
		}
	}
}

// stateFiles returns the bodies of the state files by key.
func stateFiles(ts *testscript.TestScript) map[string]string {
	files := map[string]string{}
	for _, o := range awsOf(ts).S3.Objects(stateBucket) {
		files[o.Key] = string(o.Body)
	}
	maps.DeleteFunc(files, func(key, _ string) bool { return !strings.HasSuffix(key, "/state.json") })
	return files
}

// laterMembers has the members that the cdkd CLI's schema versions add to a stack and to a resource.
var laterMembers = []struct {
	version         int
	stack, resource string
}{
	{12, `{"outputReferenceProvenance": {}}`, `{"referenceProvenance": [{"region": "us-east-1", "versionIds": ["v1"]}]}`},
	{13, `{"stackInstanceId": "7c1d9a52-5ec2-4e70-9d0b-3c1a0f0b6f0e", "retiredNameGenerations": {"Gone": 2}}`, `{"nameGeneration": 1, "nameGenerationHigh": 1}`},
	{14, `{}`, `{"unsettledProperties": ["Tags"]}`},
	{15, `{}`, `{"unsettledItems": {"Tags": ["team"]}}`},
	{16, `{"stackIdFromInstance": true}`, `{}`},
	{17, `{}`, `{"noEchoValueMacs": {"Password": "0123abcd"}}`},
	{18, `{}`, `{"referenceProvenance": [{"region": "us-east-1", "versionIds": ["v1"], "versionsSent": true}]}`},
}

// later-schema VERSION STACK… rewrites the stacks' state as a cdkd CLI with that schema version would.
func laterSchema(ts *testscript.TestScript, _ bool, args []string) {
	version, err := strconv.Atoi(args[0])
	ts.Check(err)
	add := func(to *value.Object, members string) {
		o, err := value.ParseObject([]byte(members))
		ts.Check(err)
		for name, v := range o.All() {
			to.Set(name, v)
		}
	}
	for _, stack := range args[1:] {
		key := "cdkd/" + stack + "/us-east-1/state.json"
		record, err := value.ParseObject([]byte(stateFiles(ts)[key]))
		ts.Check(err)
		record.Set("version", value.Int(version))
		record.Delete("valuesRead")
		for _, m := range laterMembers {
			if m.version > version {
				break
			}
			add(record, m.stack)
			rows := record.Object("resources")
			for _, id := range rows.Keys() {
				add(rows.Object(id), m.resource)
			}
		}
		body, err := value.MarshalIndent(record)
		ts.Check(err)
		awsOf(ts).S3.PutObject(stateBucket, key, body)
	}
}
