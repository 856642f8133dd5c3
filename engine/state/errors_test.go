package state

import (
	"errors"
	"testing"
)

func TestRequestErrorUsesTheAdviceOfItsCause(t *testing.T) {
	for _, tt := range []struct {
		name, want string
		err        error
	}{
		{"no answer", "rerun the command; if the error persists, check the connection to S3", errors.New("EOF")},
		{"a cause with its own remedy", (&VersionError{}).Remedy(), &VersionError{}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := (&RequestError{Bucket: "b", Key: "k", Doing: "write", Err: tt.err}).Remedy(); got != tt.want {
				t.Errorf("remedy\nwant %s\ngot  %s", tt.want, got)
			}
		})
	}
}
