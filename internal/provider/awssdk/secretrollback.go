package awssdk

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/provider"
)

// A rollback restores a secret's value by making the version that the deploy replaced current again.
// It never generates a value, because nothing that uses the secret would know that value.

// replacedVersion is the attribute with the ID of the version that was current before deployedVersion,
// or "" if that is unknown. The label AWSPREVIOUS cannot stand in for it after two failed deploys.
const replacedVersion = "cdkd-action:replaced-version"

const currentStage = "AWSCURRENT"

func currentVersion(ctx context.Context, r *provider.Request) (string, error) {
	out, err := secretsClient(r.Session).DescribeSecret(ctx, &secretsmanager.DescribeSecretInput{SecretId: &r.PhysicalID})
	if err != nil {
		return "", err
	}
	for id, stages := range out.VersionIdsToStages {
		if slices.Contains(stages, currentStage) {
			return id, nil
		}
	}
	return "", nil
}

// restorableVersion returns the version that an update is about to replace, or "" if it is unknown.
func restorableVersion(ctx context.Context, r *provider.Request) string {
	current, err := currentVersion(ctx, r)
	byEarlierAttempt := r.Unsure && current != r.Attributes.String(deployedVersion)
	if err != nil || byEarlierAttempt {
		return ""
	}
	return current
}

// valueToWrite is like nextSecretValue, but also serves a rollback. That writes a value only if it
// cannot restore the version and the previous template has a SecretString. It sets out.Partial if the
// value stays.
func valueToWrite(ctx context.Context, r *provider.Request, d provider.Diff, out *provider.Updated) (*string, error) {
	if !r.Rollback {
		return nextSecretValue(ctx, r, d)
	}
	deployed, replaced := r.Attributes.String(deployedVersion), r.Attributes.String(replacedVersion)
	stays := "it may still have the failed deploy's value; to find the previous version, run " +
		secretsCommand(r, "list-secret-version-ids", "--include-deprecated")
	earlier := r.Revert.Attributes
	recorded := replaced != "" && deployed != earlier.String(deployedVersion) && !r.Revert.UpdateFailed
	if recorded {
		// The rollback of an earlier run needs that run's versions.
		out.Attributes = value.NewObject(deployedVersion, earlier.String(deployedVersion), replacedVersion, earlier.String(replacedVersion))
		switch restored, err := restoreVersion(ctx, r, deployed, replaced); {
		case restored, provider.Outage(err), err != nil && ctx.Err() != nil:
			return nil, err
		case err != nil:
			stays = "it still has the failed deploy's value (" + err.Error() + "); to restore the previous one, run " + secretsCommand(r,
				"update-secret-version-stage", "--version-stage", currentStage, "--move-to-version-id", replaced, "--remove-from-version-id", deployed)
		}
	}
	wrote := func(property string) bool { return d.Changed(property) && r.Previous.Has(property) }
	switch generated := r.Properties.Has("GenerateSecretString"); {
	case !wrote("GenerateSecretString") && !wrote("SecretString"):
	case !generated && r.Properties.Has("SecretString"):
		return nextSecretValue(ctx, r, d)
	case generated || recorded:
		out.Partial = stays
	}
	return nil, nil
}

// WrittenVersion returns the version that an update of a secret made current, and the one that it replaced.
// current is "" if the update left the value alone, and replaced is "" if it is unknown.
func WrittenVersion(r *provider.Request, out provider.Updated) (current, replaced string) {
	before, after := r.Attributes.String(deployedVersion), out.Attributes.String(deployedVersion)
	switch {
	case out.Attributes == nil, out.Partial != "", after == before:
		return "", ""
	case r.Rollback && after == r.Revert.Attributes.String(deployedVersion): // it restored a version
		return r.Attributes.String(replacedVersion), before
	}
	return after, out.Attributes.String(replacedVersion)
}

// restoreVersion makes the version replaced current, unless something else, such as a rotation, has
// replaced the version deployed.
func restoreVersion(ctx context.Context, r *provider.Request, deployed, replaced string) (restored bool, _ error) {
	current, err := currentVersion(ctx, r)
	if err != nil || current != deployed {
		return current == replaced, err
	}
	_, err = secretsClient(r.Session).UpdateSecretVersionStage(ctx, &secretsmanager.UpdateSecretVersionStageInput{
		SecretId: &r.PhysicalID, VersionStage: aws.String(currentStage), MoveToVersionId: &replaced, RemoveFromVersionId: &deployed,
	})
	return err == nil, err
}

func secretsCommand(r *provider.Request, words ...string) string {
	return advice.Code("aws secretsmanager" + advice.Words(append(words, "--secret-id", r.PhysicalID, "--region", r.Stack.Region)...))
}
