package drifts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/stack/cloud"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
	"github.com/org/cdkd-action/internal/provider/awssdk"
)

// An inspector compares resources with AWS, and finds the owners of their differences.
type inspector struct {
	ignore []drift.Pattern
	checks []string // the optional checks to run
	// stacks returns the state of all stacks. It is called only if a resource's own stack does not
	// explain a difference that another one could.
	stacks func(context.Context) (survey, error)
}

// A survey is the state of all stacks under the prefix.
type survey struct {
	stacks []state.Surveyed
	unread error // why some of it is unknown
}

// surveyOnce returns an [inspector]'s stacks function, which reads the bucket at most once.
func surveyOnce(store *state.Store) func(context.Context) (survey, error) {
	return run.Once(func(ctx context.Context) (survey, error) {
		all, err := store.Query(ctx, state.Query{Shared: true})
		if i := slices.IndexFunc(all, func(s state.Surveyed) bool { return s.Err != nil }); i >= 0 {
			err = fmt.Errorf("the state of stack %s could not be read", all[i].Stack)
		} else if err != nil {
			err = errors.New("the stacks in state could not be listed")
		}
		return survey{all, err}, ctx.Err()
	})
}

// An inspection is the result for one resource. Its values are not redacted.
type inspection struct {
	host    host
	check   drift.Check
	missing *value.Object // see [host.missingNotifications]
	drift.Comparison
	unread error // set if a stack that could not be read may own some of the differences
	audit  audit

	deletion time.Time // when AWS will delete a resource that already reads as deleted, if known
}

func (in inspector) inspect(ctx context.Context, client *cloud.Client, logicalID string, row *state.Resource) (*inspection, error) {
	live, err := client.Read(ctx, logicalID, row)
	if err != nil {
		return nil, err
	}
	stack := client.Stack()
	h := host{row: row, live: live, rows: stack.Inventory.Rows(), region: stack.Target.Region}
	i := &inspection{host: h, missing: h.missingNotifications()}
	i.check = drift.Check{Row: expecting(row, i.missing), Live: live, Complete: readsAll(client.Router(), row), Ignore: in.ignore}
	i.compare()
	mayLackIdentity := len(i.Differences) > 0 && namesCanonicalUser(row)
	if !mayLackIdentity && !slices.ContainsFunc(i.Differences, i.mayBeOwned) {
		return i, nil
	}
	all, err := in.stacks(ctx)
	if err != nil {
		return nil, err
	}
	i.host.others, i.unread = all.stacks, all.unread
	i.compare()
	return i, nil
}

func (i *inspection) compare() {
	i.check.Owner, i.check.Limit = i.host.ownerOf, i.host.nearestLimit
	i.check.CanonicalUsers = i.host.canonicalUsers()
	i.Comparison = i.check.Compare()
	for n, d := range i.Differences {
		// An entry in its place may be another tool's, so only a plain absence counts as declared.
		if d.Actual == nil && i.lacksNotification(d) {
			i.Differences[n].Undeclared = false
		}
	}
}

func (i *inspection) mayBeOwned(d drift.Difference) bool {
	return mayBeOwned(i.check.Row.ResourceType, d)
}

// unverified reports whether a stack that could not be read may own a difference.
func (i *inspection) unverified(d drift.Difference) bool { return i.unread != nil && i.mayBeOwned(d) }

func (i *inspection) doubt() string {
	return "another stack may own it, and " + cmp.Or(i.unread, i.audit.unread).Error()
}

// readsAll reports whether a read of the resource returns every property that is set.
func readsAll(router *provider.Router, row *state.Resource) bool {
	driver := router.Driver(row.ResourceType)
	return driver == nil || row.ProvisionedBy == state.ByCloudControl || awssdk.ReadsAll(driver.Resource())
}

// checkInStack returns a check that knows the owners among rows, the state entries of one stack.
func checkInStack(rows map[string]*state.Resource, row *state.Resource, live *value.Object) drift.Check {
	h := host{row: row, live: live, rows: rows}
	return drift.Check{Row: row, Live: live, Complete: row.ProvisionedBy == state.ByCloudControl, Owner: h.ownerOf, CanonicalUsers: h.canonicalUsers()}
}

// among returns a function that selects the given differences.
func among(differences []drift.Difference) func(drift.Difference) bool {
	return func(d drift.Difference) bool {
		return slices.ContainsFunc(differences, func(other drift.Difference) bool { return slices.Equal(d.Path, other.Path) })
	}
}

func everything(drift.Difference) bool { return true }
