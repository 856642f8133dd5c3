package living_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
)

const (
	partnerNetwork = "192.0.2.0/24"
	failsAfterIt   = `"Last": {"Type": "AWS::SSM::Parameter", "DependsOn": "It", "Properties": {"Type": "String", "Value": "never-created"}}`
)

// A routedVPC is a stack with a route table, to which a release adds the route It.
type routedVPC struct {
	*enginetest.Stack
	client *ec2.Client
}

func newRoutedVPC(t *testing.T, further ...string) routedVPC {
	t.Helper()
	v := routedVPC{Stack: enginetest.StartStackOn(t, enginetest.WithMoto, "{}")}
	v.client = ec2.NewFromConfig(v.Config())
	v.AddFault(sandbox.Fault{Mentions: "never-created", Action: "PutParameter", Code: "ValidationException", Optional: true})
	v.declare(further...)
	v.Want(v.Process().Deploy(), result.Success)
	return v
}

func (v routedVPC) declare(further ...string) {
	v.Declare(append(further, enginetest.VPC, enginetest.Subnet, enginetest.Routing)...)
}

func routeTo(destination string) string {
	return resource("It", "EC2::Route", `"RouteTableId": {"Ref": "Routes"}, "DestinationCidrBlock": "`+destination+`", "GatewayId": {"Ref": "Gateway"}`)
}

func (v routedVPC) addByHand() {
	enginetest.Must(v.client.CreateRoute(v.T.Context(), &ec2.CreateRouteInput{
		RouteTableId: v.IDOf("Routes"), DestinationCidrBlock: new(partnerNetwork), GatewayId: v.IDOf("Gateway"),
	}))
	v.acceptIdenticalRoute()
}

// acceptIdenticalRoute lets a repeated CreateRoute succeed, which moto refuses. EC2 accepts it:
// https://github.com/hashicorp/terraform-provider-aws/issues/36324.
func (v routedVPC) acceptIdenticalRoute() {
	v.Intercept = func(r *http.Request) *http.Response {
		if r.Body == nil || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded") {
			return nil
		}
		body := string(enginetest.Must(io.ReadAll(r.Body)))
		r.Body = io.NopCloser(strings.NewReader(body))
		if !strings.HasPrefix(body, "Action=CreateRoute&DestinationCidrBlock=192.0.2.") {
			return nil
		}
		const accepted = `<CreateRouteResponse><return>true</return></CreateRouteResponse>`
		return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Request: r, Body: io.NopCloser(strings.NewReader(accepted))}
	}
}

func (v routedVPC) wantRoute(destination string, want bool) {
	v.T.Helper()
	tables := enginetest.Must(v.client.DescribeRouteTables(v.T.Context(), &ec2.DescribeRouteTablesInput{RouteTableIds: []string{*v.IDOf("Routes")}}))
	has := slices.ContainsFunc(tables.RouteTables[0].Routes, func(r ec2types.Route) bool { return aws.ToString(r.DestinationCidrBlock) == destination })
	if has != want {
		v.T.Fatalf("the route to %s exists: %t, want %t\n%s", destination, has, want, &v.Output)
	}
}

func (v routedVPC) failAndRollBack(route string) {
	v.T.Helper()
	v.declare(route, failsAfterIt)
	if failed := v.Process().DeployWith(engine.DeployOptions{}); !failed.RolledBack || failed.Failures[0].LogicalID != "Last" {
		v.T.Fatalf("got %+v and %+v, want a rollback for the last resource\n%s", failed.Failures, failed.Unaddressed, &v.Output)
	}
}

func TestRollbackKeepsARouteThatExistedBeforeTheDeploy(t *testing.T) {
	t.Parallel()
	v := newRoutedVPC(t)
	v.addByHand()
	v.failAndRollBack(routeTo(partnerNetwork))
	v.wantRoute(partnerNetwork, true)

	v.Want(v.Process().DeployWith(engine.DeployOptions{NoRollback: true}), result.Failed)
	v.Want(v.Rollback(), result.Success)
	v.wantRoute(partnerNetwork, true)

	v.declare(routeTo(partnerNetwork))
	v.Want(v.Process().Deploy(), result.Success)
	v.declare()
	v.Want(v.Process().Deploy(), result.Success)
	v.wantRoute(partnerNetwork, false)
}

func TestRollbackOfAReplacementKeepsBothRoutes(t *testing.T) {
	t.Parallel()
	const former = "198.51.100.0/24"
	v := newRoutedVPC(t, routeTo(former))
	v.addByHand()
	v.failAndRollBack(routeTo(partnerNetwork))
	v.wantRoute(partnerNetwork, true)
	v.wantRoute(former, true)
}

func TestRollbackDeletesARouteThatADeployCreated(t *testing.T) {
	t.Parallel()
	v := newRoutedVPC(t)
	v.failAndRollBack(routeTo(partnerNetwork))
	v.wantRoute(partnerNetwork, false)

	v.declare(routeTo(partnerNetwork))
	v.KillAfter("CreateRoute", v.Process().Deploy, partnerNetwork)
	v.acceptIdenticalRoute()
	v.failAndRollBack(routeTo(partnerNetwork))
	v.wantRoute(partnerNetwork, false)
}

func TestRouteIsCreatedAlthoughItsTableCannotBeRead(t *testing.T) {
	t.Parallel()
	v := newRoutedVPC(t)
	denial := v.AddFault(sandbox.Fault{Action: "DescribeRouteTables", Status: 403, Code: "UnauthorizedOperation"})
	v.declare(routeTo(partnerNetwork))
	v.Want(v.Process().Deploy(), result.Success)
	v.RemoveFault(denial)
	v.wantRoute(partnerNetwork, true)
}

func TestRouteInANewTableIsNotLookedFor(t *testing.T) {
	t.Parallel()
	v := newRoutedVPC(t)
	if n := v.CountRequests("DescribeRouteTables"); n > 0 {
		t.Errorf("a new table was read %d times", n)
	}
}
