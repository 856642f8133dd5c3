package awssdk

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func iamClient(s *provider.Session) *iam.Client {
	return provider.Client(s, iam.NewFromConfig)
}

func iamOnce(s *provider.Session) *iam.Client { return provider.OnceClient(s, iam.NewFromConfig) }

func iamTagMap(tags []types.Tag) map[string]string {
	return tagMap(tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })
}

func iamResources() []provider.Resource {
	return []provider.Resource{role(), inlinePolicy(), managedPolicy(), instanceProfile(), user(), group(), userToGroup(), accessKey(), oidcProvider(), serviceLinkedRole()}
}

const noSuchEntity = "NoSuchEntity"

var iamGone = []string{noSuchEntity, "NoSuchEntityException"}

func ignoreIAMNotFound(err error) error {
	if provider.HasCode(err, iamGone...) {
		return nil
	}
	return err
}

// iamPath returns the Path property, which defaults to "/".
func iamPath(r *provider.Request) string {
	if p := text(r.Properties, "Path"); p != "" {
		return p
	}
	return "/"
}

// knownARN returns a function that computes the Arn attribute of a role, user, group or instance
// profile. It prefers the ARN in state, because an import records the one that the type's Read
// reports, whose path may differ from the declared one.
func knownARN(kind string) func(*provider.Request) *value.Object {
	return func(r *provider.Request) *value.Object {
		if recorded, ok := r.Attributes.Get("Arn"); ok && !pathChanged(r) {
			return value.NewObject("Arn", recorded)
		}
		if r.PhysicalID == "" && isUnresolved(r, "Path") {
			return nil
		}
		name := r.PhysicalID
		if name == "" {
			name = r.Name
		}
		return value.NewObject("Arn", globalARN(r, "iam", kind+iamPath(r)+name))
	}
}

func pathChanged(r *provider.Request) bool {
	return r.Previous != nil && !value.Equal(r.Previous.Value("Path"), r.Properties.Value("Path"))
}

func iamTags(tags map[string]string) []types.Tag {
	var out []types.Tag
	for k, v := range tags {
		out = append(out, types.Tag{Key: aws.String(k), Value: aws.String(v)})
	}
	return out
}

// forEachPrincipal calls do for each principal that a policy resource names.
func forEachPrincipal(ctx context.Context, props *value.Object, do func(ctx context.Context, p principal, name string) error) error {
	type named struct {
		kind principal
		name string
	}
	var all []named
	for _, kind := range []principal{roles, users, groups} {
		for _, name := range texts(props, kind.property) {
			all = append(all, named{kind, name})
		}
	}
	return forEach(ctx, all, func(ctx context.Context, n named) error { return do(ctx, n.kind, n.name) })
}

// removedPrincipals returns the roles, users and groups that old lists and new does not, as an
// object with the keys Roles, Users and Groups.
func removedPrincipals(old, new *value.Object) *value.Object {
	out := &value.Object{}
	for _, kind := range []principal{roles, users, groups} {
		out.Set(kind.property, value.FromStrings(difference(texts(old, kind.property), texts(new, kind.property))))
	}
	return out
}

// An AWS::IAM::Policy is not a separate IAM entity, but the same inline policy on each listed
// principal. It is identified by the policy name.
func inlinePolicy() provider.Resource {
	put := func(ctx context.Context, r *provider.Request) error {
		name, d := text(r.Properties, "PolicyName"), document(r.Properties, "PolicyDocument")
		return forEachPrincipal(ctx, r.Properties, func(ctx context.Context, p principal, on string) error {
			return p.put(ctx, iamClient(r.Session), on, name, d)
		})
	}
	remove := func(ctx context.Context, r *provider.Request, from *value.Object) error {
		return forEachPrincipal(ctx, from, func(ctx context.Context, p principal, on string) error {
			return p.remove(ctx, iamClient(r.Session), on, r.PhysicalID)
		})
	}
	return provider.Resource{
		Type:   "AWS::IAM::Policy",
		PutOn:  []string{"Roles", "Users", "Groups"},
		Strips: []string{"Roles", "Users", "Groups"},
		Name:   "PolicyName",
		Satellites: []provider.Satellite{{
			Properties: []string{"PolicyDocument", "Roles", "Users", "Groups"},
			Put: func(ctx context.Context, r *provider.Request) error {
				if err := put(ctx, r); err != nil {
					return err
				}
				// An interrupted update may already have put the policy under its new name. Remove
				// that name too from the principals that are no longer listed.
				if renamed := *r; r.Unsure && text(r.Properties, "PolicyName") != r.PhysicalID {
					renamed.PhysicalID = text(r.Properties, "PolicyName")
					if err := remove(ctx, &renamed, removedPrincipals(r.Previous, r.Properties)); err != nil {
						return err
					}
				}
				return remove(ctx, r, removedPrincipals(r.Previous, r.Properties))
			},
		}},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			return provider.Created{PhysicalID: text(r.Properties, "PolicyName")}, nil
		},
		// Renaming creates a new policy. The engine deletes the old one as a replaced resource. Another
		// spelling is the same policy to IAM, which keeps the first.
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			name := text(r.Properties, "PolicyName")
			if strings.EqualFold(name, r.PhysicalID) {
				name = r.PhysicalID
			}
			// An interrupted rename may have put the policy under a name that is neither the
			// physical ID nor the desired name. Nothing else would delete that policy.
			sent := text(r.Previous, "PolicyName")
			if r.Unsure && sent != "" && !strings.EqualFold(sent, name) && !strings.EqualFold(sent, r.PhysicalID) {
				interrupted := *r
				interrupted.PhysicalID = sent
				if err := remove(ctx, &interrupted, r.Previous); err != nil {
					return provider.Updated{}, err
				}
			}
			return provider.Updated{PhysicalID: name}, put(ctx, r)
		},
		Adopt:  adoptedBy(func(r *provider.Request) string { return text(r.Properties, "PolicyName") }),
		Delete: func(ctx context.Context, r *provider.Request) error { return remove(ctx, r, r.Properties) },
		Gone:   iamGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Id", r.PhysicalID)
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			props := value.NewObject("PolicyName", r.PhysicalID)
			if declared := text(r.Properties, "PolicyName"); strings.EqualFold(declared, r.PhysicalID) {
				props.Set("PolicyName", declared)
			}
			for _, kind := range []principal{roles, users, groups} {
				var on []string
				for _, name := range texts(r.Properties, kind.property) {
					d, err := kind.read(ctx, iamClient(r.Session), name, r.PhysicalID)
					if provider.HasCode(err, iamGone...) {
						continue
					} else if err != nil {
						return nil, err
					}
					on = append(on, name)
					props.Set("PolicyDocument", decodePolicyDocument(d))
				}
				if len(on) > 0 {
					props.Set(kind.property, value.FromStrings(on))
				}
			}
			if !props.Has("PolicyDocument") {
				return nil, provider.ErrNotFound
			}
			return props, nil
		},
		SDKOnly: "Cloud Control cannot identify it by its physical ID, the policy name",
	}
}
