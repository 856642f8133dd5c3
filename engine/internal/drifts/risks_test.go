package drifts

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/drift"
	"github.com/org/cdkd-action/engine/internal/catalog"
	"github.com/org/cdkd-action/engine/internal/run"
	"github.com/org/cdkd-action/engine/internal/staterow"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/schema"
	"github.com/org/cdkd-action/engine/secret"
	"github.com/org/cdkd-action/engine/value"
)

// revertRisks returns the risks of reverting all drift of a resource. The properties are JSON. drifted is
// false if drift does not compare them.
func revertRisks(typ, declared, baseline, live string) (risks []string, drifted bool) {
	object := func(members string) *value.Object { return catalog.JSON("{" + members + "}").Value().(*value.Object) }
	row := staterow.New(typ, "id", object(declared))
	row.Observed = object(baseline)
	i := &inspection{host: host{row: row, live: object(live)}, check: drift.Check{Row: row, Live: object(live), Complete: true}}
	i.compare()
	c := &comparison{env: &run.Env{Config: run.Config{Secrets: secret.NewSet(nil)}}}
	return c.risks(resolution{inspection: i, result: &result.DriftedResource{}, selected: i.Differences}), i.Differences != nil
}

// safeguardSettings returns a safeguard's property with a strong value and with a weak one.
func safeguardSettings(shape *schema.Type, entry *catalog.Type, s catalog.Safeguard) (strong, weak string) {
	path := strings.Split(s.Path, ".")
	strong, weak = "true", "false"
	switch shape.At(strings.Replace(strings.Join(path, "/"), "Replicas/", "Replicas/*/", 1)).Type {
	case "integer", "number":
		strong, weak = "35", "1"
	case "string":
		strong, weak = `"Enabled"`, `"DISABLED"`
	}
	if s.Path == entry.Protection.Property {
		weak = cmp.Or(string(entry.Protection.Off), weak)
	}
	if weak == `"INACTIVE"` {
		strong = `"ACTIVE"`
	}
	nest := func(v string) string {
		for _, name := range slices.Backward(path[1:]) {
			v = `{"` + name + `": ` + v + `}`
		}
		if path[0] == entry.Replicas {
			v = `[{"Region": "us-east-1", ` + v[1:] + `]`
		}
		return `"` + path[0] + `": ` + v
	}
	return nest(strong), nest(weak)
}

func TestRevertThatWeakensAnySafeguardHasOneRisk(t *testing.T) {
	for typ, entry := range catalog.All() {
		shape, known := schema.Lookup(typ)
		for _, s := range append([]catalog.Safeguard{entry.DeletionGuard()}, entry.Backups...) {
			if s.Path == "" || !known || !plan.HoldsData(typ) {
				continue
			}
			strong, weak := safeguardSettings(shape, entry, s)
			for _, declared := range []string{weak, ""} {
				risks, drifted := revertRisks(typ, declared, weak, strong)
				if !drifted || len(risks) != 1 {
					t.Errorf("%s declares {%s}: the revert of %s has the risks %q, want one", typ, declared, strong, risks)
				}
			}
			for _, declared := range []string{strong, ""} {
				if risks, _ := revertRisks(typ, declared, strong, weak); risks != nil {
					t.Errorf("%s declares {%s}: the revert of %s has the risks %q, want none", typ, declared, weak, risks)
				}
			}
		}
	}
}

func TestLostBackupsAreListedBesideTheOtherRisksOfARevert(t *testing.T) {
	const (
		off, on    = `"BackupPolicy": {"Status": "DISABLED"}`, `"BackupPolicy": {"Status": "ENABLED"}`
		key        = `, "KmsKeyId": "key"`
		oneDay     = `"SnapshotRetentionLimit": 1`
		month      = `"SnapshotRetentionLimit": 35`
		fast, slow = `"WindowsConfiguration": {"ThroughputCapacity": 64`, `"WindowsConfiguration": {"ThroughputCapacity": 32`
		quarter    = `, "AutomaticBackupRetentionDays": 90}`
	)
	for name, tt := range map[string]struct {
		typ, declared, baseline, live string
		want                          []string
	}{
		"undeclared backups": {"EFS::FileSystem", "", off, on, []string{"BackupPolicy.Status may protect its data or limit its permissions"}},
		"declared backups and an undeclared key": {"MemoryDB::Cluster", oneDay, oneDay, month + key,
			[]string{"KmsKeyId may protect its data or limit its permissions", "SnapshotRetentionLimit may end or shorten its backups"}},
		"a setting beside undeclared backups": {"FSx::FileSystem", fast + "}", fast + quarter, slow + quarter, nil},
	} {
		if got, drifted := revertRisks("AWS::"+tt.typ, tt.declared, tt.baseline, tt.live); !drifted || !slices.Equal(got, tt.want) {
			t.Errorf("%s: drifted is %t, with the risks %q; want %q", name, drifted, got, tt.want)
		}
	}
}
