package cli

import (
	"strings"
	"testing"
)

func TestPlanOnATerminalHasConstructPathsAndColorsUnlessTurnedOff(t *testing.T) {
	for _, tt := range []struct {
		name, variable, flag string
		colored              bool
	}{
		{"default", "NO_COLOR=", "--no-verbose", true},
		{"NO_COLOR", "NO_COLOR=1", "--no-verbose", false},
		{"--no-color", "NO_COLOR=", "--no-color", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := watch(t, []string{tt.variable}, "diff", "ShopStorage", "--app", "shop/cdk.out", tt.flag)
			screen := w.ends(0)
			if !strings.Contains(screen, "  create  ShopStorage/Orders (DynamoDB::Table)\n") || !strings.HasSuffix(screen, "Next: cdkd-action deploy ShopStorage --app shop/cdk.out\n") {
				t.Errorf("want construct paths and the next command:\n%s", screen)
			}
			if got := strings.Contains(w.raw.String(), "\x1b[32mcreate"); got != tt.colored {
				t.Errorf("colored: %t, want %t: %q", got, tt.colored, w.raw.String())
			}
		})
	}
}
