package account

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/ecr"
	ecrtypes "github.com/aws/aws-sdk-go-v2/service/ecr/types"

	"github.com/org/cdkd-action/engine/internal/stack/app"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

// DismantleOptions select what Dismantle deletes.
type DismantleOptions struct {
	Force       bool // delete asset storage even if state refers to it
	StateBucket bool // also delete the state bucket
	// SharedByNone assumes that another state bucket of the account does not use this asset storage
	// if that bucket cannot be read. By default an unreadable bucket is an error.
	SharedByNone bool
	Consent      func(Dismantled) bool
}

// Dismantled lists what Dismantle deleted or is about to delete.
type Dismantled struct {
	Assets *state.AssetStorage // nil if the region has none
	// SharedBy lists the other state buckets that use the asset storage. If there are any, the
	// storage is kept.
	SharedBy    []string
	StateBucket string // "" if the state bucket is kept
	Declined    bool   // the user did not confirm, so nothing was deleted
}

// A UsedError reports that bootstrapped storage is still in use.
type UsedError struct {
	What string
	By   []string // the S3 keys of the state files that use the storage
	// Regions lists the other regions whose asset storage the state bucket records.
	Regions []string
}

func (e *UsedError) Error() string {
	users := slices.Clone(e.By)
	for _, region := range e.Regions {
		users = append(users, "the asset storage of "+region)
	}
	return fmt.Sprintf("cannot delete %s: it is in use by %s", e.What, strings.Join(users, ", "))
}

// Remedy returns the advice for the user.
func (e *UsedError) Remedy() string {
	const stacks = "to keep those stacks, move them to CloudFormation with the export command and then deploy them with the cdk CLI; otherwise, destroy them first"
	regions := "run this command without include-state-bucket, with region set to " + strings.Join(e.Regions, ", then to ")
	switch {
	case e.Regions == nil:
		return stacks
	case e.By == nil:
		return "first " + regions
	}
	return stacks + "; then " + regions
}

// Dismantle deletes the region's asset storage, then the marker object that names that storage,
// then the state bucket if requested. Unless opt.Force is set, storage shared with another state
// bucket is kept.
func Dismantle(ctx context.Context, env *run.Env, opt DismantleOptions) (d Dismantled, err error) {
	region, err := regionOf(env)
	if err != nil {
		return d, err
	}
	store, err := env.Store(ctx)
	if err != nil {
		return d, err
	}
	if d.Assets, err = store.AssetStorage(ctx, region); err != nil {
		return d, err
	}
	if a := d.Assets; a != nil && !opt.Force {
		users, err := store.Mentions(ctx, a.AssetBucket, a.ContainerRepo)
		if err != nil {
			return d, err
		}
		if users != nil {
			return d, &UsedError{What: "the asset storage of " + region, By: users}
		}
		sharers, err := app.StorageSharers(ctx, env, store, *a, opt.SharedByNone)
		if err != nil {
			return d, err
		}
		d.SharedBy = sharers.Others()
	}
	if opt.StateBucket {
		d.StateBucket = store.Bucket()
		users, err := store.Mentions(ctx)
		if err != nil {
			return d, err
		}
		others, err := store.AssetStorages(ctx)
		if err != nil {
			return d, err
		}
		var regions []string
		for _, o := range others {
			if d.Assets == nil || o.Region != d.Assets.Region {
				regions = append(regions, o.Region)
			}
		}
		if users != nil || regions != nil {
			slices.Sort(users)
			slices.Sort(regions)
			return d, &UsedError{What: "state bucket " + d.StateBucket, By: users, Regions: regions}
		}
	}
	if d.Assets == nil && d.StateBucket == "" {
		return d, nil
	}
	if opt.Consent != nil && !opt.Consent(d) {
		d.Declined = true
		return d, nil
	}
	switch {
	case d.SharedBy != nil:
		if err := store.UnmarkAssetStorage(ctx, d.Assets.Region); err != nil {
			return d, err
		}
	case d.Assets != nil:
		if err := deleteAssetStorage(ctx, env, store, *d.Assets); err != nil {
			return d, err
		}
	}
	if d.StateBucket != "" {
		return d, store.Demolish(ctx)
	}
	return d, nil
}

func deleteAssetStorage(ctx context.Context, env *run.Env, store *state.Store, a state.AssetStorage) error {
	cfg := env.ConfigOf(env.Region())
	assets, err := state.Open(ctx, cfg, state.Options{Bucket: a.AssetBucket, Account: env.Account})
	if err != nil {
		return err
	}
	if err := assets.Demolish(ctx); err != nil && !run.Is[*state.NoBucketError](err) {
		return fmt.Errorf("delete asset bucket %s: %w", a.AssetBucket, err)
	}
	_, err = ecr.NewFromConfig(cfg).DeleteRepository(ctx, &ecr.DeleteRepositoryInput{RepositoryName: &a.ContainerRepo, Force: true})
	if err != nil && !errors.As(err, new(*ecrtypes.RepositoryNotFoundException)) {
		return fmt.Errorf("delete repository %s: %w", a.ContainerRepo, err)
	}
	return store.UnmarkAssetStorage(ctx, a.Region)
}
