package planner

import (
	"context"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/stackname"
)

// An output, and any other reader that needs plain text, puts a custom resource's secret response into state.
// This file lists those readers in the plan, and lets the deploy decrypt only what they read.

// planDisclosures sets [plan.Facts.Disclosures], and chooses the attributes that the deploy decrypts. A reader
// that an earlier release left with the encrypted form keeps it until that reader changes.
func (p *Plan) planDisclosures() {
	for _, read := range p.Scope.PlaintextReads() {
		if !p.mayBeSecretResponse(read.LogicalID, read.Attribute) {
			p.decrypts = append(p.decrypts, read) // it may still turn out to repeat a response
			continue
		}
		stored, action := attributeOf(p.compared.Row(read.LogicalID), read.Attribute), p.actionOfReader(read)
		p.hideParts(read, stored)
		if action == plan.NoChange && staterow.HasEncrypted(stored) {
			continue
		}
		p.decrypts = append(p.decrypts, read)
		isNew := action == plan.Create || !p.isExposed(stored)
		if source := p.Plan.Change(read.LogicalID); isNew && action != plan.NoChange {
			disclosure := plan.Disclosure{Attribute: read.Attribute, Output: read.Output, Resource: read.Resource}
			source.Facts.Disclosures = run.AppendUnique(source.Facts.Disclosures, disclosure)
		}
	}
	p.evaluator.decrypt(slices.DeleteFunc(slices.Clone(p.decrypts), isOutput))
	for _, r := range p.input.Desired {
		cloud.NoteExposedImports(p.stack.Run.Env.Config.Secrets, r.Type, r.Properties)
	}
	for _, o := range p.input.Outputs {
		p.hideOutput(o.Name, o.Value)
		if p.compared != nil {
			p.hideOutput(o.Name, p.compared.Outputs.Value(o.Name))
		}
	}
}

func disclosureWarning(read template.PlaintextRead) string {
	reader := read.Resource
	if isOutput(read) {
		reader = "output " + read.Output
	}
	attribute := strings.TrimSuffix(read.LogicalID+"."+read.Attribute, ".")
	return "state has the secret " + attribute + " in plain text, because " + reader + " reads it"
}

func isOutput(read template.PlaintextRead) bool { return read.Output != "" }

func (p *Plan) actionOfReader(read template.PlaintextRead) plan.Action {
	if !isOutput(read) {
		return p.Plan.Change(read.Resource).Action
	}
	if o := p.Plan.Moved(p.Plan.Stack, p.Plan.Region, read.Output); o != nil {
		return o.Action
	}
	return plan.NoChange
}

// attributeOf returns a stored attribute, or nil. It returns all attributes if name is "". row may be nil.
func attributeOf(row *state.Resource, name string) any {
	if row == nil {
		return nil
	}
	if name == "" {
		return row.Attributes
	}
	v, _ := Dotted(row.Attributes, name)
	return v
}

func (p *Plan) isExposed(stored any) bool {
	return value.Contains(stored, p.stack.Run.Env.Config.Secrets.HasExposed)
}

// mayBeSecretResponse reports whether an attribute is a secret response, or repeats a property that reads one. A
// field that the handler has not returned yet is judged by its name.
func (p *Plan) mayBeSecretResponse(logicalID, attribute string) bool {
	r, stored := p.Scope.Resource(logicalID), attributeOf(p.stack.Inventory.Row(logicalID), attribute)
	switch {
	case r == nil:
		return false
	case staterow.HasEncrypted(stored):
		return true
	case restype.IsCustom(r.Type) && stored == nil:
		return cloud.MayBeSecret(r.Properties, attribute) || p.readsSecretResponse(r.Properties.Value(attribute))
	case restype.IsCustom(r.Type), r.Type == stackname.NestedType:
		return p.isExposed(stored)
	}
	return p.readsSecretResponse(r.Properties.Value(attribute))
}

func (p *Plan) readsSecretResponse(expression any) bool {
	return slices.ContainsFunc(p.Scope.Reads(expression), func(ref template.Reference) bool {
		return ref.GetAtt && p.mayBeSecretResponse(ref.LogicalID, ref.Attribute)
	})
}

// readsEncrypted reports whether an expression reads an attribute that state has encrypted.
func (p *Plan) readsEncrypted(expression any) bool {
	return slices.ContainsFunc(p.Scope.Reads(expression), func(ref template.Reference) bool {
		return ref.GetAtt && staterow.HasEncrypted(attributeOf(p.compared.Row(ref.LogicalID), ref.Attribute))
	})
}

// hideParts makes reports hide the parts into which a reader splits a secret.
func (p *Plan) hideParts(read template.PlaintextRead, stored any) {
	text, _ := stored.(string)
	if read.Separator == "" || staterow.HasSecret(text) {
		return
	}
	for part := range strings.SplitSeq(text, read.Separator) {
		if len(part) >= cloud.MinSecretField {
			p.stack.Run.Env.Config.Secrets.AddExposed(part)
		}
	}
}

// hideOutput makes reports hide the value of an output that reads a secret response. A search would miss an
// ordinary word in it.
func (p *Plan) hideOutput(name string, v any) {
	text, _ := v.(string)
	readsSecret := func(read template.PlaintextRead) bool {
		return read.Output == name && p.mayBeSecretResponse(read.LogicalID, read.Attribute)
	}
	if text != "" && !staterow.HasSecret(text) && slices.ContainsFunc(p.Scope.PlaintextReads(), readsSecret) {
		p.stack.Run.Env.Config.Secrets.AddExposed(text)
	}
}

// decrypt makes the evaluator return the attributes of reads in plain text, once the deploy applies its plan.
func (ev *Evaluator) decrypt(reads []template.PlaintextRead) {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	ev.decrypts = reads
}

// decrypted returns a stored attribute, in plain text if [Evaluator.decrypt] has asked for that.
func (ev *Evaluator) decrypted(ctx context.Context, logicalID, name string, stored any) (any, error) {
	if !ev.applying || !staterow.HasEncrypted(stored) {
		return stored, nil
	}
	ev.mu.Lock()
	wanted := slices.ContainsFunc(ev.decrypts, func(read template.PlaintextRead) bool { return read.Covers(logicalID, name) })
	ev.mu.Unlock()
	if !wanted {
		return stored, nil
	}
	attributes, err := ev.cloud.DecryptAll(ctx, value.NewObject(name, stored))
	return attributes.Value(name), err
}
