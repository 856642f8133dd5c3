package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func readSource(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The order matters too, because the last pattern that matches a package applies.
func TestEveryBuildUsesTheSameCompilerFlags(t *testing.T) {
	setting := regexp.MustCompile(`\b(all|github\.com/[\w./-]+)=-[\w=]+( -(l|N|dwarf=\w+)\b)*`)
	raceBuild := strings.NewReplacer("$services", "github.com/aws/aws-sdk-go-v2/service/...", "-race=false ", "")
	for file, want := range map[string][]string{
		"Dockerfile":       gcflags,
		".goreleaser.yaml": gcflags,
		".ci/go":           gcflags,
		".ci/steps":        gcflags[1:], // takes the first from .ci/go
		"internal/e2e/containertest/image_test.go": gcflags,
	} {
		var got []string
		for _, found := range setting.FindAllString(raceBuild.Replace(readSource(t, file)), -1) {
			got = append(got, "-gcflags="+found)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", file, diff)
		}
	}
}

func TestTheMeasuredBinaryIsBuiltLikeTheImage(t *testing.T) {
	for _, flags := range []string{"-trimpath -buildvcs=false -tags release,timetzdata", "-s -w -buildid="} {
		if !strings.Contains(readSource(t, "Dockerfile"), flags) {
			t.Errorf("the Dockerfile does not use %s, the build flags of the measured binary", flags)
		}
	}
}
