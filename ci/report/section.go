package report

import (
	"bytes"
	"cmp"
	"compress/flate"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci/review"
	"github.com/org/cdkd-action/engine/amount"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// A Section is one job's part of a pull request's comment. The jobs of a matrix share the comment:
// each replaces its own section and keeps the others'.
type Section struct {
	// Leg is a hash of the inputs that select stacks and state. Together with Targets, it
	// identifies a job of a matrix.
	Leg  string `json:"leg"`
	Name string `json:"name,omitempty"` // the sort key
	Head string `json:"head,omitempty"` // the commit that the section describes
	Run  string `json:"run,omitempty"`  // the workflow run that wrote it, as "ID.attempt"
	// Targets lists the stacks that the job worked on. A new section replaces an old one with the
	// same Leg and Targets; see [With].
	Targets []Target `json:"targets,omitempty"`

	Title   string         `json:"title"` // the body's first line, as Markdown
	Outcome result.Outcome `json:"outcome,omitempty"`
	Planned bool           `json:"planned,omitempty"` // the section is a plan, not a result
	Changed bool           `json:"changed,omitempty"`
	Counts  plan.Counts    `json:"counts,omitempty"`
	Moves   int            `json:"moves,omitempty"`
	Stacks  int            `json:"stacks"`
	// Review holds the plans that a deploy is checked against; see package review.
	Review []review.Plan `json:"review,omitempty"`
	// Templates is set if the job only compared templates, without reading AWS. Such a section does
	// not count as a reviewed plan.
	Templates bool `json:"templates,omitempty"`
	// Truncated is set if the body was cut to fit.
	Truncated bool `json:"truncated,omitempty"`

	Body string `json:"-"` // Markdown
}

// NewSection renders a run as a section. The caller sets the fields that identify the job and
// commit. The body omits the properties of new resources, which could overflow a shared comment.
func NewSection(run *result.Run) Section {
	o := outlineOf(ownPart(run), markdownStyle)
	if run.Command == "destroy" && !planned(run) { // the job summary lists what is gone
		o.listings = slices.DeleteFunc(o.listings, func(l *listing) bool { return l.stack.Outcome == result.Success })
	}
	title := o.headline
	if run.CheckFailed { // a shared comment starts with its sections' titles
		title += " · **the check failed**"
	}
	doubtful := run.NoneDeployed || run.Inconclusive != "" || LikelyFailures(o.run) != nil
	changed := o.run.Changed() || undone(o.run) > 0 || doubtful
	return Section{
		Title: title, Outcome: run.Outcome, Planned: planned(run), Changed: changed,
		Counts: headlineCounts(run), Moves: len(movesOf(run)), Stacks: len(run.Stacks), Templates: fromTemplates(run), Body: o.body() + o.appendix(false) + o.footer(),
	}
}

// sectionStart matches the first of the two HTML comments that enclose a section. It holds the
// section's fields in base64, so that no value can end the HTML comment early. The closing HTML
// comment holds a hash of the body, so that text in the body cannot imitate it and edits are
// detected.
var sectionStart = regexp.MustCompile(`^<!-- section ([0-9A-Za-z_-]+) -->$`)

func sectionEnd(body string) string {
	sum := sha256.Sum256([]byte(body))
	return "<!-- end " + hex.EncodeToString(sum[:12]) + " -->"
}

func (s Section) start() string { return "<!-- section " + s.pack() + " -->" }

func (s Section) pack() string {
	fields, err := json.Marshal(s)
	if err != nil {
		panic(err) // encoding strings, numbers and booleans cannot fail
	}
	var b bytes.Buffer
	w, _ := flate.NewWriter(&b, flate.BestCompression) // fails only for an invalid level
	w.Write(fields)
	w.Close()
	return base64.RawURLEncoding.EncodeToString(b.Bytes())
}

func unpack(text string) (s Section, ok bool) {
	packed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return s, false
	}
	fields, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), maxFields))
	ok = err == nil && json.Unmarshal(fields, &s) == nil
	return s, ok
}

// maxFields limits the decompressed size of a section's fields.
const maxFields = 32 << 20

// Sections parses a comment's sections, skipping any that were edited.
func Sections(comment string) []Section {
	var out []Section
	rest := strings.ReplaceAll(comment, "\r\n", "\n") + "\n"
	for rest != "" {
		line, after, _ := strings.Cut(rest, "\n")
		rest = after
		m := sectionStart.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		s, ok := unpack(m[1])
		if !ok {
			continue
		}
		// The body ends at the first "<!-- end" comment that has the hash of the text before it.
		for at := 0; ; {
			i := strings.Index(after[at:], "<!-- end ")
			if i < 0 {
				break
			}
			body := after[:at+i]
			if end := sectionEnd(body); strings.HasPrefix(after[at+i:], end) {
				s.Body = body
				out = append(out, s)
				rest = after[at+i+len(end):]
				break
			}
			at += i + 1
		}
	}
	return out
}

// Compose renders sections as a comment of at most limit bytes, truncating the longest first.
// Sections for a commit other than head are labelled as earlier. rest is a sentence that says where
// to find the full report.
func Compose(sections []Section, head string, limit int, rest string) string {
	text := compose(sections, head)
	if len(text) <= limit {
		return text
	}
	sections = slices.Clone(sections)
	overhead := len(text)
	for _, s := range sections {
		overhead -= len(s.Body)
	}
	// Reserve room for the Truncated field, which is added to the encoded fields of each section
	// that is cut.
	overhead += 16 * len(sections)
	for i, maxBytes := range shares(sections, limit-overhead) {
		if s := &sections[i]; len(s.Body) > maxBytes {
			s.Body, s.Truncated = Fit(s.Body, maxBytes, rest), true
		}
	}
	return compose(sections, head)
}

// shares divides room, in bytes, among the sections' bodies. Short bodies get their full length,
// and the others share the remainder equally.
func shares(sections []Section, room int) []int {
	order := make([]int, len(sections))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(len(sections[a].Body), len(sections[b].Body)) })
	out := make([]int, len(sections))
	for n, i := range order {
		out[i] = min(len(sections[i].Body), max(room, 0)/(len(order)-n))
		room -= out[i]
	}
	return out
}

func compose(sections []Section, head string) string {
	var b strings.Builder
	alone := len(sections) == 1
	if !alone {
		b.WriteString("## " + headline(sections) + "\n\n")
		for _, s := range sections {
			b.WriteString("- " + s.Title)
			if environments := s.environments(); len(environments) > 0 {
				b.WriteString(" · " + abridged(environments))
			}
			switch {
			case s.Head != head:
				b.WriteString(" (earlier commit " + s.commit() + ")")
			case s.brief() && head != "":
				b.WriteString(" (commit " + s.commit() + ")")
			}
			b.WriteByte('\n')
		}
		b.WriteByte('\n')
	}
	for _, s := range sections {
		switch {
		case s.brief() && alone:
			s.Body = s.heading()
		case s.brief(): // the section has only a title, which the list above shows
			s.Body = ""
			b.WriteString(s.start() + "\n" + sectionEnd("") + "\n")
			continue
		}
		if !alone {
			b.WriteString("\n---\n\n")
		}
		if s.Head != head {
			b.WriteString("> [!NOTE]\n> This report is for an earlier commit, " + s.commit() + ".\n\n")
		}
		if label := s.label(); label != "" && !alone { // it tells the sections apart
			b.WriteString(label + "\n\n")
		}
		b.WriteString(s.start() + "\n" + s.Body + sectionEnd(s.Body) + "\n")
	}
	if alone {
		return b.String() + withFooter("", signed(sections[0].label()))
	}
	return b.String() + withFooter("", signed(""))
}

// brief reports whether a section has only a title, as for unchanged stacks.
func (s Section) brief() bool { return s.Body == "" || s.Body == s.heading() }

func (s Section) heading() string { return "### " + s.Title + "\n" }

// headline summarizes several sections in one line.
func headline(sections []Section) string {
	n, moves, stacks, failed, all := plan.Counts{}, 0, 0, 0, true
	for _, s := range sections {
		n.Add(s.Counts)
		moves += s.Moves
		stacks += s.Stacks
		all = all && s.Planned
		if s.Outcome.ExitCode() != 0 {
			failed++
		}
	}
	switch {
	case failed > 0:
		return fmt.Sprintf("%d of %s did not succeed", failed, amount.Of(len(sections), "job"))
	case !all:
		return fmt.Sprintf("%s %s done", amount.Of(len(sections), "job"), amount.Form(len(sections), "is", "are"))
	}
	if text := toDo(n, moves); text != "" {
		return planLead + text + " in " + amount.Of(stacks, "stack")
	}
	if slices.ContainsFunc(sections, func(s Section) bool { return s.Changed }) {
		return planLead + "change outputs or resume pending operations in " + amount.Of(stacks, "stack")
	}
	return "No changes in " + amount.Of(stacks, "stack")
}
