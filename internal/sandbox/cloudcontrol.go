package sandbox

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/sandbox/model"
)

// newCloudControl returns a Cloud Control emulator that has the sandbox's settings and can also
// read resources that were created through the services' own APIs.
func (s *Sandbox) newCloudControl() *cloudcontrol.Server {
	o := cloudcontrol.Options{AccountID: s.account, Region: s.region, Types: s.types, Delay: s.progress, Elsewhere: s.upstreamModel}
	o.DeleteElsewhere = s.deleteUpstream
	if s.strict != nil {
		// The error can be ignored, because [Start] has already made this call and checked it.
		o.Recordings, _ = recordings()
		if s.kind == Moto || o.Recordings != nil {
			// The full resource schemas come from cfn-lint. If it is not installed, validation
			// against them is skipped.
			o.Registry, _ = cloudcontrol.InstalledRegistry()
		}
	}
	return cloudcontrol.New(o)
}

// upstreamTimeout is the timeout of the sandbox's internal requests. A resource whose read times out
// appears to be deleted, so it must be far longer than a read takes on a busy machine.
const upstreamTimeout = 5 * time.Minute

// upstreamModel reads a resource from moto and returns its properties in Cloud Control's format. It
// returns nil if the resource does not exist or package model does not support its type. A result
// from Options.Model takes precedence.
func (s *Sandbox) upstreamModel(region, typ, id string) map[string]any {
	if s.model != nil {
		if m := s.model(typ); m != nil {
			return m
		}
	}
	if s.kind != Moto {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.life, upstreamTimeout)
	defer cancel()
	config := s.upstreamConfig(region)
	config.HTTPClient = smithyhttp.ClientDoFunc(s.serveInternal)
	t, _ := s.types(typ)
	found, _ := model.Read(ctx, config, t, id)
	return found
}

// deleteUpstream deletes a resource that [Sandbox.upstreamModel] found.
func (s *Sandbox) deleteUpstream(region, typ, id string) error {
	ctx, cancel := context.WithTimeout(s.life, upstreamTimeout)
	defer cancel()
	config := s.upstreamConfig(region)
	config.HTTPClient = smithyhttp.ClientDoFunc(s.serveInternal)
	return model.Delete(ctx, config, typ, id)
}

// serveInternal serves a request that the sandbox itself makes. The request is not logged, and
// injected faults do not apply to it.
func (s *Sandbox) serveInternal(req *http.Request) (*http.Response, error) {
	var body bytes.Buffer
	if req.Body != nil {
		if _, err := body.ReadFrom(req.Body); err != nil {
			return nil, err
		}
	}
	req.Host, req.Body = req.URL.Host, io.NopCloser(&body)
	out := newAnswer()
	s.backend(identify(req, body.Bytes())).ServeHTTP(out, req)
	return &http.Response{StatusCode: out.status, Header: out.header, ContentLength: int64(out.body.Len()), Body: io.NopCloser(&out.body), Request: req}, nil
}

// upstreamConfig returns the SDK configuration for the sandbox's own calls to the upstream emulator
// (kumo or moto).
func (s *Sandbox) upstreamConfig(region string) aws.Config {
	config := s.Config()
	config.Region, config.HTTPClient, config.RetryMaxAttempts = region, s.upstream, 1
	return config
}
