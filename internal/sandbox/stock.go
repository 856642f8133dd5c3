package sandbox

import (
	"context"
	"fmt"
	"os"
	"sync"
)

// A Stock is a moto that answers nobody, of which sandboxes get copies: a copy takes
// milliseconds, and a start seconds. It starts when the first is wanted. The zero value is good.
type Stock struct {
	mu   sync.Mutex
	moto *upstream
}

// copy returns a moto with an empty account, which ends with its own copies and no others.
func (s *Stock) copy(ctx context.Context) (u *upstream, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moto == nil {
		if s.moto, err = startMoto(ctx, "stock"); err != nil {
			return nil, err
		}
	}
	if u, err = s.moto.divide(ctx); err != nil {
		return nil, err
	}
	leader, err := os.FindProcess(u.pid)
	if err != nil {
		return nil, fmt.Errorf("copy moto: %w", err)
	}
	u.stop, u.end = func() { stopChild(leader) }, nil
	return u, nil
}

// Close ends it. The sandboxes must be closed.
func (s *Stock) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.moto != nil {
		s.moto.stop()
		s.moto = nil
	}
}
