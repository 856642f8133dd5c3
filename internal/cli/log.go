package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/aws/smithy-go/middleware"
	"github.com/rs/zerolog"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/github"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/awserror"
	"github.com/org/cdkd-action/internal/cli/format"
	"github.com/org/cdkd-action/internal/requestlog"
	"github.com/org/cdkd-action/internal/stackname"
)

// newLog returns the human-readable logger.
func newLog(w io.Writer, verbose bool) zerolog.Logger {
	level := zerolog.InfoLevel
	if verbose {
		level = zerolog.DebugLevel
	}
	return zerolog.New(zerolog.ConsoleWriter{
		Out: w, NoColor: true, TimeFormat: time.TimeOnly,
		FormatLevel: func(level any) string {
			switch level {
			case zerolog.LevelInfoValue:
				return " "
			case zerolog.LevelWarnValue:
				level = ci.LevelWarning
			}
			return fmt.Sprintf("%s:", level)
		},
	}).Level(level).With().Timestamp().Logger()
}

// observe logs an engine event, and writes a stack's outputs when it finishes.
func (s *step) observe(ev engine.Event) {
	if s.postWriter != nil {
		s.postWriter.observe(ev, s.engine)
	}
	s.follow(ev)
	log, line := s.log.Info(), ""
	if s.uneventful(ev) {
		log = s.log.Debug()
	}
	switch ev.Kind {
	case engine.StackStarted:
		line = "started in " + ev.Region
		if bucket := report.Line(s.engine.StateBucket(ev.Account)); ev.Account != "" {
			line += " of account " + ev.Account + "; using state bucket " + bucket
		} else {
			s.logBucketOnce.Do(func() { s.log.Debug().Msg("looking for state in bucket " + bucket) })
		}
	case engine.StackPlanned:
		line = cmp.Or(ev.Text, report.Summary(ev.Plan))
	case engine.StackFinished:
		line = fmt.Sprintf("%s (%s)", s.stackOutcome(ev.Result), format.Round(ev.Elapsed))
		if ev.Elapsed == 0 {
			line = cmp.Or(ev.Result.Message, "not started")
		}
		s.outputs(ev)
	case engine.RunStarted:
		log = s.log.Debug()
		line = "run " + ev.RunID
		s.set("run-id", ev.RunID) // set early, in case the process is killed
	case engine.LockRequested:
		log = s.log.Debug()
		line = "acquiring the lock"
	case engine.LockWaiting:
		line = "waiting: " + ev.Text
	case engine.AssetPublished:
		line = "published: " + ev.Text
	case engine.ResourceStarted:
		line = verb(ev) + " started"
	case engine.ResourceWaiting:
		if s.table.Shows(s.key(ev)) {
			return
		}
		if line = ev.Text; line == "" {
			line = fmt.Sprintf("%s in progress, %s elapsed", verb(ev), format.Round(ev.Elapsed))
		}
	case engine.ResourceLog:
		for text := range strings.SplitSeq(ev.Log, "\n") {
			s.log.Info().Msg(report.Line(s.stackLabel(ev) + s.stackQualifier(ev) + ": " + ev.LogicalID + " | " + text))
		}
		return
	case engine.ResourceStatus, engine.ResourceOver:
		return
	case engine.ResourceSucceeded:
		log.Msg(s.doneLine(ev))
		return
	case engine.ResourceFailed:
		if ev.Stopped {
			line = verb(ev) + " stopped because the run is ending"
			s.log.Debug().Msg(s.logLine(ev, ev.Text))
			break
		}
		log = s.log.Error()
		if s.repeatsNestedFailure(ev) {
			log = s.log.Debug()
		}
		line = fmt.Sprintf("%s failed after %s: %s", verb(ev), format.Round(ev.Elapsed), ev.Text)
		if ev.Elapsed == 0 {
			line = fmt.Sprintf("%s failed: %s", verb(ev), ev.Text)
		}
	case engine.ResourceLetGo:
		line = fmt.Sprintf("%s left pending after %s because the run is stopping", verb(ev), format.Round(ev.Elapsed))
		if s.in.Verbose {
			line += ": " + ev.Text
		}
	case engine.ResourceRetained:
		line = "retained in AWS " + ev.Text + ": " + ev.PhysicalID
	case engine.ResourceSkipped:
		log = s.log.Warn()
		line = "left: " + ev.Text
	case engine.RollbackStarted:
		line = "rolling back"
	case engine.RollbackFinished:
		line = "rollback finished"
	case engine.Notice:
		line = ev.Text
	// App warnings come from one goroutine before any stack starts, so appWarnings needs no lock.
	case engine.AppWarning:
		// Redact now, because a secret is no longer recognizable after the report escapes or
		// truncates it.
		if text := s.surface.Redact(ev.Text); !slices.Contains(s.appWarnings, text) {
			s.appWarnings = append(s.appWarnings, text)
		}
		s.warnOfApp(appMessage(ev))
		return
	case engine.ConfigWarning:
		s.surface.Warning(ci.Annotation{Title: "Configuration", Message: ev.Text})
		return
	case engine.AppError:
		s.surface.Error(appMessage(ev))
		return
	case engine.Warning:
		line = ev.Text
		if s.runs(ci.Rollback) {
			line = s.withPaths(ev)
		}
		s.warn(ev, s.logLine(ev, line))
		return
	default:
		log = s.log.Debug()
		line = ev.Text
	}
	log.Msg(s.logLine(ev, line))
}

// uneventful reports whether an event is logged only with --verbose, because the final report or
// the progress table says the same.
func (s *step) uneventful(ev engine.Event) bool {
	switch ev.Kind {
	case engine.StackStarted:
		return s.onlyPlans() || ev.Account == ""
	case engine.StackPlanned:
		return ev.Text == "" && (s.changesNothing() || !ev.Plan.Changed())
	case engine.StackFinished:
		idle := ev.Result.Outcome == result.NoChange || ev.Result.NotStarted
		return s.changesNothing() || idle || s.endsRun(ev)
	case engine.ResourceStarted, engine.RollbackFinished: // a slow operation is logged while it waits
		return true
	case engine.AssetPublished:
		return s.in.Command != ci.Publish
	}
	return false
}

// repeatsNestedFailure records a resource's failure, and reports whether the resource is a nested
// stack in which a failure was already logged.
func (s *step) repeatsNestedFailure(ev engine.Event) bool {
	stack := ci.StackID{Name: ev.Stack, Region: ev.Region, Account: ev.Account}
	s.failedStacks.Store(stack, true)
	stack.Name = stackname.Child(ev.Stack, ev.LogicalID)
	_, logged := s.failedStacks.LoadAndDelete(stack)
	return logged
}

func (s *step) logLine(ev engine.Event, line string) string {
	if path := s.plannedPath(ev); path != "" {
		// Commands on state take the logical ID.
		return report.Line(path + s.stackQualifier(ev) + " (" + ev.LogicalID + ", " + ev.Type + ") " + awserror.Shorten(line))
	}
	subject := ""
	if ev.Stack != "" {
		subject = s.stackLabel(ev) + s.stackQualifier(ev) + ": "
	}
	if ev.LogicalID != "" {
		subject += ev.LogicalID + " (" + ev.Type + ") "
	}
	return report.Line(subject + awserror.Shorten(line))
}

// logIsPrivate reports whether the log is on a terminal or in a job of a private repository.
func (s *step) logIsPrivate() bool {
	if s.surface.InStep() || s.surface.Getenv("GITHUB_ACTIONS") != "" {
		return github.PrivateRepository(s.surface.Getenv)
	}
	// Other CI systems may allocate a terminal, so a terminal counts as private only if CI is
	// unset.
	return s.surface.Interactive() && s.surface.Getenv("CI") == ""
}

// stackQualifier returns a suffix that tells stacks with the same name apart in the log. It
// includes the event's account, if any, and the region if it differs from the first region in which
// that stack name was seen.
func (s *step) stackQualifier(ev engine.Event) string {
	where := ev.Account
	if ev.Region != "" {
		top := stackname.Top(ev.Stack)
		if first, _ := s.firstRegion.LoadOrStore(ev.Account+"/"+top, ev.Region); first != ev.Region {
			where = strings.TrimSpace(where + " " + ev.Region)
		}
	}
	if where == "" || ev.Kind == engine.StackStarted { // the "started" line already names the account and region
		return ""
	}
	return " (" + where + ")"
}

func appMessage(ev engine.Event) ci.Annotation {
	return ci.Annotation{Title: "Stack " + ev.Stack, Message: ev.Text, File: ev.File, Line: ev.Line}
}

func (s *step) outputs(ev engine.Event) {
	if ev.Result.Outputs.Len() > 0 {
		var all []ci.StackID
		for _, st := range ev.Among {
			all = append(all, ci.StackID{Name: st.Stack, Region: st.Region, Account: st.Account})
		}
		s.surface.SetStack(ci.NewOutputNames(all), ev.Result)
	}
}

func verb(ev engine.Event) string {
	v := map[plan.Action]string{
		plan.Create: "create", plan.Update: "update", plan.Replace: "replacement", plan.MayReplace: "update", plan.Delete: "delete",
	}[ev.Action]
	if ev.Rollback {
		return "rollback " + v
	}
	return v
}

// traceRequests adds every AWS request to the verbose log.
func (s *step) traceRequests(stack *middleware.Stack) error {
	return requestlog.To(func(line string) { s.log.Debug().Msg(report.Line(line)) })(stack)
}
