package state

import (
	"context"
	"strings"
)

// trimPrefix removes trailing slashes from the prefix, unless stacks are already stored under the
// untrimmed prefix, with keys such as "cdkd//Shop/...".
func (s *Store) trimPrefix(ctx context.Context) error {
	trimmed := strings.TrimRight(s.prefix, "/")
	if trimmed == s.prefix {
		return nil
	}
	stacks, traces, err := s.ListAll(ctx)
	if err == nil && len(stacks)+len(traces) == 0 {
		s.prefix = trimmed
	}
	return err
}
