package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
)

// The figures are published on these pages.
const (
	headlinePage = "docs/reference/performance.md"
	detailPage   = "docs/contributing/benchmarks.md"
)

// pageOf maps each marked section to the page that has it.
var pageOf = map[string]string{
	"typical": headlinePage, "modeled": headlinePage, "plans": headlinePage,
	"build": detailPage, "measured": detailPage, "lambda": detailPage, "assets": detailPage, "chart": detailPage, "preview chart": detailPage,
}

// untilLastListed returns the runs of a scenario that its published rows need.
func untilLastListed(scenario []runSpec) []runSpec {
	for len(scenario) > 0 && scenario[len(scenario)-1].unlisted {
		scenario = scenario[:len(scenario)-1]
	}
	return scenario
}

// describeBuild names the source and the compiler of the binary that [build] makes.
func describeBuild(ctx context.Context) (string, error) {
	commit, err := exec.CommandContext(ctx, "git", "rev-parse", "--short=8", "HEAD").Output()
	if err != nil {
		return "", fmt.Errorf("name the build: %w", err)
	}
	edited, err := exec.CommandContext(ctx, "git", "status", "--porcelain", "--", ".", ":!*.md").Output()
	if err != nil {
		return "", fmt.Errorf("name the build: %w", err)
	}
	if len(edited) > 0 {
		return "", fmt.Errorf("the figures name their commit, so commit these changes first:\n%s", edited)
	}
	return fmt.Sprintf("The measured build is commit `%s`, compiled with Go %s.", bytes.TrimSpace(commit), strings.TrimPrefix(runtime.Version(), "go")), nil
}

// publish writes the results and the name of the build to their pages.
func publish(specs []runSpec, samples map[string][]sample, build string) error {
	listed := slices.DeleteFunc(slices.Clone(specs), func(c runSpec) bool { return c.unlisted })
	typical := slices.DeleteFunc(slices.Clone(listed), func(c runSpec) bool { return !c.typical() })
	return errors.Join(
		rewrite(".", "typical", overheadTable(typical, samples)),
		rewrite(".", "measured", summary(slices.DeleteFunc(slices.Clone(listed), runSpec.typical), samples)),
		rewrite(".", "lambda", lambdaSummary(listed, samples)),
		rewrite(".", "build", build))
}

// typical reports whether the run belongs to the app whose figures are headlines.
func (c runSpec) typical() bool { return strings.HasPrefix(c.name, "api, ") }

// summary is [overheadTable], followed by the startup time and the number of runs.
func summary(specs []runSpec, samples map[string][]sample) string {
	runs := samples[specs[0].name]
	return overheadTable(specs, samples) + fmt.Sprintf("\n\nThe first request leaves %s after the process starts. Runs per row: %d.",
		ms(median(runs).first), len(runs))
}

// overheadTable renders the runs in which AWS takes no time as a Markdown table.
func overheadTable(specs []runSpec, samples map[string][]sample) string {
	t := table.NewWriter()
	t.AppendHeader(table.Row{"Scenario", "Time", "Requests", "Round trips", "CPU", "Memory"})
	for _, c := range slices.DeleteFunc(slices.Clone(specs), runSpec.modeled) {
		m := median(samples[c.name])
		t.AppendRow(table.Row{c.name, seconds(m.wall), len(m.log), len(chain(m.log)), ms(m.cpu), mb(m.peak)})
	}
	return t.RenderMarkdown()
}

// lambdaSummary renders the runs under [awsModel] as a Markdown table.
func lambdaSummary(specs []runSpec, samples map[string][]sample) string {
	t := table.NewWriter()
	t.AppendHeader(table.Row{"Scenario", "Lower bound", "Lambda", "Whole job", "Requests", "Throttled", "Memory"})
	for _, c := range specs {
		if !c.modeled() {
			continue
		}
		runs := samples[c.name]
		m := median(runs)
		t.AppendRow(table.Row{c.name, seconds(c.bound), seconds(medianOf(runs, sample.lambdaSpan)), seconds(m.wall), len(m.log), medianOf(runs, sample.throttled), mb(m.peak)})
	}
	return t.RenderMarkdown()
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// rewrite replaces a marked section of a page with new figures. root is the repository's directory.
func rewrite(root, section, figures string) error {
	name := filepath.Join(root, pageOf[section])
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
