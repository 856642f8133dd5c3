package commands_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestMistypedAWSManagedPolicyFailsAtOnce(t *testing.T) {
	t.Parallel()
	const policy = "arn:aws:iam::aws:policy/AWSLambdaBasicExecutionRole"
	s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
	s.Declare(strings.Replace(fmt.Sprintf(enginetest.Role, ""), `"Properties": {`, `"Properties": {"ManagedPolicyArns": ["`+policy+`"], `, 1))
	fault := s.AddFault(sandbox.Fault{Action: "AttachRolePolicy", Status: 404, Code: "NoSuchEntity", Message: "Policy " + policy + " does not exist or is not attachable."})
	st := s.Process().Deploy()
	s.Want(st, result.Failed)
	s.WantOnce("AttachRolePolicy")
	if got := st.Failures[0].Remedy; !strings.Contains(got, "service-role/") {
		t.Errorf("the remedy is %q", got)
	}
	s.RemoveFault(fault)
	s.Edit("policy/AWS", "policy/service-role/AWS")
	s.Want(s.Process().Deploy(), result.Success)
}
