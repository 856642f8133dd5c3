package step

import (
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
)

// An interrupted update may have applied any subset of its changes. For every such subset, an
// update from the previous value that [mergePrevious] computes must end at the wanted value.
func TestUpdateReachesTheDesiredValueAfterAPartialUpdate(t *testing.T) {
	names := []string{"x", "y", "z"} // each set of names below is a bit mask over this list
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
			recorded, sent, want, applied := n&7, n>>3&7, n>>6&7, n>>9
			previous := read(mergePrevious(write(recorded), write(sent), write(want)))
			inAWS := recorded&^applied | sent&applied
			if got := inAWS&^(previous&^want) | want&^previous; got != want {
				t.Fatalf("%s: recorded %03b, sent %03b, and AWS has %03b: an update from %03b to %03b ends at %03b", form, recorded, sent, inAWS, previous, want, got)
			}
		}
	}
}

func TestPendingUpdateKeepsTheValuesOfAnEarlierInterruptedUpdate(t *testing.T) {
	timeout := func(v string) *value.Object { return value.NewObject("Timeout", v) }
	for name, tt := range map[string]struct {
		earlier          *state.OpenOperation
		sending          string
		properties, sent string
	}{
		"no earlier update":         {nil, "2", "2", ""},
		"the same update again":     {&state.OpenOperation{Properties: timeout("2")}, "2", "2", ""},
		"the app was reverted":      {&state.OpenOperation{Properties: timeout("2")}, "1", "2", "1"},
		"earlier values not stored": {&state.OpenOperation{PropertiesOmitted: true}, "1", "1", ""},
	} {
		s := Update{Row: &state.Resource{Properties: timeout("1")}, Uncertain: []string{"Timeout"}}
		s.Resolved.Stored = timeout(tt.sending)
		op := s.pendingUpdate(tt.earlier, nil)
		if properties, sent := op.Properties.String("Timeout"), op.Sent.String("Timeout"); properties != tt.properties || sent != tt.sent {
			t.Errorf("%s: pending %q, sent %q; want %q, %q", name, properties, sent, tt.properties, tt.sent)
		}
	}
}
