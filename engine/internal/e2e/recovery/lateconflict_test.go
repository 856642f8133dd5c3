package recovery_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestConflictWithAKilledRunsLateCreateAdvisesDeployingAgain(t *testing.T) {
	t.Parallel()
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(`"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "late", "Type": "String", "Value": "x"}}`)
	isCreate := func(r *http.Request) bool { return r.Header.Get("X-Amz-Target") == "AmazonSSM.PutParameter" }
	var late *http.Request
	revive := s.KillAt(1, false, func(r *http.Request) bool {
		if isCreate(r) {
			late = r.Clone(t.Context())
			late.Body = io.NopCloser(bytes.NewReader(enginetest.Must(io.ReadAll(r.Body))))
		}
		return isCreate(r)
	})
	s.Process().Deploy()
	revive()

	arrive := sync.OnceFunc(func() { enginetest.Must(http.DefaultClient.Do(late)).Body.Close() })
	s.Intercept = func(r *http.Request) *http.Response {
		if isCreate(r) {
			arrive()
		}
		return nil
	}
	st := s.Process().Deploy()
	s.Want(st, result.Failed)
	if got := st.Failures[0].Remedy; !strings.HasPrefix(got, "deploy again") {
		t.Errorf("the remedy is %q", got)
	}
	s.Want(s.Process().Deploy(), result.Success)
}
