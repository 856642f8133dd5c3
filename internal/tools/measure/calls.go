package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/org/cdkd-action/internal/sandbox"
)

// commands lists the runs whose requests -calls prints. Each run starts from the state that the
// previous run left. A run without a name is not printed, such as the failed update that only sets
// up the rollback.
var commands = []runSpec{
	{name: "deploy, first", command: "deploy", app: wide},
	{name: "deploy, no change", command: "deploy", app: wide},
	{name: "diff", command: "diff", app: changed},
	{name: "deploy, update", command: "deploy", app: changed},
	{command: "deploy", app: wide, fails: true},
	{name: "rollback", command: "rollback", app: wide},
	{name: "state list", command: "state list", app: wide},
	{name: "destroy", command: "destroy", app: changed},
}

var stateCommands = []runSpec{
	{command: "deploy", app: wide},
	{name: "state info", command: "state info", app: wide},
	{name: "state show", command: "state show", app: wide},
	{name: "state resources", command: "state resources", app: wide},
	{name: "state destroy", command: "state destroy", app: wide},
	{command: "deploy", app: wide},
	{name: "state orphan", command: "state orphan", app: wide},
}

// calls runs each command once and prints its AWS requests and how many are sequential.
func calls(ctx context.Context, out io.Writer, program string) error {
	for _, specs := range [][]runSpec{commands, stateCommands} {
		if err := callsOf(ctx, out, program, specs); err != nil {
			return err
		}
	}
	return nil
}

func callsOf(ctx context.Context, out io.Writer, program string, specs []runSpec) error {
	var logs [][]sandbox.Request
	header := table.Row{"48 resources"}
	err := runScenario(ctx, program, specs, func(c runSpec, s sample) {
		if c.name != "" {
			header, logs = append(header, c.name), append(logs, s.log)
		}
	})
	if err != nil {
		return err
	}
	t := table.NewWriter()
	t.AppendHeader(header)
	var rows []string
	counts := map[string][]int{}
	for i, log := range logs {
		for _, r := range log {
			what := purpose(r)
			if counts[what] == nil {
				counts[what] = make([]int, len(logs))
				rows = append(rows, what)
			}
			counts[what][i]++
		}
	}
	slices.SortFunc(rows, func(a, b string) int { return cmp.Or(group(a)-group(b), strings.Compare(a, b)) })
	for _, what := range rows {
		t.AppendRow(line(what, counts[what]))
	}
	var all, before, after []int
	for _, log := range logs {
		b, a := overheadRoundTrips(log)
		all, before, after = append(all, len(log)), append(before, b), append(after, a)
	}
	t.AppendRow(line("**all**", all))
	t.AppendRow(line("**one after another** before the first change, or in all", before))
	t.AppendRow(line("**one after another** after the last change", after))
	_, err = fmt.Fprintln(out, t.RenderMarkdown()+"\n")
	return err
}

func line(what string, counts []int) table.Row {
	row := table.Row{what}
	for _, n := range counts {
		if n == 0 {
			row = append(row, "")
		} else {
			row = append(row, n)
		}
	}
	return row
}

const (
	lookUps = "who has the name of what is to be made"
	reads   = "reads of resources"
	changes = "changes of resources"
)

// purpose returns the label under which a request is counted, such as "PutObject state.json" or
// "reads of resources".
func purpose(r sandbox.Request) string {
	key, own := strings.CutPrefix(r.Resource, bucket+"/")
	switch {
	case own || r.Resource == bucket || r.Action == "GetCallerIdentity":
		name := key[strings.LastIndexByte(key, '/')+1:]
		switch {
		case strings.HasSuffix(name, ".jsonl"):
			name = "the history"
		case name == "index.json":
			name = "the index of histories"
		case strings.HasPrefix(key, "_cdkd-registry/"):
			name = "the name's registration"
		}
		if !own {
			name = ""
		}
		return strings.TrimSpace(r.Action + " " + name)
	case isNameLookup(r):
		return lookUps
	case change(r):
		return changes
	}
	return reads
}

// isNameLookup reports whether a request checks whether a resource name is already in use.
func isNameLookup(r sandbox.Request) bool {
	return slices.Contains([]string{"HeadBucket", "GetQueueUrl", "GetTopicAttributes", "DescribeLogGroups", "DescribeAlarms", "DescribeRule"}, r.Action)
}

// group returns a category's sort key, with state bucket requests first.
func group(what string) int {
	return slices.Index([]string{lookUps, changes, reads}, what)
}

// change reports whether a request changes a resource.
func change(r sandbox.Request) bool {
	if r.Resource == bucket || strings.HasPrefix(r.Resource, bucket+"/") {
		return false
	}
	for _, verb := range []string{"Get", "List", "Describe", "Head"} {
		if strings.HasPrefix(r.Action, verb) {
			return false
		}
	}
	return true
}

// overheadRoundTrips counts the sequential round trips before a run first changes a resource, and
// after its last change. It does not count GetCallerIdentity and GetBucketLocation, because a run
// can skip them if it knows its account and the state bucket's region.
func overheadRoundTrips(log []sandbox.Request) (before, after int) {
	log = slices.DeleteFunc(slices.Clone(log), func(r sandbox.Request) bool {
		return r.Action == "GetCallerIdentity" || r.Action == "GetBucketLocation"
	})
	first := slices.IndexFunc(log, change)
	if first < 0 {
		return len(chain(log)), 0
	}
	start, end := log[first].Start, log[first].End
	for _, r := range log {
		if change(r) && r.End.After(end) {
			end = r.End
		}
	}
	var early, late []sandbox.Request
	for _, r := range log {
		switch {
		case !r.End.After(start):
			early = append(early, r)
		case !r.Start.Before(end):
			late = append(late, r)
		}
	}
	return len(chain(early)), len(chain(late))
}
