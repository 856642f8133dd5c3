package run

import (
	"sync"

	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/value"
)

// OverwrittenSecrets remembers, in memory only, the Overwritten fields of state entries with their secrets in
// plain text, because a rollback needs them.
type OverwrittenSecrets struct{ byRef sync.Map }

// OverwrittenSecrets returns those of the Env's account.
func (e *Env) OverwrittenSecrets() *OverwrittenSecrets { return &e.overwritten }

// Put records what the latest update of a resource overwrote.
func (s *OverwrittenSecrets) Put(region string, ref staterow.Ref, overwritten *value.Object) {
	s.byRef.Store(regionalRef{region, ref}, overwritten)
}

// Get returns what Put recorded, or nil.
func (s *OverwrittenSecrets) Get(region string, ref staterow.Ref) *value.Object {
	v, _ := s.byRef.Load(regionalRef{region, ref})
	overwritten, _ := v.(*value.Object)
	return overwritten
}
