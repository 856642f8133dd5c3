// Package signals coordinates shutdown after SIGINT or SIGTERM.
//
// Programs that deploy CDK apps should start at [github.com/org/cdkd-action/engine].
//
// A cancelled workflow step gets SIGINT, SIGTERM 7.5 s later and SIGKILL 2.5 s after that. A
// [Window] has three phases:
//
//	Running   until the first SIGINT or SIGTERM, or the terminal's SIGHUP
//	Draining  no new work starts; waits, polls and retries stop immediately;
//	          calls in flight may finish
//	Sealed    pending operations are saved, then the locks are released
//
// Draining ends when [Window.Seal] is called, or after [DrainLimit]. Under GitHub Actions a second
// signal also ends it, because the runner is about to kill the step and state must be saved first.
// On a terminal, a second signal means that the user does not want to wait: it closes
// [Window.SecondSignal], and the command decides what to do. SIGHUP never counts as a second
// signal, because several are sent when a terminal session ends.
//
// Use [Window.Interruptible] for work that is safe to abandon, [Window.Context] for calls whose
// response must be recorded, and [Window.Cleanup] for saving state and releasing locks, which a
// signal does not interrupt.
//
// The package calls neither AWS nor GitHub, and never exits the process.
package signals
