package engine

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/value"
)

// An update from what either gives ends at what is wanted, whatever part of an earlier one took effect (P-21).
func TestEitherLeadsToWhatIsWanted(t *testing.T) {
	names := []string{"x", "y", "z"} // a set of them is a bit each
	for form, of := range map[string]func(members []any) any{
		"list": func(members []any) any { return members },
		"list in an object": func(members []any) any {
			if members == nil {
				return nil
			}
			return value.NewObject("In", members)
		},
		"tags": func(members []any) any {
			var tags []any
			for _, name := range members {
				tags = append(tags, value.NewObject("Key", name, "Value", "1"))
			}
			return tags
		},
		"map": func(members []any) any {
			o := &value.Object{}
			for _, name := range members {
				o.Set(name.(string), "1")
			}
			return o
		},
	} {
		write := func(set int) any {
			var members []any
			for i, name := range names {
				if set>>i&1 == 1 {
					members = append(members, name)
				}
			}
			return of(members)
		}
		read := func(v any) (set int) {
			for i, name := range names {
				if strings.Contains(value.JSON(v), `"`+name+`"`) {
					set |= 1 << i
				}
			}
			return set
		}
		for n := range 8 * 8 * 8 * 8 {
			recorded, sent, want, took := n&7, n>>3&7, n>>6&7, n>>9
			previous := read(either(write(recorded), write(sent), write(want)))
			there := recorded&^took | sent&took
			if got := there&^(previous&^want) | want&^previous; got != want {
				t.Fatalf("%s: recorded %03b, sent %03b, and AWS has %03b: an update from %03b to %03b ends at %03b", form, recorded, sent, there, previous, want, got)
			}
		}
	}
}
