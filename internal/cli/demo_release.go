//go:build release

package cli

import (
	"context"

	"github.com/org/cdkd-action/ci"
)

// Release builds omit the sandbox, and therefore the demo and the smoke test.
var without = []ci.Name{ci.Demo, ci.SmokeTest}

func demo(context.Context, *ci.Surface, bool) int { return 1 }

func (*step) smokeTest(context.Context) error { return ended(1) }
