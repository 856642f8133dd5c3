package sandbox

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/smithy-go/encoding/cbor"

	"github.com/org/cdkd-action/internal/sandbox/cloudcontrol"
	"github.com/org/cdkd-action/internal/sandbox/strict"
	"github.com/org/cdkd-action/internal/sandbox/wire"
)

const lenientKey = "AKIDLENIENT"

// recordings loads the resources recorded from real AWS, from the directory named by
// CDKD_RECORDINGS. It returns nil if that variable is not set.
var recordings = sync.OnceValues(func() (cloudcontrol.Recordings, error) {
	dir := os.Getenv("CDKD_RECORDINGS")
	if dir == "" {
		return nil, nil
	}
	body, err := os.ReadFile(filepath.Join(dir, "resources.jsonl"))
	if err != nil {
		return nil, err
	}
	return cloudcontrol.ReadRecordings(bytes.NewReader(body))
})

// LenientConfig is like [Sandbox.Config], but its clients are exempt from the simulated delays and
// rejections of Options.Strict. Tests use it for their own setup and assertions.
func (s *Sandbox) LenientConfig() aws.Config {
	config := s.Config()
	config.Credentials = credentials.NewStaticCredentialsProvider(lenientKey, "sandbox", "")
	return config
}

// Settle ends the eventual-consistency delays that Options.Strict simulates. It stands in for the
// time that passes between two real commands.
func (s *Sandbox) Settle() {
	if s.strict != nil {
		s.strict.Settle()
	}
}

// SetBackfill sets how long DynamoDB takes to fill each later index. A table's clock advances by five
// seconds with each description and each rejected request. It needs Options.Strict.
func (s *Sandbox) SetBackfill(d time.Duration) { s.strict.SetBackfill(d) }

// AgeTables advances the clock of every DynamoDB table. It needs Options.Strict.
func (s *Sandbox) AgeTables(d time.Duration) { s.strict.AgeTables(d) }

// Served returns what the callers of a REST API's stage get. ok is false if the stage has no deployment.
// It needs Options.Strict.
func (s *Sandbox) Served(apiID, stage string) (capture strict.Capture, ok bool) {
	return s.strict.Served(apiID, stage)
}

// resetStrict discards the delays and quota usage that are tracked for Options.Strict.
func (s *Sandbox) resetStrict() {
	if s.strict != nil {
		s.strict = strict.New(s.models)
	}
}

// withoutBackoff is the SDK's standard retryer without its pauses.
func withoutBackoff() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.Backoff = retry.BackoffDelayerFunc(func(int, error) (time.Duration, error) { return 0, nil })
		o.RateLimiter = ratelimit.None
	})
}

// serve passes a call to its service's handler, unless an IAM policy or a rule of package strict
// rejects it.
func (s *Sandbox) serve(c *call) *answer {
	out := newAnswer()
	if denial := s.authorize(c); denial != nil {
		s.edit(func() { c.Rejection = denial })
		refuse(out, c, denial.Status, denial.Code, denial.Message)
		return out
	}
	forward := func() ([]byte, bool) {
		s.backend(c).ServeHTTP(out, c.http)
		return out.body.Bytes(), out.status < 300
	}
	// Requests for S3 objects skip the rules of package strict, because objects are strongly
	// consistent.
	isObject := c.Service == "s3" && strings.Contains(c.Resource, "/")
	if s.strict == nil || isObject {
		forward()
		return out
	}
	serve := s.strict.Serve
	if strings.Contains(c.http.Header.Get("Authorization"), lenientKey) {
		serve = s.strict.ServeExempt
	}
	body, rejection := serve(strict.Call{
		Service: c.Service, Action: c.Action, Region: c.Region, Resource: c.Resource, HTTP: c.http, Body: c.parseBody(), Raw: c.body,
		Emulator: s.emulatorFor(c),
	}, forward)
	if rejection != nil {
		s.edit(func() { c.Rejection = rejection })
		refuse(out, c, rejection.Status, rejection.Code, rejection.Message)
	} else if !bytes.Equal(body, out.body.Bytes()) {
		out.replaceBody(string(body))
	}
	return out
}

func (c *call) parseBody() *wire.Node {
	if c.form != nil {
		return wire.FromForm(c.form)
	}
	if c.http.Header.Get("smithy-protocol") == "rpc-v2-cbor" {
		if v, err := cbor.Decode(c.body); err == nil {
			return wire.FromValue(fromCBOR(v))
		}
	}
	return wire.Parse(c.body)
}
