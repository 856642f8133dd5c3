package acceptance

import (
	"os"
	"os/signal"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/org/cdkd-action/internal/cli"
	"github.com/org/cdkd-action/signals/early"
)

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "cdkd-action" {
		signal.Stop(early.Signals) // restore the default, so that Ctrl-C ends the tests
	}
	testscript.Main(m, map[string]func(){"cdkd-action": func() { cli.Main("") }})
}
