package sandbox

import (
	"net/http"
	"net/url"

	"github.com/org/cdkd-action/internal/sandbox/strict"
	"github.com/org/cdkd-action/internal/sandbox/wire"
)

// emulatorReads lets package strict read what exists before a call. The reads are not logged, and no
// fault applies to them.
type emulatorReads struct {
	upstream *upstream
	call     *call
}

// emulatorFor returns nil if the sandbox has no upstream emulator.
func (s *Sandbox) emulatorFor(c *call) strict.Emulator {
	if s.upstream == nil {
		return nil
	}
	return emulatorReads{s.upstream, c}
}

func (e emulatorReads) Get(pathAndQuery string) *wire.Node {
	return parseAnswer(e.upstream.ask(e.call.http.Context(), http.MethodGet, pathAndQuery, e.call.Service, e.call.Region, nil))
}

func (e emulatorReads) Query(form url.Values) *wire.Node {
	return parseAnswer(e.upstream.askForm(e.call.http.Context(), e.call.Service, e.call.Region, []byte(form.Encode())))
}

func parseAnswer(out *answer, err error) *wire.Node {
	if err != nil || out.status != http.StatusOK {
		return &wire.Node{}
	}
	return wire.Parse(out.body.Bytes())
}
