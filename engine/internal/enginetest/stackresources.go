package enginetest

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
)

// WorkGroups lists the Cloud Control resources, which in these tests are work groups.
func (s *Stack) WorkGroups() (names []string) {
	for _, r := range s.CloudControl.Resources() {
		names = append(names, r.Identifier)
	}
	return names
}

// Parameter returns the value of an SSM parameter.
func (s *Stack) Parameter(logicalID string) string {
	return *Must(ssm.NewFromConfig(s.Config()).GetParameter(s.T.Context(), &ssm.GetParameterInput{Name: s.IDOf(logicalID)})).Parameter.Value
}

// HTTPAPI returns a client and the id of the only HTTP API.
func (s *Stack) HTTPAPI() (*apigatewayv2.Client, *string) {
	c := apigatewayv2.NewFromConfig(s.Config())
	return c, Must(c.GetApis(s.T.Context(), &apigatewayv2.GetApisInput{})).Items[0].ApiId
}

// Integrations counts the API integrations.
func (s *Stack) Integrations() (n int) {
	c := apigatewayv2.NewFromConfig(s.Config())
	for _, api := range Must(c.GetApis(s.T.Context(), &apigatewayv2.GetApisInput{})).Items {
		n += len(Must(c.GetIntegrations(s.T.Context(), &apigatewayv2.GetIntegrationsInput{ApiId: api.ApiId})).Items)
	}
	return n
}

// IAMGroups counts the IAM groups.
func (s *Stack) IAMGroups() int {
	return len(Must(iam.NewFromConfig(s.Config()).ListGroups(s.T.Context(), &iam.ListGroupsInput{})).Groups)
}

// Schedules counts the schedules.
func (s *Stack) Schedules() int {
	return len(Must(scheduler.NewFromConfig(s.Config()).ListSchedules(s.T.Context(), &scheduler.ListSchedulesInput{})).Schedules)
}

// LogsExpire reports whether the log group has a retention period.
func (s *Stack) LogsExpire() bool {
	return Must(cloudwatchlogs.NewFromConfig(s.Config()).DescribeLogGroups(s.T.Context(), &cloudwatchlogs.DescribeLogGroupsInput{})).LogGroups[0].RetentionInDays != nil
}

// WantVPCs checks the number of VPCs.
func (s *Stack) WantVPCs(n int) {
	s.T.Helper()
	for _, vpc := range Must(ec2.NewFromConfig(s.Config()).DescribeVpcs(s.T.Context(), &ec2.DescribeVpcsInput{})).Vpcs {
		if strings.HasPrefix(*vpc.CidrBlock, "10.7.") {
			n--
		}
	}
	if n != 0 {
		s.T.Errorf("%d VPCs too many\n%s", -n, &s.Output)
	}
}

// WantSubnets checks which subnets exist.
func (s *Stack) WantSubnets(want ...string) {
	s.T.Helper()
	var got []string
	for _, n := range Must(ec2.NewFromConfig(s.Config()).DescribeSubnets(s.T.Context(), &ec2.DescribeSubnetsInput{})).Subnets {
		if strings.HasPrefix(*n.CidrBlock, "10.7.") {
			got = append(got, *n.CidrBlock)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.T.Errorf("subnets %q, want %q\n%s", got, want, &s.Output)
	}
}
