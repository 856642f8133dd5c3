package scaffold

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
)

// reads are the inputs that the app takes from outside the repository. They are found in its text, so
// names that it computes are missing.
type reads struct{ variables, context []string }

var (
	sourceFile  = regexp.MustCompile(`\.([cm]?[jt]s|py|go|java|kt|cs|fs)$`)
	notTheApp   = regexp.MustCompile(`(^|/)(node_modules|\.venv|cdk\.out|tests?|__tests__)/|[._](test|spec)\.`)
	commentLine = regexp.MustCompile(`(?m)^\s*(//|#|/?\*).*`)
	// The variables of a function's handler, which does not import the CDK, are not the app's.
	importsCDK    = regexp.MustCompile(`aws-cdk-lib|aws_cdk|awscdk|Amazon\.CDK`)
	readsVariable = regexp.MustCompile(`(?:process\.env\.|(?:process\.env\[|environ\[|environ\.get\(|[gG]etenv\(|LookupEnv\(|GetEnvironmentVariable\()\s*["'])([A-Za-z_]\w*)`)
	readsContext  = regexp.MustCompile(`(?i:get_?context)\(\s*(?:jsii\.String\()?["']([\w@/:.-]+)["']`)
	// Every job of a generated workflow has these, or gets them from the CDK's CLI.
	providedVariable = regexp.MustCompile(`^(AWS_REGION|CDK_DEFAULT_REGION|CDK_OUTDIR|CI|HOME|PATH|(GITHUB|RUNNER)_\w+)$`)
)

// captures returns the distinct values of a pattern's first group, sorted.
func captures(pattern *regexp.Regexp, text string) (found []string) {
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, m[1])
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// findReads searches the source files in the app's directory that import the CDK.
func (p project) findReads(ctx context.Context) reads {
	files, _ := exec.CommandContext(ctx, "git", "-C", p.Root, "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", p.Dir).Output()
	var code strings.Builder
	for file := range strings.SplitSeq(string(files), "\x00") {
		if !sourceFile.MatchString(file) || notTheApp.MatchString(file) {
			continue
		}
		if text, err := fs.ReadFile(os.DirFS(p.Root), file); err == nil && importsCDK.Match(text) {
			code.Write(commentLine.ReplaceAll(text, nil))
		}
	}
	return reads{captures(readsVariable, code.String()), captures(readsContext, code.String())}
}

// unsetInputs lists the variables and context keys that the app reads and that neither its files nor the
// comments workflow set. It returns "" if there are none.
func (p project) unsetInputs() string {
	repo := os.DirFS(p.Root)
	workflow, _ := fs.ReadFile(repo, p.file("comments")) // absent on the first run
	cached, _ := fs.ReadFile(repo, path.Join(p.Dir, "cdk.context.json"))
	inWorkflow := func(name, separator string) bool {
		return regexp.MustCompile(`(?m)^([^#\n]*[ {,"'])?` + regexp.QuoteMeta(name) + separator).Match(workflow)
	}
	variables := slices.DeleteFunc(slices.Clone(p.reads.variables), func(name string) bool {
		if name == defaultAccountVariable && p.defaultAccount() != "" {
			return true
		}
		return providedVariable.MatchString(name) || strings.Contains(p.opt.App, name+"=") || inWorkflow(name, ":")
	})
	keys := slices.DeleteFunc(slices.Clone(p.reads.context), func(key string) bool {
		// Only the workflow for previews sets that key.
		return key == "preview" || p.opt.Context.Has(key) || strings.Contains(string(cached), `"`+key+`"`) || inWorkflow(key, "=")
	})
	var lines []string
	if len(variables) > 0 {
		lines = append(lines, "     Variables: "+strings.Join(variables, ", "))
	}
	if len(keys) > 0 {
		lines = append(lines, "     Context: "+strings.Join(keys, ", "))
	}
	return strings.Join(lines, "\n")
}
