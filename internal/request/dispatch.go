package request

import (
	"regexp"
	"strings"
)

// A Dispatch says where to send a request.
type Dispatch struct {
	Workflow    string // the file's name, such as cdkd-manual.yml
	Branch      string // "" for the default branch
	Environment string
}

// Command returns the shell command that starts the manual workflow with a request.
func (d Dispatch) Command(r Request) string {
	line := "gh workflow run " + shellWord(d.Workflow)
	if d.Branch != "" {
		line += " --ref " + shellWord(d.Branch)
	}
	return line + " -f environment=" + shellWord(d.Environment) + " -f command=" + shellWord(r.String())
}

var plainInShell = regexp.MustCompile(`^[\w./-]+$`)

func shellWord(word string) string {
	if plainInShell.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
