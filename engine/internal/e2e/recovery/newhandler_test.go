package recovery_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

func TestRollbackWarnsIfTheFailedDeploysCodeRevertsACustomResource(t *testing.T) {
	t.Parallel()
	function := func(name, code, more string) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": %[1]q, "Role": {"Fn::GetAtt": ["Role", "Arn"]},
			"Runtime": "nodejs22.x", "Handler": "index.handler", "Code": {"ZipFile": %q}%s}}`, name, code, more)
	}
	for changed, warns := range map[string]bool{"handler": true, "called": true, "unrelated": false} {
		t.Run(changed, func(t *testing.T) {
			s := enginetest.StartStack(t, "{}")
			s.Handle("handler", func(context.Context, map[string]any) (any, error) {
				return map[string]any{"Status": "SUCCESS", "PhysicalResourceId": "thing"}, nil
			})
			deploy := func(version, hash, more string) *result.Stack {
				code := map[string]string{"handler": "1", "called": "1", "unrelated": "1"}
				code[changed] = version
				s.Declare(fmt.Sprintf(enginetest.Role, ""), function("called", code["called"], ""), function("unrelated", code["unrelated"], ""),
					function("handler", code["handler"], `, "Environment": {"Variables": {"CALLED": {"Ref": "called"}}}`),
					`"Seed": {"Type": "Custom::Seed", "DependsOn": "unrelated", "Properties": {"ServiceToken": {"Fn::GetAtt": ["handler", "Arn"]}, "Hash": "`+hash+`"}}`+more)
				s.ClearLog()
				return s.Process().DeployWith(engine.DeployOptions{})
			}
			s.Want(deploy("1", "1", ""), result.Success)
			s.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException"})
			st := deploy("2", "2", enginetest.FailingResource("Seed"))
			if got := fmt.Sprint(st.Warnings); !st.RolledBack || strings.Contains(got, "Seed (Custom::Seed) was reverted before function "+changed) != warns {
				t.Errorf("rolled back: %t; warnings: %s", st.RolledBack, got)
			}

			s.Want(deploy("1", "again", ""), result.Success)
			s.WantOnce("Invoke")
		})
	}
}
