package lifecycle_test

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const unnamedParameterGroup = `"It": {"Type": "AWS::DocDB::DBClusterParameterGroup",
	"Properties": {"Description": "first", "Family": "docdb5.0", "Parameters": {"tls": "enabled"}}}`

func TestResourceIsNamedIfItsHandlerCannot(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ resource, old, updated string }{
		"parameter group": {unnamedParameterGroup, "enabled", "disabled"},
		"service":         {`"It": {"Type": "AWS::VpcLattice::Service", "Properties": {"AuthType": "NONE"}}`, "NONE", "AWS_IAM"},
		"endpoint":        {`"It": {"Type": "AWS::DMS::Endpoint", "Properties": {"EndpointType": "source", "EngineName": "mysql"}}`, "mysql", "mariadb"},
	} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
			s.Intercept = func(r *http.Request) *http.Response {
				if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".UpdateResource") && regexp.MustCompile(`"/(Name|EndpointIdentifier)`).MatchString(peekBody(r)) {
					t.Errorf("a patch has the name: %s", peekBody(r))
				}
				return nil
			}
			s.Declare(tt.resource)
			s.Want(s.Process().Deploy(), result.Success)
			first := *s.IDOf("It")

			s.Declare(enginetest.ThenQueue(strings.Replace(tt.resource, tt.old, tt.updated, 1))...)
			s.FailAndRollBack()
			s.Declare(tt.resource)
			s.Want(s.Process().Deploy(), result.NoChange)
			s.WantOnce("CreateResource")

			s.Want(s.Process().Recreate("It"), result.Success)
			if ids := s.WorkGroups(); len(ids) != 1 || ids[0] == first {
				t.Errorf("got %v, want one successor of %s", ids, first)
			}
		})
	}
}

func TestKilledCreateResumesWithOrWithoutAGeneratedName(t *testing.T) {
	t.Parallel()
	const named = `"Named": {"Type": "AWS::DocDB::DBClusterParameterGroup", "Properties": {"Name": "named", "Description": "d", "Family": "docdb5.0", "Parameters": {}}}`
	generated := regexp.MustCompile(`,\\"Name\\":\\"[^\\]*\\"`)
	for name, unnamed := range map[string]bool{"this release": false, "a release that sent no name": true} {
		t.Run(name, func(t *testing.T) {
			s := enginetest.StartStackOn(t, sandbox.Options{}, "{}")
			s.Declare(named)
			s.Want(s.Process().Deploy(), result.Success)

			s.CloudControl.SetDelay(1 << 50)
			s.Intercept = func(r *http.Request) *http.Response {
				if unnamed && strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateResource") {
					body := generated.ReplaceAllString(peekBody(r), "")
					r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
				}
				return nil
			}
			s.Declare(named, unnamedParameterGroup)
			s.KillAfter("CreateResource", s.Process().Deploy)
			// The resource is not listed until its create has been sent again.
			s.Intercept = func(r *http.Request) *http.Response {
				if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".CreateResource") {
					s.Finish()
				}
				if strings.HasSuffix(r.Header.Get("X-Amz-Target"), ".ListResourceRequests") {
					return scriptedResponse(r, 200, "{}")
				}
				return nil
			}
			s.Want(s.Process().Deploy(), result.Success)
			if id := *s.IDOf("It"); len(s.WorkGroups()) != 2 || strings.HasPrefix(id, "slow-it-") == unnamed {
				t.Errorf("got %s among %v, want the result of the first request", id, s.WorkGroups())
			}
			s.Want(s.Process().Deploy(), result.NoChange)
		})
	}
}
