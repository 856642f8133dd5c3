package catalog

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/org/cdkd-action/internal/testutil/externaldata"
)

// contradictions compares rows with a table in the format of property-removals.json, which says what
// CloudFormation does when a top-level property is removed. It also counts the rows that it compared.
func contradictions(t *testing.T, table []byte, rowsOf func(typ string) Removals) (found []string, compared int) {
	t.Helper()
	var types []struct {
		Type       string
		Properties map[string]struct{ Verdict string }
	}
	if err := json.Unmarshal(table, &types); err != nil {
		t.Fatal(err)
	}
	for _, measured := range types {
		rows := rowsOf(measured.Type)
		for _, name := range slices.Sorted(maps.Keys(measured.Properties)) {
			verdict, row := measured.Properties[name].Verdict, rows.For(name)
			keeps := verdict == "kept-cfn-parity"
			if row.Effect == 0 || (!keeps && verdict != "reset") {
				continue
			}
			compared++
			_, isListed := rows[name]
			advice := correction(row, isListed, keeps)
			if advice != "" {
				found = append(found, measured.Type+" "+name+": "+advice)
			}
		}
	}
	return found, compared
}

// correction says how to change the row of a property that CloudFormation keeps or resets, or returns "".
func correction(row Removal, isListed, keeps bool) string {
	row = row.InDeploy(row.deployedIf)
	differs := row.Effect != Omit && row.Stays() != keeps
	switch {
	case row.Effect == Reject:
		return "CloudFormation completes the removal, so do not reject it"
	case differs && !isListed:
		return "give it a row, because * does not describe it"
	case differs && !row.Differs:
		return "follow CloudFormation, or mark the difference"
	case !differs && row.Differs:
		return "it does not differ from CloudFormation"
	case isListed && row.Source == Unverified:
		return "cite the measurement"
	}
	return ""
}

func TestRemovalsAgreeWithMeasurements(t *testing.T) {
	table := externaldata.ReadMeasurements(t, "property-removals.json")
	found, compared := contradictions(t, table, func(typ string) Removals { return Of(typ).Removals })
	for _, contradiction := range found {
		t.Error(contradiction)
	}
	if compared == 0 {
		t.Error("no row was compared")
	}
	t.Logf("%d rows were compared", compared)
}

func TestContradictionsOfMeasurementsAreFound(t *testing.T) {
	const table = `[{"type": "T", "properties": {
		"Agrees": {"verdict": "reset"}, "Deliberate": {"verdict": "kept-cfn-parity"}, "InDeploy": {"verdict": "reset"},
		"Omitted": {"verdict": "kept-cfn-parity"}, "Refused": {"verdict": "refuse-cfn-fails"}, "Unmeasured": null,
		"Kept": {"verdict": "reset"}, "Mislabelled": {"verdict": "reset"}, "Rejected": {"verdict": "kept-cfn-parity"},
		"Reset": {"verdict": "kept-cfn-parity"}, "Uncited": {"verdict": "reset"}, "Unlisted": {"verdict": "kept-cfn-parity"}}}]`
	rows := Removals{
		"*": cleared(Documented), "Agrees": cleared(Measured), "Deliberate": cleared(Measured).differs(), "InDeploy": kept(Measured).inDeploy(Clear),
		"Omitted": omitted(Measured), "Refused": rejected(Unverified),
		"Kept": kept(Measured), "Mislabelled": cleared(Measured).differs(), "Rejected": rejected(Measured),
		"Reset": resetTo(`1`, Measured), "Uncited": cleared(Unverified),
	}
	got, _ := contradictions(t, []byte(table), func(string) Removals { return rows })
	want := []string{
		"T Kept: follow CloudFormation, or mark the difference",
		"T Mislabelled: it does not differ from CloudFormation",
		"T Rejected: CloudFormation completes the removal, so do not reject it",
		"T Reset: follow CloudFormation, or mark the difference",
		"T Uncited: cite the measurement",
		"T Unlisted: give it a row, because * does not describe it",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
