package enginetest

import (
	"runtime/debug"
	"testing"

	"go.uber.org/goleak"

	"github.com/org/cdkd-action/engine/internal/checkpoint"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/tier"
	"github.com/org/cdkd-action/internal/timescale"
)

// stock starts moto once per test process and gives each test a copy.
var stock sandbox.Stock

type withStock struct{ *testing.M }

func (m withStock) Run() int {
	defer stock.Close()
	return m.M.Run()
}

// Main runs a package's tests and fails if a command leaks a goroutine. It ignores
// the emulator's own goroutines and the regexp clock, which stops a second late.
func Main(m *testing.M) {
	debug.SetGCPercent(400) // each collection scans the SDK's static schemas
	checkpoint.CrashOnViolation()
	timescale.LateArrivalFactor = 120
	tier.DefaultParallel(8)
	goleak.VerifyTestMain(withStock{m}, goleak.IgnoreCurrent(), goleak.IgnoreAnyFunction("github.com/dlclark/regexp2.runClock"))
}
