package copies

import (
	"slices"

	"github.com/org/cdkd-action/engine/assembly"
)

// CompareWith makes Obstacles report the copy's references to production. The assembly must be
// synthesized without the copy's context, which changes the names in all stacks.
func (a *App) CompareWith(production *assembly.Assembly) {
	// A name that the copy also declares is reported as a collision.
	own := a.literalNames()
	a.productionNames = slices.DeleteFunc(Of(production, "").literalNames(), func(name string) bool { return slices.Contains(own, name) })
}

// literalNames returns the names of exports, and of resources that have no parent in the app.
func (a *App) literalNames() (names []string) {
	for _, r := range a.resources {
		key := r.uniqueKey()
		i := slices.IndexFunc(key, r.isName)
		if i < 0 || slices.ContainsFunc(key, func(property string) bool { return property != key[i] && !a.shared(r, property) }) {
			continue
		}
		if name, ok := r.at(key[i]).(string); ok {
			names = append(names, name)
		}
	}
	for _, s := range a.scopes {
		for _, o := range s.template.Outputs {
			if name, ok := o.ExportName.(string); ok {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (a *App) references() (all []Obstacle) {
	for _, name := range a.productionNames {
		if places := a.repeats(name, ""); places != nil {
			all = append(all, Obstacle{Kind: Reference, Detail: name, Repeats: places, FIFO: isFIFO(name)})
		}
	}
	return all
}

// fromProduction reports whether an Input is already listed as a Reference.
func (a *App) fromProduction(input Obstacle) bool {
	return slices.ContainsFunc(a.productionNames, func(name string) bool { return endsWithName(lastPart(input.Detail, " "), name) })
}
