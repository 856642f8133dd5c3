package retry

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Every service has its own words for a role that has not propagated, and for a reference that it still
// counts. This file retries such an unlisted refusal because of when it came, whatever it says.

const (
	// newRoleTime is how long after the write of a role or policy an attempt may fail because of it. The
	// longest delay that cdkd measured for an unlisted refusal is 12 seconds.
	newRoleTime = 15 * time.Second
	// slowAttempt is the duration above which an attempt costs too much to repeat on a guess.
	slowAttempt = time.Minute
	// releaseTime is how long after the update or delete of a user a delete may be refused because of it.
	releaseTime = time.Minute
)

var (
	// denial matches a missing permission. If it is a role's, a listed pattern has matched before.
	denial = regexp.MustCompile(`(?i)^\w*(AccessDenied|Unauthorized|AuthorizationError|Forbidden|Expired|InvalidCredentials|UnrecognizedClient)|explicit deny`)
	// violatesModel is narrower than malformedPatterns, because ECR reports an unknown principal as a
	// failed constraint.
	violatesModel = regexp.MustCompile(`validation errors? detected|Model validation failed|Member must|must satisfy regular`)
	// keepsResource matches a refusal that protects a resource or its contents.
	keepsResource = regexp.MustCompile(`(?i)protect|disableApiTermination|not ?empty|non-empty|contains`)
)

// An attempt is one failed call of an operation.
type attempt struct {
	err         error
	first, sent time.Time // when the operation and this attempt began
	took        time.Duration
}

// unlistedClass returns the class of a failure that no table retries.
func (p Policy) unlistedClass(a attempt, s *sequence) Class {
	switch {
	case p.Deleting && s.held < Destroy.Retries && p.mayBeHeld(a):
		return Held
	case !p.Deleting && p.mayLackRole(a):
		return Early
	}
	return Final
}

// mayLackRole reports whether a create or update may have failed because a role or policy is new.
func (p Policy) mayLackRole(a attempt) bool {
	if p.RoleWritten == nil || a.took > slowAttempt || !p.mayPass(a.err) || NameTaken(a.err) || MissingAWSPolicy(a.err) {
		return false
	}
	unstable := false
	if failure, ok := errors.AsType[HandlerError](a.err); ok {
		if !failure.LeftNothing() {
			return false
		}
		unstable = failure.ErrorCode() == "NotStabilized"
	}
	if terminal(a.err) && !unstable {
		return false
	}
	return a.sent.Sub(p.RoleWritten(unstable)) < newRoleTime
}

// mayBeHeld reports whether a delete may have been refused because AWS still counts a former user.
func (p Policy) mayBeHeld(a attempt) bool {
	if p.Released == nil || a.took > slowAttempt || terminal(a.err) || !p.mayPass(a.err) {
		return false
	}
	lasting := slices.ContainsFunc(chain(a.err), func(l link) bool {
		return keepsResource.MatchString(l.code+": "+l.message) || containsAny(l.message, permanentBlocks)
	})
	return !lasting && a.first.Sub(p.Released()) < releaseTime
}

// mayPass reports whether err is a refusal by a service or its handler, of a kind that time can cure.
func (c Classifier) mayPass(err error) bool {
	refused := false
	for _, l := range chain(err) {
		if l.code == "" {
			continue
		}
		if c.lasts(l) {
			return false
		}
		// The refusals of Cloud Control itself concern the request, and not the resource.
		byService := l.status >= 400 && l.status < 500 && l.status != http.StatusRequestTimeout && l.call.Service != cloudControl
		refused = refused || byService || l.handler != ""
	}
	return refused
}

func (c Classifier) lasts(l link) bool {
	text := l.code + ": " + l.message
	class, listed := handlerCodes[l.code]
	finalCode := l.handler != "" && listed && class == Final
	denied := l.status == http.StatusForbidden || denial.MatchString(text) || c.ownDenial(l.message)
	return finalCode || denied || violatesModel.MatchString(text) || strings.Contains(l.code, "Duplicate")
}
