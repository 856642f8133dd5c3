package cli

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/synth"
	"github.com/org/cdkd-action/internal/userfile"
)

// checkUnreadProject looks for project files beside an assembly that the command would have read if their
// directory were working-directory. It fails if they would change what the command does to stacks. Otherwise
// it warns, because every project has a cdk.json, and most of its settings concern only the synthesis.
func (s *step) checkUnreadProject(ctx context.Context, assemblyDir string) error {
	dir := filepath.Join(assemblyDir, "..")
	unread := func(name string) (shown string, ok bool) {
		file := filepath.Join(dir, name)
		_, err := os.Stat(file)
		return s.forLaterSteps("", file), err == nil && !sameFile(file, s.path(name))
	}
	remedy := func(file string) string {
		return "set working-directory to " + filepath.Dir(file) + ", and make app and other paths relative to it"
	}
	if file, ok := unread(report.MappingFile); ok && s.readsDefaultMapping() && !sameText(filepath.Join(dir, report.MappingFile), s.path(report.MappingFile)) {
		return &engine.InputError{What: file + " is not read, so its renames and moves would have no effect", Next: remedy(file)}
	}
	file, ok := unread("cdk.json")
	if !ok {
		return nil
	}
	if setting := s.missedSetting(ctx, synth.ReadProject(dir, ""), assemblyDir); setting != "" {
		return &engine.InputError{What: file + " is not read, so its " + setting + " would have no effect", Next: remedy(file)}
	}
	s.noteOmission(ci.Annotation{Title: "Project files", Message: file + " is not read; " + remedy(file)})
	return nil
}

func (s *step) readsDefaultMapping() bool {
	return s.runs(ci.Deploy, ci.Diff, ci.Check, ci.Refactor) && !s.againstCloudFormation() && s.in.OverrideFile == ""
}

// missedSetting returns the setting of an unread project that would select another state bucket, region or
// account, or require an approval. It returns "" if there is none.
func (s *step) missedSetting(ctx context.Context, unread *synth.Project, assemblyDir string) string {
	switch {
	case s.runs(ci.Synth, ci.List):
		return ""
	case s.switchesProfile(unread) && !s.surface.InStep(): // a runner lacks the developers' profiles
		return "profile"
	case s.comparesWithBase(ctx): // it looks for no deployed stack
		return ""
	case s.missesRegion(unread.Region, assemblyDir):
		return "region"
	case s.missesApproval(ci.ApprovalMode(unread.RequireApproval)):
		return "requireApproval"
	case s.missesBucket(ctx, bucketName(unread.Settings.String("stateBucket"))):
		return "stateBucket"
	}
	return ""
}

func (s *step) missesRegion(region, assemblyDir string) bool {
	overridden := s.stacks.Region != "" || (s.in.Region != "" && s.in.Region != s.projectRegion)
	inUse := s.engine.HasRegion() && strings.EqualFold(region, s.engine.Region())
	if region == "" || overridden || inUse {
		return false
	}
	app, err := assembly.Read(assemblyDir)
	return err != nil || slices.ContainsFunc(app.Stacks, func(stack *assembly.Stack) bool { return stack.Region == "" })
}

func (s *step) missesApproval(mode ci.ApprovalMode) bool {
	overridden := s.explicit("require-approval") || s.in.Yes || s.in.ApprovedPlan != "" || s.in.RequireReviewedPlan
	asks := s.runs(ci.Deploy) && !s.in.DryRun && mode != "" && mode != ci.ApprovalNever
	return asks && !overridden && mode != s.in.RequireApproval
}

func (s *step) missesBucket(ctx context.Context, bucket string) bool {
	wanted, _ := s.stateBucket(s.in.StateBucket) // newEngine has checked it
	overridden := cmp.Or(wanted.Input, wanted.Environment) != ""
	if bucket == "" || overridden || bucket == wanted.CDKJSON || s.againstCloudFormation() {
		return false
	}
	account, err := s.engine.Account(ctx)
	isDefault := err == nil && wanted.CDKJSON == "" && bucket == state.DefaultBucket(account)
	return !isDefault
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

func sameText(a, b string) bool {
	first, errA := userfile.Read(a)
	second, errB := userfile.Read(b)
	return errA == nil && errB == nil && bytes.Equal(first, second)
}
