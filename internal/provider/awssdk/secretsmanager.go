package awssdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/provider"
)

func secretsClient(s *provider.Session) *secretsmanager.Client {
	return provider.Client(s, secretsmanager.NewFromConfig)
}

func secretsManagerResources() []provider.Resource {
	return []provider.Resource{secret(), secretPolicy()}
}

const defaultSecretKey = "alias/aws/secretsmanager"

var secretGone = []string{"ResourceNotFoundException"}

var (
	createSecretInput = provider.Bind[secretsmanager.CreateSecretInput](
		provider.Token("ClientRequestToken"),
		provider.Rename{"ReplicaRegions": "AddReplicaRegions"})
	updateSecretInput = provider.Bind[secretsmanager.UpdateSecretInput](
		provider.Sparse(),
		provider.ID("SecretId"),
		defaults("AWS::SecretsManager::Secret"))
	randomPassword    = provider.Shape[secretsmanager.GetRandomPasswordInput](asIs)
	replicaRegions    = provider.Bind[secretsmanager.ReplicateSecretToRegionsInput](provider.ID("SecretId"), provider.Only("ReplicaRegions"), provider.Rename{"ReplicaRegions": "AddReplicaRegions"})
	errTemplateNoJSON = errors.New("GenerateSecretString.SecretStringTemplate is not a JSON object")
)

// A secret is identified by its ARN, which ends in six random characters. A generated value is
// never read back, and is regenerated only when GenerateSecretString changes.
func secret() provider.Resource {
	return provider.Resource{
		Type:      "AWS::SecretsManager::Secret",
		ReadFirst: []string{"ReplicaRegions"},
		Name:      "Name",
		Inputs:    []provider.Input{createSecretInput},
		Updates:   []provider.Input{updateSecretInput},
		Handled:   []string{"GenerateSecretString", "ReplicaRegions"},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				in := &secretsmanager.TagResourceInput{SecretId: &r.PhysicalID}
				for k, v := range tags {
					in.Tags = append(in.Tags, types.Tag{Key: aws.String(k), Value: aws.String(v)})
				}
				_, err := secretsClient(r.Session).TagResource(ctx, in)
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := secretsClient(r.Session).UntagResource(ctx, &secretsmanager.UntagResourceInput{SecretId: &r.PhysicalID, TagKeys: keys})
				return err
			},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			in, err := createSecretInput.Input(r)
			if err != nil {
				return provider.Created{}, err
			}
			if r.Properties.Has("GenerateSecretString") {
				if in.SecretString, err = generateSecret(ctx, r); err != nil {
					return provider.Created{}, err
				}
			}
			out, err := secretsClient(r.Session).CreateSecret(ctx, in)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.ARN, Attributes: versionAttributes(r, out.VersionId)}, nil
		},
		Update: updateSecret,
		Read:   readSecret,
		Delete: func(ctx context.Context, r *provider.Request) error {
			c := secretsClient(r.Session)
			if regions := replicaDifference(r.Properties, nil); len(regions) > 0 {
				_, err := c.RemoveRegionsFromReplication(ctx, &secretsmanager.RemoveRegionsFromReplicationInput{SecretId: &r.PhysicalID, RemoveReplicaRegions: regions})
				if err != nil {
					return err
				}
			}
			_, err := c.DeleteSecret(ctx, &secretsmanager.DeleteSecretInput{SecretId: &r.PhysicalID, ForceDeleteWithoutRecovery: aws.Bool(true)})
			return err
		},
		Gone: secretGone,
		// Recognize the secret by the create's client token, which becomes the ID of its first
		// version. A secret without a value has no version, so also check the ownership tag.
		Find: func(ctx context.Context, r *provider.Request) (string, error) {
			out, err := secretsClient(r.Session).DescribeSecret(ctx, &secretsmanager.DescribeSecretInput{SecretId: aws.String(text(r.Properties, "Name"))})
			if provider.HasCode(err, secretGone...) || (err == nil && out.DeletedDate != nil) {
				return "", nil
			} else if err != nil {
				return "", err
			}
			_, hasVersion := out.VersionIdsToStages[r.Token]
			tags := tagMap(out.Tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })
			switch {
			case hasVersion, provider.CreatedWith(r.OwnerTag, tags):
				return aws.ToString(out.ARN), nil
			case r.OwnerTag == "" && len(out.VersionIdsToStages) == 0:
				return "", provider.ErrUntagged
			}
			return "", nil
		},
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("Id", r.PhysicalID)
		},
		KeyLookup: secretNamed,
	}
}

func secretNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	out, err := secretsClient(r.Session).DescribeSecret(ctx, &secretsmanager.DescribeSecretInput{SecretId: &r.Name})
	if err != nil {
		return nil, err
	}
	h := &provider.Holder{PhysicalID: aws.ToString(out.ARN)}
	if out.DeletedDate != nil {
		h.Problem = "secret " + r.Name + " is scheduled for deletion, and keeps its name until then"
		h.Remedy = "choose another Name; or restore the secret in Secrets Manager and import it" + advice.RenameInCopy
	}
	return h, nil
}

// readSecret returns the same properties as a Cloud Control read. It is used instead because Cloud
// Control also requires permission to read the secret's value.
func readSecret(ctx context.Context, r *provider.Request) (*value.Object, error) {
	out, err := secretsClient(r.Session).DescribeSecret(ctx, &secretsmanager.DescribeSecretInput{SecretId: &r.PhysicalID})
	if err != nil {
		return nil, err
	}
	if out.DeletedDate != nil {
		return nil, fmt.Errorf("the secret is scheduled for deletion: %w", provider.ErrNotFound)
	}
	set := func(o *value.Object, name string, text *string) {
		if aws.ToString(text) != "" {
			o.Set(name, *text)
		}
	}
	replicas, tags := []any{}, []any{}
	for _, status := range out.ReplicationStatus {
		replica := value.NewObject("Region", aws.ToString(status.Region))
		set(replica, "KmsKeyId", status.KmsKeyId)
		replicas = append(replicas, replica)
	}
	for _, tag := range out.Tags {
		tags = append(tags, value.NewObject("Key", aws.ToString(tag.Key), "Value", aws.ToString(tag.Value)))
	}
	model := value.NewObject("Id", aws.ToString(out.ARN), "Name", aws.ToString(out.Name), "ReplicaRegions", replicas, "Tags", tags)
	set(model, "Description", out.Description)
	set(model, "KmsKeyId", out.KmsKeyId)
	set(model, "Type", out.Type)
	return model, nil
}

func updateSecret(ctx context.Context, r *provider.Request, d provider.Diff) (out provider.Updated, _ error) {
	c := secretsClient(r.Session)
	next, err := valueToWrite(ctx, r, d, &out)
	if err != nil {
		return out, err
	}
	if next != nil || d.Changed("Description", "KmsKeyId", "Type") {
		in, err := updateSecretInput.Input(r)
		if err != nil {
			return out, err
		}
		in.SecretString = next
		var replaced string
		if next != nil {
			replaced = restorableVersion(ctx, r)
		}
		updated, err := c.UpdateSecret(ctx, in)
		if err != nil {
			return out, err
		}
		if next != nil {
			out.Attributes = value.NewObject(deployedVersion, aws.ToString(updated.VersionId), replacedVersion, replaced)
		}
	}
	if d.Changed("ReplicaRegions") {
		return out, updateReplicas(ctx, r)
	}
	return out, nil
}

// updateReplicas removes only the replicas whose regions left the list. A replica that gets another key
// is replicated again, because its readers would fail if it were removed first.
func updateReplicas(ctx context.Context, r *provider.Request) error {
	c := secretsClient(r.Session)
	had, wanted := replicaDifference(r.Previous, nil), replicaDifference(r.Properties, nil)
	if gone := slices.DeleteFunc(slices.Clone(had), func(region string) bool { return slices.Contains(wanted, region) }); len(gone) > 0 {
		_, err := c.RemoveRegionsFromReplication(ctx, &secretsmanager.RemoveRegionsFromReplicationInput{SecretId: &r.PhysicalID, RemoveReplicaRegions: gone})
		if err != nil {
			return err
		}
	}
	in, err := replicaRegions.Input(r)
	if err != nil {
		return err
	}
	changed := replicaDifference(r.Properties, r.Previous)
	in.AddReplicaRegions = slices.DeleteFunc(in.AddReplicaRegions, func(replica types.ReplicaRegionType) bool {
		return !slices.Contains(changed, aws.ToString(replica.Region))
	})
	if len(in.AddReplicaRegions) == 0 {
		return nil
	}
	out, err := c.ReplicateSecretToRegions(ctx, in)
	if err != nil {
		return err
	}
	for _, replica := range in.AddReplicaRegions {
		if slices.Contains(had, aws.ToString(replica.Region)) {
			err = errors.Join(err, ensureReplicaKey(ctx, r, replica, out.ReplicationStatus))
		}
	}
	return err
}

// ensureReplicaKey sets an existing replica's key in the replica's region if reported lists it with
// another key. AWS documents that a replica's key can be updated, but not that replicating again does so.
func ensureReplicaKey(ctx context.Context, r *provider.Request, replica types.ReplicaRegionType, reported []types.ReplicationStatusType) error {
	region, key := aws.ToString(replica.Region), cmp.Or(aws.ToString(replica.KmsKeyId), defaultSecretKey)
	hasOtherKey := func(s types.ReplicationStatusType) bool {
		return aws.ToString(s.Region) == region && cmp.Or(aws.ToString(s.KmsKeyId), defaultSecretKey) != key
	}
	if !slices.ContainsFunc(reported, hasOtherKey) {
		return nil
	}
	replicaARN := strings.Replace(r.PhysicalID, ":"+r.Stack.Region+":", ":"+region+":", 1)
	in := &secretsmanager.UpdateSecretInput{SecretId: &replicaARN, KmsKeyId: &key}
	if _, err := secretsClient(r.Session).UpdateSecret(ctx, in, func(o *secretsmanager.Options) { o.Region = region }); err != nil {
		return fmt.Errorf("changing the key of the replica in %s: %w", region, err)
	}
	return nil
}

// replicaDifference returns the regions of the replicas in props that other lacks or encrypts with
// a different key.
func replicaDifference(props, other *value.Object) []string {
	var out []string
	for _, v := range props.List("ReplicaRegions") {
		if o, ok := v.(*value.Object); ok && !slices.ContainsFunc(other.List("ReplicaRegions"), func(w any) bool { return value.Equal(v, w) }) {
			out = append(out, text(o, "Region"))
		}
	}
	return out
}

// generateSecret requests a random password and, if GenerateStringKey is set, inserts it into
// SecretStringTemplate.
func generateSecret(ctx context.Context, r *provider.Request) (*string, error) {
	how := r.Properties.Object("GenerateSecretString")
	in, err := randomPassword(how)
	if err != nil {
		return nil, fmt.Errorf("GenerateSecretString: %w", err)
	}
	key := text(how, "GenerateStringKey")
	full, err := value.ParseObject([]byte(text(how, "SecretStringTemplate")))
	if key != "" && err != nil {
		return nil, errTemplateNoJSON // the parse error could quote a secret
	}
	out, err := secretsClient(r.Session).GetRandomPassword(ctx, &in)
	if err != nil {
		return nil, err
	}
	if key == "" {
		return out.RandomPassword, nil
	}
	full.Set(key, aws.ToString(out.RandomPassword))
	return aws.String(value.JSON(full)), nil
}

var putSecretPolicyInput = provider.Bind[secretsmanager.PutResourcePolicyInput]()

// A secret has one resource policy, which is identified by the secret's ARN.
func secretPolicy() provider.Resource {
	return provider.Resource{
		Type:    "AWS::SecretsManager::ResourcePolicy",
		PutOn:   []string{"SecretId"},
		Inputs:  []provider.Input{putSecretPolicyInput},
		Updates: []provider.Input{putSecretPolicyInput},
		Create:  createBy(secretsClient, (*secretsmanager.Client).PutResourcePolicy, putSecretPolicyInput, func(o *secretsmanager.PutResourcePolicyOutput) *string { return o.ARN }),
		Update:  updateBy(secretsClient, (*secretsmanager.Client).PutResourcePolicy, putSecretPolicyInput),
		Delete:  provider.Call(secretsClient, (*secretsmanager.Client).DeleteResourcePolicy, byID[secretsmanager.DeleteResourcePolicyInput]("SecretId")),
		Gone:    secretGone,
		Known:   knownID("Id"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := secretsClient(r.Session).GetResourcePolicy(ctx, &secretsmanager.GetResourcePolicyInput{SecretId: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			if aws.ToString(out.ResourcePolicy) == "" {
				return nil, provider.ErrNotFound
			}
			props := pickKeys(r.Properties, "SecretId", "BlockPublicPolicy")
			props.Set("ResourcePolicy", parsed(*out.ResourcePolicy))
			return props, nil
		},
	}
}
