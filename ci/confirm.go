package ci

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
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
	terminal, end := s.openPrompt()
	defer func() { end(answered) }()
	in := bufio.NewReader(s.in)
	for {
		line, err := s.readLine(ctx, terminal, in, question+" "+choice)
		answered = err == nil
		if err != nil {
			return false
		}
		switch cmp.Or(strings.ToLower(line), defaultAnswer) {
		case "y", "yes":
			return true
		case "n", "no":
			return false
		}
	}
}

// Prompt asks for one line of text on the terminal. It returns "" without a terminal, at the end of
// input and on cancellation.
func (s *Surface) Prompt(ctx context.Context, question string) string {
	if !s.Interactive() {
		return ""
	}
	terminal, end := s.openPrompt()
	line, err := s.readLine(ctx, terminal, bufio.NewReader(s.in), question)
	end(err == nil)
	return line
}

func (s *Surface) readLine(ctx context.Context, terminal io.Writer, in *bufio.Reader, prompt string) (string, error) {
	s.mu.Lock()
	fmt.Fprintf(terminal, "%s ", s.scrubAndEscape(prompt))
	s.mu.Unlock()
	// A terminal read cannot be cancelled. After a signal the process is about to exit, so leaking
	// the goroutine is harmless.
	answer, failed := make(chan string, 1), make(chan error, 1)
	go func() {
		if line, err := in.ReadString('\n'); err != nil {
			failed <- err
		} else {
			answer <- line
		}
	}()
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case err := <-failed:
		return "", err
	case line := <-answer:
		return strings.TrimSpace(line), nil
	}
}
