package sandbox

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	awss3 "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/sandbox/cloudformation"
	"github.com/org/cdkd-action/internal/sandbox/model"
)

// newCloudFormation returns a CloudFormation emulator that uses the sandbox's other services to
// read templates and parameters and to create resources.
func (s *Sandbox) newCloudFormation() *cloudformation.Server {
	o := cloudformation.Options{
		AccountID: s.account, Types: s.types, Exists: s.exists, Parameter: s.parameterValue, Invoke: s.requestCustomResource,
		Create: s.createStackResource, Stale: s.strict != nil,
		Object: func(bucket, key string) ([]byte, bool) {
			o, ok := s.S3.Object(bucket, key)
			return o.Body, ok
		},
	}
	if s.kind == Moto {
		o.Upstream = func(ctx context.Context, region string, form url.Values) ([]byte, bool) {
			text := form.Encode()
			if form.Get("TemplateBody") != "" {
				if err := s.mirrorAll(ctx); err != nil {
					return []byte(err.Error()), false
				}
			}
			out, err := s.upstream.askForm(ctx, "cloudformation", region, []byte(text))
			if err != nil {
				return []byte(err.Error()), false
			}
			return out.body.Bytes(), out.status == http.StatusOK
		}
	}
	return cloudformation.New(o)
}

func (s *Sandbox) parameterValue(ctx context.Context, region, name string) string {
	if s.upstream == nil {
		return ""
	}
	out, err := ssm.NewFromConfig(s.upstreamConfig(region)).GetParameter(ctx, &ssm.GetParameterInput{Name: &name})
	if err != nil {
		return ""
	}
	return *out.Parameter.Value
}

// requestCustomResource invokes a custom resource's Lambda function for the emulated
// CloudFormation, and returns its response. The function must upload the response before it
// returns.
func (s *Sandbox) requestCustomResource(ctx context.Context, region string, event *value.Object) (*value.Object, error) {
	bucket, key := "cdkd-sandbox-responses", event.String("RequestId")
	if !slices.Contains(s.S3.Buckets(), bucket) {
		s.S3.AddBucket(bucket, s.region, "")
	}
	put, err := awss3.NewPresignClient(awss3.NewFromConfig(s.Config())).PresignPutObject(ctx, &awss3.PutObjectInput{Bucket: &bucket, Key: &key})
	if err != nil {
		return nil, err
	}
	payload := map[string]any{"ResponseURL": put.URL}
	if err := json.Unmarshal([]byte(value.JSON(event)), &payload); err != nil {
		return nil, err
	}
	_, err = s.call(ctx, region, functionName(event.String("ServiceToken")), payload)
	response, ok := s.S3.Object(bucket, key)
	if !ok {
		return nil, errors.Join(errors.New("the handler did not respond"), err)
	}
	return value.ParseObject(response.Body)
}

// stacks serves a CloudFormation call. Calls that package cloudformation does not handle are
// forwarded to the upstream emulator.
func (s *Sandbox) stacks(w http.ResponseWriter, c *call) {
	out, known, err := s.CloudFormation.Answer(c.http.Context(), c.Region, c.form)
	var refusal *cloudformation.Error
	switch {
	case !known:
		s.forward(w, c)
	case errors.As(err, &refusal):
		refuse(w, c, http.StatusBadRequest, refusal.Code, refusal.Message)
	case err != nil:
		refuse(w, c, http.StatusInternalServerError, "InternalFailure", err.Error())
	default:
		writeXML(w, stackAnswer{c.Action, out})
	}
}

// A stackAnswer is a CloudFormation response, whose XML elements are named after the action.
type stackAnswer struct {
	action string
	result any
}

// MarshalXML implements xml.Marshaler.
func (a stackAnswer) MarshalXML(e *xml.Encoder, _ xml.StartElement) error {
	outer := xml.StartElement{Name: xml.Name{Space: "http://cloudformation.amazonaws.com/doc/2010-05-15/", Local: a.action + "Response"}}
	if err := e.EncodeToken(outer); err != nil {
		return err
	}
	result := a.result
	if result == nil {
		result = struct{}{}
	}
	if err := e.EncodeElement(result, xml.StartElement{Name: xml.Name{Local: a.action + "Result"}}); err != nil {
		return err
	}
	return e.EncodeToken(outer.End())
}

// exists reports whether a resource that CloudFormation is asked to import exists. It looks in
// Cloud Control, in S3 and in the upstream emulator. If there is an upstream emulator but no way to
// look up the type in it, the resource is assumed to exist.
func (s *Sandbox) exists(ctx context.Context, region, typ string, identifier map[string]string) bool {
	var id string
	if t, ok := s.types(typ); ok {
		var parts []string
		for _, key := range t.PrimaryIdentifier {
			parts = append(parts, identifier[key])
		}
		id = strings.Join(parts, "|")
	}
	if s.CloudControl.Resource(region, typ, id) != nil {
		return true
	}
	if typ == "AWS::S3::Bucket" {
		return slices.Contains(s.S3.Buckets(), id)
	}
	if s.upstream == nil {
		return false
	}
	if typ == "AWS::ApiGatewayV2::Stage" {
		_, err := apigatewayv2.NewFromConfig(s.upstreamConfig(region)).GetStage(ctx, &apigatewayv2.GetStageInput{ApiId: new(identifier["ApiId"]), StageName: new(identifier["StageName"])})
		return err == nil
	}
	if s.kind == Moto && model.Reads(typ) {
		return s.upstreamModel(region, typ, id) != nil
	}
	config := s.upstreamConfig(region)
	var err error
	switch typ {
	case "AWS::SQS::Queue":
		_, err = sqs.NewFromConfig(config).GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: &id})
	case "AWS::SNS::Topic":
		_, err = sns.NewFromConfig(config).GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: &id})
	case "AWS::DynamoDB::Table":
		_, err = dynamodb.NewFromConfig(config).DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &id})
	case "AWS::IAM::Role":
		_, err = iam.NewFromConfig(config).GetRole(ctx, &iam.GetRoleInput{RoleName: &id})
	case "AWS::IAM::User":
		_, err = iam.NewFromConfig(config).GetUser(ctx, &iam.GetUserInput{UserName: &id})
	case "AWS::Logs::LogGroup":
		var out *cloudwatchlogs.DescribeLogGroupsOutput
		out, err = cloudwatchlogs.NewFromConfig(config).DescribeLogGroups(ctx, &cloudwatchlogs.DescribeLogGroupsInput{LogGroupNamePrefix: &id})
		return err == nil && len(out.LogGroups) > 0
	}
	return err == nil
}
