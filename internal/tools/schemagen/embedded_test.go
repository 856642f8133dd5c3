package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/cfn/schemafile"
	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

// registryTable returns one fact of every type in AWS's registry.
func registryTable[T any](t *testing.T, fact string) map[string]T {
	t.Helper()
	body := externaldata.ReadMeasurements(t, "cfn-registry-"+fact+".json")
	var table struct{ Types map[string]T }
	if err := json.Unmarshal(body, &table); err != nil {
		t.Fatal(err)
	}
	return table.Types
}

func joined(paths [][]string) (list []string) {
	for _, path := range paths {
		text := strings.ReplaceAll(strings.Join(path, "/"), "/items/", "/*/")
		list = append(list, strings.ReplaceAll(text, "/properties/", "/"))
	}
	return schemafile.Sorted(list)
}

func TestEmbeddedCloudControlTypesAgreeWithTheRegistry(t *testing.T) {
	identifiers := registryTable[[]string](t, "primary-identifiers")
	createOnly := registryTable[[][]string](t, "create-only-paths")
	readOnly := registryTable[[][]string](t, "read-only-paths")
	secrets := registryTable[struct{ WriteOnly [][]string }](t, "secret-paths")
	strategies := registryTable[string](t, "replacement-strategies")
	timeouts := registryTable[map[string]time.Duration](t, "handler-timeouts")
	sdkTypes, err := readSDKTypes("../../../docs/reference/resource-types.md")
	if err != nil {
		t.Fatal(err)
	}
	createOnly["AWS::AppStream::StackFleetAssociation"] = [][]string{{"FleetName"}, {"StackName"}} // its identifier
	for name, pointers := range identifiers {
		typ, known := schema.Lookup(name)
		if !known || !typ.Provisionable || slices.Contains(sdkTypes, name) {
			continue
		}
		want := schema.Type{
			CreateOnly: joined(createOnly[name]), ReadOnly: joined(readOnly[name]), WriteOnly: joined(secrets[name].WriteOnly),
			DeleteFirst: strategies[name] == "delete_then_create" && !slices.Contains(createdFirst, name),
		}
		for _, pointer := range pointers {
			want.PrimaryIdentifier = append(want.PrimaryIdentifier, strings.TrimPrefix(pointer, "/properties/"))
		}
		for _, minutes := range timeouts[name] {
			want.Timeout = max(want.Timeout, minutes*time.Minute)
		}
		got := schema.Type{
			PrimaryIdentifier: typ.PrimaryIdentifier, CreateOnly: typ.CreateOnly, ReadOnly: typ.ReadOnly, WriteOnly: typ.WriteOnly,
			DeleteFirst: typ.DeleteFirst, Timeout: typ.Timeout,
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-registry +embedded):\n%s", name, diff)
		}
	}
}

// If a refresh makes this test fail, add the type to createdFirst.
func TestNoFurtherDataStoreIsDeletedFirst(t *testing.T) {
	always := []string{"AWS::ODB::CloudAutonomousVmCluster", "AWS::ODB::CloudVmCluster"}
	for name, entry := range catalog.All() {
		typ, known := schema.Lookup(name)
		if known && entry.Data != 0 && typ.DeleteFirst && !slices.Contains(always, name) {
			t.Errorf("%s holds data, and a replacement deletes it first", name)
		}
	}
}
