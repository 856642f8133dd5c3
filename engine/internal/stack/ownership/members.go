package ownership

import (
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/model/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// The create-token ledger records each element of a create's list properties, such as a tag, as
// PROPERTY=ID. A later run that adopts the resource can then tell those elements from elements that
// someone else added. The ID is a digest of the element's key. For an inline policy it is the name,
// because the policy can only be read by name.

const (
	inlinePolicies = "Policies"
	unknownMember  = "?" // the ID of a list element whose key is missing, unresolved or secret
)

// membersOf returns the elements of a list property. A map of tags is converted to a list of Key
// and Value objects.
func membersOf(properties *value.Object, property string) []any {
	members := properties.List(property)
	if strings.HasSuffix(property, "Tags") {
		for key, v := range properties.Object(property).All() {
			members = append(members, value.NewObject("Key", key, "Value", v))
		}
	}
	return members
}

// memberKey returns the text that identifies an element within its list, such as a tag's key, or
// "".
func memberKey(member any) string {
	if o, ok := member.(*value.Object); ok {
		for _, name := range []string{"Key", "TagKey", "PolicyName", "Id"} {
			if o.Has(name) {
				return o.String(name)
			}
		}
	}
	text, _ := member.(string)
	return text
}

func memberID(property string, member any) string {
	key := memberKey(member)
	if property == inlinePolicies {
		return url.QueryEscape(key)
	}
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:6])
}

// members returns PROPERTY=ID for each element of the resource's list properties that can be
// updated in place, such as Tags. The result is stored in the create-token ledger.
func (in *Intents) members(c *plan.Change) (marks []string) {
	fixed := restype.FixedProperties(in.cloud.Router(), c.Type, c.Desired)
	for property, v := range c.Desired.All() {
		if fixed.Has(property) {
			continue
		}
		for _, member := range membersOf(c.Desired, property) {
			id := memberID(property, member)
			if key := memberKey(member); key == "" || plan.Intrinsic(v) || in.finder.HasSecret(key) || staterow.RefersToSecret(key) {
				id = unknownMember
			}
			marks = append(marks, property+"="+id)
		}
	}
	return marks
}

// DroppedMembers maps each list property, such as Tags, to the IDs of the elements that an earlier
// run's create sent and that the app no longer declares.
type DroppedMembers map[string][]string

// DroppedSince returns the list elements that an earlier run's create sent and that are missing
// from the properties declared now.
func DroppedSince(earlier state.Entry, declared *value.Object) DroppedMembers {
	dropped := DroppedMembers{}
	for _, mark := range earlier.Members() {
		property, id, _ := strings.Cut(mark, "=")
		ids := dropped[property]
		if !slices.ContainsFunc(membersOf(declared, property), func(m any) bool { return memberID(property, m) == id }) {
			ids = append(ids, id)
		}
		dropped[property] = ids
	}
	return dropped
}

// Any reports whether the app has dropped an element of a list property. Elements whose IDs are
// unknown do not count.
func (d DroppedMembers) Any(property string) bool {
	return slices.ContainsFunc(d[property], func(id string) bool { return id != unknownMember })
}

// Complete reports whether the create-token ledger has an ID for every element that the earlier
// create sent in a list property.
func (d DroppedMembers) Complete(property string) bool {
	ids, recorded := d[property]
	return recorded && !slices.Contains(ids, unknownMember)
}

// ReadHint returns a Policies property that names the inline policies which the app has dropped, or
// nil. Reading the resource from AWS needs that property, because inline policies are read only by
// name.
func (d DroppedMembers) ReadHint() *value.Object {
	var policies []any
	for _, id := range d[inlinePolicies] {
		if name, err := url.QueryUnescape(id); err == nil && id != unknownMember {
			policies = append(policies, value.NewObject("PolicyName", name))
		}
	}
	if policies == nil {
		return nil
	}
	return value.NewObject(inlinePolicies, policies)
}

// AddTo makes an update remove the list elements that the app has dropped, by adding them to the
// update's previous properties. It adds only elements that are still in live, the properties read
// from AWS, and reports whether it added any.
func (d DroppedMembers) AddTo(previous, live *value.Object, property string) (added bool) {
	isMap := previous.Object(property) != nil || (!previous.Has(property) && live.Object(property) != nil)
	for _, member := range membersOf(live, property) {
		if !slices.Contains(d[property], memberID(property, member)) {
			continue
		}
		added = true
		if tag, ok := member.(*value.Object); ok && isMap {
			previous.Set(property, staterow.Merge(previous.Object(property), value.NewObject(memberKey(tag), tag.Value("Value"))))
		} else {
			previous.Set(property, append(slices.Clone(previous.List(property)), member))
		}
	}
	return added
}
