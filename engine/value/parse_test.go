package value

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func FuzzBothParsersAgree(f *testing.F) {
	for _, text := range []string{
		`0`, ` -1.50e+3 `, `null`, `[true,false ,null]`, `{"a":1,"a":{"b":[]},"":{}}`, `"\u00e9\n\"\\"`, "\"\xff\u00e9\"", `{"\u0061":"\ud800","a":2}`,
		"[\t1\r,\n2]", `{"a":}`, `[1] 2`, ``,
		strings.Repeat("[", MaxDepth+1) + strings.Repeat("]", MaxDepth+1), strings.Repeat("[", MaxDepth+2) + strings.Repeat("]", MaxDepth+2),
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := Parse(text)
		want, wantErr := parseTokens(text)
		if !reflect.DeepEqual(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Errorf("%q: got %v, %v; want %v, %v", text, got, err, want, wantErr)
		}
	})
}

func TestObjectFindsItsMembersAtEverySize(t *testing.T) {
	o, names := NewObject(), []string{}
	check := func() {
		t.Helper()
		for _, copy := range []*Object{o, o.Clone()} {
			if !slices.Equal(copy.Keys(), names) || slices.ContainsFunc(names, func(name string) bool { return copy.Value(name) != name }) {
				t.Fatalf("got %s, want the members %q", JSON(copy), names)
			}
		}
	}
	for i := range 3 * maxUnindexed {
		name := fmt.Sprint("m", i)
		o.Set(name, nil)
		o.Set(name, name)
		names = append(names, name)
		check()
	}
	for len(names) > 0 {
		i := len(names) / 3
		if o.Delete(names[i]); o.Has(names[i]) {
			t.Fatalf("%s was not deleted", names[i])
		}
		names = slices.Delete(names, i, i+1)
		check()
	}
}
