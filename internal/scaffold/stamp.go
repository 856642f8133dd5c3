package scaffold

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
)

// A stamp is the first line of a file that init --update may rewrite. It has the flags of init that the file of
// environments does not record, and a hash of the other lines.
type stamp struct {
	region, defaultBranch string
	accounts              []string
	hash                  string
}

var (
	stampLine = regexp.MustCompile(`\A# cdkd-action init --region (\S+)((?: --account \S+)*)(?: --default-branch (\S+))? \(([0-9a-f]{8})\)\n`)
	// The groups are the key, the action, its repository, its version with the comment that a pinning tool
	// adds, and the rest of the line.
	actionLine = regexp.MustCompile(`(?m)^( *(?:- )?uses: )(([\w.-]+/[\w.-]+)[\w./-]*)@(\S+(?: +# *v?\d\S*)?)(.*)$`)
)

func (s stamp) String() string {
	line := "# cdkd-action init --region " + s.region
	for _, id := range s.accounts {
		line += " --account " + id
	}
	if s.defaultBranch != "" {
		line += " --default-branch " + s.defaultBranch
	}
	return line + " (" + s.hash + ")\n"
}

// on returns body with the stamp before it.
func (s stamp) on(body string) string {
	s.hash = hashOf(body)
	return s.String() + body
}

// cutStamp splits a file's text. If the file has no stamp, body is the whole text.
func cutStamp(text string) (s stamp, body string, found bool) {
	m := stampLine.FindStringSubmatch(text)
	if m == nil {
		return s, text, false
	}
	accounts := strings.Fields(strings.ReplaceAll(m[2], "--account", ""))
	return stamp{region: m[1], accounts: accounts, defaultBranch: m[3], hash: m[4]}, text[len(m[0]):], true
}

// isUnedited reports whether a file is as init wrote it, apart from the versions of actions.
func isUnedited(text string) bool {
	s, body, found := cutStamp(text)
	return found && s.hash == hashOf(body)
}

func hashOf(body string) string {
	return fmt.Sprintf("%.4x", sha256.Sum256([]byte(actionLine.ReplaceAllString(body, "$1$2"))))
}

// withVersions gives each action in text the version that it, or else another action of its repository, first
// has in earlier.
func withVersions(text, earlier string) string {
	versions := map[string]string{}
	for _, m := range actionLine.FindAllStringSubmatch(earlier, -1) {
		action, repository := m[2]+"@", m[3]
		versions[action], versions[repository] = cmp.Or(versions[action], m[4]), cmp.Or(versions[repository], m[4])
	}
	return actionLine.ReplaceAllStringFunc(text, func(line string) string {
		m := actionLine.FindStringSubmatch(line)
		action, repository := m[2]+"@", m[3]
		return m[1] + action + cmp.Or(versions[action], versions[repository], m[4]) + m[5]
	})
}
