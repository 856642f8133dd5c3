package awssdk

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigateway/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/paging"
	"github.com/org/cdkd-action/internal/provider"
)

func restClient(s *provider.Session) *apigateway.Client {
	return provider.Client(s, apigateway.NewFromConfig)
}

func restOnce(s *provider.Session) *apigateway.Client {
	return provider.OnceClient(s, apigateway.NewFromConfig)
}

func apiGatewayResources() []provider.Resource {
	return []provider.Resource{restAPI(), restResource(), restMethod(), restDeployment(), restStage(), restAccount(), restAuthorizer(),
		restModel(), requestValidator(), usagePlan(), usagePlanKey(), apiKey()}
}

var restGone = []string{"NotFoundException"}

var createRestAPIInput = provider.Bind[apigateway.CreateRestApiInput](
	provider.Rename{"ApiKeySourceType": "ApiKeySource"},
	provider.Finish(func(r *provider.Request, in *apigateway.CreateRestApiInput) error {
		// CreateRestApi requires a name, but the template may name the API only in its OpenAPI
		// definition, which is uploaded later.
		if in.Name == nil {
			in.Name = aws.String(nameOfDefinition(r))
		}
		in.BinaryMediaTypes = mediaTypes(r.Properties)
		return nil
	}))

// mediaTypes returns an API's binary media types. CloudFormation accepts ~1 for a slash.
func mediaTypes(properties *value.Object) []string {
	all := texts(properties, "BinaryMediaTypes")
	for i, name := range all {
		all[i] = strings.ReplaceAll(name, "~1", "/")
	}
	return all
}

// nameOfDefinition returns the title of the inline OpenAPI definition, or else a generated name.
func nameOfDefinition(r *provider.Request) string {
	if title := text(r.Properties.Object("Body").Object("info"), "title"); title != "" {
		return title
	}
	return r.Stack.Name + "-" + r.LogicalID
}

// A REST API is identified by its ID. Its paths and methods are either separate resources or part
// of an OpenAPI definition.
func restAPI() provider.Resource {
	return provider.Resource{
		Type:   "AWS::ApiGateway::RestApi",
		Inputs: []provider.Input{createRestAPIInput},
		Satellites: []provider.Satellite{{
			Properties: []string{"Body", "BodyS3Location", "FailOnWarnings", "Mode", "Parameters"}, Put: putDefinition,
		}},
		Exclusive: [][]string{{"Body", "BodyS3Location"}},
		Tags:      restTags(func(r *provider.Request) string { return "/restapis/" + r.PhysicalID }),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, restOnce, (*apigateway.Client).CreateRestApi, createRestAPIInput)
			if err != nil {
				return provider.Created{}, err
			}
			made := provider.Created{PhysicalID: *out.Id}
			if out.RootResourceId != nil {
				made.Attributes = value.NewObject("RootResourceId", *out.RootResourceId)
			}
			return made, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			return provider.Updated{}, patchRestAPI(ctx, r, restAPIPatch(d.Old, d.New))
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := restClient(r.Session).DeleteRestApi(ctx, &apigateway.DeleteRestApiInput{RestApiId: &r.PhysicalID})
			return err
		},
		Gone: restGone,
		Find: byTag(findRestAPI),
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("RestApiId", r.PhysicalID)
		},
		// The root resource ID normally comes from the create response. Read it if that response
		// was lost, or if an OpenAPI definition may have replaced the root resource.
		Attributes: func(ctx context.Context, r *provider.Request) (*value.Object, error) {
			defined := r.Properties.Has("Body") || r.Properties.Has("BodyS3Location")
			if r.Attributes.Has("RootResourceId") && !defined {
				return nil, nil
			}
			out, err := restClient(r.Session).GetRestApi(ctx, &apigateway.GetRestApiInput{RestApiId: &r.PhysicalID})
			if err != nil || out.RootResourceId == nil {
				return nil, err
			}
			return value.NewObject("RootResourceId", *out.RootResourceId), nil
		},
	}
}

func restTags(of func(*provider.Request) string) provider.Tags {
	return provider.Tags{
		Property: "Tags", AtCreate: true,
		Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
			_, err := restClient(r.Session).TagResource(ctx, &apigateway.TagResourceInput{ResourceArn: restARN(r, of(r)), Tags: tags})
			return err
		},
		Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
			_, err := restClient(r.Session).UntagResource(ctx, &apigateway.UntagResourceInput{ResourceArn: restARN(r, of(r)), TagKeys: keys})
			return err
		},
	}
}

func restAPIPatch(old, new *value.Object) patch {
	var p patch
	p.scalars(old, new,
		patchField{"Name", "/name", ""},
		patchField{"Description", "/description", ""},
		patchField{"Policy", "/policy", ""},
		patchField{"ApiKeySourceType", "/apiKeySource", "HEADER"},
		patchField{"DisableExecuteApiEndpoint", "/disableExecuteApiEndpoint", "false"},
		patchField{"EndpointAccessMode", "/endpointAccessMode", "BASIC"},
		patchField{"SecurityPolicy", "/securityPolicy", "TLS_1_0"})
	if !value.Equal(old.Value("MinimumCompressionSize"), new.Value("MinimumCompressionSize")) {
		p.op(types.OpReplace, "/minimumCompressionSize", text(new, "MinimumCompressionSize"))
		if !new.Has("MinimumCompressionSize") {
			p[len(p)-1].Value = nil // a nil value disables compression
		}
	}
	p.keys("/binaryMediaTypes", mediaTypes(old), mediaTypes(new))
	was, is := old.Object("EndpointConfiguration"), new.Object("EndpointConfiguration")
	if kinds := texts(is, "Types"); len(kinds) > 0 && !value.Equal(was.Value("Types"), is.Value("Types")) {
		p.op(types.OpReplace, "/endpointConfiguration/types/0", kinds[0])
	}
	if is.Has("IpAddressType") {
		p.scalars(was, is, patchField{"IpAddressType", "/endpointConfiguration/ipAddressType", ""})
	}
	p.values("/endpointConfiguration/vpcEndpointIds", texts(was, "VpcEndpointIds"), texts(is, "VpcEndpointIds"))
	return p
}

func patchRestAPI(ctx context.Context, r *provider.Request, p patch) error {
	if len(p) == 0 {
		return nil
	}
	_, err := restClient(r.Session).UpdateRestApi(ctx, &apigateway.UpdateRestApiInput{RestApiId: &r.PhysicalID, PatchOperations: p})
	return err
}

var putRestAPIInput = provider.Bind[apigateway.PutRestApiInput](
	provider.ID("RestApiId"), provider.Only("FailOnWarnings", "Mode", "Parameters"))

// putDefinition uploads the OpenAPI definition, then reapplies the properties that the upload
// overwrites.
func putDefinition(ctx context.Context, r *provider.Request) error {
	body, err := openAPI(ctx, r, r.Properties.Object("BodyS3Location"), "ETag")
	if body == nil || err != nil {
		return err
	}
	in, err := putRestAPIInput.Input(r)
	if err != nil {
		return err
	}
	in.Body = body
	if in.Mode == "" {
		in.Mode = types.PutModeOverwrite
	}
	out, err := restClient(r.Session).PutRestApi(ctx, in)
	if err != nil {
		return err
	}
	is := value.NewObject("BinaryMediaTypes", value.FromStrings(out.BinaryMediaTypes))
	if e := out.EndpointConfiguration; e != nil && len(e.Types) > 0 {
		endpoint := value.NewObject("Types", []any{string(e.Types[0])})
		// Compare the VPC endpoint IDs only if the template declares them, so that the patch does
		// not remove IDs that the OpenAPI definition set.
		if r.Properties.Object("EndpointConfiguration").Has("VpcEndpointIds") {
			endpoint.Set("VpcEndpointIds", value.FromStrings(e.VpcEndpointIds))
		}
		is.Set("EndpointConfiguration", endpoint)
	}
	wanted := r.Properties.Clone()
	for name, v := range is.All() {
		if !wanted.Has(name) {
			// The template omits this property, so keep the value from the OpenAPI definition.
			wanted.Set(name, v)
		}
	}
	// Without a Mode, CloudFormation merges the definition's media types with the declared ones.
	if !r.Properties.Has("Mode") {
		merged := slices.Sorted(slices.Values(slices.Concat(out.BinaryMediaTypes, mediaTypes(r.Properties))))
		wanted.Set("BinaryMediaTypes", value.FromStrings(slices.Compact(merged)))
	}
	return patchRestAPI(ctx, r, restAPIPatch(is, wanted))
}

// openAPI returns the inline or S3-hosted OpenAPI definition, or nil if there is none.
func openAPI(ctx context.Context, r *provider.Request, location *value.Object, etag string) ([]byte, error) {
	if r.Properties.Has("Body") {
		return []byte(document(r.Properties, "Body")), nil
	}
	if location.Len() == 0 {
		return nil, nil
	}
	in := &s3.GetObjectInput{Bucket: aws.String(text(location, "Bucket")), Key: aws.String(text(location, "Key"))}
	if v := text(location, "Version"); v != "" {
		in.VersionId = &v
	}
	if v := text(location, etag); v != "" {
		in.IfMatch = &v
	}
	out, err := S3Client(r.Session).GetObject(ctx, in)
	if err != nil {
		return nil, fmt.Errorf("get the API's definition: %w", err)
	}
	defer out.Body.Close()
	return io.ReadAll(out.Body)
}

// findRestAPI finds the API by its ownership tag, because API names are not unique.
func findRestAPI(ctx context.Context, r *provider.Request) (string, error) {
	pages := apigateway.NewGetRestApisPaginator(restClient(r.Session), &apigateway.GetRestApisInput{Limit: aws.Int32(500)})
	for page, err := range paging.All(ctx, pages) {
		if err != nil {
			return "", err
		}
		for _, api := range page.Items {
			if provider.CreatedWith(r.OwnerTag, api.Tags) {
				return aws.ToString(api.Id), nil
			}
		}
	}
	return "", nil
}
