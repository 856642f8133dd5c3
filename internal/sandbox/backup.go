package sandbox

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"

	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/sandbox/s3"
)

// A Backup is a copy of an account's contents. Restoring it takes milliseconds.
type Backup struct {
	s3      *s3.Server
	control *cloudcontrol.Server
	// moto is an idle process that Restore forks. It is nil if the sandbox has no upstream
	// emulator.
	moto      *upstream
	functions map[functionKey]*function
	mirrored  mirrored
	tokens    map[string]tokenUse
}

// Backup copies the account's contents. Kumo is not supported. No call or Cloud Control operation
// may be in progress.
func (s *Sandbox) Backup(ctx context.Context) (*Backup, error) {
	if s.kind == Kumo {
		return nil, errors.New("backup: kumo cannot be copied, use moto")
	}
	control, err := s.CloudControl.Clone()
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	kept := &Backup{
		s3: s.S3.Clone(), control: control, moto: s.upstream,
		functions: maps.Clone(s.functions), mirrored: maps.Clone(s.mirrored), tokens: maps.Clone(s.tokens),
	}
	s.mu.Unlock()
	if kept.moto != nil {
		fresh, err := kept.moto.fork(ctx)
		if err != nil {
			return nil, err
		}
		// Requests read s.upstream without holding s.mu, but always acquire s.mu earlier. Locking
		// here therefore makes the write visible to later requests.
		s.mu.Lock()
		s.upstream = fresh
		s.mu.Unlock()
	}
	return kept, nil
}

// Restore resets the account to a backup, which can be reused, and clears the log, faults and
// latencies. It assigns new servers to the fields S3 and CloudControl. No call may be in flight.
func (s *Sandbox) Restore(ctx context.Context, to *Backup) error {
	if to.moto != nil {
		fresh, err := to.moto.fork(ctx)
		if err != nil {
			return err
		}
		if s.upstream.end != nil {
			s.upstream.end()
		}
		s.upstream = fresh
	}
	control, err := to.control.Clone()
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.S3, s.CloudControl = to.s3.Clone(), control
	s.functions, s.mirrored = maps.Clone(to.functions), maps.Clone(to.mirrored)
	s.tokens = maps.Clone(to.tokens)
	s.log, s.faults, s.latencies = nil, nil, nil
	s.resetStrict()
	return nil
}

// fork forks the moto process. The fork starts with a copy of all its resources.
func (u *upstream) fork(ctx context.Context) (*upstream, error) {
	out, err := u.ask(ctx, http.MethodPost, "/moto-api/divide", "", "us-east-1", nil)
	if err != nil {
		return nil, fmt.Errorf("copy moto: %w", err)
	}
	var pid int
	var at string
	if _, err := fmt.Sscan(out.body.String(), &pid, &at); err != nil || out.status != http.StatusOK {
		return nil, fmt.Errorf("copy moto: %d %s", out.status, out.body.String())
	}
	end := func() {
		if p, err := os.FindProcess(pid); err == nil {
			p.Kill() // ignore the error: the fork may already have exited
		}
	}
	return &upstream{Handler: proxyTo(at), url: at, pid: pid, stop: u.stop, end: end}, nil
}
