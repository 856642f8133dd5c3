package state

import "testing"

// TrimPrefix removes the trailing slash from the state prefix, unless state is already stored under
// the prefix as written.
func TestTrimmingAPrefixSlashNeverHidesExistingState(t *testing.T) {
	for name, tc := range map[string]struct {
		trim         bool
		stored, want string
	}{
		"off by default":                    {false, "team/Shop/eu-west-1/state.json", "team/"},
		"state under the trimmed prefix":    {true, "team/Shop/eu-west-1/state.json", "team"},
		"no state under either prefix":      {true, "other/Shop/eu-west-1/state.json", "team"},
		"state under the prefix as written": {true, "team//Shop/eu-west-1/state.json", "team/"},
		"an interrupted first deploy":       {true, "team//Shop/eu-west-1/pending.json", "team/"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCloud(t)
			c.PutObject(bucket, tc.stored, []byte("{}"))
			s := open(t, c.inProcess(), func(o *Options) { o.Prefix, o.TrimPrefix = "team/", tc.trim })
			if got := s.Prefix(); got != tc.want {
				t.Errorf("got prefix %q, want %q", got, tc.want)
			}
		})
	}
}
