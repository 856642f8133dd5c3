package cli

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/org/cdkd-action/internal/sandbox"
)

// TestMotoScripts runs the scripts whose calls the default emulator lacks, such as PublishVersion.
func TestMotoScripts(t *testing.T) {
	needMoto(t)
	testscript.Run(t, testscript.Params{Dir: "testdata/moto", Cmds: scriptCommands, Setup: func(env *testscript.Env) error { return setUpOn(t, env, sandbox.Moto) }})
}
