package state

import (
	"cmp"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/dynamicref"
)

// The state schema versions that introduced features that older readers would misinterpret.
const (
	versionOfExportNames = 9
	versionOfRefusals    = 10
	versionOfMasks       = 11
)

// oldestWritten is the lowest state schema version that this package writes.
const oldestWritten = 8

// ListsExports reports whether the record's version stores ExportNames.
func (r *Record) ListsExports() bool { return r.Version >= versionOfExportNames }

// versionFor returns the schema version in which to write r. That is normally the version that r
// already has, so that the tool that wrote it can still read it. If r's content needs a later
// version, versionFor returns that version and the reason.
func versionFor(r *Record) (version int, reason string) {
	version = min(cmp.Or(r.Version, Version), Version)
	need := func(needed int, why string) {
		if version < needed {
			version, reason = needed, why
		}
	}
	check := func(id string, row *Resource) {
		if len(row.NoEchoLeaves)+len(row.NoEchoAttributes) > 0 {
			need(versionOfMasks, id+" has a masked secret")
		} else if version < versionOfMasks && dynamicref.HasEncrypted(value.JSON([]any{row.Properties, row.Attributes})) {
			need(versionOfMasks, id+" has an encrypted secret")
		} else if row.BaselineRefused {
			need(versionOfRefusals, id+" has unresolved properties")
		}
	}
	need(oldestWritten, "earlier versions are read-only")
	for _, id := range r.rowOrder() {
		check(id, r.Row(id))
	}
	for _, o := range r.Orphans {
		check(o.LogicalID, o.State)
	}
	return version, reason
}

// body encodes r as a state file.
func (k *Stack) body(r *Record, cache *rowCache) ([]byte, error) {
	if err := k.refuseView(r); err != nil {
		return nil, err
	}
	version, _ := versionFor(r)
	return r.marshal(version, cache)
}
