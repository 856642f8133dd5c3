package awssdk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	logs "github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func logsClient(s *provider.Session) *logs.Client { return provider.Client(s, logs.NewFromConfig) }

func logsResources() []provider.Resource {
	return []provider.Resource{logGroup(), subscriptionFilter(), metricFilter(), logStream(), logsResourcePolicy()}
}

var logsGone = []string{"ResourceNotFoundException"}

var (
	createLogGroupInput = provider.Bind[logs.CreateLogGroupInput]()
	// updateLogGroupInput covers the properties that a log group's Update function can change.
	updateLogGroupInput = provider.Bind[logs.CreateLogGroupInput](provider.Only("KmsKeyId", "DeletionProtectionEnabled"))
	retentionInput      = provider.Bind[logs.PutRetentionPolicyInput](provider.ID("LogGroupName"), provider.Only("RetentionInDays"))
	dataProtectionInput = provider.Bind[logs.PutDataProtectionPolicyInput](provider.ID("LogGroupIdentifier"),
		provider.Rename{"DataProtectionPolicy": "PolicyDocument"}, provider.Only("DataProtectionPolicy"))
	bearerInput = provider.Bind[logs.PutBearerTokenAuthenticationInput](provider.ID("LogGroupIdentifier"),
		provider.Only("BearerTokenAuthenticationEnabled"), defaults("AWS::Logs::LogGroup"))
)

// logGroupARN returns the ARN for API calls. The Arn attribute has an additional ":*" suffix.
func logGroupARN(r *provider.Request) string { return arn(r, "logs", "log-group:"+r.PhysicalID) }

// A log group is identified by its name.
func logGroup() provider.Resource {
	return provider.Resource{
		Type:    "AWS::Logs::LogGroup",
		Name:    "LogGroupName",
		Inputs:  []provider.Input{createLogGroupInput},
		Updates: []provider.Input{updateLogGroupInput},
		Satellites: []provider.Satellite{
			{
				Properties: []string{"RetentionInDays"}, Input: retentionInput,
				Put: provider.Call(logsClient, (*logs.Client).PutRetentionPolicy, retentionInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := logsClient(r.Session).DeleteRetentionPolicy(ctx, &logs.DeleteRetentionPolicyInput{LogGroupName: &r.PhysicalID})
					return err
				},
			},
			{
				Properties: []string{"DataProtectionPolicy"}, Input: dataProtectionInput,
				Put: provider.Call(logsClient, (*logs.Client).PutDataProtectionPolicy, dataProtectionInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := logsClient(r.Session).DeleteDataProtectionPolicy(ctx, &logs.DeleteDataProtectionPolicyInput{LogGroupIdentifier: &r.PhysicalID})
					return err
				},
			},
			{
				Properties: []string{"BearerTokenAuthenticationEnabled"}, Input: bearerInput,
				Put: provider.Call(logsClient, (*logs.Client).PutBearerTokenAuthentication, bearerInput),
			},
			{Properties: []string{"FieldIndexPolicies"}, Put: putIndexPolicy},
			{Properties: []string{"ResourcePolicyDocument"}, Put: putLogGroupPolicy},
		},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := logsClient(r.Session).TagResource(ctx, &logs.TagResourceInput{ResourceArn: aws.String(logGroupARN(r)), Tags: tags})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := logsClient(r.Session).UntagResource(ctx, &logs.UntagResourceInput{ResourceArn: aws.String(logGroupARN(r)), TagKeys: keys})
				return err
			},
		},
		Adopts: true,
		Create: createLogGroup,
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			c := logsClient(r.Session)
			if d.Changed("DeletionProtectionEnabled") {
				in := &logs.PutLogGroupDeletionProtectionInput{
					LogGroupIdentifier: &r.PhysicalID, DeletionProtectionEnabled: aws.Bool(text(r.Properties, "DeletionProtectionEnabled") == "true"),
				}
				if _, err := c.PutLogGroupDeletionProtection(ctx, in); err != nil {
					return provider.Updated{}, err
				}
			}
			var err error
			switch key := text(r.Properties, "KmsKeyId"); {
			case !d.Changed("KmsKeyId"):
			case key == "":
				_, err = c.DisassociateKmsKey(ctx, &logs.DisassociateKmsKeyInput{LogGroupName: &r.PhysicalID})
			default:
				_, err = c.AssociateKmsKey(ctx, &logs.AssociateKmsKeyInput{LogGroupName: &r.PhysicalID, KmsKeyId: &key})
			}
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := logsClient(r.Session).DeleteLogGroup(ctx, &logs.DeleteLogGroupInput{LogGroupName: &r.PhysicalID})
			return err
		},
		Gone:   logsGone,
		Lookup: lookupLogGroups, Batch: 50,
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			return value.NewObject("Arn", arn(r, "logs", "log-group:"+name+":*"))
		},
		Unprotect: func(ctx context.Context, r *provider.Request) error {
			_, err := logsClient(r.Session).PutLogGroupDeletionProtection(ctx, &logs.PutLogGroupDeletionProtectionInput{
				LogGroupIdentifier: &r.PhysicalID, DeletionProtectionEnabled: aws.Bool(false),
			})
			return err
		},
	}
}

// createLogGroup creates the log group or reuses an existing one, because Lambda and other services
// create missing log groups automatically.
func createLogGroup(ctx context.Context, r *provider.Request) (provider.Created, error) {
	c := logsClient(r.Session)
	in, err := createLogGroupInput.Input(r)
	if err != nil {
		return provider.Created{}, err
	}
	made := provider.Created{PhysicalID: *in.LogGroupName}
	_, err = c.CreateLogGroup(ctx, in)
	switch {
	case err == nil:
		return made, nil
	case !provider.HasCode(err, "ResourceAlreadyExistsException"):
		return provider.Created{}, err
	case !mayReuseUnchecked(r):
		named := *r
		named.Name = made.PhysicalID
		h, lookErr := lookupLogGroup(ctx, &named)
		// If the lookup failed and the template declares the name, decide from the name alone
		// whether the stack owns the log group. The name is enough for the default log group of one
		// of the stack's functions, /aws/lambda/NAME.
		if lookErr != nil && r.Declared {
			h = &provider.Holder{PhysicalID: made.PhysicalID}
		}
		if !owns(ctx, r, h) {
			return provider.Created{}, errCreatedConcurrently(err)
		}
	}
	return reconfigure(ctx, r, logGroup(), made.PhysicalID)
}

// putIndexPolicy sets or deletes a log group's field index policy. FieldIndexPolicies is a list,
// but a log group accepts only one policy.
func putIndexPolicy(ctx context.Context, r *provider.Request) error {
	c := logsClient(r.Session)
	switch policies := r.Properties.List("FieldIndexPolicies"); len(policies) {
	case 0:
		if r.Previous == nil {
			return nil
		}
		_, err := c.DeleteIndexPolicy(ctx, &logs.DeleteIndexPolicyInput{LogGroupIdentifier: &r.PhysicalID})
		return err
	case 1:
		_, err := c.PutIndexPolicy(ctx, &logs.PutIndexPolicyInput{
			LogGroupIdentifier: &r.PhysicalID, PolicyDocument: aws.String(documentText(policies[0])),
		})
		return err
	default:
		return fmt.Errorf("a log group accepts one field index policy, not %d", len(policies))
	}
}

func putLogGroupPolicy(ctx context.Context, r *provider.Request) error {
	c, group := logsClient(r.Session), logGroupARN(r)
	// Changing or deleting an existing policy requires its revision ID. Continue if the read is
	// denied, because the log group's first policy can be created without one.
	live, err := c.DescribeResourcePolicies(ctx, &logs.DescribeResourcePoliciesInput{ResourceArn: &group, PolicyScope: types.PolicyScopeResource})
	if ignoreNotFound(err, logsGone) != nil && !provider.AccessDenied(err) {
		return err
	}
	var revision *string
	if err == nil && len(live.ResourcePolicies) > 0 {
		revision = live.ResourcePolicies[0].RevisionId
	}
	if policy := document(r.Properties, "ResourcePolicyDocument"); policy != "" {
		_, err := c.PutResourcePolicy(ctx, &logs.PutResourcePolicyInput{ResourceArn: &group, PolicyDocument: &policy, ExpectedRevisionId: revision})
		return err
	}
	_, err = c.DeleteResourcePolicy(ctx, &logs.DeleteResourcePolicyInput{ResourceArn: &group, ExpectedRevisionId: revision})
	return provider.Removed(r, err)
}

func lookupLogGroup(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	c := logsClient(r.Session)
	// Results are sorted by name, so an exact match comes first.
	out, err := c.DescribeLogGroups(ctx, &logs.DescribeLogGroupsInput{LogGroupNamePrefix: &r.Name, Limit: aws.Int32(1)})
	if err != nil {
		return nil, err
	}
	if len(out.LogGroups) == 0 || aws.ToString(out.LogGroups[0].LogGroupName) != r.Name {
		return nil, nil
	}
	return logGroupHolder(ctx, r, out.LogGroups[0])
}

// lookupLogGroups looks up several log groups by exact name in one call. It falls back to one call
// per group if the endpoint rejects the name filter, or returns several pages, which suggests that
// it ignored the filter.
func lookupLogGroups(ctx context.Context, rs []*provider.Request) ([]*provider.Holder, error) {
	if len(rs) == 1 {
		return provider.OneByOne(lookupLogGroup)(ctx, rs)
	}
	out, err := logsClient(rs[0].Session).DescribeLogGroups(ctx, &logs.DescribeLogGroupsInput{LogGroupIdentifiers: names(rs)})
	if err != nil && !provider.HasCode(err, "ResourceNotFoundException", "InvalidParameterException") {
		return nil, err
	}
	holders := make([]*provider.Holder, len(rs))
	for i, r := range rs {
		if err != nil || out.NextToken != nil {
			h, err := lookupLogGroup(ctx, r)
			if err != nil {
				return nil, err
			}
			holders[i] = h
			continue
		}
		if g := slices.IndexFunc(out.LogGroups, func(g types.LogGroup) bool { return aws.ToString(g.LogGroupName) == r.Name }); g >= 0 {
			if holders[i], err = logGroupHolder(ctx, r, out.LogGroups[g]); err != nil {
				return nil, err
			}
		}
	}
	return holders, nil
}

func logGroupHolder(ctx context.Context, r *provider.Request, g types.LogGroup) (*provider.Holder, error) {
	h := &provider.Holder{PhysicalID: r.Name, Created: time.UnixMilli(aws.ToInt64(g.CreationTime))}
	h.Properties = value.NewObject("RetentionInDays", nil)
	if g.RetentionInDays != nil {
		h.Properties.Set("RetentionInDays", value.Int(int64(*g.RetentionInDays)))
	}
	group := strings.TrimSuffix(aws.ToString(g.Arn), ":*")
	out, err := logsClient(r.Session).ListTagsForResource(ctx, &logs.ListTagsForResourceInput{ResourceArn: &group})
	if err != nil {
		return withTags(h, nil, err)
	}
	return withTags(h, nonNilTags(out.Tags), nil)
}
