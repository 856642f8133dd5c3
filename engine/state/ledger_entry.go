package state

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/org/cdkd-action/engine/value"
)

// Skew is the tolerated clock difference between a run and an AWS service.
const Skew = time.Minute

// The prefixes of [Entry.Base], which say what kind of create a ledger entry records.
const (
	adoptBase   = "adopt-by-name:"
	createBase  = "create:"
	replaceBase = "replace:"
)

// An Intent is a create that is about to be sent.
type Intent struct {
	LogicalID, Type string

	// Name is the generated physical name, for a type that is looked up by name before it is
	// created. For other types it is "", and the create gets an idempotency token.
	Name string
	// Called is the physical name that the create requests. It applies if Name is not set, and is
	// "" if the name is not known in advance. Two creates that request different names are never
	// treated as the same create.
	Called string
	// Replaces is the physical ID of the old resource, if the create is part of a replacement.
	Replaces string
	// Clears is the physical ID of the old resource in a replacement that deletes before it
	// creates. It is set only if the stack is known to own that resource.
	Clears string
	// LookAlikes are the physical IDs of existing resources that could be mistaken for the resource
	// that the create produces. Planned holds the properties used to search for them.
	LookAlikes []string
	Planned    *value.Object
	// Properties holds the properties to send, as JSON, if they are known in advance. Otherwise
	// [Ledger.Sending] records them later.
	Properties string
	// Settings holds the create's properties as they appear in the template. The ledger stores
	// their hashes, so that a run that resumes the create can tell which properties the app has
	// since changed or removed.
	Settings *value.Object
	// Members has a PROPERTY=ID string, without spaces, for each element of the resource's mutable
	// list properties. It tells a run that resumes the create which elements the app has since
	// removed.
	Members []string
	// RecordsPlaces means that the create is sent outside the stack only after [Ledger.SendingTo]. If it reuses an
	// entry of a release that recorded no places, that entry gets AssumedPlaces.
	RecordsPlaces bool
	AssumedPlaces []string
	// Parent is the logical ID of the resource whose delete also deletes this one, or "".
	Parent string
	// Prerequisites are the logical IDs of the plan's new resources that must exist before the
	// create is sent.
	Prerequisites []string
	// Locator holds, as compact JSON, the properties with which to look up the resource without the
	// template. References to other resources are unevaluated. It is "" if they are not needed or
	// cannot be stored.
	Locator string
	// Retain means that the created resource must never be deleted.
	Retain bool
	// Undo means that a rollback, not a deploy, is recreating an old resource.
	Undo bool

	// Keep reuses an earlier run's ledger entry for this create instead of replacing it, because
	// that entry proves that the stack owns the resource which the run may have created. Set Keep
	// when adopting that resource, or when resending the create with the same token.
	Keep bool
	// Repeated means that an earlier create request for the same resource has taken effect, or may
	// still do so.
	Repeated bool
	// OwnStack means that the CloudFormation provider creates the resource, in a CloudFormation
	// stack of its own. If an earlier run's ledger entry has this flag and is reused (see Keep),
	// the flag stays set.
	OwnStack bool
}

func (i Intent) base() string {
	switch {
	case i.Name != "":
		return adoptBase + i.Type
	case i.Replaces != "":
		return replaceBase + i.Type + ":" + shortHash(i.Replaces)
	}
	return createBase + i.Type
}

func shortHash(physicalID string) string {
	sum := sha256.Sum256([]byte(physicalID))
	return hex.EncodeToString(sum[:4])
}

// Type returns the ledger entry's resource type, or "" for an entry in another tool's format.
func (e Entry) Type() string {
	for _, base := range [...]string{adoptBase, createBase} {
		if typ, ok := strings.CutPrefix(e.Base, base); ok {
			return typ
		}
	}
	if rest, ok := strings.CutPrefix(e.Base, replaceBase); ok {
		return rest[:max(strings.LastIndexByte(rest, ':'), 0)]
	}
	return ""
}

// Answers reports whether the ledger entry records the same create that i is about to send.
func (e Entry) Answers(i Intent) bool {
	renamed := e.Called != "" && i.Called != "" && e.Called != i.Called
	return e.Base == i.base() && e.Undo == i.Undo && (i.Name == "" || e.Token == i.Name) && !renamed
}

// Clears reports whether physicalID is the old resource that is deleted before this entry's create
// replaces it; see [Intent.Clears].
func (e Entry) Clears(physicalID string) bool { return e.clears == shortHash(physicalID) }

// Older reports whether physicalID is one of the resources that could be mistaken for the result of
// this entry's create, but that existed before the create was recorded; see [Intent.LookAlikes].
func (e Entry) Older(physicalID string) bool { return strings.Contains(e.older, shortHash(physicalID)) }

// PlannedOtherwise reports whether any property in [Intent.Planned] is missing or different in
// properties. The planned properties were used to search for existing resources that could be
// mistaken for the create's result. If they have changed, that search may have missed some.
func (e Entry) PlannedOtherwise(properties *value.Object) bool {
	are := propertyHashes(properties)
	return slices.ContainsFunc(strings.Fields(e.planned), func(was string) bool { return !slices.Contains(are, was) })
}

// propertyHashes returns name=hash for each property.
func propertyHashes(properties *value.Object) (all []string) {
	for name, v := range properties.All() {
		all = append(all, name+"="+shortHash(value.JSON(v)))
	}
	return all
}

// Withdrawn returns the names of the properties that an earlier attempt at this create had, and
// that are missing or different in settings. See [Intent.Settings].
func (e Entry) Withdrawn(settings *value.Object) (names []string) {
	are := propertyHashes(settings)
	for _, was := range strings.Fields(e.settings) {
		if name, _, _ := strings.Cut(was, "="); !slices.Contains(are, was) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// SentOtherwise reports whether settings differs from the properties that earlier attempts at this
// create recorded in [Intent.Settings].
func (e Entry) SentOtherwise(settings *value.Object) bool {
	return e.withSettings(nil) != Entry{}.withSettings(settings)
}

func (e Entry) withSettings(more *value.Object) string {
	return union(e.settings, propertyHashes(more))
}

// Members returns the elements of the resource's list properties that any attempt at this create
// recorded; see [Intent.Members].
func (e Entry) Members() []string { return strings.Fields(e.members) }

// Places returns the places that attempts at this create passed to [Ledger.SendingTo]. recorded is false if the
// entry does not say.
func (e Entry) Places() (places []string, recorded bool) {
	return strings.Fields(e.places), e.places != ""
}

// Prerequisites returns the [Intent.Prerequisites] that all attempts at this create had in common.
func (e Entry) Prerequisites() []string { return strings.Fields(e.prerequisites) }

// union adds words to a sorted, space-separated set.
func union(set string, words []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(append(strings.Fields(set), words...)))), " ")
}

// HasOlder reports whether any resource that could be mistaken for the create's result existed
// before the create was recorded.
func (e Entry) HasOlder() bool { return e.older != "" }

// Aside returns the key, LOGICALID@HASH, to which an entry moves when a new create needs its
// logical ID. The key cannot collide with a logical ID, because those never contain @.
func Aside(logicalID string, e Entry) string {
	return logicalID + "@" + shortHash(e.Base+" "+e.Token)
}

// Subject returns the logical ID in the key of a ledger entry, without any suffix that [Aside]
// added.
func Subject(name string) string {
	id, _, _ := strings.Cut(name, "@")
	return id
}

// ByName reports whether the ledger entry's Token holds a physical name rather than an idempotency
// token.
func (e Entry) ByName() bool { return strings.HasPrefix(e.Base, adoptBase) }

// done reports whether row, a resource in state, is the one that the entry's create made.
func (e Entry) done(row *Resource) bool {
	if row == nil || row.ResourceType != e.Type() {
		return false
	}
	if e.ByName() {
		return NameIn(row.ResourceType, row.PhysicalID) == e.Token
	}
	if strings.HasPrefix(e.Base, replaceBase) {
		return !strings.HasSuffix(e.Base, ":"+shortHash(row.PhysicalID))
	}
	return true
}

// matchesCreationTime reports whether the entry's create can have made an existing resource of the
// same name. The resource must have been created after the request was recorded, and before the
// request failed or its run ended (abandonedAt), allowing for clock skew.
//
// created is zero if the service does not report it or access is denied. The result is then true
// only if neither end time is recorded, because they cannot be checked.
func (e Entry) matchesCreationTime(created time.Time, abandonedAt int64) bool {
	bounded := abandonedAt > 0 && e.FirstSentAt <= abandonedAt
	if created.IsZero() {
		return e.FailedAt == 0 && !bounded
	}
	return !created.Before(time.UnixMilli(e.FirstSentAt).Add(-Skew)) &&
		(e.FailedAt == 0 || createdNoLaterThan(created, e.FailedAt)) &&
		(!bounded || createdNoLaterThan(created, abandonedAt))
}

// createdNoLaterThan reports whether created is no later than ms, allowing for clock skew.
func createdNoLaterThan(created time.Time, ms int64) bool {
	return !created.After(time.UnixMilli(ms).Add(Skew))
}

// untagged is the first character of the idempotency token of a create that is sent without an
// ownership tag. Other tokens are lowercase hexadecimal.
const untagged = "F"

// OwnerTagOf returns the ownership tag for a create's idempotency token, or "" if the create is
// sent without a tag. It ignores the "-N" suffix that numbers the attempts of a Cloud Control
// create.
func OwnerTagOf(token string) string {
	tag, _, _ := strings.Cut(token, "-")
	if strings.HasPrefix(tag, untagged) {
		return ""
	}
	return tag
}

// OwnerTag returns the value of the tag that ties a resource to this create. That is normally the
// idempotency token, or "" if the create was sent without a tag.
//
// If Token is a physical name, anyone could guess it, so the value is a hash keyed with the
// ledger's nonce. That hash is returned even if the create was sent without a tag.
func (e Entry) OwnerTag(nonce, logicalID string) string {
	if !e.ByName() {
		return OwnerTagOf(e.Token)
	}
	h := hmac.New(sha256.New, []byte(nonce))
	h.Write([]byte(Subject(logicalID) + "\x00" + e.Token + "\x00" + strconv.FormatInt(e.FirstSentAt, 10)))
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// Replaces reports whether this entry's create replaces the resource with the given ID.
func (e Entry) Replaces(physicalID string) bool {
	return e.Base == Intent{Type: e.Type(), Replaces: physicalID}.base()
}
