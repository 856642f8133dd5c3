package actionrunner

import (
	"context"
	"syscall"
)

// Interrupt sends only SIGINT, without the later signals of Cancel.
func (s *Step) Interrupt() {
	s.markCancelled()
	s.client.Process.Signal(syscall.SIGINT)
}

// TimeOut simulates a step timeout: it sends the signals of Cancel, and the step fails.
func (s *Step) TimeOut() {
	s.Cancel()
	s.timedOut = true
}

// Kill kills the container, as a machine that runs out of memory does.
func (s *Step) Kill(ctx context.Context) error {
	s.markCancelled()
	_, err := docker(ctx, "kill", "--signal", "KILL", s.Container)
	return err
}

// KillClient kills the docker client, as the out-of-memory killer might. The container keeps
// running.
func (s *Step) KillClient() {
	s.markCancelled()
	s.client.Process.Kill()
	<-s.done
}

// Stop stops the container as an administrator does: SIGTERM, and SIGKILL ten
// seconds later.
func (s *Step) Stop(ctx context.Context) error {
	s.markCancelled()
	_, err := docker(ctx, "stop", s.Container)
	return err
}
