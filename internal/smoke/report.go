package smoke

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"time"

	"github.com/org/cdkd-action/internal/awserror"
	"github.com/org/cdkd-action/internal/provider"
)

// A check is one row of the report.
type check struct {
	name string
	run  func(context.Context) error
}

type verdict string

const (
	passed      verdict = "passed"
	failed      verdict = "FAILED"
	skipped     verdict = "skipped"
	interrupted verdict = "interrupted"
)

type result struct {
	name    string
	verdict verdict
	took    time.Duration
	err     error // set if the check failed
}

// sequence runs checks that each need the previous one, and reports whether all passed. It skips
// them all unless ready is set.
func (s *run) sequence(ctx context.Context, ready bool, checks ...check) bool {
	for _, c := range checks {
		r := result{name: c.name, verdict: skipped}
		if ready && ctx.Err() == nil {
			fmt.Fprintf(s.Out, "\n== %s\n", c.name)
			start := time.Now()
			switch err := c.run(ctx); {
			case err == nil:
				r.verdict = passed
			case ctx.Err() != nil:
				r.verdict = interrupted
			default:
				r.verdict, r.err = failed, err
			}
			r.took = time.Since(start)
		}
		s.results, ready = append(s.results, r), r.verdict == passed
	}
	return ready
}

// independent runs checks that do not need one another. It skips them all unless ready is set.
func (s *run) independent(ctx context.Context, ready bool, checks ...check) {
	for _, c := range checks {
		s.sequence(ctx, ready, c)
	}
}

// expect reads a value until it equals want, for the minute that AWS may need to show a change.
func expect[T comparable](ctx context.Context, want T, read func() (T, error)) error {
	return expectWithin(ctx, time.Minute, want, read)
}

func expectWithin[T comparable](ctx context.Context, limit time.Duration, want T, read func() (T, error)) error {
	const interval = 5 * time.Second
	attempts := 1 + int(limit/interval)
	for attempt := 1; ; attempt++ {
		got, err := read()
		if err == nil && got != want {
			err = fmt.Errorf("AWS returns %v, expected %v", got, want)
		}
		if err == nil || attempt == attempts || provider.Sleep(ctx, nil, interval) != nil {
			return err
		}
	}
}

// report prints the results as Markdown, without the account ID and the caller's name. It returns an
// error unless every check passed.
func (s *run) report() error {
	var table, failures strings.Builder
	fmt.Fprintf(&table, "cdkd-action %s on %s/%s, %s\n\n", s.Version, runtime.GOOS, runtime.GOARCH, s.AWS.Region)
	const row = "| %-56s | %-11s | %6s |\n"
	fmt.Fprintf(&table, row+row, "Check", "Result", "Time", "---", "---", "---:")
	open := 0
	for _, r := range s.results {
		fmt.Fprintf(&table, row, r.name, r.verdict, r.took.Round(time.Second))
		if r.verdict != passed {
			open++
		}
		if r.err != nil {
			fmt.Fprintf(&failures, "\n```text\n%s: %s\n```\n", r.name, awserror.Shorten(r.err.Error()))
		}
	}
	text := strings.NewReplacer(s.caller, "CALLER", s.Account, "ACCOUNT").Replace(table.String() + failures.String())
	if _, err := fmt.Fprintf(s.Out, "\nPlease paste this report into an issue at https://github.com/org/cdkd-action/issues\n\n%s\n", text); err != nil {
		return err
	}
	if open > 0 {
		return fmt.Errorf("%d of %d checks did not pass", open, len(s.results))
	}
	return nil
}
