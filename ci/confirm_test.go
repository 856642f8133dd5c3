package ci

import (
	"context"
	"io"
	"strings"
	"testing"
)

func TestConfirmReadsYesNoOrDefault(t *testing.T) {
	tests := []struct {
		name      string
		answers   string
		byDefault bool
		want      bool
	}{
		{"yes", "y\n", false, true},
		{"a full word in any case", "  YES \n", false, true},
		{"no", "n\n", true, false},
		{"an empty answer takes the default, yes", "\n", true, true},
		{"an empty answer takes the default, no", "\n", false, false},
		{"an invalid answer repeats the prompt", "what\nyes\n", false, true},
		{"the end of the input is no", "", true, false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := New(nil, io.Discard, io.Discard)
			s.in = strings.NewReader(tt.answers)
			if got := s.Confirm(t.Context(), "Delete?", tt.byDefault); got != tt.want {
				t.Errorf("want %v, got %v", tt.want, got)
			}
		})
	}
}

func TestConfirmReturnsFalseWhenCancelled(t *testing.T) {
	s := New(nil, io.Discard, io.Discard)
	r, w := io.Pipe()
	defer w.Close() // unblocks the read
	s.in = r
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if s.Confirm(ctx, "Delete?", true) {
		t.Error("Confirm returned true after cancellation")
	}
}

func TestConfirmDoesNotPromptWithoutATerminal(t *testing.T) {
	var out strings.Builder
	if New(nil, &out, &out).Confirm(t.Context(), "Delete?", true) || out.String() != "" {
		t.Errorf("want false without a prompt; printed %q", out.String())
	}
}

func TestPromptReturnsOnlyACompleteLine(t *testing.T) {
	for _, tt := range []struct{ typed, want, printed string }{{" 123456\r\n", "123456", "Code: "}, {"123", "", "Code: \n"}} {
		var out strings.Builder
		s := New(nil, io.Discard, &out)
		s.in = strings.NewReader(tt.typed)
		if got := s.Prompt(t.Context(), "Code:"); got != tt.want || out.String() != tt.printed {
			t.Errorf("got %q after the prompt %q, want %q after %q", got, out.String(), tt.want, tt.printed)
		}
	}
}
