package lifecycle_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/org/cdkd-action/engine"
	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
	"github.com/org/cdkd-action/internal/sandbox"
	"github.com/org/cdkd-action/internal/testutil/tier"
)

func TestResourcesWithEqualPhysicalIDsAreManagedSeparately(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	e, aws := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	ctx := t.Context()
	var apis string
	for _, n := range "1234" {
		apis += fmt.Sprintf(`"Api%c": {"Type": "AWS::ApiGatewayV2::Api", "Properties": {"Name": "%[1]c", "ProtocolType": "HTTP"}}, `, n)
	}
	aws.AddFault(sandbox.Fault{Action: "PutParameter", Status: 400, Code: "ValidationException"})
	for stack, tt := range map[string]struct {
		parents, each string
		there         func() []string
	}{
		"Rules": {`"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "d"}}, `,
			`"AWS::EC2::SecurityGroupIngress", "Properties": {"GroupId": {"Fn::GetAtt": ["Group", "GroupId"]}, "IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": "%c.0.0.0/8"}`,
			func() (all []string) {
				for _, rule := range enginetest.Must(ec2.NewFromConfig(aws.Config()).DescribeSecurityGroupRules(ctx, nil)).SecurityGroupRules {
					if !*rule.IsEgress && rule.CidrIpv4 != nil {
						all = append(all, (*rule.CidrIpv4)[:1])
					}
				}
				return all
			}},
		"Records": {`"Zone": {"Type": "AWS::Route53::HostedZone", "Properties": {"Name": "a.example"}}, `,
			`"AWS::Route53::RecordSet", "Properties": {"HostedZoneId": {"Ref": "Zone"}, "Name": "w.a.example.", "Type": "A", "TTL": "1", "ResourceRecords": ["1.1.1.1"], "Weight": 1, "SetIdentifier": "%c"}`,
			func() (all []string) {
				c := route53.NewFromConfig(aws.Config())
				zone := enginetest.Must(c.ListHostedZones(ctx, nil)).HostedZones[0].Id
				for _, set := range enginetest.Must(c.ListResourceRecordSets(ctx, &route53.ListResourceRecordSetsInput{HostedZoneId: zone})).ResourceRecordSets {
					if set.SetIdentifier != nil {
						all = append(all, *set.SetIdentifier)
					}
				}
				return all
			}},
		"Stages": {apis, `"AWS::ApiGatewayV2::Stage", "Properties": {"StageName": "prod", "ApiId": {"Ref": "Api%c"}}`,
			func() (all []string) {
				c := apigatewayv2.NewFromConfig(aws.Config())
				for _, api := range enginetest.Must(c.GetApis(ctx, nil)).Items {
					for range enginetest.Must(c.GetStages(ctx, &apigatewayv2.GetStagesInput{ApiId: api.ApiId})).Items {
						all = append(all, *api.Name)
					}
				}
				return all
			}},
	} {
		t.Run(stack, func(t *testing.T) {
			// Each step lists the resources to declare and the resources expected in AWS
			// afterwards, one digit per resource. Where the two lists differ, the test makes the
			// deploy fail, so that it rolls back.
			for _, step := range [][2]string{{"12", "12"}, {"34", "12"}, {"123", "12"}, {"22", "12"}, {"34", "34"}, {"3", "3"}} {
				if step[0] == "22" && stack != "Records" {
					// Step "22" gives both resources the same identifying value, such as a
					// SetIdentifier. It applies only to DNS records, because only they are updated
					// in place, which could overwrite the other record.
					continue
				}
				var resources, ids []string
				for i, n := range step[0] {
					ids = append(ids, fmt.Sprintf(`"R%d"`, i))
					resources = append(resources, ids[i]+`: {"Type": `+fmt.Sprintf(tt.each, n)+"}")
				}
				want := result.Success
				if step[0] != step[1] {
					want = result.Failed
					resources = append(resources, `"Bad": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v"}, "DependsOn": [`+strings.Join(ids, ",")+"]}")
				}
				dir := t.TempDir()
				enginetest.WriteApp(t, dir, map[string]string{stack: tt.parents + strings.Join(resources, ",")})
				run := enginetest.Must(e.Deploy(ctx, enginetest.DeployAll(t, dir)))
				got := strings.Join(slices.Sorted(slices.Values(tt.there())), "")
				if got != step[1] || run.Outcome != want || len(run.Stacks[0].Unaddressed) > 0 {
					t.Fatalf("after a deploy of resources %s, AWS has %s, want %s: %+v", step[0], got, step[1], run.Stacks[0])
				}
			}
		})
	}
}

func TestIngressRulesWithNoEchoCIDRsAreDeletedSeparately(t *testing.T) {
	t.Parallel()
	tier.Require(t, tier.Integration)
	e, aws := enginetest.NewEngineOn(t, sandbox.Options{Upstream: sandbox.Moto})
	for _, step := range []string{"12", "1"} {
		resources := `"Group": {"Type": "AWS::EC2::SecurityGroup", "Properties": {"GroupDescription": "d"}}`
		for _, n := range step {
			resources += fmt.Sprintf(`, "R%c": {"Type": "AWS::EC2::SecurityGroupIngress", "Properties": {"GroupId": {"Fn::GetAtt": ["Group", "GroupId"]},
				"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "CidrIp": {"Fn::Sub": "%[1]c.${Rest}"}}}`, n)
		}
		dir := t.TempDir()
		enginetest.WriteApp(t, dir, map[string]string{"Rules": resources + `}, "Parameters": {"Rest": {"Type": "String", "NoEcho": true, "Default": "0.0.0/8"}`})
		run, open := enginetest.Must(e.Deploy(t.Context(), enginetest.DeployAll(t, dir))), 0
		for _, rule := range enginetest.Must(ec2.NewFromConfig(aws.Config()).DescribeSecurityGroupRules(t.Context(), nil)).SecurityGroupRules {
			if !*rule.IsEgress && rule.CidrIpv4 != nil {
				open++
			}
		}
		if open != len(step) || run.Outcome != result.Success {
			t.Fatalf("after a deploy of %s there are %d rules: %+v; want one per declared rule", step, open, run.Stacks[0])
		}
	}
}

// The policy gets a new logical ID and keeps only one of its two queues.
func TestRenamedQueuePolicyAppliesOnlyToItsListedQueues(t *testing.T) {
	t.Parallel()
	for _, stays := range []string{"One", "Two"} {
		const both = `{"Ref": "One"}, {"Ref": "Two"}`
		s := enginetest.StartStack(t, `{"Resources": {"One": {"Type": "AWS::SQS::Queue"}, "Two": {"Type": "AWS::SQS::Queue"},
			"Old": {"Type": "AWS::SQS::QueuePolicy", "Properties": {"PolicyDocument": {"Statement": []}, "Queues": [`+both+`]}}}}`)
		s.Want(s.Process().Deploy(), result.Success)
		s.Edit(`"Old"`, `"New"`)
		s.Edit(both, `{"Ref": "`+stays+`"}`)
		wantOn := func(suffix string) {
			c := sqs.NewFromConfig(s.Config())
			for _, url := range enginetest.Must(c.ListQueues(t.Context(), nil)).QueueUrls {
				policy := enginetest.Must(c.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &url, AttributeNames: []types.QueueAttributeName{"All"}})).Attributes["Policy"]
				if (policy != "") != strings.HasSuffix(url, suffix) {
					t.Errorf("keeping %s: queue %s has unexpected policy %q", stays, url, policy)
				}
			}
		}
		s.Edit(`"New"`, `"Bad": {"Type": "AWS::SNS::Topic", "DependsOn": "New"}, "New"`)
		s.AddFault(sandbox.Fault{Action: "CreateTopic", Status: 400, Code: "InvalidParameter", Count: 1})
		s.Want(s.Process().DeployWith(engine.DeployOptions{}), result.Failed)
		wantOn("")
		s.Want(s.Process().Deploy(), result.Success)
		wantOn(stays)
	}
}
