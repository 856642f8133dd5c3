package state

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/google/go-cmp/cmp"
)

func TestSkippedChecksGoToWarnUnlessUncheckedIsSet(t *testing.T) {
	for _, set := range []bool{false, true} {
		var got []string
		opt := Options{Warn: func(text string) { got = append(got, "Warn: "+text) }}
		want := []string{"Warn: unreadable"}
		if set {
			opt.Unchecked = func(text string) { got = append(got, "Unchecked: "+text) }
			want = []string{"Unchecked: unreadable"}
		}
		newStore(aws.Config{}, opt, "us-east-1", true, "").warnOfSkipped([]skippedStack{{"Web", "unreadable"}})
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("Unchecked is set: %t (-want +got):\n%s", set, diff)
		}
	}
}
