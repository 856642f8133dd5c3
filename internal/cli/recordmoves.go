package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"github.com/org/cdkd-action/ci/report"
	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/advice"
	"github.com/org/cdkd-action/internal/amount"
	"github.com/org/cdkd-action/internal/guide"
	"github.com/org/cdkd-action/internal/stackname"
)

// A moveChooser decides which possible moves to record. It considers each source once, so a loop that
// plans again after each choice ends.
type moveChooser struct {
	*step
	file       string
	askAlways  bool // also ask about the moves that are not guesses
	considered map[string]bool
}

func (c moveChooser) choose(ctx context.Context, run *result.Run) (entries []mappingEntry) {
	if renames := c.chooseRenames(ctx, run); renames != nil { // the next plan shows which moves are left
		return renames
	}
	var certain, guesses []plan.PossibleMove
	for _, m := range report.WithoutRenamedResources(run).PossibleMoves {
		if m.Ambiguous() || c.considered[m.From[0].String()] {
			continue
		}
		c.considered[m.From[0].String()] = true
		if m.Guess {
			guesses = append(guesses, m)
		} else {
			certain = append(certain, m)
		}
	}
	record := func(moves ...plan.PossibleMove) {
		for _, m := range moves {
			entries = append(entries, mappingEntry{m.From[0].String(), m.To[0].String()})
		}
	}
	question := fmt.Sprintf("Keep %s, and record that in %s?", amount.Form(len(certain), "it", "them"), c.file)
	if certain != nil && (!c.askAlways || c.confirm(ctx, report.MovesText(run, certain)+question, true)) {
		record(certain...)
	}
	for _, m := range guesses {
		question := report.MovesText(run, []plan.PossibleMove{m}) + "If it is the same resource, keep it and record that in " + c.file + "?"
		if !c.in.Yes && c.confirm(ctx, question, false) {
			record(m)
		}
	}
	return entries
}

// chooseRenames is choose for whole stacks.
func (c moveChooser) chooseRenames(ctx context.Context, run *result.Run) (entries []mappingEntry) {
	for _, stack := range report.RenamedStacks(run) {
		entry := mappingEntry{stack.PossibleRename.From, stack.Name}
		if c.considered[entry.from+"="+entry.to] {
			continue
		}
		c.considered[entry.from+"="+entry.to] = true
		// The entry is about the app's code, so one environment can prove it for all.
		guess := !slices.ContainsFunc(run.Stacks, func(st *result.Stack) bool {
			return entry == mappingEntry{st.PossibleRename.From, st.Name} && (!st.PossibleRename.Guess || c.provesRename(ctx, st))
		})
		question := report.RenameText(stack) + "\nIf it is the same stack, keep its resources and record that in " + c.file + "?"
		asks := guess || c.askAlways
		if !asks || (!c.in.Yes && c.confirm(ctx, question, !guess)) {
			entries = append(entries, entry)
		}
	}
	return entries
}

// offerMoves returns the prompt to keep the resources that seem renamed or moved, or nil if there is no
// prompt. --yes suppresses the prompt but records nothing.
func (s *step) offerMoves(ctx context.Context) func(*result.Run) (*engine.Moves, error) {
	if !s.surface.Interactive() || s.in.Yes {
		return nil
	}
	considered := map[string]bool{}
	return func(preview *result.Run) (*engine.Moves, error) {
		entries := moveChooser{s, s.mappingAdvice(preview).File, true, considered}.choose(ctx, preview)
		if entries == nil {
			return nil, nil
		}
		file, err := s.readMapping()
		if err != nil {
			return nil, err
		}
		file, replaced, err := file.with(entries)
		if err == nil {
			err = s.writeMapping(file)
		}
		if err != nil {
			return nil, err
		}
		if !s.in.JSON {
			s.surface.Print(recordedText("Added", s.path(file.name), entries, replaced) + "Commit the file, so that other environments keep these resources too.")
		}
		return &file.moves, nil
	}
}

// writeMoves adds the moves that the user named and those that plans detect to the mapping file. It
// only reads AWS, and writes the file only if a plan accepts the result.
func (s *step) writeMoves(ctx context.Context) error {
	if !s.in.Verbose {
		// The first plan warns of the very deletions that this command prevents.
		s.log = s.log.Level(zerolog.ErrorLevel)
	}
	file, err := s.readMapping()
	if err != nil {
		return s.refuse(err)
	}
	sel, err := s.selectionAndState(ctx)
	if err != nil {
		return s.refuse(err)
	}
	chooser := moveChooser{s, s.path(file.name), false, map[string]bool{}}
	var named []mappingEntry
	for _, pair := range s.in.Resources {
		from, to, _ := strings.Cut(pair, "=")
		named, chooser.considered[from] = append(named, mappingEntry{from, to}), true
	}
	var added, replaced []mappingEntry
	var diff *result.Run
	// An entry can reveal further moves, such as those of a renamed stack.
	for entries := named; diff == nil || entries != nil; entries = chooser.choose(ctx, diff) {
		var displaced []mappingEntry
		if file, displaced, err = file.with(entries); err != nil {
			return s.refuse(err)
		}
		added, replaced = append(added, entries...), append(replaced, displaced...)
		diff = s.detectMoves(ctx, sel, file.moves)
	}
	if err := s.checkRecorded(diff, named); err != nil {
		return s.refuse(err)
	}
	if diff.Outcome.ExitCode() != 0 {
		s.log.Error().Msgf("%s was not changed, because the plan failed", file.name)
		return s.finish(diff)
	}
	if s.window.Interrupted() {
		return s.refuse(context.Canceled)
	}
	if added != nil && !s.in.DryRun {
		if err := s.writeMapping(file); err != nil {
			return s.refuse(err)
		}
	}
	s.done(added != nil)
	diff.Mapping = s.mappingAdvice(diff)
	return s.show(recordedJSON(diff, added), s.writtenText(diff, added, replaced))
}

// checkRecorded fails if a plan succeeded without one of the moves that the user named.
func (s *step) checkRecorded(diff *result.Run, named []mappingEntry) error {
	for _, entry := range named {
		moves := slices.ContainsFunc(diff.Stacks, func(stack *result.Stack) bool {
			return stack.Plan != nil && slices.ContainsFunc(stack.Plan.Moves, func(m plan.Move) bool { return entry.covers(m) })
		})
		if !moves && diff.Outcome.ExitCode() == 0 {
			return &engine.InputError{
				What: fmt.Sprintf("resource: %s=%s would move nothing, so the mapping file was not changed", entry.from, entry.to),
				Next: "check both locations against the output of diff, and select their stacks" + s.staleAssemblyNote(), Page: guide.MoveRejected,
			}
		}
	}
	return nil
}

func (s *step) writtenText(diff *result.Run, added, replaced []mappingEntry) string {
	file, left := diff.Mapping.File, report.MoveAdvice(diff)
	switch {
	case added == nil && len(diff.PossibleMoves) == 0 && report.RenamedStacks(diff) == nil:
		return "Found no renamed or moved resources to add to " + file + "." + s.staleAssemblyNote()
	case added == nil:
		return left + "\nAdded nothing to " + file + "."
	case left != "":
		left += "\n"
	}
	if s.in.DryRun {
		return left + recordedText("Would add", file, added, replaced)
	}
	return left + recordedText("Added", file, added, replaced) + "Nothing has changed in AWS. Commit the file; the next deploy keeps these resources." + exportsAdvice(diff)
}

// staleAssemblyNote explains why a command that a comment advised may find nothing: it has the job's
// --app, and the local copy of that directory can be older than the rename.
func (s *step) staleAssemblyNote() string {
	if s.synthesis > 0 {
		return ""
	}
	return "\nThis command did not synthesize the app, so the cloud assembly may be out of date.\n" +
		"If you expected a move, synthesize the app and run the command again."
}

// exportsAdvice says how to deploy a plan that affects imported exports, as a move does because the CDK
// names them after logical IDs. It returns "" for any other plan.
func exportsAdvice(diff *result.Run) string {
	if !slices.ContainsFunc(diff.Stacks, func(s *result.Stack) bool { return s.AffectsExports }) {
		return ""
	}
	return "\nIt also changes exports that other stacks import, so deploy those stacks in the same run,\n" +
		"with " + advice.AllowExportChanges + "."
}

func recordedText(verb, file string, added, replaced []mappingEntry) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %d %s to %s:\n", verb, len(added), amount.Form(len(added), "entry", "entries"), file)
	for _, entry := range added {
		fmt.Fprintf(&b, "  %s -> %s", entry.from, entry.to)
		if i := slices.IndexFunc(replaced, func(old mappingEntry) bool { return old.from == entry.from }); i >= 0 {
			fmt.Fprintf(&b, " (was %s)", replaced[i].to)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func recordedJSON(diff *result.Run, added []mappingEntry) *value.Object {
	entries, unconfirmed := value.NewObject(), []any{}
	for _, entry := range added {
		entries.Set(entry.from, entry.to)
	}
	texts := func(locations []plan.Location) (all []any) {
		for _, l := range locations {
			all = append(all, l.String())
		}
		return all
	}
	for _, m := range diff.PossibleMoves {
		unconfirmed = append(unconfirmed, value.NewObject("from", texts(m.From), "to", texts(m.To), "resourceType", m.Type))
	}
	for _, stack := range report.RenamedStacks(diff) {
		unconfirmed = append(unconfirmed, value.NewObject("from", []any{stack.PossibleRename.From}, "to", []any{stack.Name}, "resourceType", stackname.NestedType))
	}
	return value.NewObject("file", diff.Mapping.File, "added", entries, "unconfirmed", unconfirmed)
}
