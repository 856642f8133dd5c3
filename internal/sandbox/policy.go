package sandbox

import (
	"crypto/rand"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox/authorize"
	"github.com/org/cdkd-action/internal/sandbox/strict"
)

var roleKey = regexp.MustCompile(`AKIDROLE\w+`)

// RoleConfig is like [Sandbox.Config], but its credentials may do only what the given IAM policy
// documents allow.
func (s *Sandbox) RoleConfig(documents []*value.Object) aws.Config {
	key := "AKIDROLE" + rand.Text()
	s.policies.Store(key, authorize.Parse(documents))
	config := s.Config()
	config.Credentials = credentials.NewStaticCredentialsProvider(key, "sandbox", "")
	return config
}

// Denials returns the distinct error messages of the logged requests that were denied by the IAM
// policies given to [Sandbox.RoleConfig].
func (s *Sandbox) Denials() (messages []string) {
	for _, r := range s.Log() {
		if r.Rejection != nil && r.Rejection.Source == authorize.Source {
			messages = append(messages, r.Action+": "+r.Rejection.Message)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(messages)))
}

// authorize checks a call made with RoleConfig credentials against its policy. It returns the
// denial, or nil.
func (s *Sandbox) authorize(c *call) *strict.Rejection {
	policy, ok := s.policies.Load(roleKey.FindString(c.http.Header.Get("Authorization") + c.http.URL.RawQuery))
	if !ok {
		return nil
	}
	action := c.Action
	if strings.Contains(action, " ") && s.models != nil {
		action = s.models.Operation(c.Service, action, c.http)
	}
	return policy.(authorize.Policy).Check(strict.Call{
		Service: c.Service, Action: action, Region: c.Region, Resource: c.Resource, HTTP: c.http, Body: c.parseBody(),
	}, s.account, s.iam)
}
