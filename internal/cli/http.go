package cli

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"golang.org/x/net/http/httpproxy"

	"github.com/org/cdkd-action/internal/stall"
)

// httpClient is what every request to AWS goes through.
func httpClient() *awshttp.BuildableClient {
	proxy := proxyFromEnv()
	return awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
		t.Proxy = func(r *http.Request) (*url.URL, error) { return proxy(r.URL) }
		t.MaxIdleConnsPerHost = 64 // a wide stack talks to one service at once
		// Cancelling a stalled HTTP/2 request leaves its connection in the pool, where a retry would find it.
		t.HTTP2 = &http.HTTP2Config{SendPingTimeout: stall.Limit / 2}
	})
}

// githubTransport is what every request to GitHub goes through.
func githubTransport() http.RoundTripper {
	return stall.Transport{Base: httpClient().GetTransport()}
}

// proxyFromEnv follows the proxy variables. Unlike in Go's own reading of them
// the lower-case ones win, as in curl, and a CIDR in NO_PROXY is compared with
// literal addresses only.
func proxyFromEnv() func(*url.URL) (*url.URL, error) {
	either := func(name string) string {
		if v := os.Getenv(strings.ToLower(name)); v != "" {
			return v
		}
		return os.Getenv(name)
	}
	c := &httpproxy.Config{HTTPProxy: either("HTTP_PROXY"), HTTPSProxy: either("HTTPS_PROXY"), CGI: os.Getenv("REQUEST_METHOD") != ""}
	var names, networks []string
	for _, entry := range strings.Split(either("NO_PROXY"), ",") {
		if _, _, err := net.ParseCIDR(strings.TrimSpace(entry)); err == nil {
			networks = append(networks, entry)
		} else {
			names = append(names, entry)
		}
	}
	c.NoProxy = strings.Join(names, ",")
	byName := c.ProxyFunc()
	c.NoProxy = strings.Join(append(names, networks...), ",")
	byAddress := c.ProxyFunc()
	return func(u *url.URL) (*url.URL, error) {
		if name := strings.ToUpper(u.Scheme) + "_PROXY"; !proxyURL(either(name)) {
			// Go would connect directly. The value may hold a password.
			return nil, fmt.Errorf("%s is not a URL: special characters in a password must be percent-encoded", name)
		}
		if net.ParseIP(u.Hostname()) != nil {
			return byAddress(u)
		}
		return byName(u)
	}
}

// proxyURL tells whether a variable's value can be read, with or without a scheme.
func proxyURL(text string) bool {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	_, err := url.Parse(text)
	return err == nil
}
