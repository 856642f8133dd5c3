package cli

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/sandbox"
)

// A self-hosted runner has container credentials, but the role trusts only OIDC, and GitHub is
// reached through a corporate CA. Following the advice in each error must make the command succeed.
func TestFollowingAdviceInErrorsMakesOIDCWorkOnSelfHostedRunner(t *testing.T) {
	t.Parallel()
	aws, err := startSandbox(t, sandbox.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { aws.Close() })
	aws.S3.AddBucket(stateBucket, "us-east-1", "")
	aws.AddFault(sandbox.Fault{Action: "AssumeRole", Status: http.StatusForbidden, Code: "AccessDenied"})
	respond := func(body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, body) }
	}
	container := httptest.NewServer(respond(`{"AccessKeyId": "runner", "SecretAccessKey": "example"}`))
	t.Cleanup(container.Close)
	github := httptest.NewTLSServer(respond(`{"value": "head.payload.signature"}`))
	t.Cleanup(github.Close)
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: github.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}

	env := slices.Concat(os.Environ(), aws.Env(), []string{"HOME=" + dir, "AWS_CA_BUNDLE=" + ca,
		"AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_EC2_METADATA_DISABLED=true", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=",
		"ACTIONS_ID_TOKEN_REQUEST_URL=" + github.URL, "ACTIONS_ID_TOKEN_REQUEST_TOKEN=request"})
	runWith := func(variable, advice string) {
		t.Helper()
		env = append(env, variable)
		cmd := exec.CommandContext(t.Context(), "cdkd-action", "state", "list", "--state-bucket", stateBucket, "--role-arn", "arn:aws:iam::123456789012:role/deploy")
		cmd.Dir, cmd.Env = dir, env
		if out, err := cmd.CombinedOutput(); (err == nil) != (advice == "") || !strings.Contains(string(out), advice) {
			t.Fatalf("with %s: %v; want the advice %q in:\n%s", variable, err, advice, out)
		}
	}
	runWith("AWS_CONTAINER_CREDENTIALS_FULL_URI="+container.URL, `set AWS_CONTAINER_CREDENTIALS_FULL_URI to ""`)
	runWith("AWS_CONTAINER_CREDENTIALS_FULL_URI=", "set SSL_CERT_FILE")
	if runtime.GOOS != "darwin" { // macOS ignores SSL_CERT_FILE and uses the keychain
		runWith("SSL_CERT_FILE="+ca, "")
	}
}
