package state

import (
	"io"
	"net/http"
	"testing"
)

func TestS3ReadIsRetriedIfResponseBodyIsTruncated(t *testing.T) {
	c := newCloud(t)
	s := open(t, c.overHTTP(t))
	c.PutObject(bucket, "key", []byte("whole"))
	cut := make(chan bool, 1)
	c.on("GetObject", "key", 0, 1, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		cut <- true
		w.Header().Set("Content-Length", "5")
		io.WriteString(w, "wh")
	})
	if body, _, err := s.get(t.Context(), "key"); string(body) != "whole" || len(cut) != 1 {
		t.Errorf("got %q after %d partial bodies: %v", body, len(cut), err)
	}
}
