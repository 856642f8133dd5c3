package scripts

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

// TestCLIScriptsPassAgainstMotoEmulator runs the scripts whose calls the default emulator lacks, such as PublishVersion.
func TestCLIScriptsPassAgainstMotoEmulator(t *testing.T) {
	tier.Require(t, tier.Integration)
	testscript.Run(t, testscript.Params{Dir: "testdata/moto", Cmds: scriptCommands, Setup: func(env *testscript.Env) error { return setUpOn(t, env, sandbox.Moto) }})
}
