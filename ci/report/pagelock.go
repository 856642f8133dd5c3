package report

import (
	"slices"
	"strings"
	"time"
)

// lock writes who holds a stack's lock, and the remedy. Only its commands are folded, so the condition for
// running them stays in view.
func (p *page) lock(t trouble) {
	p.block(t.holderText())
	if t.remedy == "" {
		return
	}
	before, commands, after := aroundCommands(Clean(t.remedy))
	text := strings.TrimRight(adviceBlocks("**What to do:** ", strings.TrimRight(before, ":.")), "\n ") + "."
	// The workflow's form has no region, so it would unlock the stack in all of them.
	// A workflow that takes requests has its command in the remedy.
	if at := p.run.ManualWorkflowURL; plainURL.MatchString(at) && p.run.Apart(t.stack) == "" && !p.run.TakesRequests {
		text += " The [manual workflow](" + at + ") can remove the lock: command `force-unlock`, stack " + code(t.stack.Lock.Stack) + "."
	}
	p.line(text)
	if commands != "" {
		p.folded("Commands for a terminal", false, func() { p.line(adviceBlocks("", commands)) })
	}
	p.block(adviceBlocks("", after))
}

// aroundCommands divides a remedy before its first command line and after its last.
func aroundCommands(remedy string) (before, commands, after string) {
	lines := strings.Split(remedy, "\n")
	first := slices.IndexFunc(lines, isCommand)
	if first < 0 {
		return remedy, "", ""
	}
	end := len(lines)
	for !isCommand(lines[end-1]) {
		end--
	}
	return strings.Join(lines[:first], "\n"), strings.Join(lines[first:end], "\n"), strings.Join(lines[end:], "\n")
}

// holderText describes a lock, without its owner if the message before it has named that.
func (t trouble) holderText() string {
	l := t.stack.Lock
	var sentences, holder []string
	if !strings.Contains(t.message, l.Owner) {
		owner := "by " + code(l.Owner)
		if l.Operation != "" {
			owner += " for " + code(l.Operation)
		}
		holder = append(holder, owner)
	}
	if plainURL.MatchString(l.RunURL) {
		holder = append(holder, "in [a workflow run]("+l.RunURL+")")
	} else if l.RunURL != "" {
		holder = append(holder, "in the workflow run "+code(l.RunURL))
	}
	subject := "The lock"
	if l.Stack != "" && l.Stack != t.stack.Name {
		subject += " of " + code(l.Stack)
	}
	if holder != nil {
		sentences, subject = append(sentences, subject+" is held "+strings.Join(holder, ", ")+"."), "It"
	}
	if l.ExpiresAt > 0 {
		sentences = append(sentences, subject+" expires at "+time.UnixMilli(l.ExpiresAt).UTC().Format("2006-01-02 15:04:05 UTC")+" unless it is renewed.")
	}
	return strings.Join(sentences, " ")
}
