package awssdk

import (
	"cmp"
	"context"
	"io"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/appsync"
	"github.com/aws/aws-sdk-go-v2/service/appsync/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

func appSyncClient(s *provider.Session) *appsync.Client {
	return provider.Client(s, appsync.NewFromConfig)
}

func appSyncOnce(s *provider.Session) *appsync.Client {
	return provider.OnceClient(s, appsync.NewFromConfig)
}

func appSyncResources() []provider.Resource {
	return []provider.Resource{graphAPI(), graphSchema(), graphSource(), graphFunction(), graphResolver(), graphKey()}
}

var appSyncGone = []string{"NotFoundException"}

var (
	createGraphInput = provider.Bind[appsync.CreateGraphqlApiInput]()
	updateGraphInput = provider.Bind[appsync.UpdateGraphqlApiInput](provider.ID("ApiId"), defaults("AWS::AppSync::GraphQLApi"),
		provider.Finish(func(r *provider.Request, in *appsync.UpdateGraphqlApiInput) error {
			if !r.RevertsDrift && r.Previous.Has("AdditionalAuthenticationProviders") && in.AdditionalAuthenticationProviders == nil {
				in.AdditionalAuthenticationProviders = []types.AdditionalAuthenticationProvider{}
			}
			return nil
		}))
	environmentsInput = provider.Bind[appsync.PutGraphqlApiEnvironmentVariablesInput](provider.ID("ApiId"), provider.Only("EnvironmentVariables"))
)

// A GraphQL API is identified by its ID, though Ref gives its ARN.
func graphAPI() provider.Resource {
	apiARN := func(r *provider.Request) *string { return aws.String(arn(r, "appsync", "apis/"+r.PhysicalID)) }
	attributes := func(r *provider.Request, a *types.GraphqlApi) *value.Object {
		o := value.NewObject("ApiId", aws.ToString(a.ApiId), "Arn", aws.ToString(a.Arn))
		for name, uri := range map[string]string{"GraphQLUrl": a.Uris["GRAPHQL"], "RealtimeUrl": a.Uris["REALTIME"], "GraphQLDns": a.Dns["GRAPHQL"], "RealtimeDns": a.Dns["REALTIME"]} {
			set(o, name, &uri)
		}
		// The endpoint's ARN ends in the first label of its host, which is not the API's ID.
		_, host, _ := strings.Cut(a.Uris["GRAPHQL"], "://")
		if label, _, _ := strings.Cut(host, "."); label != "" {
			o.Set("GraphQLEndpointArn", arn(r, "appsync", "endpoints/graphql-api/"+label))
		}
		return o
	}
	get := func(ctx context.Context, r *provider.Request) (*types.GraphqlApi, error) {
		out, err := appSyncClient(r.Session).GetGraphqlApi(ctx, &appsync.GetGraphqlApiInput{ApiId: &r.PhysicalID})
		if err != nil {
			return nil, err
		}
		return out.GraphqlApi, nil
	}
	return provider.Resource{
		Type:    "AWS::AppSync::GraphQLApi",
		Adopt:   adoptedBy(func(r *provider.Request) string { return lastSegment(r.PhysicalID, "/") }), // CloudFormation's ID is the ARN
		Inputs:  []provider.Input{createGraphInput},
		Updates: []provider.Input{updateGraphInput},
		Satellites: []provider.Satellite{{
			Properties: []string{"EnvironmentVariables"}, Input: environmentsInput,
			Put: provider.Call(appSyncClient, (*appsync.Client).PutGraphqlApiEnvironmentVariables, environmentsInput),
			Reset: func(ctx context.Context, r *provider.Request) error {
				_, err := appSyncClient(r.Session).PutGraphqlApiEnvironmentVariables(ctx, &appsync.PutGraphqlApiEnvironmentVariablesInput{ApiId: &r.PhysicalID, EnvironmentVariables: map[string]string{}})
				return err
			},
		}},
		Tags: provider.Tags{
			Property: "Tags", AtCreate: true,
			Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
				_, err := appSyncClient(r.Session).TagResource(ctx, &appsync.TagResourceInput{ResourceArn: apiARN(r), Tags: tags})
				return err
			},
			Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
				_, err := appSyncClient(r.Session).UntagResource(ctx, &appsync.UntagResourceInput{ResourceArn: apiARN(r), TagKeys: keys})
				return err
			},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, appSyncOnce, (*appsync.Client).CreateGraphqlApi, createGraphInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: aws.ToString(out.GraphqlApi.ApiId), Attributes: attributes(r, out.GraphqlApi)}, nil
		},
		Update: updateBy(appSyncClient, (*appsync.Client).UpdateGraphqlApi, updateGraphInput),
		Delete: provider.Call(appSyncClient, (*appsync.Client).DeleteGraphqlApi, byID[appsync.DeleteGraphqlApiInput]("ApiId")),
		Gone:   appSyncGone,
		Find: byTag(func(ctx context.Context, r *provider.Request) (string, error) {
			pages := appsync.NewListGraphqlApisPaginator(appSyncClient(r.Session), &appsync.ListGraphqlApisInput{})
			for page, err := range paging.All(ctx, pages) {
				if err != nil {
					return "", err
				}
				for _, a := range page.GraphqlApis {
					if provider.CreatedWith(r.OwnerTag, a.Tags) {
						return aws.ToString(a.ApiId), nil
					}
				}
			}
			return "", nil
		}),
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			// Earlier releases stored every attribute but this one.
			if r.Attributes.Has("GraphQLEndpointArn") {
				return nil, nil // the attributes are already known
			}
			a, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			return attributes(r, a), nil
		},
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			a, err := get(ctx, r)
			if err != nil {
				return nil, err
			}
			shape, _ := schema.Lookup(r.Type)
			props := provider.Unbind(a, shape, provider.Skip("Tags"))
			if tags := tagList(a.Tags); len(tags) > 0 {
				props.Set("Tags", tags)
			}
			return props, nil
		},
	}
}

// readS3URL reads the object at an s3://bucket/key URL.
func readS3URL(ctx context.Context, r *provider.Request, location string) (string, error) {
	bucket, key, _ := strings.Cut(strings.TrimPrefix(location, "s3://"), "/")
	out, err := S3Client(r.Session).GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})
	if err != nil {
		return "", err
	}
	defer out.Body.Close()
	body, err := io.ReadAll(out.Body)
	return string(body), err
}

// withS3Contents returns a copy of the request in which each given property, such as Code, holds the
// contents of its S3 location, such as CodeS3Location. The AppSync API accepts only inline text.
func withS3Contents(ctx context.Context, r *provider.Request, properties ...string) (*provider.Request, error) {
	c := *r
	for _, property := range properties {
		location := text(r.Properties, property+"S3Location")
		if location == "" {
			continue
		}
		body, err := readS3URL(ctx, r, location)
		if err != nil {
			return nil, err
		}
		c.Properties = c.Properties.Clone()
		c.Properties.Set(property, body)
	}
	return &c, nil
}

// A GraphQL schema is identified by its API's ID followed by "GraphQLSchema". It is deleted only
// with the API. An upload waits a few seconds for AppSync to parse the schema, because its types
// cannot be used until then.
func graphSchema() provider.Resource {
	api := func(r *provider.Request) *string { return aws.String(text(r.Properties, "ApiId")) }
	parsed := &provider.Waiter{
		What: "the schema to be parsed", First: 300 * time.Millisecond, Cap: 3 * time.Second,
		OK: []string{string(types.SchemaStatusSuccess), string(types.SchemaStatusActive)}, Failed: []string{string(types.SchemaStatusFailed)},
		Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
			out, err := appSyncClient(r.Session).GetSchemaCreationStatus(ctx, &appsync.GetSchemaCreationStatusInput{ApiId: api(r)})
			if err != nil {
				return "", "", err
			}
			return string(out.Status), aws.ToString(out.Details), nil
		},
	}
	return provider.Resource{
		Type:    "AWS::AppSync::GraphQLSchema",
		SDKOnly: "Cloud Control does not manage it",
		Satellites: []provider.Satellite{{
			Properties: []string{"Definition", "DefinitionS3Location"},
			Put: func(ctx context.Context, r *provider.Request) error {
				r, err := withS3Contents(ctx, r, "Definition")
				if err != nil {
					return err
				}
				_, err = appSyncClient(r.Session).StartSchemaCreation(ctx, &appsync.StartSchemaCreationInput{ApiId: api(r), Definition: []byte(text(r.Properties, "Definition"))})
				if err != nil {
					return err
				}
				return parsed.Wait(ctx, r)
			},
		}},
		Exclusive: [][]string{{"Definition", "DefinitionS3Location"}},
		Handled:   []string{"ApiId"},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			return provider.Created{PhysicalID: *api(r) + "GraphQLSchema"}, nil
		},
		Delete: func(context.Context, *provider.Request) error { return nil },
		Gone:   appSyncGone,
		Known:  knownID("Id"),
		Read: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			out, err := appSyncClient(r.Session).GetIntrospectionSchema(ctx, &appsync.GetIntrospectionSchemaInput{ApiId: api(r), Format: types.OutputTypeSdl})
			if err != nil {
				return nil, err
			}
			return value.NewObject("ApiId", *api(r), "Definition", string(out.Schema)), nil
		},
	}
}

var (
	createGraphKeyInput = provider.Bind[appsync.CreateApiKeyInput]()
	updateGraphKeyInput = provider.Bind[appsync.UpdateApiKeyInput](provider.Sparse("ApiId"), defaults("AWS::AppSync::ApiKey"))
)

// An API key is identified by api|key. AWS does not treat the key as a secret.
func graphKey() provider.Resource {
	keyOf := func(r *provider.Request) *string { return aws.String(lastSegment(graphID(r), "|")) }
	return provider.Resource{
		Type:    "AWS::AppSync::ApiKey",
		SDKOnly: "Cloud Control does not manage it",
		Inputs:  []provider.Input{createGraphKeyInput},
		Updates: []provider.Input{updateGraphKeyInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, appSyncOnce, (*appsync.Client).CreateApiKey, createGraphKeyInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *graphAPIOf(r) + "|" + aws.ToString(out.ApiKey.Id)}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			in, err := updateGraphKeyInput.Input(r)
			if err != nil {
				return provider.Updated{}, err
			}
			in.Id = keyOf(r)
			_, err = appSyncClient(r.Session).UpdateApiKey(ctx, in)
			return provider.Updated{}, err
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := appSyncClient(r.Session).DeleteApiKey(ctx, &appsync.DeleteApiKeyInput{ApiId: aws.String(text(r.Properties, "ApiId")), Id: keyOf(r)})
			return err
		},
		Candidates: graphKeys,
		KnownBy:    []string{"ApiId", "Description"},
		Gone:       appSyncGone,
		Adopt:      adoptedBy(func(r *provider.Request) string { return *graphAPIOf(r) + "|" + *keyOf(r) }),
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			id := *keyOf(r)
			return value.NewObject("ApiKey", id, "ApiKeyId", id, "Arn", arn(r, "appsync", "apis/"+*graphAPIOf(r)+"/apikeys/"+id))
		},
		Read: readGraphChild(func(ctx context.Context, r *provider.Request) (*types.ApiKey, error) {
			keys, err := everyPage(ctx, appsync.NewListApiKeysPaginator(appSyncClient(r.Session), &appsync.ListApiKeysInput{ApiId: graphAPIOf(r)}),
				func(o *appsync.ListApiKeysOutput) []types.ApiKey { return o.ApiKeys })
			for _, key := range keys {
				if aws.ToString(key.Id) == *keyOf(r) {
					return &key, nil
				}
			}
			return nil, cmp.Or(err, provider.ErrNotFound)
		}),
	}
}
