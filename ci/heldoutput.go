package ci

import (
	"bytes"
	"io"
)

// A heldOutput collects what is written while a prompt waits for its answer. Surface.mu guards it.
type heldOutput struct {
	out, err io.Writer // the surface's own streams
	prompts  int       // the number of open prompts
	parts    []part
}

type heldStream struct {
	held *heldOutput
	to   io.Writer
}

func (h heldStream) Write(p []byte) (int, error) {
	h.held.parts = append(h.held.parts, part{h.to, bytes.Clone(p)})
	return len(p), nil
}

// openPrompt reserves the terminal for a prompt, and returns the stream to write that to. The progress
// table is hidden and all other output waits until end is called. answered says whether the user's input
// has ended the prompt's line.
func (s *Surface) openPrompt() (terminal io.Writer, end func(answered bool)) {
	showTable := s.live.hold()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held == nil {
		s.held = &heldOutput{out: s.out, err: s.err}
		s.out, s.err = heldStream{s.held, s.out}, heldStream{s.held, s.err}
	}
	held := s.held
	held.prompts++
	return held.err, func(answered bool) {
		defer showTable(answered)
		s.mu.Lock()
		defer s.mu.Unlock()
		held.prompts--
		if held.prompts == 0 {
			s.releaseOutput(answered)
		}
	}
}

// releaseOutput writes the held output, if any, below the prompt. The caller holds s.mu.
func (s *Surface) releaseOutput(answered bool) {
	held := s.held
	if held == nil {
		return
	}
	s.out, s.err, s.held = held.out, held.err, nil
	if !answered {
		_, _ = io.WriteString(s.err, "\n")
	}
	for _, p := range held.parts {
		_, _ = p.to.Write(p.text)
	}
}
