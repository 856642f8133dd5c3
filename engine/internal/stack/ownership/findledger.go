package ownership

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/template"
	"github.com/org/cdkd-action/internal/provider"
)

// A rebuiltCreate is a create request reconstructed from the create-token ledger and the template.
type rebuiltCreate struct {
	key   string
	entry state.Entry
	req   *provider.Request
	name  plan.Name

	exact      bool     // the create-token ledger has the properties that were sent
	located    bool     // the ledger has at least the properties with which to look up the resource
	declared   bool     // the properties are known from the ledger or the template
	unresolved []string // properties whose values are unknown
}

func (c rebuiltCreate) lacks(property string) bool { return slices.Contains(c.unresolved, property) }

// findFromLedger searches for the result of a create that has an entry in the create-token ledger
// but no pending operation.
func (s ledgerSearch) findFromLedger(ctx context.Context, key string, entry state.Entry) (v Verdict, err error) {
	f := s.Finder
	c := f.rebuild(ctx, key, entry, s.locate(ctx, entry))
	row := &state.Resource{ResourceType: entry.Type(), Properties: c.req.Properties, ProvisionedBy: state.BySDK}
	router := f.cloud.Router()
	switch driver := router.Driver(entry.Type()); {
	case router.NeedsCloudFormation(entry.Type()), entry.OwnStack:
		c.req.Token = entry.Token
		found, findErr := f.cloud.Fallback().Find(ctx, c.req)
		row.ProvisionedBy, row.Attributes = state.ByCloudFormation, f.cloud.RedactFound(found.Attributes)
		v, err = verdictOf(found.PhysicalID, ByToken, findErr)
	case driver == nil:
		row.ProvisionedBy, row.OwnerTag = state.ByCloudControl, c.req.OwnerTag // a Cloud Control resource is found only by its ownership tag
		v, err = f.awaitTagged(ctx, c.req)
	case entry.ByName():
		c.req.Name, c.req.NameProperty = entry.Token, c.name.Property
		v, err = f.findByGeneratedName(ctx, driver, c)
	default:
		c.req.Name, c.req.NameProperty, c.req.Token = c.name.Value, c.name.Property, entry.Token
		v, err = f.findRebuilt(ctx, driver, c)
	}
	unsearchable, unverified := err == nil || provider.AccessDenied(err), v.Candidate != ""
	inconclusive := v.Status == Unknown && (unsearchable || unverified)
	if inconclusive && s.neverSent(ctx, entry) {
		v, err = Verdict{Status: Absent}, nil
	}
	row.PhysicalID = cmp.Or(v.PhysicalID, v.Candidate)
	if r := f.declaration(c.req.LogicalID); entry.Retain || (r != nil && r.DeletionPolicy == "Retain") {
		row.DeletionPolicy = "Retain"
	}
	v.Row, v.Exact, v.Description = row, c.exact, f.describe(c)
	return v, err
}

func (f *Finder) rebuild(ctx context.Context, key string, entry state.Entry, located *value.Object) rebuiltCreate {
	logicalID, typ := state.Subject(key), entry.Type()
	c := rebuiltCreate{key: key, entry: entry, req: f.cloud.Request(logicalID, typ)}
	properties := &value.Object{}
	if sent := SentProperties(entry); sent != nil {
		properties, c.exact, c.declared = unmask(sent, nil), true, true
	} else if r := f.declaration(logicalID); r != nil && r.Type == typ {
		properties, c.unresolved = f.evaluate(ctx, r)
		c.declared = true
	}
	if located != nil && !c.exact {
		// Drop the template's values, which may have been added since the create.
		properties = properties.Clone()
		for _, name := range restype.SearchProperties(typ) {
			properties.Delete(name)
		}
		properties, c.unresolved = staterow.Merge(properties, located), nil
		c.located, c.declared = true, true
	}
	c.name = plan.PhysicalName(f.stack.Target.Name, logicalID, typ, properties)
	if entry.Called != "" && c.name.Property != "" {
		properties = properties.Clone()
		properties.Set(c.name.Property, entry.Called)
		c.unresolved = slices.DeleteFunc(c.unresolved, func(p string) bool { return p == c.name.Property })
		c.name.Value, c.name.Generated = entry.Called, false
	}
	c.req.Properties, c.req.OwnerTag = properties, entry.OwnerTag(f.stack.Ledger.Nonce(ctx), key)
	return c
}

// declaration returns a resource as the unevaluated template declares it, or nil.
func (f *Finder) declaration(logicalID string) *template.Resource {
	if t := f.stack.Target.Template; t != nil {
		return t.Resource(logicalID)
	}
	return nil
}

// evaluate returns the properties of a template resource that can be resolved now, and the names of
// the others.
func (f *Finder) evaluate(ctx context.Context, r *template.Resource) (known *value.Object, unresolved []string) {
	if f.planner != nil {
		if scope, err := f.planner.BindTemplate(ctx); err == nil {
			if known, unresolved, err := scope.Preview(ctx, r.LogicalID); err == nil {
				for _, name := range unresolved {
					known.Delete(name)
				}
				return known, unresolved
			}
		}
	}
	// The template could not be evaluated, so use only the properties that are literal strings.
	// Evaluation can fail for lack of parameter values, because a destroy does not require them.
	known = &value.Object{}
	for name, v := range r.Properties.All() {
		if text, ok := v.(string); ok {
			known.Set(name, text)
		} else {
			unresolved = append(unresolved, name)
		}
	}
	return known, unresolved
}

func (f *Finder) describe(c rebuiltCreate) string {
	typ := c.req.Type
	if driver := f.cloud.Router().Driver(typ); c.exact && driver != nil {
		return typ + ", " + value.JSON(f.Identity(driver, c.req.Properties))
	}
	name := plan.PhysicalName(f.stack.Target.Name, c.req.LogicalID, typ, c.req.Properties)
	if name.Value == "" || name.Generated {
		return typ
	}
	return fmt.Sprintf("%s, %s %s", typ, name.Property, name.Value)
}

func (f *Finder) findByGeneratedName(ctx context.Context, driver *provider.Driver, c rebuiltCreate) (Verdict, error) {
	held, err := driver.Lookup(ctx, c.req)
	if err != nil || held == nil {
		return verdictOf("", "", err)
	}
	proof := f.stack.Ledger.Evidence(ctx).License(ctx, holderOf(c.key, c.req.Type, c.entry.Token, held)).Proof
	switch create := createSentAt(f.stack, c.entry.FirstSentAt, c.req.OwnerTag); {
	case proof == state.ProvedByTag, proof == state.ProvedByIntent && held.Unread == nil && provider.AuthorshipDoubt(create, held) == "":
		return verdictOf(held.PhysicalID, ByName, nil)
	// An entry in the create-token ledger is enough evidence to adopt the resource, but not to
	// delete it.
	case proof == state.ProvedByIntent:
		return Verdict{}, fmt.Errorf("%s has the same name, but ownership is unverified", held.PhysicalID)
	}
	// The resource with this name belongs to someone else, is already in use, or was retained.
	return Verdict{Status: Foreign}, nil
}

// findRebuilt searches for the result of a create, using whichever method the resource type and the
// known properties allow. If none does, the status is Unknown.
func (f *Finder) findRebuilt(ctx context.Context, driver *provider.Driver, c rebuiltCreate) (v Verdict, err error) {
	res, req := driver.Resource(), c.req
	needed := restype.SearchProperties(req.Type)
	identified := c.exact || (c.located && restype.FoundByProperties(driver))
	switch {
	case restype.HasAmbiguousKey(req.Type) && !driver.CanFindTagged():
		return Verdict{}, nil
	case identified && driver.CanFind():
		return f.findByKey(ctx, driver, c)
	case !driver.ListsCandidates() && !driver.Adopts() && !res.Tags.AtCreate,
		driver.ListsCandidates() && restype.IsPart(req.Type) && !c.exact,
		res.Name != "" && (c.lacks(res.Name) || (req.Name == "" && !req.Properties.Has(res.Name))),
		len(needed) > 0 && (!c.declared || slices.ContainsFunc(needed, c.lacks)):
		return Verdict{}, nil
	case driver.CanFindTagged():
		id, findErr := driver.FindTagged(ctx, req)
		v, err = verdictOf(id, ByTag, findErr)
	case driver.CanFind(), driver.ListsCandidates():
		v, err = f.match(ctx, driver, req, f.entryWindow(ctx, c.entry))
		if v.Status == Ours && f.DeletedSince(ctx, req, v.PhysicalID) {
			return Verdict{Status: Absent}, nil
		}
	case driver.Adopts() && req.Name != "":
		v, err = f.findByNameAndTag(ctx, driver, req)
	}
	// Finding nothing is conclusive only if the search used the right name and parent resource. If
	// these values came from the template, they may be wrong when the logical ID has since been
	// removed or now describes a different resource.
	nameRecorded := res.Name == "" || c.entry.Called != ""
	recorded := c.exact || c.located || (nameRecorded && len(needed) == 0)
	stillDeclared := c.declared && req.LogicalID == c.key
	if v.Status != Ours && !recorded && !stillDeclared {
		v.Status = Unknown
	}
	return v, err
}

func (f *Finder) findByNameAndTag(ctx context.Context, driver *provider.Driver, req *provider.Request) (Verdict, error) {
	if req.OwnerTag == "" {
		return Verdict{}, provider.ErrUntagged
	}
	switch held, err := driver.Lookup(ctx, req); {
	case err != nil || held == nil:
		return verdictOf("", "", err)
	case provider.CreatedWith(req.OwnerTag, held.Tags):
		return verdictOf(held.PhysicalID, ByName, nil)
	case !driver.Resource().Tags.AtCreate && !f.accountsFor(req, held.PhysicalID):
		// The missing ownership tag proves nothing. This type is tagged by a second call after the
		// create, and the earlier run may have ended before that call.
		return Verdict{}, unproven(held.PhysicalID)
	}
	return Verdict{Status: Foreign}, nil
}

// findByKey searches by the identifying properties that a create was sent with, such as a route's
// table and destination. A match counts as the create's result only if the stack owns the parent
// resource and the create is known to have been sent. Otherwise the match may be a resource that is
// now declared in some other way.
func (f *Finder) findByKey(ctx context.Context, driver *provider.Driver, c rebuiltCreate) (Verdict, error) {
	v, err := f.match(ctx, driver, c.req, f.entryWindow(ctx, c.entry))
	if v.Status != Ours {
		if staterow.Masked(SentProperties(c.entry)) {
			v.Status = Unknown
		}
		return v, err
	}
	switch _, complete, err := f.managedRows(ctx); {
	case err != nil:
		return Verdict{}, err
	case f.accountsFor(c.req, v.PhysicalID), complete && c.exact && f.ownsParent(c.req, driver.Resource().Parent):
		return v, nil
	case complete:
		return Verdict{Candidate: v.PhysicalID}, unproven(v.PhysicalID)
	}
	return Verdict{}, unproven(v.PhysicalID)
}
