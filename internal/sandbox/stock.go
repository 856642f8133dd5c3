package sandbox

import (
	"context"
	"fmt"
	"os"
	"sync"
)

// A Stock is an idle process of moto, the AWS emulator, that is forked for each sandbox, because
// forking takes milliseconds and starting takes seconds. It starts on first use. The zero value is
// valid.
type Stock struct {
	// Script is Python code that moto runs before it serves, for example to add calls that it lacks.
	Script string

	mu   sync.Mutex
	moto *upstream
}

// copy returns a fork of the shared moto process, with an empty account. Stopping the fork also
// stops any processes forked from it, but not the shared process.
func (s *Stock) copy(ctx context.Context) (u *upstream, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moto == nil {
		if s.moto, err = startMoto(ctx, "stock", s.Script); err != nil {
			return nil, err
		}
	}
	if u, err = s.moto.fork(ctx); err != nil {
		return nil, err
	}
	leader, err := os.FindProcess(u.pid)
	if err != nil {
		return nil, fmt.Errorf("copy moto: %w", err)
	}
	u.stop, u.end = func() { stopChild(leader) }, nil
	return u, nil
}

// Close stops the moto process. Close its sandboxes first.
func (s *Stock) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moto != nil {
		s.moto.stop()
		s.moto = nil
	}
}
