package awssdk

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/appsync/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// graphAPIOf returns the ID of the parent API.
func graphAPIOf(r *provider.Request) *string { return aws.String(text(r.Properties, "ApiId")) }

// readGraphChild returns the Read function for a child resource of an API.
func readGraphChild[T any](get func(context.Context, *provider.Request) (*T, error)) func(context.Context, *provider.Request) (*value.Object, error) {
	return func(ctx context.Context, r *provider.Request) (*value.Object, error) {
		part, err := get(ctx, r)
		if err != nil {
			return nil, err
		}
		shape, _ := schema.Lookup(r.Type)
		props := provider.Unbind(part, shape)
		props.Set("ApiId", *graphAPIOf(r))
		return props, nil
	}
}

// graphChild completes the definition of an AppSync data source or resolver. State identifies the
// resource by the properties in k, such as api|name, while CloudFormation and Cloud Control use its
// ARN. path lists the ARN's fixed segments, such as "apis" and "datasources" in
// apis/ID/datasources/NAME.
func graphChild(k composite, path []string, arnAttribute string, res provider.Resource) provider.Resource {
	res = childResource(k, res)
	res.Adopt = adoptedBy(graphID)
	res.Identifier = func(r *provider.Request) string {
		var segments []string
		for i, part := range strings.SplitN(graphID(r), "|", len(k)) {
			segments = append(segments, path[i], part)
		}
		return arn(r, "appsync", strings.Join(segments, "/"))
	}
	res.Known = func(r *provider.Request) *value.Object {
		if r.PhysicalID == "" {
			return nil
		}
		known := value.NewObject(arnAttribute, res.Identifier(r))
		for _, name := range k[1:] {
			known.Set(name, text(k.withKeyProperties(r).Properties, name))
		}
		return known
	}
	return res
}

// graphID returns a child resource's composite ID, converting an ARN if necessary:
// …:apis/a/types/t/resolvers/f becomes a|t|f.
func graphID(r *provider.Request) string {
	if !isARN(r.PhysicalID) {
		return r.PhysicalID
	}
	var parts []string
	for pair := range slices.Chunk(strings.Split(r.PhysicalID, "/"), 2) {
		parts = append(parts, pair[len(pair)-1])
	}
	return strings.Join(parts, "|")
}

var (
	createSourceInput = provider.Bind[appsync.CreateDataSourceInput]()
	updateSourceInput = provider.Bind[appsync.UpdateDataSourceInput](defaults("AWS::AppSync::DataSource"))
	deleteSourceInput = provider.Bind[appsync.DeleteDataSourceInput]()
)

// A data source is identified by API and name.
func graphSource() provider.Resource {
	get := func(ctx context.Context, r *provider.Request) (*types.DataSource, error) {
		out, err := appSyncClient(r.Session).GetDataSource(ctx, &appsync.GetDataSourceInput{ApiId: graphAPIOf(r), Name: aws.String(text(r.Properties, "Name"))})
		if err != nil {
			return nil, err
		}
		return out.DataSource, nil
	}
	key := composite{"ApiId", "Name"}
	return graphChild(key, []string{"apis", "datasources"}, "DataSourceArn", provider.Resource{
		Type:    "AWS::AppSync::DataSource",
		Inputs:  []provider.Input{createSourceInput},
		Updates: []provider.Input{updateSourceInput},
		Create:  key.creator(provider.Call(appSyncOnce, (*appsync.Client).CreateDataSource, createSourceInput)),
		Update:  updateBy(appSyncClient, (*appsync.Client).UpdateDataSource, updateSourceInput),
		Delete:  provider.Call(appSyncClient, (*appsync.Client).DeleteDataSource, deleteSourceInput),
		Gone:    appSyncGone,
		Read:    readGraphChild(get),
	})
}

// s3BackedProperties lists the resolver and function properties that can be stored in S3.
var s3BackedProperties = []string{"Code", "RequestMappingTemplate", "ResponseMappingTemplate"}

// s3LocationProperties returns the name of the S3 variant of each of s3BackedProperties, such as
// CodeS3Location.
func s3LocationProperties() (names []string) {
	for _, p := range s3BackedProperties {
		names = append(names, p+"S3Location")
	}
	return names
}

// invokeInlined downloads the properties stored in S3, then invokes the operation.
func invokeInlined[In, Out, O any](ctx context.Context, r *provider.Request, client func(*provider.Session) *appsync.Client, op provider.Operation[appsync.Client, In, Out, O], in *provider.Binding[In]) (*Out, error) {
	r, err := withS3Contents(ctx, r, s3BackedProperties...)
	if err != nil {
		return nil, err
	}
	return provider.Invoke(ctx, r, client, op, in)
}

var (
	createFunctionConfigurationInput = provider.Bind[appsync.CreateFunctionInput](
		provider.Finish(func(_ *provider.Request, in *appsync.CreateFunctionInput) error {
			in.FunctionVersion = versionUnlessRuntime(in.FunctionVersion, in.Runtime)
			return nil
		}))
	updateFunctionConfigurationInput = provider.Bind[appsync.UpdateFunctionInput](
		provider.Finish(func(_ *provider.Request, in *appsync.UpdateFunctionInput) error {
			in.FunctionVersion = versionUnlessRuntime(in.FunctionVersion, in.Runtime)
			return nil
		}))
)

// versionUnlessRuntime returns the FunctionVersion to send. The CDK always declares this version of
// the VTL templates, but AppSync rejects it beside a runtime (hashicorp/terraform-provider-aws#32263).
func versionUnlessRuntime(version *string, runtime *types.AppSyncRuntime) *string {
	if runtime != nil {
		return nil
	}
	return version
}

// A function is identified by its ARN, which ends in the function ID that calls require. Names are
// not unique within an API.
func graphFunction() provider.Resource {
	own := func(r *provider.Request) *string { return aws.String(lastSegment(r.PhysicalID, "/")) }
	return provider.Resource{
		Type:    "AWS::AppSync::FunctionConfiguration",
		Inputs:  []provider.Input{createFunctionConfigurationInput},
		Updates: []provider.Input{updateFunctionConfigurationInput},
		Handled: s3LocationProperties(),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := invokeInlined(ctx, r, appSyncOnce, (*appsync.Client).CreateFunction, createFunctionConfigurationInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: aws.ToString(out.FunctionConfiguration.FunctionArn)}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			r, err := withS3Contents(ctx, r, s3BackedProperties...)
			if err != nil {
				return provider.Updated{}, err
			}
			in, err := updateFunctionConfigurationInput.Input(r)
			if err != nil {
				return provider.Updated{}, err
			}
			in.FunctionId = own(r)
			_, err = appSyncClient(r.Session).UpdateFunction(ctx, in)
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := appSyncClient(r.Session).DeleteFunction(ctx, &appsync.DeleteFunctionInput{ApiId: graphAPIOf(r), FunctionId: own(r)})
			return err
		},
		Candidates: graphFunctions, Parent: "ApiId",
		KnownBy: []string{"ApiId", "Name", "DataSourceName"},
		Gone:    appSyncGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("FunctionArn", r.PhysicalID, "FunctionId", *own(r),
				"DataSourceName", text(r.Properties, "DataSourceName"), "Name", text(r.Properties, "Name"))
		},
		Read: readGraphChild(func(ctx context.Context, r *provider.Request) (*types.FunctionConfiguration, error) {
			out, err := appSyncClient(r.Session).GetFunction(ctx, &appsync.GetFunctionInput{ApiId: graphAPIOf(r), FunctionId: own(r)})
			if err != nil {
				return nil, err
			}
			function := out.FunctionConfiguration
			// The declared version is not sent beside a runtime, so its absence is not drift.
			versionOmitted := function != nil && function.Runtime != nil && function.FunctionVersion == nil
			if versionOmitted {
				function.FunctionVersion = optional(text(r.Properties, "FunctionVersion"))
			}
			return function, nil
		}),
	}
}

var (
	createResolverInput = provider.Bind[appsync.CreateResolverInput]()
	updateResolverInput = provider.Bind[appsync.UpdateResolverInput]()
	deleteResolverInput = provider.Bind[appsync.DeleteResolverInput]()
)

// A resolver is identified by API, type and field.
func graphResolver() provider.Resource {
	get := func(ctx context.Context, r *provider.Request) (*types.Resolver, error) {
		out, err := appSyncClient(r.Session).GetResolver(ctx, &appsync.GetResolverInput{
			ApiId: graphAPIOf(r), TypeName: aws.String(text(r.Properties, "TypeName")), FieldName: aws.String(text(r.Properties, "FieldName")),
		})
		if err != nil {
			return nil, err
		}
		return out.Resolver, nil
	}
	key := composite{"ApiId", "TypeName", "FieldName"}
	return graphChild(key, []string{"apis", "types", "resolvers"}, "ResolverArn", provider.Resource{
		Type:    "AWS::AppSync::Resolver",
		Inputs:  []provider.Input{createResolverInput},
		Updates: []provider.Input{updateResolverInput},
		Handled: s3LocationProperties(),
		Create: key.creator(func(ctx context.Context, r *provider.Request) error {
			_, err := invokeInlined(ctx, r, appSyncOnce, (*appsync.Client).CreateResolver, createResolverInput)
			return err
		}),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			_, err := invokeInlined(ctx, r, appSyncClient, (*appsync.Client).UpdateResolver, updateResolverInput)
			return provider.Updated{}, err
		},
		Delete: provider.Call(appSyncClient, (*appsync.Client).DeleteResolver, deleteResolverInput),
		Gone:   appSyncGone,
		Read:   readGraphChild(get),
	})
}
