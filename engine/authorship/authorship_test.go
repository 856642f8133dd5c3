package authorship

import (
	"strings"
	"testing"
	"time"

	"github.com/org/cdkd-action/engine/provider"
)

// A resource counts as created by a request only if the resource's ownership tag or creation time
// proves it.
func TestOwnershipIsProvedOnlyByOwnershipTagOrCreationTime(t *testing.T) {
	sent := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	ours := map[string]string{provider.OwnerTagKey: "ours"}
	for name, tt := range map[string]struct {
		create Create
		held   provider.Holder
		want   string // part of Doubt's result; "" if ownership is proved
	}{
		"its tag":                                          {Create{Sent: sent, Tag: "ours"}, provider.Holder{Tags: ours}, ""},
		"its tag, and its time":                            {Create{Sent: sent, Tag: "ours"}, provider.Holder{Tags: ours, Created: sent}, ""},
		"its tag, on an older resource":                    {Create{Sent: sent, Tag: "ours"}, provider.Holder{Tags: ours, Created: sent.Add(-2 * time.Minute)}, "it was created at 2026-01-02T03:02:05Z"},
		"another create's tag":                             {Create{Sent: sent, Tag: "theirs"}, provider.Holder{Tags: ours, Created: sent}, "another create"},
		"no tag though the tags are readable":              {Create{Sent: sent, Tag: "ours"}, provider.Holder{Tags: map[string]string{"a": "b"}, Created: sent}, "the ownership tag is missing"},
		"tags not readable, made in time":                  {Create{Sent: sent, Tag: "ours"}, provider.Holder{Created: sent.Add(time.Second)}, ""},
		"tags not readable, a clock behind":                {Create{Sent: sent, Tag: "ours"}, provider.Holder{Created: sent.Add(-time.Minute)}, ""},
		"tags not readable, made before":                   {Create{Sent: sent, Tag: "ours"}, provider.Holder{Created: sent.Add(-61 * time.Second)}, "already existed"},
		"tags not readable, no time":                       {Create{Sent: sent, Tag: "ours"}, provider.Holder{}, "ownership is unverified"},
		"no tag given, made in time":                       {Create{Sent: sent}, provider.Holder{Tags: map[string]string{}, Created: sent}, ""},
		"no tag given, no time":                            {Create{Sent: sent}, provider.Holder{Tags: ours}, "ownership is unverified"},
		"perhaps no tag, made in time":                     {Create{Sent: sent, Tag: "ours", Untagged: true}, provider.Holder{Tags: map[string]string{}, Created: sent}, ""},
		"perhaps no tag, no time":                          {Create{Sent: sent, Tag: "ours", Untagged: true}, provider.Holder{Tags: map[string]string{}}, "ownership is unverified"},
		"tag optional and present":                         {Create{Sent: sent, Tag: "ours", Untagged: true}, provider.Holder{Tags: ours}, ""},
		"deliberately untagged, with another create's tag": {Create{Sent: sent, Untagged: true}, provider.Holder{Tags: ours, Created: sent}, "another create"},
		"nothing known of the create":                      {Create{}, provider.Holder{Tags: ours, Created: sent}, "ownership is unverified"},
	} {
		t.Run(name, func(t *testing.T) {
			got := Doubt(tt.create, &tt.held)
			if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
				t.Errorf("%q, want %q", got, tt.want)
			}
		})
	}
}

func TestResourceRecreatedWithTheSameIDIsDetected(t *testing.T) {
	there := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	ours, none := map[string]string{provider.OwnerTagKey: "ours"}, map[string]string{}
	for name, tt := range map[string]struct {
		there time.Time
		tag   string
		held  provider.Holder
		want  Sameness
	}{
		"its tag, whatever the clocks say":               {there, "ours", provider.Holder{Tags: ours, Created: there.Add(time.Hour)}, Same},
		"made since":                                     {there, "ours", provider.Holder{Tags: none, Created: there.Add(time.Second)}, Another},
		"made since, no tag known":                       {there, "", provider.Holder{Tags: ours, Created: there.Add(time.Second)}, Another},
		"made since, tags not readable":                  {there, "ours", provider.Holder{Created: there.Add(time.Second)}, Another},
		"old, and its tag was taken off":                 {there, "ours", provider.Holder{Tags: none, Created: there.Add(-time.Hour)}, Same},
		"created within the clock skew, without its tag": {there, "ours", provider.Holder{Tags: none, Created: there.Add(-time.Second)}, Unsure},
		"no time, another create's tag":                  {there, "mine", provider.Holder{Tags: ours}, Unsure},
		"no time, tags not readable":                     {there, "ours", provider.Holder{}, Same},
		"no time, no tag known":                          {there, "", provider.Holder{Tags: none}, Same},
		"unknown reference time":                         {time.Time{}, "", provider.Holder{Created: there}, Same},
	} {
		if got := Since(tt.there, tt.tag, &tt.held); got != tt.want {
			t.Errorf("%s: %d, want %d", name, got, tt.want)
		}
	}
}
