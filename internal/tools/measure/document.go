package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
)

// document is where the figures are published.
const document = "docs/performance.md"

// publish writes the table of results to docs/performance.md.
func publish(specs []runSpec, samples map[string][]sample) error {
	listed := slices.DeleteFunc(slices.Clone(specs), func(c runSpec) bool { return c.unlisted })
	return rewrite(document, "measured", summary(listed, samples))
}

// summary renders the results as the Markdown table for docs/performance.md.
func summary(specs []runSpec, samples map[string][]sample) string {
	t := table.NewWriter()
	t.AppendHeader(table.Row{"Scenario", "Time", "Requests", "Round trips", "CPU", "Memory"})
	for _, c := range specs {
		m := median(samples[c.name])
		t.AppendRow(table.Row{c.name, fmt.Sprintf("%.1f s", m.wall.Seconds()), len(m.log), len(chain(m.log)), ms(m.cpu), mb(m.peak)})
	}
	runs := samples[specs[0].name]
	return t.RenderMarkdown() + fmt.Sprintf("\n\nThe first request leaves %s after the process starts. Behavior version: %d. Runs per row: %d.",
		ms(median(runs).first), specs[0].behaviorVersion(), len(runs))
}

// rewrite replaces a marked section of a document with new figures.
func rewrite(name, section, figures string) error {
	opening, closing := "<!-- "+section+" -->\n", "<!-- /"+section+" -->\n"
	text, err := os.ReadFile(name)
	if err != nil {
		return fmt.Errorf("publish the figures: %w", err)
	}
	before, rest, opened := strings.Cut(string(text), opening)
	_, after, closed := strings.Cut(rest, closing)
	if !opened || !closed {
		return fmt.Errorf("publish the figures: %s has no lines %q and %q to put them between", name, opening, closing)
	}
	if err := os.WriteFile(name, []byte(before+opening+"\n"+strings.TrimSpace(figures)+"\n\n"+closing+after), 0o644); err != nil {
		return fmt.Errorf("publish the figures: %w", err)
	}
	return nil
}
