package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/cli/container"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/routine"
	"github.com/org/cdkd-action/internal/selection"
	"github.com/org/cdkd-action/signals"
)

const (
	// postName is the executable name that action.yml gives as post-entrypoint. The runner passes
	// the same arguments to the main step and the post step, so the program tells them apart by
	// this name.
	postName = "cdkd-action-post"

	// postLimit bounds the wait for a container that outlives its step, or for a lock to go stale.
	// After a cancellation the runner allows about five minutes, which must also cover reporting.
	postLimit = 4 * time.Minute

	// logDrainLimit bounds the wait for remaining log output after a container exits.
	logDrainLimit = 5 * time.Second
)

func isPost(program string) bool { return filepath.Base(program) == postName }

// post cleans up after a step that ended without reporting its outcome. It waits for the step's
// container, releases locks that are provably abandoned, and reports pending operations. After a step
// that finished, it only ends the GitHub deployment. It never fails the job.
func (s *step) post(ctx context.Context, in *ci.Inputs) error {
	s.surface.HideJobSecrets(in)
	log := s.surface.Log()
	defer log.Close()
	s.in, s.stacks, s.log = in, selection.Of(in), newLog(log, in.Verbose)
	s.children = &children{surface: s.surface}
	defer s.children.Close()
	kept, err := readPostState(s.surface.Getenv)
	if err != nil {
		return fmt.Errorf("read the data saved for the post step: %w", err)
	}
	if kept.ended && kept.interrupted.IsZero() {
		s.log.Info().Msg("the main step finished, but could not end its deployment")
		s.endKeptDeployment(kept, "")
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, postLimit)
	defer cancel()
	limited, cancelWaits := s.window.Interruptible(limited)
	defer cancelWaits()

	docker := container.Dial(container.Socket)
	defer docker.Close()
	defer s.restoreWorkspaceOwnership()
	main := s.awaitMain(limited, docker, container.ID(), kept)
	if main.running {
		return s.reportCleanup(kept, "the step's container is still running and was not stopped",
			"wait for the lock to be released, then rerun the command", nil)
	}
	kept.reported = kept.reported || main.reportedOutcome
	message, remedy := "it was killed before reporting a result", "rerun the command"
	if !kept.interrupted.IsZero() {
		message = "cancelled before completion"
	}
	if len(kept.stacks) == 0 {
		s.log.Info().Msg("the step requested no locks; nothing to release")
		return s.reportCleanup(kept, message+"; no stack was locked or changed", remedy, nil)
	}
	message, remedy = message+"; state reflects the last save", remedy+" to resume from the saved state"
	reportUnknownLocks := func(err error) error {
		err = fmt.Errorf("release the step's locks: %w", err)
		told := s.reportCleanup(kept, message+"; its lock status is unknown: "+s.secrets.Mask(err.Error()),
			"rerun the command; any remaining lock expires within 30 minutes", nil)
		return errors.Join(err, told)
	}
	if err := s.applyProject(); err != nil {
		return reportUnknownLocks(err)
	}
	// Use the bucket that the main step used, because the configuration may have changed since.
	s.engine, err = s.newEngine(ctx, kept.owner, cmp.Or(kept.bucket, in.StateBucket), in.RoleARNs)
	if err != nil {
		return reportUnknownLocks(err)
	}
	if !main.at.IsZero() {
		// The container has exited, so clean up even if the wait was cancelled or timed out.
		limited, cancel = context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		defer cancel()
	} else if !kept.ended {
		s.log.Info().Msg("cannot determine whether the step is still running; its locks will be released after 2.5 minutes without renewal")
	}
	left, err := s.engine.CleanUpAfter(limited, kept.owner, main.at, kept.stacks)
	if err != nil {
		return reportUnknownLocks(err)
	}
	return s.reportCleanup(kept, message, remedy, left)
}

// containerExit describes how the main step's container ended.
type containerExit struct {
	at              time.Time // zero if unknown
	running         bool      // still running when the wait timed out
	reportedOutcome bool      // exited normally and reported its outcome
}

// awaitMain waits for the main step's container to exit, and prints the output that the runner
// missed. It does nothing unless the docker argument is the Docker engine that runs the current
// container, whose ID is self.
func (s *step) awaitMain(ctx context.Context, docker *container.Engine, self string, kept postState) containerExit {
	if kept.container == "" || !docker.Own(ctx, self) {
		return containerExit{}
	}
	st, err := docker.State(ctx, kept.container)
	if err != nil {
		s.log.Warn().Msg(report.Line(err.Error()))
		return containerExit{}
	}
	if !st.Running {
		return containerExit{at: st.Ended}
	}
	s.log.Info().Msg("the step's container is still running; streaming its log")
	var since time.Time
	if !kept.interrupted.IsZero() {
		// Skip the output that the runner showed before it killed the step.
		since = kept.interrupted.Add(signals.KillAfter - 100*time.Millisecond)
	}
	following, stop := context.WithCancel(ctx)
	defer stop()
	var shown routine.Group
	shown.Go(func() {
		log := &replay{surface: s.surface, to: s.children}
		if err := docker.Follow(following, kept.container, since, log); err != nil {
			s.log.Warn().Msg(report.Line(err.Error()))
		}
		log.close()
		s.check(s.children.Close())
	})
	code, err := docker.Wait(ctx, kept.container)
	at := time.Now()
	if err != nil {
		stop()
	}
	limit := time.AfterFunc(logDrainLimit, stop)
	defer limit.Stop()
	shown.Wait()
	switch {
	case ctx.Err() != nil:
		return containerExit{running: true}
	case err != nil: // Docker is unreachable, or the container was just removed
		s.log.Warn().Msg(report.Line(err.Error()))
		if st, err := docker.State(ctx, kept.container); err == nil && !st.Running {
			return containerExit{at: st.Ended}
		}
		return containerExit{}
	}
	s.log.Info().Msgf("the step's container exited with code %d", code)
	// Any other exit code means that the container may not have reported its outcome, as when it
	// was cancelled or killed.
	return containerExit{at: at, reportedOutcome: code == 0 || code == result.Failed.ExitCode() || code == result.Partial.ExitCode()}
}

// reportCleanup reports the outcome of a main step that ended before it could do so itself. The
// left argument holds each stack's cleanup result, or is nil if the stacks' status is unknown.
func (s *step) reportCleanup(kept postState, message, remedy string, left []engine.Aftermath) error {
	if !s.stacks.Reports {
		return nil
	}
	run := &result.Run{Command: reportedAs(s.in.Command), RunID: kept.run, Outcome: result.Cancelled}
	news := left == nil && len(kept.stacks) > 0
	for _, ref := range kept.stacks {
		st := &result.Stack{Name: ref.Stack, Region: ref.Region, Account: ref.Account, DisplayName: ref.Stack, Outcome: result.Cancelled, Message: message, Remedy: remedy, Page: guide.Interrupted.URL(version)}
		s.surface.ShowStackNames(ref.Stack)
		wasLocked := false
		for _, a := range left {
			if a.Locked == ref {
				wasLocked = s.reportStackCleanup(st, a)
			}
		}
		news = news || wasLocked
		switch finished := kept.resultOf(ref); {
		case finished == nil, wasLocked, st.Pending != nil: // postponed deletes lock a finished stack again
			run.Add(st)
		case finished.Name == ref.Stack:
			run.Add(finished)
		}
	}
	if !slices.ContainsFunc(run.Stacks, func(st *result.Stack) bool { return st.Outcome == result.Cancelled }) {
		run.Message, run.Remedy, run.Page = message, remedy, guide.Interrupted.URL(version)
	}
	s.endKeptDeployment(kept, report.Title(run))
	if kept.reported && !news {
		return nil
	}
	s.surface.Print(s.surface.Redact(report.Text(run)))
	s.check(s.surface.SetSummary(report.StepSummary(run)))
	s.comment(run)
	return nil
}

// endKeptDeployment gives a deployment that is still in progress the status that the main step could not set.
// If that step saved none, the status is an error with the given description.
func (s *step) endKeptDeployment(kept postState, description string) {
	ctx, cancel := s.window.Cleanup(github.Limit)
	defer cancel()
	// Check with GitHub first. It may have stored a status despite an error. And if the main step's
	// container kept running after the step was killed, it may have set the final status without being
	// able to record that for the post step.
	if kept.deployment == 0 || github.DeploymentEnded(ctx, s.surface.Getenv, s.commentOptions(), kept.deployment) {
		return
	}
	status := cmp.Or(kept.status, &github.DeploymentStatus{State: github.DeploymentError, Description: description})
	s.endDeployment(kept.deployment, *status)
}

// reportStackCleanup logs a stack's cleanup result, and reports whether there is anything new to
// publish: an error, or the release of a stale lock.
func (s *step) reportStackCleanup(st *result.Stack, a engine.Aftermath) (news bool) {
	subject := report.Line(a.Stack+" in "+a.Region) + ": "
	st.LockReleased = new(a.Err == nil)
	switch {
	case a.Err != nil:
		st.Message, st.Remedy = s.secrets.Mask(a.Err.Error()), "wait for the lock to be released, then rerun the command to resume"
		st.Page = page(a.Err)
		if remedy := engine.Remedy(a.Err); remedy != "" {
			st.Remedy = remedy
		}
		s.log.Warn().Msg(subject + report.Line(st.Message))
	case a.Released:
		s.log.Info().Msg(subject + "released the stale lock")
	default:
		s.log.Info().Msg(subject + "the run holds no lock")
	}
	for _, u := range a.Unsettled {
		change := strings.ToLower(u.ChangeType)
		s.log.Info().Msg(subject + report.Line(fmt.Sprintf("%s (%s): its %s has been pending since %s; the next run reconciles it",
			u.LogicalID, u.Type, change, u.Since.UTC().Format(time.RFC3339))))
		st.Pending = append(st.Pending, result.Pending{
			Stack: a.Stack, LogicalID: u.LogicalID, Type: u.Type, PhysicalID: u.PhysicalID,
			Change: change, Stage: u.Stage, StartedAt: u.Since.UnixMilli(),
		})
	}
	return a.Err != nil || a.Released
}

// reportedAs returns the command name used in results.
func reportedAs(c ci.Name) string {
	if c == ci.StateDestroy || c == ci.Sweep {
		return string(ci.Destroy)
	}
	return string(c)
}

// A replay is a writer that copies the main step's container log to the post step's log. The log
// may contain workflow commands that the runner never saw. A replay applies add-mask without
// printing the secret, prints errors, warnings and notices as plain text, and drops other commands.
type replay struct {
	surface *ci.Surface
	to      io.Writer
	rest    string
}

func (r *replay) Write(p []byte) (int, error) {
	r.rest += string(p)
	for {
		line, rest, ok := strings.Cut(r.rest, "\n")
		if !ok {
			if len(r.rest) > longestLine {
				r.close()
			}
			return len(p), nil
		}
		r.rest = rest
		r.line(line)
	}
}

// longestLine limits the buffer for an unterminated line.
const longestLine = 1 << 20

func (r *replay) close() {
	if r.rest != "" {
		r.line(r.rest)
		r.rest = ""
	}
}

func (r *replay) line(line string) {
	command, isCommand := strings.CutPrefix(strings.TrimSpace(line), "::")
	name, message, ok := strings.Cut(command, "::")
	if !isCommand || !ok {
		fmt.Fprintln(r.to, line)
		return
	}
	switch name, _, _ := strings.Cut(name, " "); name {
	case "add-mask":
		r.surface.Mask(unescaped.Replace(message))
	case "error", "warning", "notice":
		fmt.Fprintln(r.to, unescaped.Replace(message))
	}
}

var unescaped = strings.NewReplacer("%0D", "\r", "%0A", "\n", "%25", "%")
