package awssdk

import (
	"context"
	"fmt"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

func kmsClient(s *provider.Session) *kms.Client { return provider.Client(s, kms.NewFromConfig) }

func kmsOnce(s *provider.Session) *kms.Client { return provider.OnceClient(s, kms.NewFromConfig) }

func kmsResources() []provider.Resource { return []provider.Resource{key(), keyAlias()} }

var kmsGone = []string{"NotFoundException"}

var (
	createKeyInput = provider.Bind[kms.CreateKeyInput](provider.Rename{"KeyPolicy": "Policy"}, provider.JSON("KeyPolicy"))
	// updateKeyInput covers the properties that updateKey can change.
	updateKeyInput = provider.Bind[kms.CreateKeyInput](provider.Rename{"KeyPolicy": "Policy"},
		provider.Only("KeyPolicy", "Description", "BypassPolicyLockoutSafetyCheck"))
)

// A key is identified by its ID. Delete only schedules the deletion; a key that is pending deletion
// counts as deleted.
func key() provider.Resource {
	return provider.Resource{
		Type:    "AWS::KMS::Key",
		Inputs:  []provider.Input{createKeyInput},
		Updates: []provider.Input{updateKeyInput},
		Handled: []string{"PendingWindowInDays"}, // only ScheduleKeyDeletion uses this property
		Satellites: []provider.Satellite{{
			Properties: []string{"Enabled", "EnableKeyRotation", "RotationPeriodInDays"}, Put: putKeyState,
		}},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				in := &kms.TagResourceInput{KeyId: &r.PhysicalID}
				for k, v := range tags {
					in.Tags = append(in.Tags, types.Tag{TagKey: aws.String(k), TagValue: aws.String(v)})
				}
				_, err := kmsClient(r.Session).TagResource(ctx, in)
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := kmsClient(r.Session).UntagResource(ctx, &kms.UntagResourceInput{KeyId: &r.PhysicalID, TagKeys: keys})
				return err
			},
		},
		Create: createBy(kmsOnce, (*kms.Client).CreateKey, createKeyInput, func(o *kms.CreateKeyOutput) *string { return o.KeyMetadata.KeyId }),
		Update: updateKey,
		Delete: func(ctx context.Context, r *provider.Request) error {
			in := &kms.ScheduleKeyDeletionInput{KeyId: &r.PhysicalID}
			if days, ok := value.Integer(r.Properties.Value("PendingWindowInDays")); ok {
				in.PendingWindowInDays = aws.Int32(int32(days))
			}
			c := kmsClient(r.Session)
			_, err := c.ScheduleKeyDeletion(ctx, in)
			if provider.HasCode(err, "KMSInvalidStateException") {
				out, readErr := c.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: &r.PhysicalID})
				if readErr == nil && (out.KeyMetadata.KeyState == types.KeyStatePendingDeletion || out.KeyMetadata.KeyState == types.KeyStatePendingReplicaDeletion) {
					return nil
				}
			}
			return err
		},
		Gone: kmsGone,
		Find: byTag(findKey),
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Arn", arn(r, "kms", "key/"+r.PhysicalID), "KeyId", r.PhysicalID)
		},
	}
}

func updateKey(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	c := kmsClient(r.Session)
	if d.Changed("Description") {
		description := text(r.Properties, "Description")
		if _, err := c.UpdateKeyDescription(ctx, &kms.UpdateKeyDescriptionInput{KeyId: &r.PhysicalID, Description: &description}); err != nil {
			return provider.Updated{}, err
		}
	}
	if !d.Changed("KeyPolicy") {
		return provider.Updated{}, nil
	}
	policy := document(r.Properties, "KeyPolicy")
	if policy == "" {
		policy = value.JSON(value.NewObject("Version", "2012-10-17", "Statement", []any{value.NewObject(
			"Sid", "Enable IAM User Permissions", "Effect", "Allow",
			"Principal", value.NewObject("AWS", globalARN(r, "iam", "root")), "Action", "kms:*", "Resource", "*")}))
	}
	_, err := c.PutKeyPolicy(ctx, &kms.PutKeyPolicyInput{
		KeyId: &r.PhysicalID, PolicyName: aws.String("default"), Policy: &policy,
		BypassPolicyLockoutSafetyCheck: text(r.Properties, "BypassPolicyLockoutSafetyCheck") == "true",
	})
	return provider.Updated{}, err
}

// putKeyState enables or disables the key and its rotation. Rotation cannot change on a disabled
// key, so the key is enabled first and disabled last.
func putKeyState(ctx context.Context, r *provider.Request) error {
	c := kmsClient(r.Session)
	enabled := func(o *value.Object) bool { return text(o, "Enabled") != "false" }
	rotation := func(o *value.Object) string {
		if !isTrue(o, "EnableKeyRotation") {
			return "off"
		}
		return text(o, "RotationPeriodInDays")
	}
	now, before := rotation(r.Properties), rotation(r.Previous)
	if !enabled(r.Previous) && (enabled(r.Properties) || now != before) {
		if _, err := c.EnableKey(ctx, &kms.EnableKeyInput{KeyId: &r.PhysicalID}); err != nil {
			return err
		}
	}
	switch {
	case now == before:
	case now == "off":
		if _, err := c.DisableKeyRotation(ctx, &kms.DisableKeyRotationInput{KeyId: &r.PhysicalID}); err != nil {
			return err
		}
	default:
		in := &kms.EnableKeyRotationInput{KeyId: &r.PhysicalID}
		if now != "" {
			days, ok := value.Integer(now)
			if !ok || days != int64(int32(days)) {
				return fmt.Errorf("RotationPeriodInDays of %s is not an integer", r.LogicalID)
			}
			in.RotationPeriodInDays = aws.Int32(int32(days))
		} else if before != "off" {
			in.RotationPeriodInDays = aws.Int32(365) // the period was removed; restore the default
		}
		if _, err := c.EnableKeyRotation(ctx, in); err != nil {
			return err
		}
	}
	if enabled(r.Properties) {
		return nil
	}
	_, err := c.DisableKey(ctx, &kms.DisableKeyInput{KeyId: &r.PhysicalID})
	return err
}

// findKey searches all of the account's KMS keys for this create's ownership tag. A key has no name
// or client token to search by, and a key left untracked is billed monthly. It skips keys that are
// pending deletion, which stay listed with their tags for weeks.
func findKey(ctx context.Context, r *provider.Request) (string, error) {
	c := kmsClient(r.Session)
	var found string
	var mu sync.Mutex
	for page, err := range paging.All(ctx, kms.NewListKeysPaginator(c, &kms.ListKeysInput{})) {
		if err != nil {
			return "", err
		}
		err = forEach(ctx, page.Keys, func(ctx context.Context, k types.KeyListEntry) error {
			out, err := c.ListResourceTags(ctx, &kms.ListResourceTagsInput{KeyId: k.KeyId})
			if provider.AccessDenied(err) {
				// If the deploy role cannot read a key's tags, assume that the key belongs to
				// someone else.
				return nil
			} else if err != nil {
				return ignoreNotFound(err, []string{"NotFoundException"})
			}
			tags := tagMap(out.Tags, func(t types.Tag) (k, v *string) { return t.TagKey, t.TagValue })
			if !provider.CreatedWith(r.OwnerTag, tags) {
				return nil
			}
			key, err := c.DescribeKey(ctx, &kms.DescribeKeyInput{KeyId: k.KeyId})
			if err == nil && key.KeyMetadata.KeyState != types.KeyStatePendingDeletion && key.KeyMetadata.KeyState != types.KeyStatePendingReplicaDeletion {
				mu.Lock()
				defer mu.Unlock()
				found = aws.ToString(k.KeyId)
			}
			return err
		})
		if err != nil {
			return "", err
		}
		if found != "" {
			return found, nil
		}
	}
	return "", nil
}

var (
	createKeyAliasInput = provider.Bind[kms.CreateAliasInput]()
	updateKeyAliasInput = provider.Bind[kms.UpdateAliasInput](provider.ID("AliasName"))
)

// A KMS alias is identified by its alias name.
func keyAlias() provider.Resource {
	return provider.Resource{
		Type:    "AWS::KMS::Alias",
		Inputs:  []provider.Input{createKeyAliasInput},
		Updates: []provider.Input{updateKeyAliasInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if _, err := provider.Invoke(ctx, r, kmsOnce, (*kms.Client).CreateAlias, createKeyAliasInput); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: text(r.Properties, "AliasName")}, nil
		},
		Update: updateBy(kmsClient, (*kms.Client).UpdateAlias, updateKeyAliasInput),
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := kmsClient(r.Session).DeleteAlias(ctx, &kms.DeleteAliasInput{AliasName: &r.PhysicalID})
			return err
		},
		Gone: kmsGone,
		// If the create's response was lost, accept an alias with the desired name that points to
		// the desired key.
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			// TargetKeyId is absent if the key has not been created yet. No alias can point to the
			// key then.
			if !r.Properties.Has("TargetKeyId") {
				return "", nil
			}
			name := text(r.Properties, "AliasName")
			pages := kms.NewListAliasesPaginator(kmsClient(r.Session), &kms.ListAliasesInput{KeyId: aws.String(text(r.Properties, "TargetKeyId"))})
			for page, err := range paging.All(ctx, pages) {
				if err != nil {
					return "", err
				}
				for _, a := range page.Aliases {
					if aws.ToString(a.AliasName) == name {
						return name, nil
					}
				}
			}
			return "", nil
		},
		KeyLookup: keyAliasNamed,
	}
}

func keyAliasNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	pages := kms.NewListAliasesPaginator(kmsClient(r.Session), &kms.ListAliasesInput{Limit: aws.Int32(100)})
	for page, err := range paging.All(ctx, pages) {
		if err != nil {
			return nil, err
		}
		for _, alias := range page.Aliases {
			if aws.ToString(alias.AliasName) == r.Name {
				return &provider.Holder{PhysicalID: r.Name}, nil
			}
		}
	}
	return nil, nil
}
