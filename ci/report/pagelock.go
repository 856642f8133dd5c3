package report

import (
	"strings"
	"time"
)

// lock writes who holds a stack's lock, and the remedy. The commands are folded. The condition for running
// them is on the remedy's first line, which stays in view.
func (p *page) lock(t trouble) {
	p.block(t.holderText())
	condition, commands, _ := strings.Cut(Clean(t.remedy), "\n")
	if condition == "" {
		return
	}
	text := "**What to do:** " + advised(strings.TrimRight(condition, ":.")) + "."
	// The workflow's form has no region, so it would unlock the stack in all of them.
	if at := p.run.ManualWorkflowURL; plainURL.MatchString(at) && p.run.Apart(t.stack) == "" {
		text += " The [manual workflow](" + at + ") can remove the lock: command `force-unlock`, stack " + code(t.stack.Lock.Stack) + "."
	}
	p.line(text)
	if commands != "" {
		p.folded("Commands for a terminal", false, func() { p.line(adviceBlocks("", commands)) })
	}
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
