package catalog

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/org/cdkd-action/engine/value"
)

// Removals maps the dotted path of an optional property to what happens when the property is
// removed from the template. The path "*" covers all unlisted top-level properties, for types whose
// update call replaces the whole configuration. Tags need no entry, because a removed tag is always
// deleted.
type Removals map[string]Removal

// A Removal is what the SDK provider does when one property is removed from the template.
//
// Where CloudFormation's behavior is unverified, entries follow two rules. A setting keeps its
// value if a reset would shorten retention or turn off a protection. A reference to a key, policy
// or other resource is cleared, because the deploy may delete that resource next.
type Removal struct {
	Effect Effect
	// Default is the value that an update sends to undo the property. It is "" if there is no such
	// value, or if the provider makes a separate API call instead. With the effects Keep and
	// Preset, only a rollback sends it.
	Default JSON
	Source  Source
	// Differs marks a deliberate difference from what Source says of CloudFormation. Either the provider
	// resets a value that CloudFormation keeps, which gives the same result as a fresh deployment of the
	// template, or it keeps one that CloudFormation resets.
	Differs bool
	// Disruptive marks a value that is kept because its reset can restart or slow the resource.
	Disruptive bool
	// Absent is set if an older resource may lack the setting, although a new one has Default. It is the
	// value with the same effect as no setting. A rollback restores what AWS had, instead of Default.
	Absent JSON
	// Fixed marks an Irreversible top-level property whose value no update can change. A rollback
	// that declares it again has nothing to send.
	Fixed bool
	// Case, if set, is an exception that depends on another property; see [Removal.Given].
	Case *Case

	// deployed, if not zero, replaces Effect when a deploy removes the property; see [Removal.InDeploy].
	deployed Effect
	// deployedIf, if not empty, limits deployed to the case that the removed property had this value.
	deployedIf string
}

// A Case replaces a row if the updated resource declares a dotted path with one of Values. Without
// Values, anything but an empty list matches.
type Case struct {
	Path   string
	Values []string
	Then   Removal
}

func (r Removal) except(then Removal, path string, values ...string) Removal {
	r.Case = &Case{Path: path, Values: values, Then: then}
	return r
}

// onlyIf limits a row to one case. In the others, the update omits the property.
func (r Removal) onlyIf(path string, values ...string) Removal {
	return omitted(r.Source).except(r, path, values...)
}

// Given returns the row that applies to a resource which has these properties after the removal.
func (r Removal) Given(properties *value.Object) Removal {
	if r.Case != nil && r.Case.matches(At(properties, r.Case.Path)) {
		return r.Case.Then
	}
	return r
}

func (c *Case) matches(v any) bool {
	if c.Values == nil {
		return v != nil && !value.Equal(v, []any{})
	}
	text, _ := value.Text(v)
	return slices.ContainsFunc(c.Values, func(want string) bool { return strings.EqualFold(text, want) })
}

func (r Removal) orAbsent(equivalent JSON) Removal {
	r.Absent = equivalent
	return r
}

// Found returns the value that restores the setting that a read returned. live is nil if there was none.
func (r Removal) Found(live any) any {
	if live == nil && r.Absent != "" {
		return r.Absent.Value()
	}
	return live
}

// An Effect is what happens to a setting in AWS when its property is removed from the template.
type Effect int

// The effects of removing a property.
const (
	// Reset sets the property to [Removal.Default].
	Reset Effect = iota + 1
	// Clear deletes the setting, or lets AWS choose a default.
	Clear
	// Preset is like Clear, for a setting that AWS gives every new resource, such as a bucket's
	// OwnershipControls. Rolling back an update that added the property therefore restores the
	// earlier value instead of deleting the setting.
	Preset
	// Keep leaves the value unchanged. Rolling back an update that added the property does restore
	// the earlier value.
	Keep
	// Irreversible leaves the value unchanged even in a rollback, as for a database's
	// EngineVersion.
	Irreversible
	// Omit just leaves the property out of the update request. It is for request options such as
	// ApplyImmediately, and for settings where AWS decides what an omission means.
	Omit
	// Reject means that the property cannot be removed by an in-place update.
	Reject
)

// A Source cites the evidence for what a row says about CloudFormation and AWS.
type Source string

// The sources that many rows share. See also [cdkd].
const (
	Unverified Source = ""
	// Documented is the service's API reference, the registry schema, the CloudFormation reference or the CDK's.
	Documented Source = "AWS's documentation"
	// Handler is the code of CloudFormation's own provider.
	Handler Source = "aws-cloudformation/aws-cloudformation-resource-providers-*"
	// Measured is a test on AWS whose issue number is not on record.
	Measured Source = "go-to-k/cdkd, go-to-k/cdk-real-drift or aws-cloudformation/cloudformation-coverage-roadmap"
)

// cdkd cites a test on AWS that an issue of go-to-k/cdkd reports.
func cdkd(issue int) Source { return Source("cdkd issue " + strconv.Itoa(issue)) }

func resetTo(v JSON, s Source) Removal   { return Removal{Effect: Reset, Default: v, Source: s} }
func clearWith(v JSON, s Source) Removal { return Removal{Effect: Clear, Default: v, Source: s} }
func cleared(s Source) Removal           { return Removal{Effect: Clear, Source: s} }
func preset(v JSON, s Source) Removal    { return Removal{Effect: Preset, Default: v, Source: s} }
func keptOr(v JSON, s Source) Removal    { return Removal{Effect: Keep, Default: v, Source: s} }
func kept(s Source) Removal              { return Removal{Effect: Keep, Source: s} }
func irreversible(s Source) Removal      { return Removal{Effect: Irreversible, Source: s} }
func fixed(s Source) Removal             { return Removal{Effect: Irreversible, Source: s, Fixed: true} }
func omitted(s Source) Removal           { return Removal{Effect: Omit, Source: s} }
func rejected(s Source) Removal          { return Removal{Effect: Reject, Source: s} }

// Stays reports whether a deploy leaves the removed property's value unchanged in AWS.
func (r Removal) Stays() bool { return r.Effect == Keep || r.Effect == Irreversible }

func (r Removal) differs() Removal            { r.Differs = true; return r }
func (r Removal) disruptive() Removal         { r.Disruptive = true; return r }
func (r Removal) inDeploy(e Effect) Removal   { r.deployed = e; return r }
func (r Removal) onlyFrom(old string) Removal { r.deployedIf = old; return r }

// InDeploy returns what a deploy does when the property, whose value was old, leaves the template. For
// a few properties, it follows CloudFormation and resets a value that other updates keep. Effect
// still decides whether a rollback restores the earlier value.
func (r Removal) InDeploy(old any) Removal {
	if r.deployed != 0 && (r.deployedIf == "" || old == r.deployedIf) {
		r.Effect = r.deployed
	}
	return r
}

// InDriftRevert returns what reverting drift does to a property that was set outside the app. The user
// asked for the change, so a disruptive reset is made.
func (r Removal) InDriftRevert() Removal {
	if r.Disruptive {
		r.Effect = Reset
	}
	return r
}

// For returns what removing a top-level property does, or the zero Removal.
func (rows Removals) For(property string) Removal { return cmp.Or(rows[property], rows["*"]) }

// Between yields the path and Removal of each property that is in old but not in new. An object is
// yielded before its members.
func (rows Removals) Between(old, new *value.Object) iter.Seq2[string, Removal] {
	return func(yield func(string, Removal) bool) {
		paths := slices.AppendSeq(slices.Clone(old.Keys()), maps.Keys(rows))
		slices.Sort(paths)
		for _, path := range slices.Compact(paths) {
			if row := rows.For(path); row.Effect != 0 && At(old, path) != nil && At(new, path) == nil && !yield(path, row.Given(new)) {
				return
			}
		}
	}
}

// An AttributeList is a property that lists settings by Key and Value, such as
// LoadBalancerAttributes. AWS leaves a key unchanged if an update omits it, so only a key with a
// known default can be reset.
type AttributeList struct {
	Property string
	Defaults map[string]string
	// DefaultsByType has additional defaults that depend on the resource's Type property, such as
	// "network".
	DefaultsByType map[string]map[string]string
	// Kept lists protective settings, such as deletion protection, that keep their value when
	// removed. Only a rollback resets them.
	Kept []string
}

// Removal returns what removing a key from the list does, for a resource with the given properties.
func (l AttributeList) Removal(key string, properties *value.Object) Removal {
	text := cmp.Or(l.DefaultsByType[properties.String("Type")][key], l.Defaults[key])
	switch byDefault := JSON(value.JSON(text)); {
	case strings.HasSuffix(key, ".header_value"): // an empty value removes the response header
		return clearWith(`""`, Unverified)
	case text == "":
		return kept(Unverified)
	case slices.Contains(l.Kept, key):
		return keptOr(byDefault, Unverified)
	default:
		return resetTo(byDefault, Unverified)
	}
}

// At returns the value at a dotted path, or nil. A path continues through a list that has one element.
func At(properties *value.Object, path string) any {
	if name, rest, nested := strings.Cut(path, "."); nested {
		return At(member(properties, name), rest)
	}
	return properties.Value(path)
}

// SetAt sets the value at a dotted path, and creates the objects that lead to it.
func SetAt(properties *value.Object, path string, v any) {
	name, rest, nested := strings.Cut(path, ".")
	if !nested {
		properties.Set(name, v)
		return
	}
	if !properties.Has(name) {
		properties.Set(name, value.NewObject())
	}
	if inner := member(properties, name); inner != nil {
		SetAt(inner, rest, v)
	}
}

func member(properties *value.Object, name string) *value.Object {
	if list := properties.List(name); len(list) == 1 {
		sole, _ := list[0].(*value.Object)
		return sole
	}
	return properties.Object(name)
}
