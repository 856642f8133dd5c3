package state

import (
	"context"
	"fmt"
	"strings"

	"github.com/org/cdkd-action/internal/stackname"
)

// LockedBelow returns the names of a stack's nested stacks that have a lock in the region, in key
// order.
func (s *Store) LockedBelow(ctx context.Context, stack, region string) (names []string, err error) {
	err = s.list(ctx, s.prefix+"/"+stackname.ChildPrefix(stack), "", func(key string) bool {
		if name, ok := strings.CutSuffix(strings.TrimPrefix(key, s.prefix+"/"), "/"+region+"/"+lockName); ok {
			names = append(names, name)
		}
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("list the locks of stacks nested in %s: %w", stack, err)
	}
	return names, nil
}

// Regions returns the regions in which a stack has any object, sorted by name.
func (s *Store) Regions(ctx context.Context, stack string) (regions []string, err error) {
	folder := s.prefix + "/" + stack + "/"
	err = s.list(ctx, folder, "/", func(key string) bool {
		if region, ok := strings.CutSuffix(strings.TrimPrefix(key, folder), "/"); ok && region != "" {
			regions = append(regions, region)
		}
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("find the regions of stack %s: %w", stack, err)
	}
	return regions, nil
}
