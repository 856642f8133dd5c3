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

	"github.com/org/cdkd-action/internal/cli/stall"
)

// httpClient returns the HTTP client for all AWS requests.
func httpClient() *awshttp.BuildableClient {
	proxy := proxyFromEnv()
	return awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
		t.Proxy = func(r *http.Request) (*url.URL, error) { return proxy(r.URL) }
		t.MaxIdleConnsPerHost = 64 // a large stack sends many concurrent requests to one service
		// Use pings to detect dead connections. Cancelling a stalled HTTP/2 request leaves its
		// connection in the pool, where a retry would reuse it.
		t.HTTP2 = &http.HTTP2Config{SendPingTimeout: stall.Limit / 2}
	})
}

// githubTransport returns the HTTP transport for all requests to GitHub.
func githubTransport() http.RoundTripper {
	return stall.Transport{Base: httpClient().GetTransport()}
}

// proxyFromEnv selects a proxy from the environment. Unlike net/http, it prefers the lowercase
// variables, as curl does. A CIDR in NO_PROXY matches only literal IP addresses.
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
			// Return an error, because Go ignores an invalid proxy URL and connects directly. The
			// message omits the URL, which may contain a password.
			return nil, fmt.Errorf("%s is not a URL: special characters in a password must be percent-encoded", name)
		}
		if net.ParseIP(u.Hostname()) != nil {
			return byAddress(u)
		}
		return byName(u)
	}
}

// proxyURL reports whether text is a valid proxy URL, with or without a scheme.
func proxyURL(text string) bool {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	_, err := url.Parse(text)
	return err == nil
}
