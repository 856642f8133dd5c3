package report

import (
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/org/cdkd-action/engine/plan"
)

// This file evaluates policies by IAM's rules, and reads the printed list as a person would. It shares no
// code with the product. See "Policy evaluation logic" in the IAM User Guide.

type iamRequest struct{ who, action, resource, vpc string }

type iamStatement struct {
	Effect      string
	Principal   map[string][]string            `json:",omitempty"`
	Action      []string                       `json:",omitempty"`
	NotAction   []string                       `json:",omitempty"`
	Resource    []string                       `json:",omitempty"`
	NotResource []string                       `json:",omitempty"`
	Condition   map[string]map[string][]string `json:",omitempty"`
}

// An iamPolicy is attached to Roles or, if there are none, to the bucket.
type iamPolicy struct {
	Roles          []string `json:",omitempty"`
	PolicyDocument struct{ Statement []iamStatement }
}

var (
	iamRoles     = []string{"alice", "bob"}
	iamActions   = []string{"s3:GetObject", "s3:GetBucketAcl", "s3:DeleteObject", "kms:Decrypt"}
	iamResources = []string{"b:a", "b:ab", "b:c"}
	iamVPCs      = []string{"vpc-1", "vpc-2"}
)

func matchesAny(patterns []string, text string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matched, _ := path.Match(pattern, text)
		return matched
	})
}

func (s iamStatement) matches(r iamRequest) bool {
	action := matchesAny(s.Action, r.action) || s.NotAction != nil && !matchesAny(s.NotAction, r.action)
	resource := matchesAny(s.Resource, r.resource) || s.NotResource != nil && !matchesAny(s.NotResource, r.resource)
	for operator, keys := range s.Condition {
		if slices.Contains(keys["aws:SourceVpc"], r.vpc) != (operator == "StringEquals") {
			return false
		}
	}
	return action && resource && matchesAny(s.Principal["AWS"], r.who)
}

func iamAllows(policies []*iamPolicy, r iamRequest) (allowed bool) {
	for _, p := range policies {
		if p == nil {
			continue
		}
		for _, s := range p.PolicyDocument.Statement {
			if p.Roles != nil {
				s.Principal = map[string][]string{"AWS": p.Roles}
			}
			if s.matches(r) && s.Effect == "Deny" {
				return false
			}
			allowed = allowed || s.matches(r)
		}
	}
	return allowed
}

func someOf(t *rapid.T, label string, all ...string) []string {
	return rapid.SliceOfNDistinct(rapid.SampledFrom(all), 1, min(3, len(all)), rapid.ID).Draw(t, label)
}

func rarely(t *rapid.T, label string) bool { return rapid.IntRange(0, 5).Draw(t, label) == 3 }

func drawStatement(t *rapid.T, ofResource bool) iamStatement {
	s := iamStatement{
		Effect:   "Allow",
		Action:   someOf(t, "actions", append([]string{"s3:Get*", "s3:*Object", "s3:*", "*"}, iamActions...)...),
		Resource: someOf(t, "resources", append([]string{"b:a*", "b:?", "*"}, iamResources...)...),
	}
	if ofResource {
		s.Principal = map[string][]string{"AWS": someOf(t, "principals", "alice", "bob", "*")}
	}
	if rarely(t, "deny") {
		s.Effect = "Deny"
	}
	if rarely(t, "NotAction") {
		s.Action, s.NotAction = nil, s.Action
	}
	if rarely(t, "NotResource") {
		s.Resource, s.NotResource = nil, s.Resource
	}
	if rarely(t, "condition") {
		operator := rapid.SampledFrom([]string{"StringEquals", "StringNotEquals"}).Draw(t, "operator")
		s.Condition = map[string]map[string][]string{operator: {"aws:SourceVpc": someOf(t, "vpcs", iamVPCs...)}}
	}
	return s
}

// drawEdit returns a policy that keeps, changes and drops the statements of old, which may be nil.
func drawEdit(t *rapid.T, old *iamPolicy, ofResource bool) *iamPolicy {
	if rarely(t, "absent") {
		return nil
	}
	p := &iamPolicy{}
	if !ofResource {
		p.Roles = someOf(t, "roles", iamRoles...)
	}
	if old != nil {
		if !rarely(t, "reattach") {
			p.Roles = old.Roles
		}
		for _, s := range old.PolicyDocument.Statement {
			other := drawStatement(t, ofResource)
			switch rapid.IntRange(0, 6).Draw(t, "edit") {
			case 1:
				s.Action, s.NotAction = other.Action, other.NotAction
			case 2:
				s.Resource, s.NotResource = other.Resource, other.NotResource
			case 3:
				s.Condition = other.Condition
			case 4:
				s.Effect, s.Principal = other.Effect, other.Principal
			case 5:
				continue
			}
			p.PolicyDocument.Statement = append(p.PolicyDocument.Statement, s)
		}
	}
	for range rapid.IntRange(0, 2).Draw(t, "added") {
		p.PolicyDocument.Statement = append(p.PolicyDocument.Statement, drawStatement(t, ofResource))
	}
	return p
}

var printedAccess = regexp.MustCompile(`^    ([-+!=]) (deny (?:added|removed): )?(.+?) on (.+?)(?: instead of (.+?))?(?: in the policy of \S+)?` +
	`(?: if (\w+) aws:SourceVpc: (.+?))?(?: \(public\)| \(already allowed\))?$`)

// readAccess parses the printed list into the statements that it shows as gained and as lost.
func readAccess(t *rapid.T, text string) (gained, lost []iamStatement) {
	var principals []string
	for line := range strings.Lines(strings.ReplaceAll(strings.TrimPrefix(text, "Access changes:\n"), "\n      ", " ")) {
		line = strings.TrimSuffix(line, "\n")
		if !strings.HasPrefix(line, "    ") {
			principals = strings.Split(strings.ReplaceAll(line[2:], "anyone (*)", "*"), ", ")
			continue
		}
		m := printedAccess.FindStringSubmatch(line)
		if m == nil {
			t.Fatalf("cannot read %q", line)
		}
		statement := func(resources string) iamStatement {
			s := iamStatement{Principal: map[string][]string{"AWS": principals}}
			if list, negated := strings.CutPrefix(m[3], "all except "); negated {
				s.NotAction = strings.Split(list, ", ")
			} else {
				for group := range strings.SplitSeq(list, "; ") {
					actions := strings.Split(group, ", ")
					service, _, _ := strings.Cut(actions[0], ":")
					s.Action = append(s.Action, actions[0])
					for _, name := range actions[1:] {
						s.Action = append(s.Action, service+":"+name)
					}
				}
			}
			if list, negated := strings.CutPrefix(resources, "all except "); negated {
				s.NotResource = strings.Split(list, ", ")
			} else {
				s.Resource = strings.Split(list, ", ")
			}
			if m[6] != "" {
				s.Condition = map[string]map[string][]string{m[6]: {"aws:SourceVpc": strings.Split(m[7], ", ")}}
			}
			return s
		}
		switch m[1] {
		case "+", "!":
			gained = append(gained, statement(m[4]))
		case "-":
			lost = append(lost, statement(m[4]))
		}
		if m[5] != "" {
			lost = append(lost, statement(m[5]))
		}
	}
	return gained, lost
}

func TestAccessChangesHideNoGainAndNoLoss(t *testing.T) {
	properties := func(p *iamPolicy) string {
		if p == nil {
			return ""
		}
		text, _ := json.Marshal(p) // encoding strings cannot fail
		if p.Roles == nil {
			return `{"Bucket": "b", ` + string(text[1:])
		}
		return string(text)
	}
	rapid.Check(t, func(t *rapid.T) {
		var before, after []*iamPolicy
		var changes []*plan.Change
		for i := range rapid.IntRange(1, 3).Draw(t, "policies") {
			ofResource := i == 0 && rapid.Bool().Draw(t, "bucket policy")
			old := drawEdit(t, nil, ofResource)
			edited := drawEdit(t, old, ofResource)
			if old == nil && edited == nil {
				continue
			}
			resourceType := "AWS::IAM::Policy"
			if ofResource {
				resourceType = "AWS::S3::BucketPolicy"
			}
			before, after = append(before, old), append(after, edited)
			changes = append(changes, accessChange(fmt.Sprint("Policy", i), resourceType, properties(old), properties(edited)))
		}
		text := accessOf(accessRun(changes...)).text()
		gained, lost := readAccess(t, text)
		for _, r := range allIAMRequests() {
			was, is := iamAllows(before, r), iamAllows(after, r)
			shows := func(s iamStatement) bool { return s.matches(r) }
			if is && !was && !slices.ContainsFunc(gained, shows) {
				t.Fatalf("the gain of %+v is hidden:\n%s", r, text)
			}
			if was && !is && !slices.ContainsFunc(lost, shows) {
				t.Fatalf("the loss of %+v is hidden:\n%s", r, text)
			}
		}
	})
}

func allIAMRequests() (all []iamRequest) {
	for _, who := range append([]string{"stranger"}, iamRoles...) {
		for _, action := range append([]string{"sqs:SendMessage"}, iamActions...) {
			for _, resource := range append([]string{"elsewhere"}, iamResources...) {
				for _, vpc := range append([]string{"vpc-3"}, iamVPCs...) {
					all = append(all, iamRequest{who, action, resource, vpc})
				}
			}
		}
	}
	return all
}
