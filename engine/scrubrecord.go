package engine

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/template"
	"github.com/org/cdkd-action/engine/value"
)

// recordedReference is a dynamic reference that may be one of a secret.
var recordedReference = regexp.MustCompile(`\{\{resolve:(secretsmanager|ssm-secure|ssm):([^}]+)\}\}`)

func refersToSecret(text string) bool { return recordedReference.MatchString(text) }

// record takes the secrets out of a record, and notes where they were.
func (s *scrubbing) record(r *state.Record) {
	for _, id := range r.LogicalIDs() {
		s.row("resource "+id, r.Row(id), s.texts[id], s.written[id])
	}
	for i := range r.Orphans {
		o := &r.Orphans[i]
		s.row("orphan "+o.LogicalID, o.State, s.texts[o.LogicalID], nil)
	}
	r.Outputs = s.cleanOutputs(r.Outputs)
	for _, i := range r.Imports {
		if s.d.e.config.Secrets.Contains(i.ExportName) {
			s.Keys = add(s.Keys, "an export imported from "+i.SourceStack)
		}
	}
}

// journal takes the secrets out of what a rollback goes by.
func (s *scrubbing) journal(j *state.Journal) {
	for _, g := range j.Segments {
		for _, op := range slices.Concat(g.Operations, g.Failed) {
			op.Properties = s.operation("journal ", op.LogicalID, op.Properties, op.Previous)
		}
		g.PreviousOutputs = s.clean("journal outputs", g.PreviousOutputs, nil, nil)
	}
}

// open takes the secrets out of what earlier runs left open.
func (s *scrubbing) open(p *state.Pending) {
	for i := range p.Operations {
		op := &p.Operations[i]
		op.Properties = s.operation("open ", op.LogicalID, op.Properties, op.Previous)
		op.Sent = s.operation("open ", op.LogicalID, op.Sent, nil)
	}
	for _, l := range p.Leftovers {
		s.operation("open ", l.LogicalID, nil, l.Previous)
	}
}

// operation cleans the row before an operation, and returns what that sent, cleaned.
func (s *scrubbing) operation(in, id string, sent *value.Object, before *state.Resource) *value.Object {
	known := s.texts[id]
	sent = s.clean(in+id+" properties", sent, agreed(sent, known.Clear, known.Stored), nil)
	s.row(in+id+" before", before, known, nil)
	return sent
}

func (s *scrubbing) cleanOutputs(outputs *value.Object) *value.Object {
	source := s.echoes(outputs)
	for name, v := range outputs.All() {
		if known, ok := s.outputs[name]; ok && !value.Equal(known.Clear, known.Stored) {
			if stored := agreed(v, known.Clear, known.Stored); stored != nil {
				source.Set(name, stored)
			}
		}
	}
	return s.clean("outputs", outputs, source, nil)
}

func (s *scrubbing) row(where string, row *state.Resource, known template.Resolved, written *value.Object) {
	if row == nil {
		return
	}
	row.Properties = s.clean(where+" properties", row.Properties, agreed(row.Properties, known.Clear, known.Stored), written)
	if leaves := maskedLeaves(row.Properties, nil); len(leaves) > len(row.NoEchoLeaves) {
		row.NoEchoLeaves = leaves
	}
	row.Begun = s.clean(where+" metadata", row.Begun, agreed(row.Begun, known.Clear, known.Stored), written)
	row.Observed = s.clean(where+" observedProperties", row.Observed, agreed(row.Observed, known.Clear, known.Stored), written)
	row.Attributes = s.clean(where+" attributes", row.Attributes, s.echoes(row.Attributes), nil)
	for name, v := range row.Attributes.All() {
		if masked(v) {
			row.NoEchoAttributes = add(row.NoEchoAttributes, name)
		}
	}
}

// clean is an object without secrets. What the template has written out at a
// place is none, whatever it looks like.
func (s *scrubbing) clean(where string, o *value.Object, source any, written *value.Object) *value.Object {
	if o == nil {
		return nil
	}
	v, paths := s.d.e.config.Secrets.Redact(o, source)
	v = writtenOut(o, v, written)
	for _, path := range paths {
		if text, _ := at(o, path).(string); text != "" && masked(at(v, path)) {
			s.masked = append(s.masked, text)
		}
	}
	s.note(where, o, v, written)
	return v.(*value.Object)
}

// echoes has a mask for each member that repeats what was masked before: a secret that
// was rotated is known by its place alone.
func (s *scrubbing) echoes(o *value.Object) *value.Object {
	masks := &value.Object{}
	for name, v := range o.All() {
		text, _ := v.(string)
		if slices.ContainsFunc(s.masked, func(was string) bool { return text == was || len(was) >= 8 && strings.Contains(text, was) }) {
			masks.Set(name, secret.Masked)
		}
	}
	return masks
}

// writtenOut takes back what was done to texts that the template has written out.
func writtenOut(before, after, written any) any {
	switch before := before.(type) {
	case *value.Object:
		w, _ := written.(*value.Object)
		a, out := after.(*value.Object), &value.Object{}
		for name, v := range before.All() {
			out.Set(name, writtenOut(v, a.Value(name), w.Value(name)))
		}
		return out
	case []any:
		w, _ := written.([]any)
		if len(w) != len(before) {
			return after
		}
		a, out := after.([]any), make([]any, len(before))
		for i, v := range before {
			out[i] = writtenOut(v, a[i], w[i])
		}
		return out
	case string:
		if before == written && !refersToSecret(before) {
			return before
		}
	}
	return after
}

// note says where two values of one shape differ, and where the name of a member
// holds a secret that the template has not written there.
func (s *scrubbing) note(where string, before, after, written any) {
	switch before := before.(type) {
	case *value.Object:
		o, _ := after.(*value.Object)
		w, _ := written.(*value.Object)
		for name, v := range before.All() {
			shown := name
			if s.d.e.config.Secrets.Contains(name) && !w.Has(name) {
				shown = secret.Masked
				s.Keys = add(s.Keys, where+"."+shown)
			}
			s.note(where+"."+shown, v, o.Value(name), w.Value(name))
		}
	case []any:
		l, _ := after.([]any)
		w, _ := written.([]any)
		for i, v := range before {
			var under any
			if len(w) == len(before) {
				under = w[i]
			}
			s.note(fmt.Sprintf("%s[%d]", where, i), v, l[i], under)
		}
	default:
		if !value.Equal(before, after) {
			s.Found = append(s.Found, where)
		}
	}
}

// agreed is what a template stores, in the places where a record has what the
// template resolves to. Elsewhere the record is of an earlier template, or of a
// secret that changed since; its references must not be put over that, since the
// next deploy would see nothing to change. What stands in the place of one is masked.
func agreed(recorded, clear, stored any) any {
	switch recorded := recorded.(type) {
	case *value.Object:
		c, _ := clear.(*value.Object)
		st, _ := stored.(*value.Object)
		out := &value.Object{}
		for name, v := range recorded.All() {
			if c.Has(name) && st.Has(name) {
				out.Set(name, agreed(v, c.Value(name), st.Value(name)))
			}
		}
		return out
	case []any:
		c, _ := clear.([]any)
		st, _ := stored.([]any)
		if len(c) != len(recorded) || len(st) != len(recorded) {
			return nil
		}
		out := make([]any, len(recorded))
		for i, v := range recorded {
			out[i] = agreed(v, c[i], st[i])
		}
		return out
	}
	if recorded != nil && value.Equal(recorded, clear) {
		return stored
	}
	if text, ok := recorded.(string); ok && (stored == secret.Masked && !standsForSecret(text) || inPlaceOfSecret(text, stored)) {
		return secret.Masked
	}
	return nil
}

// inPlaceOfSecret tells whether a text is what a template stores, with anything in
// the places of its references.
func inPlaceOfSecret(text string, stored any) bool {
	written, _ := stored.(string)
	around := recordedReference.Split(written, -1)
	if len(around) < 2 || standsForSecret(text) {
		return false
	}
	for i := range around {
		around[i] = regexp.QuoteMeta(around[i])
	}
	fits, _ := regexp.MatchString("(?s)^"+strings.Join(around, ".+")+"$", text)
	return fits
}
