package cli

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// BenchmarkCheckOfManyEnvironments fails if ten times the environments cost over twelve times the processor time.
func BenchmarkCheckOfManyEnvironments(b *testing.B) {
	var times []time.Duration
	for _, n := range []int{5, 50} {
		w, check := manyEnvironments(b, n)
		least := time.Hour
		for range 3 {
			args, env := w.prepare(check)
			cmd := exec.CommandContext(b.Context(), "cdkd-action", args...)
			cmd.Dir, cmd.Env = w.dir, append(os.Environ(), env...)
			if out, err := cmd.CombinedOutput(); err != nil {
				b.Fatalf("%v:\n%s", err, out)
			}
			least = min(least, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
		}
		b.ReportMetric(least.Seconds(), fmt.Sprint("cpu-s/", n, "-environments"))
		times = append(times, least)
	}
	if times[1] > 12*times[0] {
		b.Errorf("5 environments take %v, and 50 take %v", times[0], times[1])
	}
}

// manyEnvironments deploys environments of six stacks, and returns the check of a new resource in each Api.
func manyEnvironments(t testing.TB, n int) (*selectionWorld, call) {
	w, added := newSelectionWorld(t), ""
	w.resources = func(stack string) string {
		var all []string
		for i := range 10 {
			all = append(all, handleJSON(stack, fmt.Sprint("Handle", i)))
		}
		if stack == "Api" {
			return strings.Join(all, ",") + added
		}
		return strings.Join(all, ",")
	}
	var app, lines string
	for i := range n {
		part := strings.ReplaceAll("team#=Api~Api-#,Web~Web-#,Data~Data-#,Jobs~Jobs-#,Net~Net-#,Auth~Auth-# ", "#", fmt.Sprint(i))
		w.deploy(part)
		app, lines = app+part, lines+fmt.Sprint("team", i, "/**\n")
	}
	w.declare(app)
	added = "," + handleJSON("Api", "Added")
	w.propose(app)
	check := w.check()
	check.with["stacks"] = lines
	return w, check
}
