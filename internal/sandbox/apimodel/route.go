package apimodel

import (
	"net/http"
	"net/url"
	"strings"
)

// route returns the operation that a request calls, or nil. labels holds the values of the
// placeholders in the operation's URI template, such as {FunctionName}.
func (s *service) route(action string, r *http.Request) (found *operation, labels url.Values) {
	// S3 operations also depend on host and headers, so use the given action instead of matching
	// the path.
	if !strings.HasPrefix(s.Metadata.Protocol, "rest") || s.Metadata.ServiceID == "S3" {
		return s.Operations[action], nil
	}
	best := 0
	for _, op := range s.Operations {
		if opLabels, literals := op.match(r); literals > best {
			found, labels, best = op, opLabels, literals
		}
	}
	return found, labels
}

// match compares a request with the operation's URI template. literals counts
// the fixed parts of the template, and is 0 if the request does not match.
func (op *operation) match(r *http.Request) (labels url.Values, literals int) {
	path, query, _ := strings.Cut(op.HTTP.RequestURI, "?")
	want, got := segments(path), segments(r.URL.EscapedPath())
	if op.HTTP.Method != r.Method || len(want) != len(got) {
		return nil, 0
	}
	labels = url.Values{}
	for i, segment := range want {
		switch {
		case strings.HasPrefix(segment, "{"):
			text, _ := url.PathUnescape(got[i]) // EscapedPath is always valid
			labels.Set(strings.Trim(segment, "{+}"), text)
		case segment == got[i]:
			literals++
		default:
			return nil, 0
		}
	}
	fixed, _ := url.ParseQuery(query)
	for name := range fixed {
		if sent := r.URL.Query(); !sent.Has(name) || sent.Get(name) != fixed.Get(name) {
			return nil, 0
		}
	}
	return labels, literals + len(fixed)
}

func segments(path string) []string { return strings.Split(strings.Trim(path, "/"), "/") }

// Operation returns the name of the operation that a request calls. It returns action if no API
// model has a matching operation.
func (m *Models) Operation(signingName, action string, r *http.Request) string {
	// A model that fails to load is ignored here, because [Models.Validate] reports that error.
	services, _ := m.load(signingName)
	for _, s := range services {
		if op, _ := s.route(action, r); op != nil {
			// CloudFront's model appends the API version to its operation names.
			return strings.TrimRight(op.Name, "0123456789_")
		}
	}
	return action
}
