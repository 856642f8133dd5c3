package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/internal/sandbox"
)

// The standing check reads the template before the engine does. Editing the template in between
// therefore looks like a wrong output.
func TestEveryEngineIsCheckedAgainstItsPlan(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, sandbox.Options{}, `{"Resources": {`+enginetest.QueueA+`}, "Outputs": {"Url": {"Value": "declared"}}}`)
	var violation error
	enginetest.ReportViolations(t, s.Sandbox, func(err error) { violation = err })
	s.OnEvent = func(ev engine.Event) {
		if ev.Kind == engine.RunStarted {
			s.Edit("declared", "altered")
		}
	}
	s.Process().Deploy()
	if !strings.Contains(fmt.Sprint(violation), `output Url is "altered"`) {
		t.Errorf("got %v, want the altered output", violation)
	}
}
