package main

import (
	"testing"

	"github.com/org/cdkd-action/internal/testutil/externaldata"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// codePushBudgets limits, for each production stack, the sequential round trips of a deploy that
// changes one function's code. The limits differ because resolving template parameters and fetching
// schemas that are not embedded take extra round trips.
var codePushBudgets = map[string]int{"security": 20, "logging": 17, "scheduler": 18}

func productionPreviews(t *testing.T) []preview {
	all, err := previews(externaldata.Production(t))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestDeploysOfALambdaCodeChangeStayWithinRoundTripBudget(t *testing.T) {
	tier.Require(t, tier.Full)
	for _, p := range productionPreviews(t) {
		t.Run(p.name, func(t *testing.T) {
			runs := playAll(t, p.specs()...)
			if updated, trips := count(runs[1], "UpdateFunctionCode"), len(chain(runs[1].log)); updated != 1 || trips > codePushBudgets[p.name] {
				t.Errorf("the push updated %d functions in %d round trips, want one in at most %d", updated, trips, codePushBudgets[p.name])
			}
			if created, deleted := count(runs[0], "CreateRole"), count(runs[2], "DeleteRole"); deleted != created {
				t.Errorf("the sweep deleted %d of %d roles", deleted, created)
			}
		})
	}
}
