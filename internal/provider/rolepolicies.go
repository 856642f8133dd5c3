package provider

import (
	"path"
	"time"
)

// policyPropagation is how long IAM takes to apply a policy everywhere. The upstream cdkd project
// measured 7 to 12 seconds.
const policyPropagation = 12 * time.Second

// unknownRole is the key in Session.policyWrites for a change to a managed policy. The call does
// not say which roles have the policy, so the change counts for every role.
const unknownRole = ""

// notePolicyWrite records when an IAM call granted permissions to a role, or said who may assume it.
func (s *Session) notePolicyWrite(operation string, input any) {
	switch operation {
	case "PutRolePolicy", "AttachRolePolicy":
		// Ignore AWSLambdaBasicExecutionRole. Every CDK function has this policy, and it only
		// allows logging, so a function can run before it has propagated.
		if path.Base(parentName(input, []string{"PolicyArn"})) != "AWSLambdaBasicExecutionRole" {
			s.policyWrites.Store(parentName(input, []string{"RoleName"}), time.Now())
		}
	case "CreatePolicyVersion":
		s.policyWrites.Store(unknownRole, time.Now())
	case "CreateRole", "UpdateAssumeRolePolicy":
		s.trustWrites.Store(parentName(input, []string{"RoleName"}), time.Now())
	}
}

// PolicyDelay returns the time until the policies that this session put on a
// role have propagated. With an empty ARN it considers all roles.
func (s *Session) PolicyDelay(roleARN string) (delay time.Duration) {
	for role, written := range s.policyWrites.Range {
		if roleARN == "" || role == unknownRole || role == path.Base(roleARN) {
			delay = max(delay, policyPropagation-time.Since(written.(time.Time)))
		}
	}
	return delay
}

// RolesPropagated returns when all that this session wrote to the roles will have propagated, including
// their creation. It returns the zero time if the session wrote nothing to them. A role is a name or an ARN.
func (s *Session) RolesPropagated(roles []string) (at time.Time) {
	consider := func(written any, found bool) {
		if found && written.(time.Time).Add(policyPropagation).After(at) {
			at = written.(time.Time).Add(policyPropagation)
		}
	}
	for _, role := range roles {
		consider(s.trustWrites.Load(path.Base(role)))
		consider(s.policyWrites.Load(path.Base(role)))
		consider(s.policyWrites.Load(unknownRole))
	}
	return at
}
