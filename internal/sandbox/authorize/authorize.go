// Package authorize checks requests against identity policies, by action and ARN.
//
// It supports Allow statements without conditions. Where it cannot derive a request's
// ARN, only a statement on "*" allows the request.
package authorize

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox/strict"
)

// A Policy is the union of policy documents.
type Policy []statement

type statement struct{ actions, resources *regexp.Regexp }

// Parse combines IAM policy documents into one Policy. Each statement's Action and Resource must be
// lists.
func Parse(documents []*value.Object) (p Policy) {
	for _, d := range documents {
		for _, s := range d.List("Statement") {
			s := s.(*value.Object)
			p = append(p, statement{anyOf("(?i)", s.List("Action")), anyOf("", s.List("Resource"))})
		}
	}
	return p
}

func anyOf(flags string, patterns []any) *regexp.Regexp {
	var all []string
	for _, pattern := range patterns {
		all = append(all, strings.NewReplacer(`\*`, ".*", `\?`, ".").Replace(regexp.QuoteMeta(fmt.Sprint(pattern))))
	}
	return regexp.MustCompile(flags + "^(" + strings.Join(all, "|") + ")$")
}

// A need is a permission that a request requires: an IAM action on a resource ARN.
type need struct{ action, resource string }

// Source is the value of strict.Rejection.Source for requests that this package denies.
const Source = "identity policy"

// Check returns an AccessDenied rejection if the policy does not allow a call in the given account,
// and nil otherwise. If reference is not nil, a Cloud Control call also requires the permissions of
// the resource handler that it runs.
func (p Policy) Check(c strict.Call, account string, reference *Reference) *strict.Rejection {
	for _, n := range slices.Concat(direct(c, account), indirect(c, account), reference.handlerNeeds(c, account)) {
		if !slices.ContainsFunc(p, func(s statement) bool { return s.actions.MatchString(n.action) && s.resources.MatchString(n.resource) }) {
			return &strict.Rejection{Status: http.StatusForbidden, Code: "AccessDenied", Source: Source,
				Message: "no identity-based policy allows the " + n.action + " action on " + n.resource}
		}
	}
	return nil
}

func direct(c strict.Call, account string) (needs []need) {
	for _, action := range Actions(c.Service, c.Action, c.HTTP.Method) {
		if c.Service == "s3" && c.HTTP.URL.Query().Has("versionId") {
			action += "Version"
		}
		for _, resource := range resources(c, account) {
			needs = append(needs, need{action, resource})
		}
	}
	return needs
}

func resources(c strict.Call, account string) (arns []string) {
	local := func(resource string) []string {
		return []string{"arn:aws:" + c.Service + ":" + c.Region + ":" + account + ":" + resource}
	}
	switch {
	case c.Action == "DeleteObjects":
		for _, key := range c.Body.Values("Object.Key") {
			arns = append(arns, "arn:aws:s3:::"+c.Resource+"/"+key)
		}
		return arns
	case c.Service == "ssm" && (c.Action == "GetParameter" || c.Action == "GetParameters"):
		for _, name := range append(c.Body.Values("Name"), c.Body.Values("Names.*")...) {
			arns = append(arns, parameterARN(c.Region, account, name))
		}
		return arns
	case c.Action == "AssumeRole":
		return []string{c.Body.Value("RoleArn")}
	// https://docs.aws.amazon.com/apigateway/latest/developerguide/arn-format-reference.html
	case c.Service == "apigateway":
		return []string{"arn:aws:apigateway:" + c.Region + "::" + strings.TrimPrefix(c.HTTP.URL.Path, "/v2")}
	case c.Service == "s3":
		return []string{"arn:aws:s3:::" + c.Resource}
	case strings.HasPrefix(c.Resource, "arn:"):
		return []string{c.Resource}
	case c.Service == "lambda":
		return local("function:" + c.Resource)
	case c.Service == "cloudformation" && c.Body.Has("StackName"):
		return local("stack/" + c.Body.Value("StackName") + "/id")
	case c.Service == "ecr":
		return local("repository/" + c.Body.Value("repositoryName") + c.Body.Value("repositoryNames.*"))
	}
	return []string{"*"}
}

func parameterARN(region, account, name string) string {
	if strings.HasPrefix(name, "arn:") {
		return name
	}
	if name, _, _ = strings.Cut(name, ":"); strings.HasPrefix(name, "/aws/service/") {
		account = ""
	}
	return "arn:aws:ssm:" + region + ":" + account + ":parameter/" + strings.TrimPrefix(name, "/")
}
