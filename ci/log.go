package ci

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"unicode"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine/secret"
)

// Log returns a writer for the log. It writes whole lines, hides masked values and escapes workflow
// commands. Closing it flushes an unterminated last line.
func (s *Surface) Log() io.WriteCloser {
	return &logWriter{lineWriter{write: func(line string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.log(s.scrubReport(line))
	}}}
}

type logWriter struct{ lineWriter }

func (l *logWriter) Close() error {
	l.finish()
	return nil
}

// Print writes a command's result to standard output, which on a terminal is separate from the log.
// In a step, the runner does not interpret it as workflow commands.
func (s *Surface) Print(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if text == "" {
		return
	}
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	if s.separate {
		// The runner keeps no order between streams, so ::stop-commands:: in the log would not
		// cover the result.
		fmt.Fprint(s.out, escapeResult(s.scrubAndEscape(text)))
		return
	}
	if s.step {
		stopped := s.resume != ""
		s.stop()
		defer func() {
			if !stopped {
				s.restart()
			}
		}()
	}
	fmt.Fprint(s.out, s.scrubAndEscape(text))
}

// log writes text so that the runner cannot interpret it as workflow commands.
func (s *Surface) log(text string) {
	if s.step && s.resume == "" {
		text = escapeCommands(text)
	}
	fmt.Fprint(s.err, report.Plain(text))
}

// escapeResult is like [escapeCommands], but JSON keeps its values. No line of JSON starts with
// "::", and "##[" can occur only in a string.
func escapeResult(text string) string {
	if isJSONSequence(text) {
		return strings.ReplaceAll(text, "##[", `#\u0023[`)
	}
	return escapeCommands(text)
}

// isJSONSequence reports whether text is a sequence of JSON documents.
func isJSONSequence(text string) bool {
	documents := json.NewDecoder(strings.NewReader(text))
	for {
		err := documents.Decode(new(json.RawMessage))
		if err != nil {
			return err == io.EOF
		}
	}
}

// escapeCommands escapes workflow command syntax: "::" at the start of a line, and "##[" anywhere.
func escapeCommands(text string) string {
	var b strings.Builder
	for _, line := range splitLines(text) {
		body := strings.TrimLeftFunc(line, unicode.IsSpace)
		b.WriteString(line[:len(line)-len(body)])
		if strings.HasPrefix(body, "::") {
			body = ": :" + body[2:]
		}
		b.WriteString(strings.ReplaceAll(body, "##[", "## ["))
		b.WriteByte('\n')
	}
	return b.String()
}

// splitLines splits as the runner does: a carriage return alone ends a line
// too.
func splitLines(text string) []string {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	text = strings.ReplaceAll(text, "\r", "\n")
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

// longestLine is the maximum number of bytes buffered for an unterminated line.
const longestLine = 1 << 20

// A lineWriter buffers its input and writes whole lines.
type lineWriter struct {
	write func(line string) // line includes its terminator

	mu     sync.Mutex
	rest   []byte
	closed bool
}

func (l *lineWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return 0, io.ErrClosedPipe
	}
	l.rest = append(l.rest, p...)
	if i := bytes.LastIndexByte(l.rest, '\n'); i >= 0 {
		l.write(string(l.rest[:i+1]))
		l.rest = append(l.rest[:0], l.rest[i+1:]...)
	}
	if len(l.rest) > longestLine {
		// Splitting the line may cut a secret in two. Put an ellipsis on both sides of the cut,
		// because [secret.Set.Mask] looks for partial secrets next to an ellipsis.
		i := secret.SplitPoint(l.rest)
		l.write(string(l.rest[:i]) + "…\n")
		l.rest = append([]byte("…"), l.rest[i:]...)
	}
	return len(p), nil
}

// finish flushes an unterminated line, and reports whether this was the first call.
func (l *lineWriter) finish() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	l.closed = true
	if len(l.rest) > 0 {
		l.write(string(l.rest) + "\n")
		l.rest = nil
	}
	return true
}
