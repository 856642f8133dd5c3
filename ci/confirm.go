package ci

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
)

// Confirm asks a yes-or-no question on the terminal. An empty answer returns byDefault. End of
// input and cancellation return false. Input that was typed before the question is discarded.
func (s *Surface) Confirm(ctx context.Context, question string, byDefault bool) bool {
	if byDefault {
		return s.ask(ctx, question, "[Y/n]", "yes")
	}
	return s.ask(ctx, question, "[y/N]", "no")
}

// ConfirmExplicitly is like [Surface.Confirm], but repeats the question after an empty answer.
func (s *Surface) ConfirmExplicitly(ctx context.Context, question string) bool {
	return s.ask(ctx, question, "[y/n]", "")
}

func (s *Surface) ask(ctx context.Context, question, choice, defaultAnswer string) bool {
	if !s.Interactive() {
		return false
	}
	if terminal, ok := s.in.(*os.File); ok && discardTypeahead(int(terminal.Fd())) != nil {
		// Input typed before the prompt could not be discarded. Offer no default, so that a stray
		// Enter cannot answer the question.
		choice, defaultAnswer = "[y/n]", ""
	}
	answered := false
	release := s.live.hold()
	defer func() { release(answered) }()
	in := bufio.NewReader(s.in)
	for {
		s.mu.Lock()
		fmt.Fprintf(s.err, "%s %s ", s.scrubAndEscape(question), choice)
		s.mu.Unlock()
		// A terminal read cannot be cancelled. After a signal the process is about to exit, so
		// leaking the goroutine is harmless.
		answer := make(chan string, 1)
		go func() {
			line, err := in.ReadString('\n')
			if err != nil {
				line = "no"
			}
			answer <- line
		}()
		select {
		case <-ctx.Done():
			return false
		case a := <-answer:
			answered = true
			switch cmp.Or(strings.ToLower(strings.TrimSpace(a)), defaultAnswer) {
			case "y", "yes":
				return true
			case "n", "no":
				return false
			}
		}
	}
}
