package report

import (
	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// An aftermath holds what a run left in one stack and its nested stacks. Its text is not marked up.
type aftermath struct {
	stack     *result.Stack
	outputs   [][2]string // names and values, without those that the CDK generated
	retained  []remainder // they still cost money, and are no longer managed
	unawaited []remainder // they may not be ready yet
}

// A remainder is a resource with its physical ID or, if it was not waited for, its status command.
type remainder struct{ stack, name, typ, detail string }

func (o *outline) aftermaths() (all []aftermath) {
	for _, s := range o.run.Stacks {
		a := aftermath{stack: s}
		for name, v := range s.Outputs.All() {
			if !madeByCDK(name) {
				a.outputs = append(a.outputs, [2]string{name, outputValue(v)})
			}
		}
		for _, u := range s.Unawaited {
			in := o.scopeOf(s).nested(u.Stack)
			a.unawaited = append(a.unawaited, remainder{in.stackName(u.Stack), in.nameBelow(u.LogicalID), u.Type, u.Command})
		}
		if retains(s) && !planned(o.run) {
			a.retained = o.retainedBy(s)
		}
		all = append(all, a)
	}
	return all
}

// retains reports whether a stack got far enough to leave in AWS what its plan retains.
func retains(s *result.Stack) bool {
	partly := s.Outcome == result.Partial && s.Changed
	return partly || s.Outcome == result.Success
}

func (o *outline) retainedBy(s *result.Stack) (all []remainder) {
	for _, in := range o.scopes {
		if in.stack != s {
			continue
		}
		for _, c := range in.plan.Changes {
			if c.Action == plan.Retain {
				all = append(all, remainder{in.stackName(in.plan.Stack) + o.run.Apart(s), in.name(c.LogicalID), c.Type, c.PhysicalID})
			}
		}
	}
	return all
}
