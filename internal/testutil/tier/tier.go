// Package tier assigns tests to one of three tiers. A build tag selects the
// tier, and each tier includes the ones before it:
//
//	go test ./...                    needs only Go
//	go test -tags integration ./...  adds moto, Node.js, the AWS CLI and Docker
//	go test -tags full ./...         adds the exhaustive and the slow tests
//
// The tags apply to this package alone, so every test is compiled and linted
// in every tier.
package tier

import (
	"flag"
	"strconv"
	"testing"
)

// A Tier is a set of tests.
type Tier int

// The test tiers, from fastest to slowest.
const (
	Unit Tier = iota
	Integration
	Full
)

// String returns the tier's name. For Integration and Full, the name is also the build tag.
func (t Tier) String() string { return [...]string{"unit", "integration", "full"}[t] }

// Enabled reports whether this run includes the tier.
func (t Tier) Enabled() bool { return selected >= t }

// Require skips the test unless this run includes the tier. The scripts in .ci
// recognize the message and treat every other skip as a failure.
func Require(t testing.TB, tier Tier) {
	t.Helper()
	if !tier.Enabled() {
		t.Skipf("runs with -tags %s", tier)
	}
}

// DefaultParallel sets the default of go test's -parallel flag, which is normally the number of
// processors. It is for packages whose tests mostly wait. Call it from TestMain before m.Run.
func DefaultParallel(n int) {
	if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
		panic(err)
	}
}
