package deploy

import (
	"context"
	"errors"
	"slices"

	"github.com/org/cdkd-action/engine/internal/model/restype"
	"github.com/org/cdkd-action/engine/internal/planning/planner"
	"github.com/org/cdkd-action/engine/internal/stack/checkpoint"
	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/engine/state"
)

// An output is outdated if it cannot be resolved after a change of a resource that it reads, or if it no
// longer reads the resource that its value came from.

// mayBeRead reports whether the state of another stack, in any account of the run, records that it reads an
// output. Unreadable state counts. Templates do not, because a new reader must not get an outdated value.
func mayBeRead(ctx context.Context, cp *checkpoint.Stack, output string) bool {
	own := cp.Run.Env
	return slices.ContainsFunc(own.Root().All(), func(env *run.Env) bool {
		read := state.OutputRead{SourceStack: cp.Target.Name, SourceRegion: cp.Target.Region, OutputName: output}
		if env.AccountID() != own.AccountID() {
			read.SourceAccount = own.AccountID()
		}
		found, err := recordsRead(ctx, env, read)
		return found || (err != nil && !run.Is[*state.NoBucketError](err))
	})
}

// recordsRead reports whether any state in an account has the read or is unreadable.
func recordsRead(ctx context.Context, env *run.Env, read state.OutputRead) (bool, error) {
	store, err := env.Store(ctx)
	if err != nil {
		return false, err
	}
	producer := state.Ref{Stack: read.SourceStack, Region: read.SourceRegion}
	stacks, err := store.Query(ctx, state.Query{Producers: func(r state.Ref) bool { return r == producer }, Shared: true})
	return slices.ContainsFunc(stacks, func(s state.Surveyed) bool { return s.Err != nil || slices.Contains(s.Record.OutputReads, read) }), err
}

const returnAttribute = "make the handler return the attribute and change a property of the resource, or change the output, and deploy again"

// omittedByHandler returns the cause of err if that is an attribute that a custom resource lacks, or nil.
func omittedByHandler(err error) *planner.NoAttributeError {
	missing, ok := errors.AsType[*planner.NoAttributeError](err)
	if !ok || !restype.IsCustom(missing.Type) {
		return nil
	}
	return missing
}

func reportOutdatedExport(cp *checkpoint.Stack, export string, err error) {
	if missing := omittedByHandler(err); missing != nil {
		cp.Report.Unaddressed(missing.LogicalID, missing.Type, "", "export "+export+" keeps its old value: "+missing.Error(), returnAttribute)
	}
}

// reportOutdatedOutput reports an output that is kept for its readers. logicalID is the changed resource.
func reportOutdatedOutput(cp *checkpoint.Stack, output, logicalID string, err error) {
	reason := "output " + output + " keeps its old value, because another stack may read it: "
	if missing := omittedByHandler(err); missing != nil {
		cp.Report.Unaddressed(missing.LogicalID, missing.Type, "", reason+missing.Error(), returnAttribute)
		return
	}
	var typ string
	if row := cp.Inventory.Row(logicalID); row != nil {
		typ = row.ResourceType
	}
	cp.Report.Unaddressed(logicalID, typ, "", reason+err.Error(), "change the output, or the resource that it reads, and deploy again")
}
