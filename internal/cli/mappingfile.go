package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/ci"
	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/userfile"
)

// A mappingFile is the content of the file that maps old logical IDs to new ones.
type mappingFile struct {
	name  string
	body  []byte // nil if the file does not exist
	moves engine.Moves
}

// A mappingEntry has locations of the form Stack.LogicalID, or the names of a renamed stack.
type mappingEntry struct{ from, to string }

func (e mappingEntry) renamesStack() bool { return !strings.Contains(e.from, ".") }

// covers reports whether the entry may have caused a move.
func (e mappingEntry) covers(m plan.Move) bool {
	if !e.renamesStack() {
		return m.From.String() == e.from
	}
	leaves, _ := path.Match(e.from, m.From.TopStack()) // ParseMoves has checked both names
	return leaves && m.From.TopStack() != m.To.TopStack()
}

// readMapping reads the mapping file. A missing file is an error only if the user named it as an input.
func (s *step) readMapping() (mappingFile, error) {
	f := mappingFile{name: cmp.Or(s.in.OverrideFile, report.MappingFile)}
	var err error
	f.body, err = userfile.Read(s.path(f.name))
	if optional := s.in.OverrideFile == "" || s.in.Write; optional && errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err == nil {
		f.moves, err = engine.ParseMoves(f.body)
	}
	if err != nil {
		return f, &engine.InputError{
			What: fmt.Sprintf("read mapping file %s: %v", f.name, err), Page: guide.MoveRejected,
			Next: userfile.Remedy(err, `provide a file of the form {"environments": [{"resources": {"Stack.OldID": "Stack.NewID"}}]}`),
		}
	}
	return f, nil
}

func (s *step) moves() (engine.Moves, error) {
	f, err := s.readMapping()
	return f.moves, err
}

func (s *step) writeMapping(f mappingFile) error {
	if err := s.write(s.path(f.name), f.body); err != nil {
		return &engine.InputError{What: fmt.Sprintf("write mapping file %s: %v", f.name, err), Next: "set override-file to a writable file"}
	}
	return nil
}

// mappingAdvice describes the mapping file, and the command that records this run's possible moves in it.
func (s *step) mappingAdvice(run *result.Run) result.Mapping {
	if !slices.Contains([]ci.Name{ci.Deploy, ci.Diff, ci.Check, ci.Refactor}, s.in.Command) {
		return result.Mapping{}
	}
	f, _ := s.readMapping() // the command has already read it
	command, same := s.recordCommand(run)
	return result.Mapping{
		File: s.path(f.name), HasEntries: len(f.document().List("environments")) > 0, Command: command, Withheld: strings.Join(same, ", "),
		Disposable: slices.Contains(s.in.LoseData, "true"),
	}
}

// recordCommand returns the command that records this run's possible moves. See [step.followUp].
func (s *step) recordCommand(run *result.Run) (command string, same []string) {
	selection, account := slices.Clone(s.stacks.Entries), ""
	if sources := stacksToAdviseOn(run, func(st *result.Stack) bool { return mayMoveFrom(run, st) }); sources != nil {
		selection, account = s.stacks.Continuing(run, sources)
	}
	return s.followUp(ci.Refactor, append(selection, "--write"), account)
}

func (f mappingFile) document() *value.Object {
	if document, err := value.ParseObject(f.body); err == nil {
		return document
	}
	return value.NewObject()
}

// with returns the file with more entries, which apply in every account and region. An entry takes the
// place of one with the same source; replaced lists those. All other content keeps its order.
func (f mappingFile) with(entries []mappingEntry) (_ mappingFile, replaced []mappingEntry, err error) {
	document := f.document()
	var environments []*value.Object
	for _, v := range document.List("environments") {
		environments = append(environments, v.(*value.Object)) // ParseMoves has checked the type
	}
	shared := slices.IndexFunc(environments, func(e *value.Object) bool { return !isLimited(e) })
	if shared < 0 {
		shared, environments = len(environments), append(environments, value.NewObject())
		document.Set("environments", append(document.List("environments"), environments[shared]))
	}
	for _, entry := range entries {
		if entry.renamesStack() {
			addRename(document, entry)
			continue
		}
		if !environments[shared].Has("resources") {
			environments[shared].Set("resources", value.NewObject())
		}
		placed := false
		for _, e := range environments {
			switch to := e.Object("resources").String(entry.from); {
			case to == "":
			case !isLimited(e):
				e.Object("resources").Set(entry.from, entry.to)
				placed = true
				if to != entry.to {
					replaced = append(replaced, mappingEntry{entry.from, to})
				}
			case to != entry.to:
				return f, nil, &engine.InputError{
					What: fmt.Sprintf("cannot map %s to %s: %s maps it to %s for one account or region", entry.from, entry.to, f.name, to),
					Next: "correct or remove that entry", Page: guide.MoveRejected,
				}
			}
		}
		if !placed {
			environments[shared].Object("resources").Set(entry.from, entry.to)
		}
	}
	if f.body, err = formatLike(f.body, document); err != nil {
		return f, nil, err
	}
	if f.moves, err = engine.ParseMoves(f.body); err != nil {
		return f, nil, &engine.InputError{What: err.Error(), Next: "write each resource as Stack.OldLogicalID=Stack.NewLogicalID, and each stack as OldName=NewName", Page: guide.MoveRejected}
	}
	return f, replaced, nil
}

// addRename adds an entry to the first element that applies everywhere and has no other name for the stack. It
// replaces only its reverse, because stacks of two environments may leave one name.
func addRename(document *value.Object, entry mappingEntry) {
	for _, v := range document.List("environments") {
		if e := v.(*value.Object); !isLimited(e) && e.Object("stacks").String(entry.to) == entry.from {
			e.Object("stacks").Delete(entry.to)
		}
	}
	for _, v := range document.List("environments") {
		e := v.(*value.Object)
		if to := e.Object("stacks").String(entry.from); isLimited(e) || (to != "" && to != entry.to) {
			continue
		}
		e.Set("stacks", cmp.Or(e.Object("stacks"), value.NewObject()))
		e.Object("stacks").Set(entry.from, entry.to)
		return
	}
	document.Set("environments", append(document.List("environments"), value.NewObject("stacks", value.NewObject(entry.from, entry.to))))
}

func isLimited(environment *value.Object) bool {
	return environment.String("account") != "" || environment.String("region") != ""
}

var firstIndent = regexp.MustCompile(`\n([ \t]+)"`)

// formatLike formats a document with the indentation and line ends of the original text.
func formatLike(original []byte, document *value.Object) ([]byte, error) {
	indent := "  "
	if m := firstIndent.FindSubmatch(original); m != nil {
		indent = string(m[1])
	}
	var b bytes.Buffer
	if err := json.Indent(&b, []byte(value.JSON(document)+"\n"), "", indent); err != nil {
		return nil, err
	}
	if bytes.Contains(original, []byte("\r\n")) {
		return bytes.ReplaceAll(b.Bytes(), []byte("\n"), []byte("\r\n")), nil
	}
	return b.Bytes(), nil
}
