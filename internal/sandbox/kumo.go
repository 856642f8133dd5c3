package sandbox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/sivchari/kumo"
)

// kumoChild is the environment variable that makes any binary with this package run as a kumo
// server. Kumo keeps its state in package variables, so each sandbox needs a separate process.
const kumoChild = "CDKD_SANDBOX_KUMO"

func init() {
	if os.Getenv(kumoChild) == "" {
		return
	}
	fmt.Println("kumo at", kumo.NewServer().URL)
	// Keep serving until the parent process closes stdin or exits.
	io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

var kumoAddress = regexp.MustCompile(`kumo at (http://\S+)`)

// These constants translate between kumo's ARNs and the sandbox's. Each kumo service uses one of
// two fixed account IDs. Kumo also lacks AWS managed policies, so the sandbox creates them on
// demand as customer managed policies under kumoPolicy.
const (
	kumoAccount  = "000000000000"
	otherAccount = "123456789012" // used by the services in inOtherAccount

	awsPolicy  = "arn:aws:iam::aws:policy/"
	kumoPolicy = "arn:aws:iam::" + otherAccount + ":policy/aws-managed/"
)

var inOtherAccount = []string{
	"iam", "cloudformation", "cloudtrail", "config", "ds", "dlm", "eks", "kafka", "mq", "pipes", "route53resolver",
	"sagemaker", "scheduler", "organizations", "servicequotas", "appmesh", "macie2", "emr-serverless",
}

// kumoProgram is the environment variable with the path of a built kumoserver. It is optional.
const kumoProgram = "CDKD_SANDBOX_KUMO_PROGRAM"

// startKumo starts a kumo server, by default from the current executable.
func startKumo(ctx context.Context, account string) (*upstream, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("start kumo: %w", err)
	}
	cmd := exec.Command(cmp.Or(os.Getenv(kumoProgram), self))
	// Remove the user's AWS_* and KUMO_* variables, so that they cannot change kumo's region, port
	// or data directory.
	env := slices.DeleteFunc(os.Environ(), func(kv string) bool { return strings.HasPrefix(kv, "AWS_") || strings.HasPrefix(kv, "KUMO_") })
	// The high GOGC avoids garbage collection while the child's packages initialize.
	cmd.Env = append(env, kumoChild+"=1", "GOGC=800")
	at, stop, err := launch(ctx, cmd, kumoAddress)
	if err != nil {
		return nil, fmt.Errorf("start kumo: %w", err)
	}
	proxy := proxyTo(at)
	return &upstream{url: at, stop: stop, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		serveKumo(proxy, account, w, r)
	})}, nil
}

// serveKumo translates account IDs in requests to kumo and in its responses. The IDs have equal
// length, so message framing is unaffected.
func serveKumo(proxy http.Handler, account string, w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c := identify(r, body)
	upstreamAccount, isIAM := kumoAccount, c.Service == "iam"
	if slices.Contains(inOtherAccount, c.Service) {
		upstreamAccount = otherAccount
	}
	body = bytes.ReplaceAll(body, []byte(account), []byte(upstreamAccount))
	if isIAM {
		body = managedPolicy(proxy, r, body)
	}
	address, err := url.Parse(strings.ReplaceAll(r.URL.String(), account, upstreamAccount))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if lacksParameter(proxy, r, c, body) {
		refuse(w, c, http.StatusBadRequest, "InvalidResourceId", "")
		return
	}
	// Kumo can neither list nor create CloudWatch Logs resource policies, so report none.
	if c.Service == "logs" && c.Action == "DescribeResourcePolicies" {
		w.Header().Set("Content-Type", "application/x-amz-json-1.1")
		io.WriteString(w, `{"resourcePolicies": []}`)
		return
	}
	tag := alarmTags(proxy, r, c, body, upstreamAccount)
	if tag == nil {
		tag = parameterTags(proxy, r, c, body)
	}
	out := newAnswer()
	proxy.ServeHTTP(out, kumoRequest(r, address, body))
	if tag != nil && out.status < 300 {
		tag()
	}
	text := out.body.Bytes()
	if c.form != nil && out.status >= 400 && bytes.HasPrefix(text, []byte("{")) {
		// Kumo reports unknown operations in JSON, regardless of the protocol.
		var apiError struct {
			Type    string `json:"__type"`
			Message string `json:"message"`
		}
		if json.Unmarshal(text, &apiError) == nil {
			refuse(w, c, out.status, apiError.Type, apiError.Message)
			return
		}
	}
	if result := []byte("<" + c.Action + "Result"); c.form != nil && !bytes.Contains(text, result) {
		// Kumo omits an empty result element, which the Go SDK requires.
		text = bytes.Replace(text, []byte("<ResponseMetadata>"), append(result, "/><ResponseMetadata>"...), 1)
		out.header.Del("Content-Length")
	}
	if isIAM {
		text = bytes.ReplaceAll(text, []byte(kumoPolicy), []byte(awsPolicy))
		out.header.Del("Content-Length")
	}
	if c.Action == "GetTopicAttributes" {
		text = withTopicOwnerCondition(text, c.form.Get("TopicArn"), account)
		out.header.Del("Content-Length")
	}
	for _, values := range out.header {
		for i, v := range values {
			values[i] = strings.ReplaceAll(v, upstreamAccount, account)
		}
	}
	out.body = *bytes.NewBuffer(bytes.ReplaceAll(text, []byte(upstreamAccount), []byte(account)))
	out.send(w)
}

func kumoRequest(r *http.Request, address *url.URL, body []byte) *http.Request {
	out := r.Clone(r.Context())
	out.URL, out.Body, out.ContentLength = address, io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return out
}

// managedPolicy creates the AWS managed policy that a request refers to, and returns the request
// body with kumo's ARN for it.
func managedPolicy(proxy http.Handler, r *http.Request, body []byte) []byte {
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return body
	}
	rest, ok := strings.CutPrefix(form.Get("PolicyArn"), awsPolicy)
	if !ok {
		return body
	}
	dir, name := path.Split("/aws-managed/" + rest)
	create := url.Values{
		"Action": {"CreatePolicy"}, "Version": {"2010-05-08"}, "Path": {dir}, "PolicyName": {name},
		"PolicyDocument": {`{"Version":"2012-10-17","Statement":[]}`},
	}
	// Errors are ignored, because the policy may already exist. If the create fails for another
	// reason, the caller's own request fails next.
	proxy.ServeHTTP(newAnswer(), kumoRequest(r, r.URL, []byte(create.Encode())))
	form.Set("PolicyArn", kumoPolicy+rest)
	return []byte(form.Encode())
}
