package ci

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
)

func TestOutputWaitsUntilAPromptIsOver(t *testing.T) {
	prompts := map[string]func(context.Context, *Surface){
		"Go? [y/N] ": func(ctx context.Context, s *Surface) { s.Confirm(ctx, "Go?", false) },
		"Go? [y/n] ": func(ctx context.Context, s *Surface) { s.ConfirmExplicitly(ctx, "Go?") },
		"Code: ":     func(ctx context.Context, s *Surface) { s.Prompt(ctx, "Code:") },
	}
	for prompt, ask := range prompts {
		// The terminal echoes the line break of an answer. Other endings have to write one.
		for ending, lineBreak := range map[string]string{"answer": "", "end of input": "\n", "signal": "\n", "exit": "\n"} {
			t.Run(prompt+ending, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var screen strings.Builder
					s := New(nil, &screen, &screen)
					want := func(text string) {
						t.Helper()
						synctest.Wait()
						if screen.String() != text {
							t.Errorf("got %q, want %q", &screen, text)
						}
					}
					in, keyboard := io.Pipe()
					defer keyboard.Close()
					s.in = in
					ctx, cancel := context.WithCancel(t.Context())
					defer cancel()
					go ask(ctx, s)
					synctest.Wait()
					io.WriteString(s.Log(), "progress\n")
					s.Print("result")
					want(prompt)

					switch ending {
					case "answer":
						io.WriteString(keyboard, "y\n")
					case "end of input":
						keyboard.Close()
					case "signal":
						cancel()
					case "exit":
						s.Close()
					}
					synctest.Wait()
					s.Print("later")
					want(prompt + lineBreak + "progress\nresult\nlater\n")
				})
			})
		}
	}
}
