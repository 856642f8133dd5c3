package sandbox_test

import (
	"net"
	"net/http"
	"strings"
	"testing"

	lambdatypes "github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestLambdaCodeCannotConnectToHostsOutsideTheSandbox(t *testing.T) {
	tier.Require(t, tier.Integration)
	other, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	go http.Serve(other, http.NotFoundHandler())
	url := "'http://" + other.Addr().String() + "'"
	s := start(t, sandbox.Options{Region: "eu-west-1", RunCode: true})
	for name, runtime := range map[string]lambdatypes.Runtime{"node": lambdatypes.RuntimeNodejs22x, "python": lambdatypes.RuntimePython312} {
		payload, _, err := createFunction(t, s, name, runtime, map[string]string{
			"index.js": "exports.handler = () => new Promise((ok, no) => require('http').get(" + url + ", () => ok()).on('error', no));",
			"index.py": "from urllib.request import urlopen\ndef handler(event, context):\n    urlopen(" + url + ")\n",
		})(map[string]any{})
		if err != nil || !strings.Contains(payload, "127.0.0.2 is outside the sandbox") {
			t.Errorf("%s: got %s, %v", name, payload, err)
		}
	}
}
