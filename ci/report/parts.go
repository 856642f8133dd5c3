package report

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Part is one comment of a job's report, which is split if it exceeds GitHub's size limit.
type Part struct {
	Job          string // see [Section.Job]
	Index, Count int    // Index starts at 1

	checksum string // covers all parts, so that parts from different runs are never joined
	fields   string // this part's share of the encoded [Section] fields
	body     string
}

var partHeader = regexp.MustCompile(`^<!-- part (\w+) (\d{1,4})/(\d{1,4}) (\w+) :([\w-]*) -->$`)

// String renders the part.
func (p Part) String() string {
	return fmt.Sprintf("<!-- part %s %d/%d %s :%s -->\n%s", p.Job, p.Index, p.Count, p.checksum, p.fields, p.body)
}

// ParsePart is the inverse of [Part.String].
func ParsePart(text string) (Part, bool) {
	header, body, _ := strings.Cut(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
	m := partHeader.FindStringSubmatch(header)
	if m == nil {
		return Part{}, false
	}
	index, _ := strconv.Atoi(m[2])
	count, _ := strconv.Atoi(m[3])
	return Part{Job: m[1], Index: index, Count: count, checksum: m[4], fields: m[5], body: strings.TrimSpace(body)}, true
}

// Job identifies the job that wrote a section, across runs.
func (s Section) Job() string {
	targets := slices.SortedFunc(slices.Values(s.Targets), Target.compare)
	if s.Check {
		targets = nil
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q %q", s.Leg, targets)))
}

// Parts renders the whole section as comments of at most limit bytes.
func (s Section) Parts(limit int) []Part {
	// Reserve space for the "<!-- part ... -->" line (excluding the encoded fields) and the "Part 1
	// of 2" heading.
	const header = 120
	s.Targets = slices.SortedFunc(slices.Values(s.Targets), Target.compare)
	label, fields := signed(s.label()), s.pack()
	room := limit - header - len(label)
	bodies := split(s.Body, room-min(len(fields), room/4))
	var parts []Part
	for i := 0; i < len(bodies) || fields != ""; i++ {
		body := "This comment holds data that the deploy uses to verify the plan."
		if i < len(bodies) {
			body = bodies[i]
		}
		n := min(len(fields), room-len(body))
		parts = append(parts, Part{Job: s.Job(), Index: i + 1, fields: fields[:n], body: body})
		fields = fields[n:]
	}
	for i := range parts {
		body := parts[i].body
		if len(parts) > 1 {
			body = fmt.Sprintf("**Part %d of %d** · %s\n\n%s", i+1, len(parts), label, body)
		} else {
			body = withFooter(body, label)
		}
		parts[i].body = strings.TrimSpace(body)
	}
	sum := checksum(parts)
	for i := range parts {
		parts[i].Count, parts[i].checksum = len(parts), sum
	}
	return parts
}

func checksum(parts []Part) string {
	h := sha256.New()
	for _, p := range parts {
		fmt.Fprintf(h, "%s\n%d\n%s", p.fields, len(p.body), p.body)
	}
	return fmt.Sprintf("%.12x", h.Sum(nil))
}

// Join restores a section from its parts, in order. It fails if one is missing or edited.
func Join(parts []Part) (Section, bool) {
	if len(parts) == 0 || checksum(parts) != parts[0].checksum {
		return Section{}, false
	}
	var fields, body strings.Builder
	for _, p := range parts {
		fields.WriteString(p.fields)
		body.WriteString(p.body + "\n")
	}
	s, ok := unpack(fields.String())
	s.Body = body.String()
	return s, ok
}

// Supersedes reports whether s makes old, a section from another workflow run of the same job,
// obsolete. That is the case if old has no stack with a known account, or if the two have a stack
// in common, and old is for another commit or did not succeed. A check of the whole app also replaces
// every plan of another commit.
func (s Section) Supersedes(old Section) bool {
	switch {
	case s.Check && old.Head != s.Head:
		return true
	case old.Leg != s.Leg || old.Run == s.Run:
		return false
	// The earlier job failed before it reached a stack, or had no AWS credentials, so any later
	// report replaces it.
	case len(old.Targets) == 0 || old.Targets[0].Account == "":
		return true
	}
	return (old.Head != s.Head || old.Outcome.ExitCode() != 0) &&
		slices.ContainsFunc(old.Targets, func(t Target) bool { return slices.Contains(s.Targets, t) })
}
