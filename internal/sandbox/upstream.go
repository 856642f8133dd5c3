package sandbox

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
)

// An upstream is the emulator for the services that the sandbox does not implement.
type upstream struct {
	http.Handler
	url  string
	pid  int    // set only if this is a forked moto process
	stop func() // stops the sandbox's first emulator process and all forks of it
	end  func() // stops only this fork; nil for the sandbox's first process
}

// proxyTo forwards to an emulator. It preserves the Host header, so that the URLs the emulator
// generates point to the sandbox.
func proxyTo(address string) http.Handler {
	target, err := url.Parse(address)
	if err != nil {
		panic(err) // cannot happen: a running server reported the address
	}
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Host = r.In.Host
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			w.Header().Set("x-amzn-ErrorType", "ServiceUnavailable")
			http.Error(w, "the upstream emulator did not answer: "+err.Error(), http.StatusBadGateway)
		},
		Transport: &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true},
	}
}

// ask sends an internal request to the upstream emulator. It adds a fake signature, from which the
// emulator reads the service and region.
func (u *upstream) ask(ctx context.Context, method, path, service, region string, body []byte) (*answer, error) {
	req, err := http.NewRequestWithContext(ctx, method, u.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return u.signed(req, service, region), nil
}

// askForm sends an internal, form-encoded request to the upstream emulator, for services that use
// AWS's query protocol.
func (u *upstream) askForm(ctx context.Context, service, region string, form []byte) (*answer, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, u.url+"/", bytes.NewReader(form))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return u.signed(req, service, region), nil
}

// Do implements the SDK's HTTP client. It sends every request to the upstream, regardless of its
// URL.
func (u *upstream) Do(req *http.Request) (*http.Response, error) {
	if req.Host == "" {
		req.Host = req.URL.Host
	}
	if req.Body == nil {
		req.Body = http.NoBody
	}
	out := newAnswer()
	u.ServeHTTP(out, req)
	return &http.Response{StatusCode: out.status, Header: out.header, Body: io.NopCloser(&out.body), Request: req}, nil
}

func (u *upstream) signed(req *http.Request, service, region string) *answer {
	req.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=AKIDSANDBOX/20260101/"+region+"/"+service+
		"/aws4_request, SignedHeaders=host, Signature=00")
	req.Header.Set("X-Amz-Date", "20260101T000000Z")
	out := newAnswer()
	u.ServeHTTP(out, req)
	return out
}
