package report

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

// DriftIssueTitle returns the title of the issue for a stack's drift.
func DriftIssueTitle(s *result.DriftedStack) string {
	return "Drift: " + oneLine(driftedStackName(s)) + " in " + oneLine(s.Place()) + " has drifted"
}

// DriftIssue renders the issue body for a drifted stack, or the closing comment if the stack is in
// sync. It includes next steps and a link to runURL, because the reader did not start the run.
func DriftIssue(run *result.DriftRun, s *result.DriftedStack, runURL string) string {
	by := ""
	if runURL != "" {
		by = " ([workflow run](" + runURL + "))"
	}
	p := &page{}
	if s.Outcome == result.NoChange || s.Outcome == result.Success {
		p.line("Stack " + code(driftedStackName(s)) + " in " + code(s.Place()) + " is in sync again" + by + ".")
		p.skippedChecks(s)
		return strings.TrimSpace(p.b.String()) + "\n"
	}
	one := &result.DriftRun{Mode: run.Mode, DryRun: run.DryRun, ShowValues: run.ShowValues, Outcome: s.Outcome, Stacks: []*result.DriftedStack{s}}
	p.line(sentence(driftTitle(one, code)) + " in " + code(s.Place()) + by + ".")
	p.securityDrift(one)
	p.deployed(s.Deployments)
	p.driftedStack(one, s)
	p.driftRemedies(run, s)
	p.line("This issue is updated by each run and closed when the stack is in sync.")
	return p.b.String()
}

// A DriftAlert is a changed security setting or a deletion, of which an issue's subscribers are notified.
type DriftAlert struct {
	Key  string // identifies the change between runs; derived only from what reports show
	Text string // one line of Markdown, without values
}

// DriftAlerts returns the alerts for the drift that a stack still has. Each entry of a list has its own
// key, so that a second open port is new, and closing one of two is not.
func DriftAlerts(s *result.DriftedStack) (all []DriftAlert) {
	for _, r := range driftedWhere(s, func(r *result.DriftedResource) bool { return r.Drifted() && !r.Settled }) {
		add := func(text, identity string) {
			sum := sha256.Sum256([]byte(r.LogicalID + "\x00" + identity))
			all = append(all, DriftAlert{Key: hex.EncodeToString(sum[:6]), Text: code(driftedName(r)) + text})
		}
		if r.Drift == result.DriftDeleted {
			add(" was deleted", r.PhysicalID)
		}
		for _, d := range r.Differences {
			if !d.Security {
				continue
			}
			shown := showDifference(view{}, r, d)
			for side, v := range []any{shown.expected, shown.actual} {
				entries, isList := v.([]any)
				if present := v != nil || d.Hidden; present && !isList {
					entries = []any{v}
				}
				for _, entry := range entries {
					add(": "+code(d.Path.Property())+" changed", fmt.Sprint(d.Path.Dotted(), side, value.JSON(entry)))
				}
			}
		}
	}
	return all
}

// DriftAlertComment renders the comment that announces new alerts on an open issue.
func DriftAlertComment(alerts []DriftAlert) string {
	var items []string
	for _, a := range alerts {
		items = append(items, a.Text)
	}
	return "New drift since the last check:\n\n- " + strings.Join(distinct(items), "\n- ") + "\n\nThe description above has the details and the next steps.\n"
}
