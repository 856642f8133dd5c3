package engine

import (
	"regexp"
	"strings"

	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/state"
)

// Advice names commands to paste. Without the role, bucket and prefix of the run they
// would work on a stack of the same name somewhere else.

var (
	advisedCommand = regexp.MustCompile(`\bcdkd(-action)? (rollback|import|export|force-unlock|state orphan|state destroy) [\w~-]+`)
	plainWord      = regexp.MustCompile(`^[\w./:@+=,-]+$`)
)

// Aim adds to the commands in a text what leads them to this engine's stacks.
func (e *Engine) Aim(text string) string {
	flags := ""
	add := func(flag, word string) {
		if !plainWord.MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		if !strings.Contains(text, flag) {
			flags += " " + flag + " " + word
		}
	}
	if e.config.RoleARN != "" {
		add("--role-arn", e.config.RoleARN)
	}
	if e.config.Bucket.Input != "" {
		add("--state-bucket", e.config.Bucket.Input)
	}
	if e.config.Prefix != state.DefaultPrefix {
		add("--state-prefix", e.config.Prefix)
	}
	if flags == "" {
		return text
	}
	return advisedCommand.ReplaceAllStringFunc(text, func(command string) string { return command + flags })
}

// aimAll does so for all the advice about a stack.
func (e *Engine) aimAll(s *result.Stack) {
	s.Remedy = e.Aim(s.Remedy)
	for i := range s.Failures {
		s.Failures[i].Remedy = e.Aim(s.Failures[i].Remedy)
	}
	for i := range s.Unaddressed {
		s.Unaddressed[i].Remedy = e.Aim(s.Unaddressed[i].Remedy)
	}
}
