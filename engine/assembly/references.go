package assembly

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/byname"
)

// A ReferenceKind is the way in which one stack depends on another.
type ReferenceKind int

// The kinds of references.
const (
	Dependency ReferenceKind = iota // declared in the manifest
	Import                          // Fn::ImportValue
	// OutputRead is a Fn::GetStackOutput. The producer is deployed first if both stacks are
	// selected, but selecting the consumer does not select the producer.
	OutputRead
	// NameRead reads an SSM parameter or a secret that the producer declares under a literal name in
	// the same environment. It orders stacks like OutputRead, unless that would close a cycle.
	NameRead
)

// A Reference is a dependency of a stack, or of its nested stacks, on another stack.
type Reference struct {
	Consumer, Producer *Stack
	Kind               ReferenceKind
	Name               string // the name of the export, output, parameter or secret

	throughRole bool
}

// References returns the references between the assembly's stacks. It ignores export and stack
// names that are computed by intrinsic functions. If several stacks export the same name, the
// producer is the stack in the consumer's account and region or, failing that, the first in the
// assembly. References of the kind NameRead come last. The stacks of one [Environment] refer to no
// other's, so that a selection means the same whichever environments were synthesized.
func (a *Assembly) References() (all []Reference) {
	if a.cachedReferences != nil {
		return slices.Clone(a.cachedReferences())
	}
	if len(a.Environments) == 0 {
		return a.references()
	}
	for _, e := range a.Environments {
		all = append(all, a.Within(e.Name).references()...)
	}
	return all
}

// WithCachedReferences returns a copy that finds its references only once, for a caller that makes many
// selections. The stacks must not change while the copy is in use.
func (a *Assembly) WithCachedReferences() *Assembly {
	cached := *a
	cached.cachedReferences = sync.OnceValue(a.References)
	return &cached
}

func (a *Assembly) references() (all []Reference) {
	byID, exporters := map[string]*Stack{}, map[string][]*Stack{}
	for _, s := range a.Stacks {
		byID[s.ID] = s
		for t := range s.templates() {
			for _, o := range t.Outputs {
				if name, ok := o.ExportName.(string); ok {
					exporters[name] = append(exporters[name], s)
				}
			}
		}
	}
	seen := map[Reference]bool{}
	for _, s := range a.Stacks {
		add := func(r Reference) {
			r.Consumer = s
			if r.Producer != nil && r.Producer != s && !seen[r] {
				all, seen[r] = append(all, r), true
			}
		}
		for _, id := range s.DependsOn {
			add(Reference{Producer: byID[id], Kind: Dependency})
		}
		for t := range s.templates() {
			findReferences(t.Body, func(name string) {
				if of := exporters[name]; len(of) > 0 {
					add(Reference{Producer: cmp.Or(bestMatch(of, s.Region, s.AccountID), of[0]), Kind: Import, Name: name})
				}
			}, func(args *value.Object) {
				add(Reference{Producer: a.outputSource(s, args), Kind: OutputRead, Name: args.String("OutputName"), throughRole: args.Has("RoleArn")})
			})
		}
	}
	return append(all, a.nameReads()...)
}

// selects reports whether selecting the consumer also selects the producer.
func (r Reference) selects() bool { return r.Kind == Dependency || r.Kind == Import }

// mayCloseCycle reports whether a cycle drops the reference from the order instead of being an
// error. The CDK lets two deployed stacks read each other's parameters and secrets or, through an
// IAM role in another account, each other's outputs.
func (r Reference) mayCloseCycle() bool { return r.throughRole || r.Kind == NameRead }

func (a *Assembly) nameReads() (all []Reference) {
	stacks := make([]byname.Stack, len(a.Stacks))
	for i, s := range a.Stacks {
		linked := byname.Stack{ID: s.ArtifactID, Account: s.AccountID, Region: s.Region}
		for t := range s.templates() {
			for _, r := range t.Resources {
				linked.Resources = append(linked.Resources, byname.Resource{Type: r.Type, Properties: r.Properties})
				linked.Values = append(linked.Values, r.Properties)
			}
			for _, o := range t.Outputs {
				linked.Values = append(linked.Values, o.Value)
			}
			for _, p := range t.Parameters {
				if strings.HasPrefix(p.Type, "AWS::SSM::Parameter::") {
					linked.Parameters = append(linked.Parameters, p.Default)
				}
				linked.Values = append(linked.Values, p.Default)
			}
		}
		stacks[i] = linked
	}
	for _, l := range byname.Links(stacks) {
		all = append(all, Reference{Consumer: a.Stacks[l.Reader], Producer: a.Stacks[l.Writer], Kind: NameRead, Name: l.Name})
	}
	return all
}

var roleAccount = regexp.MustCompile(`:iam::(\d{12}):role/`)

// outputSource returns the stack that the arguments of Fn::GetStackOutput name, or nil.
func (a *Assembly) outputSource(reader *Stack, args *value.Object) *Stack {
	account := reader.AccountID
	if role, ok := args.Get("RoleArn"); ok {
		// Search the JSON text, because the ARN may be a Fn::Join instead of a string.
		m := roleAccount.FindStringSubmatch(value.JSON(role))
		if m == nil {
			return nil
		}
		account = m[1]
	}
	return a.Stack(args.String("StackName"), cmp.Or(args.String("Region"), reader.Region), account)
}

func findReferences(v any, imports func(export string), reads func(args *value.Object)) {
	switch v := v.(type) {
	case []any:
		for _, member := range v {
			findReferences(member, imports, reads)
		}
	case *value.Object:
		for name, member := range v.All() {
			if export, ok := member.(string); ok && name == "Fn::ImportValue" {
				imports(export)
			} else if args, ok := member.(*value.Object); ok && name == "Fn::GetStackOutput" {
				reads(args)
			}
			findReferences(member, imports, reads)
		}
	}
}
