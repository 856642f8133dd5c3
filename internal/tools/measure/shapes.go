package main

import (
	"embed"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/org/cdkd-action/internal/sandbox"
)

//go:embed all:apps/cdk.out
var assemblies embed.FS

// A shape names one of the sample apps in apps, whose synthesized assemblies are embedded.
type shape string

// shapes lists the typical apps that are measured in addition to [wide], the stack of 48
// independent resources.
var shapes = []shape{"serverless", "webapp", "ecs", "ec2", "cloudfront", "nested"}

func (s shape) write(dir string) error {
	sub, err := fs.Sub(assemblies, "apps/cdk.out/"+string(s))
	if err != nil {
		return fmt.Errorf("lay out the app %s: %w", s, err)
	}
	if err := os.CopyFS(dir, sub); err != nil {
		return fmt.Errorf("lay out the app %s: %w", s, err)
	}
	return nil
}

func (shape) stack() string { return "Measured" }

func (s shape) upstream() sandbox.Upstream {
	if slices.Contains([]shape{"webapp", "ecs", "ec2"}, s) {
		return sandbox.Moto // the default emulator, kumo, lacks VPC networking
	}
	return sandbox.Kumo
}

func (s shape) specs() []runSpec {
	return []runSpec{
		{name: string(s) + ", first deploy", command: "deploy", app: s, unlisted: s != "nested"},
		{name: string(s) + ", no change", command: "deploy", app: s, unlisted: true},
		{name: string(s) + ", destroy", command: "destroy", app: s, unlisted: s != "nested"},
	}
}

// needed removes timing-dependent requests from a log: intermediate saves, all but the last poll of
// each resource, and requests rejected by an injected fault.
func needed(log []sandbox.Request) []sandbox.Request {
	left := slices.DeleteFunc(withoutPartial(log), func(r sandbox.Request) bool { return r.Fault != "" })
	type question struct{ service, action, about string }
	asked := map[question]int{}
	of := func(r sandbox.Request) question { return question{r.Service, r.Action, r.Resource} }
	for _, r := range left {
		if isPoll(r) {
			asked[of(r)]++
		}
	}
	return slices.DeleteFunc(left, func(r sandbox.Request) bool {
		if !isPoll(r) {
			return false
		}
		asked[of(r)]--
		return asked[of(r)] > 0
	})
}

// isPoll reports whether a request polls a resource's status.
func isPoll(r sandbox.Request) bool {
	if r.Resource == "" || r.Service == "s3" || r.Service == "sts" {
		return false
	}
	return r.Action != "GetResource" && !change(r) && !isNameLookup(r)
}

// withoutPartial keeps only the last write of the state and the history, because the number of
// intermediate writes depends on timing.
func withoutPartial(log []sandbox.Request) []sandbox.Request {
	written := map[string]int{}
	for _, r := range log {
		if partial(r) {
			written[r.Resource]++
		}
	}
	return slices.DeleteFunc(slices.Clone(log), func(r sandbox.Request) bool {
		if !partial(r) {
			return false
		}
		written[r.Resource]--
		return written[r.Resource] > 0
	})
}

func partial(r sandbox.Request) bool {
	return r.Action == "PutObject" && strings.HasPrefix(r.Resource, bucket+"/") &&
		(strings.HasSuffix(r.Resource, "/state.json") || strings.HasSuffix(r.Resource, ".jsonl"))
}
