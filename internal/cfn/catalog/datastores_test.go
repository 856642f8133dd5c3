package catalog_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

func TestTypesThatCdkdGuardsAreDataStores(t *testing.T) {
	exceptions := []string{"AWS::AppConfig::ConfigurationProfile"} // its versions usually come from the template
	text := externaldata.ReadMeasurements(t, "stateful-candidates.json")
	var table struct {
		Candidates []struct {
			TypeName string
			Guarded  bool
		}
	}
	if err := json.Unmarshal(text, &table); err != nil || table.Candidates == nil {
		t.Fatalf("no candidates: %v", err)
	}
	for _, c := range table.Candidates {
		holdsData := catalog.Of(c.TypeName).Data != 0
		if c.Guarded && holdsData == slices.Contains(exceptions, c.TypeName) {
			t.Errorf("%s must be either a data store or an exception", c.TypeName)
		}
	}
}

func TestTypesWhoseDeleteLosesNothingNeedNoConsent(t *testing.T) {
	text := externaldata.ReadMeasurements(t, "stateful-replacement-verdicts.tsv")
	free := 0
	for line := range strings.Lines(string(text)) {
		typ, _, isFree := strings.Cut(line, "\tFREE\t")
		if !isFree {
			continue
		}
		free++
		if data := catalog.Of(typ).Data; data != 0 && data != catalog.Reproducible {
			t.Errorf("%s needs consent", typ)
		}
	}
	if free == 0 {
		t.Error("the table has no FREE type")
	}
}

func TestSnapshotsAndBackupsAreDataStores(t *testing.T) {
	for _, typ := range schema.Names() {
		isCopy := strings.HasSuffix(typ, "Snapshot") || strings.HasSuffix(typ, "Backup")
		if isCopy && catalog.Of(typ).Data != catalog.Durable {
			t.Errorf("%s is no data store", typ)
		}
	}
}

func TestEveryDeclaredFinalSnapshotIsKnown(t *testing.T) {
	for _, typ := range schema.Names() {
		shape, _ := schema.Lookup(typ)
		declares := shape.Properties["FinalSnapshotName"] != nil
		if got := catalog.FinalSnapshotProperty(typ); declares != (got != "") {
			t.Errorf("%s: got %q, which contradicts its schema", typ, got)
		}
	}
}
