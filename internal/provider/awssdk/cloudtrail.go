package awssdk

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudtrail"
	"github.com/aws/aws-sdk-go-v2/service/cloudtrail/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

func trailClient(s *provider.Session) *cloudtrail.Client {
	return provider.Client(s, cloudtrail.NewFromConfig)
}

func trailOnce(s *provider.Session) *cloudtrail.Client {
	return provider.OnceClient(s, cloudtrail.NewFromConfig)
}

func cloudTrailResources() []provider.Resource { return []provider.Resource{trail()} }

// trailShape holds the binding options shared by CreateTrail and UpdateTrail. It skips SnsTopicArn,
// because SnsTopicName accepts either a name or an ARN.
var trailShape = provider.Options(provider.Rename{"TrailName": "Name"}, provider.Skip("SnsTopicArn"))

var (
	createTrailInput = provider.Bind[cloudtrail.CreateTrailInput](trailShape, provider.Rename{"Tags": "TagsList"}, provider.Finish(func(r *provider.Request, in *cloudtrail.CreateTrailInput) error {
		if in.Name == nil {
			in.Name = aws.String(generateName(r, 128))
		}
		return nil
	}))
	updateTrailInput = provider.Bind[cloudtrail.UpdateTrailInput](
		provider.Sparse(),
		provider.Together("CloudWatchLogsLogGroupArn", "CloudWatchLogsRoleArn"),
		trailShape, provider.ID("Name"), defaults("AWS::CloudTrail::Trail"))
	eventSelectorsInput   = provider.Bind[cloudtrail.PutEventSelectorsInput](provider.ID("TrailName"), provider.Only("EventSelectors", "AdvancedEventSelectors"))
	insightSelectorsInput = provider.Bind[cloudtrail.PutInsightSelectorsInput](provider.ID("TrailName"), provider.Only("InsightSelectors"))
	eventSettingsInput    = provider.Bind[cloudtrail.PutEventConfigurationInput](provider.ID("TrailName"), provider.Only("AggregationConfigurations"))
)

// byTrailName returns a call that identifies the trail by name, as Cloud Control does, although
// state stores the ARN.
func byTrailName[C, In, Out, O any](client func(*provider.Session) *C, op provider.Operation[C, In, Out, O], in *provider.Binding[In]) func(context.Context, *provider.Request) error {
	return func(ctx context.Context, r *provider.Request) error {
		named := *r
		named.PhysicalID = trailName(r)
		_, err := provider.Invoke(ctx, &named, client, op, in)
		return err
	}
}

func trailName(r *provider.Request) string { return lastSegment(r.PhysicalID, "/") }

// A trail is identified by its ARN.
func trail() provider.Resource {
	describe := func(ctx context.Context, r *provider.Request, name string) (*types.Trail, error) {
		out, err := trailClient(r.Session).GetTrail(ctx, &cloudtrail.GetTrailInput{Name: &name})
		if err != nil {
			return nil, err
		}
		return out.Trail, nil
	}
	startLogging := byTrailName(trailClient, (*cloudtrail.Client).StartLogging, byID[cloudtrail.StartLoggingInput]("Name"))
	stopLogging := byTrailName(trailClient, (*cloudtrail.Client).StopLogging, byID[cloudtrail.StopLoggingInput]("Name"))
	tagsOf := func(ctx context.Context, r *provider.Request, arn string) (map[string]string, error) {
		out, err := trailClient(r.Session).ListTags(ctx, &cloudtrail.ListTagsInput{ResourceIdList: []string{arn}})
		if err != nil {
			return nil, err
		}
		tags := map[string]string{}
		for _, l := range out.ResourceTagList {
			for _, t := range l.TagsList {
				tags[aws.ToString(t.Key)] = aws.ToString(t.Value)
			}
		}
		return tags, nil
	}
	return provider.Resource{
		Type:    "AWS::CloudTrail::Trail",
		Inputs:  []provider.Input{createTrailInput},
		Updates: []provider.Input{updateTrailInput},
		Satellites: []provider.Satellite{
			{Properties: []string{"EventSelectors", "AdvancedEventSelectors"}, Input: eventSelectorsInput, Put: putEventSelectors},
			{Properties: []string{"InsightSelectors"}, Input: insightSelectorsInput, After: []string{"EventSelectors"},
				Put: byTrailName(trailClient, (*cloudtrail.Client).PutInsightSelectors, insightSelectorsInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := trailClient(r.Session).PutInsightSelectors(ctx, &cloudtrail.PutInsightSelectorsInput{TrailName: aws.String(trailName(r)), InsightSelectors: []types.InsightSelector{}})
					return err
				}},
			{Properties: []string{"AggregationConfigurations"}, Input: eventSettingsInput, After: []string{"EventSelectors"},
				Put: byTrailName(trailClient, (*cloudtrail.Client).PutEventConfiguration, eventSettingsInput)},
			{Properties: []string{"IsLogging"}, After: []string{"EventSelectors"}, Put: func(ctx context.Context, r *provider.Request) error {
				if isTrue(r.Properties, "IsLogging") {
					return startLogging(ctx, r)
				} else if r.Previous == nil {
					return nil // logging is off on a new trail
				}
				return stopLogging(ctx, r)
			}},
		},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := trailClient(r.Session).AddTags(ctx, &cloudtrail.AddTagsInput{
					ResourceId: &r.PhysicalID, TagsList: tagSlice(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }),
				})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				in := &cloudtrail.RemoveTagsInput{ResourceId: &r.PhysicalID}
				for _, k := range keys {
					in.TagsList = append(in.TagsList, types.Tag{Key: &k})
				}
				_, err := trailClient(r.Session).RemoveTags(ctx, in)
				return err
			},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, trailOnce, (*cloudtrail.Client).CreateTrail, createTrailInput)
			if err != nil {
				return provider.Created{}, err
			}
			known := value.NewObject("Arn", aws.ToString(out.TrailARN))
			set(known, "SnsTopicArn", out.SnsTopicARN)
			return provider.Created{PhysicalID: aws.ToString(out.TrailARN), Attributes: known}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			return provider.Updated{}, byTrailName(trailClient, (*cloudtrail.Client).UpdateTrail, updateTrailInput)(ctx, r)
		},
		Delete:     byTrailName(trailClient, (*cloudtrail.Client).DeleteTrail, byID[cloudtrail.DeleteTrailInput]("Name")),
		Gone:       []string{"TrailNotFoundException"},
		Identifier: trailName,
		Adopt: func(ctx context.Context, r *provider.Request) (string, error) {
			if r.PhysicalID == "" || strings.HasPrefix(r.PhysicalID, "arn:") {
				return r.PhysicalID, nil
			}
			found, err := describe(ctx, r, r.PhysicalID)
			if err != nil {
				return "", err
			}
			return aws.ToString(found.TrailARN), nil
		},
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			in, err := createTrailInput.Input(r)
			if err != nil {
				return nil, err
			}
			found, err := describe(ctx, r, aws.ToString(in.Name))
			if err != nil {
				return nil, ignoreNotFound(err, []string{"TrailNotFoundException"})
			}
			tags, err := tagsOf(ctx, r, aws.ToString(found.TrailARN))
			return &provider.Holder{PhysicalID: aws.ToString(found.TrailARN), Tags: tags}, err
		}),
		LookupProves: true,
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			found, err := describe(ctx, r, trailName(r))
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			props := provider.Unbind(found, shape, provider.Rename{"TrailName": "Name", "EnableLogFileValidation": "LogFileValidationEnabled"})
			status, err := trailClient(r.Session).GetTrailStatus(ctx, &cloudtrail.GetTrailStatusInput{Name: aws.String(trailName(r))})
			if err != nil {
				return nil, err
			}
			props.Set("IsLogging", aws.ToBool(status.IsLogging))
			if err := readSelectors(ctx, r, props, shape); err != nil {
				return nil, err
			}
			tags, err := tagsOf(ctx, r, r.PhysicalID)
			if tags := tagList(tags); len(tags) > 0 {
				props.Set("Tags", tags)
			}
			return props, err
		},
	}
}

// putEventSelectors sets a trail's event selectors. If the template has none, it sends the default
// selector, which logs all management events. The CDK emits an empty list in that case, and
// CloudTrail rejects an empty list.
func putEventSelectors(ctx context.Context, r *provider.Request) error {
	in, err := eventSelectorsInput.Input(r)
	if err != nil {
		return err
	}
	in.TrailName = aws.String(trailName(r))
	if len(in.EventSelectors) == 0 {
		in.EventSelectors = nil
	}
	if len(in.AdvancedEventSelectors) == 0 {
		in.AdvancedEventSelectors = nil
	}
	if in.EventSelectors == nil && in.AdvancedEventSelectors == nil {
		in.EventSelectors = []types.EventSelector{{IncludeManagementEvents: aws.Bool(true), ReadWriteType: types.ReadWriteTypeAll}}
	}
	_, err = trailClient(r.Session).PutEventSelectors(ctx, in)
	return err
}

// readSelectors adds the trail's event, advanced event and insight selectors to props. It also
// reads the kinds that the template omits, so that selectors added outside the stack appear as
// drift.
func readSelectors(ctx context.Context, r *provider.Request, props *value.Object, shape *schema.Type) error {
	add := func(out any) {
		for name, v := range provider.Unbind(out, shape, provider.Only("EventSelectors", "AdvancedEventSelectors", "InsightSelectors")).All() {
			props.Set(name, v)
		}
	}
	name := trailName(r)
	events, err := trailClient(r.Session).GetEventSelectors(ctx, &cloudtrail.GetEventSelectorsInput{TrailName: &name})
	if err != nil {
		return err
	}
	add(events)
	out, err := trailClient(r.Session).GetInsightSelectors(ctx, &cloudtrail.GetInsightSelectorsInput{TrailName: &name})
	if err != nil {
		return ignoreNotFound(err, []string{"InsightNotEnabledException"})
	}
	add(out)
	return nil
}
