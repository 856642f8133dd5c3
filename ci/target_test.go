package ci

import (
	"fmt"
	"strings"
	"testing"
)

func TestTargetIsRefusedWhereItWouldBeAmbiguous(t *testing.T) {
	for inputs, want := range map[string]string{
		"command=diff target=dev,prod":                       "<nil>",
		"command=drift target=dev,prod":                      "<nil>",
		"command=deploy target=dev stacks=Api":               "<nil>",
		"command=deploy target=dev,prod":                     "expected one environment",
		"command=drift target=dev,prod revert=true yes=true": "expected one environment",
		"command=drift target=dev,prod stacks=Api app=out":   "expected one environment",
		"command=diff target=dev stacks=Api":                 "either target or stacks",
		"command=deploy target=dev all=true":                 "either target or all",
		"command=deploy target=dev allowed-stacks=Api":       "either target or allowed-stacks",
		"command=destroy target=dev yes=true":                "not supported by destroy",
	} {
		g := given{}
		for input := range strings.FieldsSeq(inputs) {
			name, text, _ := strings.Cut(input, "=")
			g[name] = []string{text}
		}
		if _, _, err := g.parse("", false, false); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", inputs, err, want)
		}
	}
}
