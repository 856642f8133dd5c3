package acceptance

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/engine/assembly"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/cdksupport"
)

func installed(t *testing.T, name string) []byte {
	t.Helper()
	body, err := os.ReadFile(filepath.Join(Modules(t), name))
	check(t, err)
	return body
}

func classOf(t *testing.T, kind cdksupport.Kind, scope, name string) cdksupport.Class {
	t.Helper()
	class, _ := cdksupport.Of(kind, scope, name)
	if class == "" {
		t.Errorf("%s %s %s has no class in internal/cfn/cdksupport", scope, kind, name)
	}
	return class
}

func commandLine(output io.Writer) *cobra.Command {
	return ci.Program{Surface: ci.New(nil, output, output), Run: func(context.Context, *ci.Inputs) error { return nil }}.Command()
}

// complaints returns the warnings and the error that parsing the arguments causes.
func complaints(args ...string) string {
	var output strings.Builder
	root := commandLine(&output)
	root.SetArgs(args)
	if err := root.Execute(); err != nil {
		fmt.Fprint(&output, err)
	}
	return output.String()
}

// Package cdksupport must classify every command, flag and flag value of the cdk CLI. Using one of
// them must cause an error or warning if and only if its class is Reported.
func TestEveryCDKCommandAndFlagIsAcceptedOrReportedAsUnsupported(t *testing.T) {
	type options map[string]struct{ Choices []string }
	var registry struct {
		GlobalOptions options
		Commands      map[string]struct{ Options options }
	}
	check(t, json.Unmarshal(installed(t, "aws-cdk/lib/cli/cli-type-registry.json"), &registry))
	if len(registry.GlobalOptions) == 0 || len(registry.Commands["deploy"].Options) == 0 {
		t.Fatal("the registry has a new format")
	}
	maps.Copy(registry.Commands["deploy"].Options, registry.GlobalOptions)
	accepts := func(kind cdksupport.Kind, scope, name string, accepted bool) bool {
		if class := classOf(t, kind, scope, name); accepted == (class == cdksupport.Reported) {
			t.Errorf("%s %s %s is classed as %q, but accepted is %t", scope, kind, name, class, accepted)
		}
		return accepted
	}
	for command, theirs := range registry.Commands {
		ours, _, _ := commandLine(io.Discard).Find([]string{command})
		if !accepts(cdksupport.Command, "", command, ours.HasParent()) {
			continue
		}
		for flag, option := range theirs.Options {
			if !accepts(cdksupport.Flag, command, flag, !strings.Contains(complaints(command, "--"+flag), "is not supported: ")) {
				continue
			}
			if ours.Flags().Lookup(flag) == nil {
				t.Errorf("%s has no flag --%s, and no advice for it", command, flag)
			}
			for _, choice := range option.Choices {
				accepts(cdksupport.Flag, command, flag+"="+choice, complaints(command, "--"+flag, choice) == "")
			}
		}
	}
}

// cdk.json has no schema, so the test extracts the names of settings from the cdk CLI's source: the
// settings that the CLI reads, and the settings that its flags override.
func TestEveryCDKJSONSettingHasASupportStatus(t *testing.T) {
	code := string(installed(t, "aws-cdk/lib/index.js"))
	read := regexp.MustCompile(`ettings\d*\??\.get\(\["(\w+)"`).FindAllStringSubmatch(code, -1)
	_, literal, _ := strings.Cut(code, "function commandLineArgumentsToSettings(")
	literal, _, _ = strings.Cut(literal, "\n}")
	overridden := regexp.MustCompile(`(?m)^    (\w+)[:,]`).FindAllStringSubmatch(literal, -1)
	if len(read) < 20 || len(overridden) < 20 {
		t.Fatalf("found %d and %d settings: the CLI's code has a new form", len(read), len(overridden))
	}
	for _, match := range slices.Concat(read, overridden) {
		classOf(t, cdksupport.Setting, "", match[1])
	}
}

// Package cdksupport must classify every field in the CDK's manifest schemas. Fields nested in an
// ignored or unsupported field are exempt.
func TestEveryCDKManifestFieldHasASupportStatus(t *testing.T) {
	reference := regexp.MustCompile(`#/definitions/(\w+)`)
	for _, file := range []string{"cloud-assembly", "assets", "validation-report"} {
		var schema struct {
			Root        json.RawMessage `json:"$ref"`
			Definitions map[string]struct {
				Properties map[string]json.RawMessage
				AnyOf      json.RawMessage
				Enum       []string
			}
		}
		check(t, json.Unmarshal(installed(t, "@aws-cdk/cloud-assembly-schema/schema/"+file+".schema.json"), &schema))
		seen := map[string]bool{}
		var visit func(json.RawMessage)
		visit = func(node json.RawMessage) {
			for _, match := range reference.FindAllStringSubmatch(string(node), -1) {
				name, definition := match[1], schema.Definitions[match[1]]
				if seen[name] {
					continue
				}
				seen[name] = true
				visit(definition.AnyOf)
				for _, choice := range definition.Enum {
					classOf(t, cdksupport.Field, name, choice)
				}
				for field, property := range definition.Properties {
					if classOf(t, cdksupport.Field, name, field) == cdksupport.Applied {
						visit(property)
					}
				}
			}
		}
		if visit(schema.Root); len(seen) < 5 {
			t.Errorf("the %s schema has a new format: found only %v", file, seen)
		}
	}
}

// The CDK often raises the assembly's version for a feature that an app does not use.
func TestAssemblyOfTheCDKHasNothingUnknownUnderANewerVersion(t *testing.T) {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(Assembly(t))))
	file := filepath.Join(dir, assembly.ManifestFile)
	manifest, err := value.ParseObject(readFile(t, file))
	check(t, err)
	manifest.Set("version", "999.0.0")
	check(t, os.WriteFile(file, []byte(value.JSON(manifest)), 0o644))
	a, err := assembly.Read(dir)
	check(t, err)
	if len(a.Unknown) > 0 {
		t.Errorf("got the unknown parts %q, want none", a.Unknown)
	}
}
