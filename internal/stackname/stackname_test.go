package stackname

import (
	"io/fs"
	"os"
	"strings"
	"testing"
)

func TestPartsOfAName(t *testing.T) {
	type parts struct {
		top, parent, logicalID, path string
		nested                       bool
	}
	for name, want := range map[string]parts{
		"Shop":             {"Shop", "", "Shop", "", false},
		"Shop~Orders":      {"Shop", "Shop", "Orders", "Orders", true},
		"Shop~Orders~Data": {"Shop", "Shop~Orders", "Data", "Orders/Data", true},
	} {
		got := parts{top: Top(name), path: Path(name)}
		got.parent, got.logicalID, got.nested = Parent(name)
		if got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestASharedPrefixIsNotNesting(t *testing.T) {
	for name, want := range map[string]bool{"Shop~A": true, "Shop~A~B": true, "Shop~AB": false, "Shop": false} {
		if got := Within(name, "Shop~A"); got != want {
			t.Errorf("Within(%q, Shop~A) = %t", name, got)
		}
	}
}

func TestNoOtherPackageHandlesTheSeparator(t *testing.T) {
	repository := os.DirFS("../..")
	for _, root := range []string{"ci", "engine", "internal"} {
		err := fs.WalkDir(repository, root, func(file string, _ fs.DirEntry, err error) error {
			if file == "internal/stackname" {
				return fs.SkipDir
			}
			if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(repository, file)
			for line := range strings.Lines(string(source)) {
				jsonPointer := strings.Contains(line, `"~0"`)
				if strings.Contains(line, `"~"`) && !jsonPointer {
					t.Errorf("%s: use package stackname in: %s", file, strings.TrimSpace(line))
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
