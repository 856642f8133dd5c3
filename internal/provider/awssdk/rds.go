package awssdk

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/rds"
	"github.com/aws/aws-sdk-go-v2/service/rds/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

func rdsClient(s *provider.Session) *rds.Client { return provider.Client(s, rds.NewFromConfig) }

func rdsOnce(s *provider.Session) *rds.Client { return provider.OnceClient(s, rds.NewFromConfig) }

func rdsResources() []provider.Resource {
	return []provider.Resource{
		dbSubnetGroup("AWS::RDS::DBSubnetGroup"), dbSubnetGroup("AWS::DocDB::DBSubnetGroup"), dbSubnetGroup("AWS::Neptune::DBSubnetGroup"),
		dbCluster(), dbInstance(),
		docDBOrNeptuneCluster("AWS::DocDB::DBCluster", docDBCluster), docDBOrNeptuneInstance("AWS::DocDB::DBInstance", docDBInstance),
		docDBOrNeptuneCluster("AWS::Neptune::DBCluster", neptuneCluster), docDBOrNeptuneInstance("AWS::Neptune::DBInstance", neptuneInstance),
	}
}

// rdsTags returns the tag operations for an RDS resource. kind is the resource type in its ARN.
func rdsTags(kind string) provider.Tags {
	return rdsTagsOf(func(r *provider.Request) *string { return aws.String(arn(r, "rds", kind+":"+r.PhysicalID)) })
}

// rdsTagsOf tags the resource whose ARN the function of returns.
func rdsTagsOf(of func(*provider.Request) *string) provider.Tags {
	return provider.Tags{
		Property: "Tags", AtCreate: true,
		Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
			_, err := rdsClient(r.Session).AddTagsToResource(ctx, &rds.AddTagsToResourceInput{
				ResourceName: of(r), Tags: tagSlice(tags, func(k, v *string) types.Tag { return types.Tag{Key: k, Value: v} }),
			})
			return err
		},
		Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
			_, err := rdsClient(r.Session).RemoveTagsFromResource(ctx, &rds.RemoveTagsFromResourceInput{ResourceName: of(r), TagKeys: keys})
			return err
		},
	}
}

// databaseHolder returns a function that finds the existing RDS resource whose name is in the given
// property. kind is the resource type in its ARN. created, if not nil, reads the resource's
// creation time.
func databaseHolder(property, kind string, created func(context.Context, *provider.Request) (*time.Time, error)) func(context.Context, *provider.Request) (*provider.Holder, error) {
	return func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
		name := text(r.Properties, property)
		out, err := rdsClient(r.Session).ListTagsForResource(ctx, &rds.ListTagsForResourceInput{ResourceName: aws.String(arn(r, "rds", kind+":"+name))})
		if err != nil {
			return nil, ignoreNotFound(err, databaseGone)
		}
		h := &provider.Holder{PhysicalID: name, Tags: databaseTags(out.TagList)}
		if created != nil {
			byName := *r
			byName.PhysicalID = name
			at, err := created(ctx, &byName)
			if err != nil {
				return withoutCreationTime(h, err)
			}
			h.Created = aws.ToTime(at)
		}
		return h, nil
	}
}

func databaseTags(tags []types.Tag) map[string]string {
	return tagMap(tags, func(t types.Tag) (k, v *string) { return t.Key, t.Value })
}

// databaseProps converts a Describe result and its tags to properties.
func databaseProps(r *provider.Request, from any, tags []types.Tag, opts ...provider.Option) *value.Object {
	shape, _ := schema.Lookup(r.Type)
	props := provider.Unbind(from, shape, append(opts, provider.Skip("Tags"))...)
	if tags := tagList(databaseTags(tags)); len(tags) > 0 {
		props.Set("Tags", tags)
	}
	return props
}

// RDS returns these codes with and without the Fault suffix.
var databaseGone = []string{
	"DBInstanceNotFound", "DBInstanceNotFoundFault", "DBClusterNotFoundFault", "DBClusterNotFound",
	"DBSubnetGroupNotFoundFault", "DBSubnetGroupNotFound",
}

var (
	createSubnetGroupInput = provider.Bind[rds.CreateDBSubnetGroupInput]()
	modifySubnetGroupInput = provider.Bind[rds.ModifyDBSubnetGroupInput](provider.ID("DBSubnetGroupName"), provider.Sparse("SubnetIds"))
)

// A subnet group is identified by its name. DocumentDB and Neptune use the RDS API and endpoint:
// https://docs.aws.amazon.com/general/latest/gr/docdb.html
func dbSubnetGroup(typ string) provider.Resource {
	return provider.Resource{
		Type:         typ,
		Name:         "DBSubnetGroupName",
		Inputs:       []provider.Input{createSubnetGroupInput},
		Updates:      []provider.Input{modifySubnetGroupInput},
		Tags:         rdsTags("subgrp"),
		Create:       createBy(rdsOnce, (*rds.Client).CreateDBSubnetGroup, createSubnetGroupInput, func(o *rds.CreateDBSubnetGroupOutput) *string { return o.DBSubnetGroup.DBSubnetGroupName }),
		Update:       updateBy(rdsClient, (*rds.Client).ModifyDBSubnetGroup, modifySubnetGroupInput),
		Delete:       provider.Call(rdsClient, (*rds.Client).DeleteDBSubnetGroup, byID[rds.DeleteDBSubnetGroupInput]("DBSubnetGroupName")),
		Gone:         databaseGone,
		Lookup:       provider.OneByOne(databaseHolder("DBSubnetGroupName", "subgrp", nil)),
		LookupProves: true,
		KeyLookup:    databaseSubnetsNamed,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			if typ != "AWS::RDS::DBSubnetGroup" {
				return value.NewObject("Id", r.PhysicalID)
			}
			return value.NewObject("DBSubnetGroupArn", arn(r, "rds", "subgrp:"+r.PhysicalID))
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := rdsClient(r.Session).DescribeDBSubnetGroups(ctx, &rds.DescribeDBSubnetGroupsInput{DBSubnetGroupName: &r.PhysicalID})
			if err != nil {
				return nil, err
			}
			group, err := singleResult(out.DBSubnetGroups, nil, nil)
			if err != nil {
				return nil, err
			}
			tags, err := rdsClient(r.Session).ListTagsForResource(ctx, &rds.ListTagsForResourceInput{ResourceName: aws.String(arn(r, "rds", "subgrp:"+r.PhysicalID))})
			if err != nil {
				return nil, err
			}
			props := databaseProps(r, group, tags.TagList)
			var ids []string
			for _, s := range group.Subnets {
				ids = append(ids, aws.ToString(s.SubnetIdentifier))
			}
			slices.Sort(ids)
			props.Set("SubnetIds", value.FromStrings(ids))
			return props, nil
		},
	}
}

func databaseSubnetsNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	out, err := rdsClient(r.Session).DescribeDBSubnetGroups(ctx, &rds.DescribeDBSubnetGroupsInput{DBSubnetGroupName: &r.Name})
	if err != nil || len(out.DBSubnetGroups) == 0 {
		return nil, err
	}
	return &provider.Holder{PhysicalID: aws.ToString(out.DBSubnetGroups[0].DBSubnetGroupName)}, nil
}

var (
	databaseReady  = []string{"available", "stopped", "storage-optimization"}
	databaseFailed = []string{
		"cloning-failed", "failed", "inaccessible-encryption-credentials", "inaccessible-encryption-credentials-recoverable",
		"incompatible-create", "incompatible-network", "incompatible-option-group", "incompatible-parameters", "incompatible-restore",
		"insufficient-capacity", "migration-failed", "restore-error", "upgrade-failed",
	}
)

// rdsAvailable returns a waiter for a DB instance or cluster to become available. command is the
// equivalent AWS CLI command, without the identifier. After an update, the status can remain
// "available" for a few seconds before RDS starts the change.
//
// The wait also ends if the database is stopped, because it will not progress, or is optimizing
// storage, which takes hours but leaves it usable.
func rdsAvailable(what, command string, status func(ctx context.Context, r *provider.Request) (string, error)) *provider.Waiter {
	return &provider.Waiter{
		From: provider.WaitDefault, What: what + " to be available", OK: databaseReady, Failed: databaseFailed,
		First: 5 * time.Second, Cap: 15 * time.Second, Timeout: 30 * time.Minute,
		Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			state, err = status(ctx, r)
			return state, "", err
		},
		Command: func(r *provider.Request) string { return command + r.PhysicalID + " --region " + r.Stack.Region },
	}
}

// logExportChanges returns the log types to enable and disable, or nil if they are unchanged.
func logExportChanges(r *provider.Request) *types.CloudwatchLogsExportConfiguration {
	const property = "EnableCloudwatchLogsExports"
	wanted, had := texts(r.Properties, property), texts(r.Previous, property)
	on, off := difference(wanted, had), difference(had, wanted)
	if len(on)+len(off) == 0 {
		return nil
	}
	return &types.CloudwatchLogsExportConfiguration{EnableLogTypes: on, DisableLogTypes: off}
}

// roleMembers defines the API calls that add and remove AssociatedRoles. They run once the database
// is available.
func roleMembers(add, remove func(ctx context.Context, r *provider.Request, role, feature *string) error, read statusReader) provider.Satellite {
	s := provider.Members("AssociatedRoles", provider.Itself,
		func(ctx context.Context, r *provider.Request, e any) error {
			o, _ := e.(*value.Object)
			return add(ctx, r, optional(text(o, "RoleArn")), optional(text(o, "FeatureName")))
		},
		func(ctx context.Context, r *provider.Request, e any) error {
			o, _ := e.(*value.Object)
			if err := remove(ctx, r, optional(text(o, "RoleArn")), optional(text(o, "FeatureName"))); err != nil {
				return err
			}
			return awaitRoleRemoved(ctx, r, associatedRole{text(o, "RoleArn"), text(o, "FeatureName")}, read)
		})
	s.Settled = true
	return s
}

// applyNow defaults ApplyImmediately to true, so that changes do not wait for the maintenance
// window.
func applyNow(now **bool) {
	if *now == nil {
		*now = aws.Bool(true)
	}
}

// invalidCombination reports whether RDS rejected a request's parameters with the given message.
func invalidCombination(err error, message string) bool {
	return provider.HasCode(err, "InvalidParameterCombination") && strings.Contains(err.Error(), message)
}

// A propertyBinding is a [provider.Binding] of any SDK input type. Takes reports whether that input
// accepts a template property.
type propertyBinding interface{ Takes(property string) bool }

// postRestoreProperties returns the properties, such as the password, that the create call accepts
// but the restore or replica call does not. A modify call sets them afterwards.
func postRestoreProperties(r *provider.Request, used, create, modify propertyBinding) []string {
	return slices.DeleteFunc(r.Properties.Keys(), func(p string) bool {
		if p == "AllowMajorVersionUpgrade" {
			return used.Takes("EngineVersion") || !r.Properties.Has("EngineVersion")
		}
		// Engine is excluded because a restored database or a replica inherits it from its source.
		return used.Takes(p) || !create.Takes(p) || !modify.Takes(p) || p == "Engine"
	})
}

// withoutProperties returns a copy of the request that lacks the named properties.
func withoutProperties(r *provider.Request, names []string) *provider.Request {
	rest := *r
	rest.Properties = provider.Without(r.Properties, names)
	return &rest
}

// anyGiven reports whether any of the properties is set to a value other than "" or false.
func anyGiven(r *provider.Request, properties ...string) bool {
	return slices.ContainsFunc(properties, func(p string) bool { return text(r.Properties, p) != "" && text(r.Properties, p) != "false" })
}
