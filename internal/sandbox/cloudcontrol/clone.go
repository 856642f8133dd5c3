package cloudcontrol

import (
	"errors"
	"maps"
)

// Clone returns an independent copy of the server's resources and finished requests. It fails while
// an operation is in progress.
func (s *Server) Clone() (*Server, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.completeDueOperations()
	c := New(Options{AccountID: s.account, Region: s.region, Now: s.now, Types: s.types, Delay: s.delay, Elsewhere: s.elsewhere, Recordings: s.recordings, Registry: s.registry})
	c.deleteElsewhere, c.measuredReads = s.deleteElsewhere, s.measuredReads
	// A shallow copy is enough, because a stored resource is replaced and never modified.
	c.resources = maps.Clone(s.resources)
	for _, q := range s.requests {
		if q.running() {
			return nil, errors.New("clone Cloud Control: " + q.operation + " of " + q.t.Name + " is in progress")
		}
		copied := *q
		c.requests = append(c.requests, &copied)
	}
	return c, nil
}
