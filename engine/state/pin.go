package state

import "fmt"

// The versions of the record that brought what an older reader would get wrong.
const (
	versionOfExportNames = 9
	versionOfRefusals    = 10
	versionOfMasks       = 11
)

// A PinError says that a record cannot be written in the version that
// [Options.Version] asks for. Nothing was changed.
type PinError struct {
	Stack, Because string
	Pinned, Needed int
}

func (e *PinError) Error() string {
	return fmt.Sprintf("the record of stack %s cannot be written in version %d: %s", printable(e.Stack), e.Pinned, e.Because)
}

// Remedy says what to do about it.
func (e *PinError) Remedy() string {
	return fmt.Sprintf("set state-schema-version to %d for this stack, and use a cdkd command line that reads that version", e.Needed)
}

// MayMask is a *PinError when the record cannot say that a resource's values are masks.
func (k *Stack) MayMask(logicalID string) error {
	if k.store.version >= versionOfMasks {
		return nil
	}
	return &PinError{k.Name, logicalID + " holds a secret that is stored as a mask, which an older reader would send to AWS", k.store.version, versionOfMasks}
}

// notAbovePin is a *PinError for a record that was read in a later version than is written.
func (k *Stack) notAbovePin(r *Record) error {
	if r == nil || r.read == nil || r.Version <= k.store.version {
		return nil
	}
	return &PinError{k.Name, fmt.Sprintf("it is of version %d already", r.Version), k.store.version, r.Version}
}

// leastVersion is the one below which a record must not be written.
func (r *Record) leastVersion() (v int) {
	if r.read != nil {
		v = r.Version
	}
	for _, row := range r.Resources {
		if len(row.NoEchoLeaves)+len(row.NoEchoAttributes) > 0 {
			v = max(v, versionOfMasks)
		} else if row.BaselineRefused {
			v = max(v, versionOfRefusals)
		}
	}
	return v
}

// body is a record in the version that is written. What turns out to need a later one is
// in AWS by then, and has to be recorded: the pin gives way.
func (s *Saver) body(r *Record) ([]byte, error) {
	s.version = max(s.version, s.stack.store.version)
	if least := r.leastVersion(); least > s.version {
		s.stack.store.warn(fmt.Sprintf("the record of stack %s is written in version %d, whatever state-schema-version says: %d cannot hold it", s.stack.Name, least, s.version))
		s.version = least
	}
	return r.marshal(s.version)
}
