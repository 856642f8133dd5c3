package requestlog

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

func TestLineListsTheAttemptsThatTheSDKRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var line string
		attempts := 0
		client := lambda.New(lambda.Options{
			Region: "us-east-1", APIOptions: []func(*middleware.Stack) error{To(func(l string) { line = l })},
			HTTPClient: smithyhttp.ClientDoFunc(func(*http.Request) (*http.Response, error) {
				w := httptest.NewRecorder()
				if attempts++; attempts == 1 {
					w.Header().Set("X-Amzn-Errortype", "TooManyRequestsException")
					w.WriteHeader(http.StatusTooManyRequests)
				}
				w.WriteString(`{}`)
				return w.Result(), nil
			}),
		})
		client.ListFunctions(t.Context(), nil)
		if !strings.Contains(line, "ListFunctions ok") || !strings.HasSuffix(line, "; attempt 1 failed (TooManyRequestsException)") {
			t.Errorf("got %s", line)
		}
	})
}
