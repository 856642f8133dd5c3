//go:build !release

package cli

import (
	"context"
	"fmt"
	"os"

	"github.com/org/cdkd-action/ci"
	demonstration "github.com/org/cdkd-action/internal/demo"
)

var without []ci.Name

// demo runs the demo with the current executable.
func demo(ctx context.Context, surface *ci.Surface, verbose bool) int {
	self, err := os.Executable()
	if err == nil {
		err = demonstration.Run(ctx, os.Stdout, self, demonstration.Options{Verbose: verbose, Color: surface.Colors()})
	}
	if err != nil {
		surface.Error(ci.Annotation{Title: "Demo", Message: fmt.Sprintf("the demo failed: %v", err)})
		return 1
	}
	return 0
}
