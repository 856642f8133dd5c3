package lifecycle_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/engine/value"
)

const (
	aclAssociation = "AWS::WAFv2::WebACLAssociation"
	protectedStage = "arn:aws:apigateway:us-east-1::/restapis/api/stages/prod"
	aclPrefix      = "arn:aws:wafv2:us-east-1:123456789012:regional/webacl/"
)

// refusedAfter declares a resource that refuseParameters makes fail after the given ones.
func refusedAfter(ids ...string) string {
	return resource("Refused", "AWS::SSM::Parameter", `"Type": "String", "Value": "x"`, ids...)
}

func refuseParameters(input any) any {
	if _, ok := input.(*ssm.PutParameterInput); ok {
		return statusError(http.StatusBadRequest, "ValidationException", "refused")
	}
	return nil
}

// statusError is a complete response from AWS, after which a request is known to have failed.
func statusError(status int, code, message string) error {
	return &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: status}},
		Err:      &smithy.GenericAPIError{Code: code, Message: message},
	}}
}

// nest writes the template of a nested stack, and declares that stack.
func (s *scriptedAccount) nest(id string, dependsOn []string, resources ...string) string {
	if err := os.WriteFile(filepath.Join(s.dir, id+".json"), []byte(`{"Resources": {`+strings.Join(resources, ",")+`}}`), 0o600); err != nil {
		s.t.Fatal(err)
	}
	after := `"DependsOn": ` + string(enginetest.Must(json.Marshal(append([]string{}, dependsOn...)))) + `, "Metadata"`
	return strings.Replace(enginetest.NestedStack(id, id+".json"), `"Metadata"`, after, 1)
}

// undoings are the ways to return to the earlier app after a release that fails.
var undoings = map[string]func(s *scriptedAccount, failing, earlier func() []string){
	"automatic rollback": func(s *scriptedAccount, failing, _ func() []string) {
		if st := s.deploy(result.Failed, failing()...); !st.RolledBack {
			s.t.Errorf("not rolled back: %+v\n%s", st.Unaddressed, s.log(s.elapsed()))
		}
	},
	"rollback command": func(s *scriptedAccount, failing, _ func() []string) {
		s.options.NoRollback = true
		s.deploy(result.Failed, failing()...)
		run, err := s.engine().Rollback(s.t.Context(), engine.RollbackOptions{Stack: "Shop", ResourceTimeout: s.options.ResourceTimeout})
		if err != nil || run.Outcome != result.Success {
			s.t.Fatalf("got %+v, %v; want a complete rollback\n%s", run, err, s.log(s.elapsed()))
		}
	},
	"earlier template": func(s *scriptedAccount, failing, earlier func() []string) {
		s.options.NoRollback = true
		s.deploy(result.Failed, failing()...)
		s.deploy(result.Success, earlier()...)
	},
}

// A firewall answers for the web ACL associations of one stage, as measured in cdkd issue 8076. A create
// overwrites the stage's web ACL. A displaced association can still be read, and its delete changes nothing.
type firewall struct {
	current string
	changes []string // the requests, each with the stage's web ACL after it
	refused string   // a web ACL whose association fails
	unready string   // a web ACL whose association takes effect, and then fails
}

func (f *firewall) answer(input any) any {
	event := &types.ProgressEvent{TypeName: aws.String(aclAssociation), RequestToken: aws.String("token"), OperationStatus: types.OperationStatusSuccess}
	fail := func(code types.HandlerErrorCode) {
		event.OperationStatus, event.ErrorCode, event.StatusMessage = types.OperationStatusFailed, code, aws.String(string(code))
	}
	switch in := input.(type) {
	case *cloudcontrol.CreateResourceInput:
		arn := enginetest.Must(value.ParseObject([]byte(*in.DesiredState))).String("WebACLArn")
		acl := strings.TrimPrefix(arn, aclPrefix)
		event.Operation = types.OperationCreate
		if acl == f.refused {
			fail(types.HandlerErrorCodeInvalidRequest)
		} else {
			f.current, event.Identifier = acl, aws.String(protectedStage+"|"+arn)
		}
		if acl == f.unready {
			fail(types.HandlerErrorCodeNotStabilized)
		}
		f.changes = append(f.changes, fmt.Sprintf("create %s: %s", acl, f.current))
		return &cloudcontrol.CreateResourceOutput{ProgressEvent: event}
	case *cloudcontrol.DeleteResourceInput:
		_, acl, _ := strings.Cut(*in.Identifier, aclPrefix)
		event.Operation, event.Identifier = types.OperationDelete, in.Identifier
		if acl == f.current {
			f.current = "none"
		} else {
			fail(types.HandlerErrorCodeNotFound)
		}
		f.changes = append(f.changes, fmt.Sprintf("delete %s: %s", acl, f.current))
		return &cloudcontrol.DeleteResourceOutput{ProgressEvent: event}
	case *cloudcontrol.GetResourceInput:
		stage, arn, _ := strings.Cut(*in.Identifier, "|")
		properties := fmt.Sprintf(`{"ResourceArn": %q, "WebACLArn": %q}`, stage, arn)
		return &cloudcontrol.GetResourceOutput{TypeName: in.TypeName, ResourceDescription: &types.ResourceDescription{Identifier: in.Identifier, Properties: &properties}}
	}
	return nil
}

func (f *firewall) want(s *scriptedAccount, changes ...string) {
	s.t.Helper()
	if !slices.Equal(f.changes, changes) {
		s.t.Errorf("got %q\nwant %q\n%s", f.changes, changes, s.log(s.elapsed()))
	}
}

func associated(id, acl string) string {
	return resource(id, aclAssociation, fmt.Sprintf(`"ResourceArn": %q, "WebACLArn": %q`, protectedStage, aclPrefix+acl))
}

func startFirewall(s *scriptedAccount) *firewall {
	f := &firewall{}
	s.answers = append(s.answers, f.answer, refuseParameters)
	s.deploy(result.Success, associated("Guard", "old"))
	f.changes = nil
	return f
}

func TestUndoneWebACLAssociationLeavesTheEarlierWebACLWithoutAGap(t *testing.T) {
	t.Parallel()
	for edit, release := range map[string]func(*scriptedAccount) []string{
		"replaced": func(*scriptedAccount) []string { return []string{associated("Guard", "new"), refusedAfter("Guard")} },
		"renamed":  func(*scriptedAccount) []string { return []string{associated("Shield", "new"), refusedAfter("Shield")} },
		"nested": func(s *scriptedAccount) []string {
			return []string{s.nest("Inner", nil, associated("Shield", "new")), refusedAfter("Inner")}
		},
	} {
		for name, undo := range undoings {
			t.Run(edit+"/"+name, func(t *testing.T) {
				withScripted(t, func(s *scriptedAccount) {
					f, earlier := startFirewall(s), []string{associated("Guard", "old")}
					undo(s, func() []string { return release(s) }, func() []string { return earlier })
					s.deploy(result.NoChange, earlier...)
					f.want(s, "create new: new", "create old: old", "delete new: old")
				})
			})
		}
	}
}

func TestSwapOfAWebACLSendsNoExtraRequest(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"Guard", "Shield"} {
		t.Run(id, func(t *testing.T) {
			withScripted(t, func(s *scriptedAccount) {
				f := startFirewall(s)
				s.deploy(result.Success, associated(id, "new"))
				s.deploy(result.Success, enginetest.NoResource)
				f.want(s, "create new: new", "delete old: new", "delete new: none")
			})
		})
	}
}

func TestWebACLAssociationStaysIfTheDisplacedOneCannotBeRestored(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		f := startFirewall(s)
		f.refused = "old"
		if st := s.deploy(result.Failed, associated("Guard", "new"), refusedAfter("Guard")); st.RolledBack {
			t.Error("the rollback reports success")
		}
		f.refused = ""
		s.deploy(result.Success, associated("Guard", "old"))
		f.want(s, "create new: new", "create old: new", "create old: old", "delete new: old")
	})
}

func TestFailedWebACLAssociationLeavesTheEarlierWebACL(t *testing.T) {
	withScripted(t, func(s *scriptedAccount) {
		f := startFirewall(s)
		f.unready = "new"
		if s.deploy(result.Failed, associated("Guard", "new")); f.current != "old" {
			s.t.Errorf("got %q; want the old web ACL last", f.changes)
		}
	})
}
