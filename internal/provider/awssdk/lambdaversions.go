package awssdk

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var scalingInput = provider.Bind[lambda.PutFunctionScalingConfigInput](provider.Only("FunctionScalingConfig"))

// functionScaling defines the API call that applies FunctionScalingConfig, which limits a published
// version's execution environments. If the property is removed, the same call without limits clears
// them.
func functionScaling(version func(*provider.Request) (name, qualifier *string)) provider.Satellite {
	return provider.Satellite{
		Properties: []string{"FunctionScalingConfig"}, Input: scalingInput,
		Put: func(ctx context.Context, r *provider.Request) error {
			in, err := scalingInput.Input(r)
			if err != nil {
				return err
			}
			in.FunctionName, in.Qualifier = version(r)
			_, err = lambdaClient(r.Session).PutFunctionScalingConfig(ctx, in)
			return err
		},
	}
}

// splitQualifier splits the ARN of a version or an alias into the function's ARN and the qualifier.
func splitQualifier(r *provider.Request) (name, qualifier *string) {
	q := lastSegment(r.PhysicalID, ":")
	n := strings.TrimSuffix(r.PhysicalID, ":"+q)
	return &n, &q
}

var publishVersionInput = provider.Bind[lambda.PublishVersionInput](provider.Only("FunctionName", "Description", "CodeSha256"))

// functionActive waits until a function is not being created or updated, because PublishVersion
// fails until then.
var functionActive = &provider.Waiter{
	What: "the function to be active", First: 300 * time.Millisecond, Cap: 3 * time.Second,
	OK: []string{functionSettled}, Failed: []string{string(types.StateFailed)},
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		return functionState(ctx, r, aws.String(text(r.Properties, "FunctionName")), nil)
	},
}

// versionActive waits until a new version is active, which takes time if SnapStart must take a
// snapshot. Until then, the version cannot be invoked, so no alias may point to it.
var versionActive = &provider.Waiter{
	From: provider.WaitNone, What: "the version to be active", Timeout: 20 * time.Minute,
	OK: functionActive.OK, Failed: functionActive.Failed,
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		name, qualifier := splitQualifier(r)
		return functionState(ctx, r, name, qualifier)
	},
}

// A version is identified by its ARN. Publishing a function that did not change since its last
// version gives that version again.
func lambdaVersion() provider.Resource {
	return provider.Resource{
		Type:  "AWS::Lambda::Version",
		PutOn: []string{"FunctionName"},
		// Recreating a function deletes its versions. This list is empty so that the engine does
		// not restore a version afterwards: the restored version would get a different number.
		GoesWith: []string{},
		Inputs:   []provider.Input{publishVersionInput},
		Satellites: []provider.Satellite{
			provisionedConcurrency(),
			functionScaling(splitQualifier),
			{Properties: []string{"RuntimePolicy"}, Put: func(ctx context.Context, r *provider.Request) error {
				policy := r.Properties.Object("RuntimePolicy")
				name, qualifier := splitQualifier(r)
				in := &lambda.PutRuntimeManagementConfigInput{
					FunctionName: name, Qualifier: qualifier, UpdateRuntimeOn: types.UpdateRuntimeOn(text(policy, "UpdateRuntimeOn")),
				}
				if v := text(policy, "RuntimeVersionArn"); v != "" {
					in.RuntimeVersionArn = &v
				}
				_, err := lambdaClient(r.Session).PutRuntimeManagementConfig(ctx, in)
				return err
			}},
		},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if err := awaitFunction(ctx, r, functionActive); err != nil {
				return provider.Created{}, err
			}
			out, err := provider.Invoke(ctx, r, lambdaClient, (*lambda.Client).PublishVersion, publishVersionInput)
			if err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: *out.FunctionArn}, nil
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			name, qualifier := splitQualifier(r)
			_, err := lambdaClient(r.Session).DeleteFunction(ctx, &lambda.DeleteFunctionInput{FunctionName: name, Qualifier: qualifier})
			return err
		},
		Gone:   lambdaGone,
		Wait:   versionActive,
		Latest: latestVersion,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("FunctionArn", r.PhysicalID, "Version", lastSegment(r.PhysicalID, ":"))
		},
	}
}

func latestVersion(ctx context.Context, r *provider.Request) (id string, _ error) {
	pages := lambda.NewListVersionsByFunctionPaginator(lambdaClient(r.Session), &lambda.ListVersionsByFunctionInput{
		FunctionName: aws.String(text(r.Properties, "FunctionName")),
	})
	versions, err := everyPage(ctx, pages, func(o *lambda.ListVersionsByFunctionOutput) []types.FunctionConfiguration { return o.Versions })
	highest := 0
	for _, v := range versions {
		if n, _ := strconv.Atoi(aws.ToString(v.Version)); n > highest { // $LATEST parses as 0, and is skipped
			highest, id = n, aws.ToString(v.FunctionArn)
		}
	}
	return id, err
}

// routing converts an alias's list of version weights to the map that the API expects.
var routing = provider.Custom("RoutingConfig", func(v any) (types.AliasRoutingConfiguration, error) {
	o, _ := v.(*value.Object)
	c := types.AliasRoutingConfiguration{AdditionalVersionWeights: map[string]float64{}}
	for _, e := range o.List("AdditionalVersionWeights") {
		w, _ := e.(*value.Object)
		weight, ok := value.Float(w.Value("FunctionWeight"))
		if !ok {
			return c, errors.New("FunctionWeight is not a number")
		}
		c.AdditionalVersionWeights[text(w, "FunctionVersion")] = weight
	}
	return c, nil
})

var (
	createAliasInput = provider.Bind[lambda.CreateAliasInput](routing)
	updateAliasInput = provider.Bind[lambda.UpdateAliasInput](
		provider.Sparse("FunctionName", "Name"),
		provider.Together("FunctionVersion", "RoutingConfig"),
		routing, defaults("AWS::Lambda::Alias"))
)

// An alias is identified by its ARN.
func lambdaAlias() provider.Resource {
	return provider.Resource{
		Type:       "AWS::Lambda::Alias",
		Inputs:     []provider.Input{createAliasInput},
		Updates:    []provider.Input{updateAliasInput},
		Satellites: []provider.Satellite{provisionedConcurrency()},
		Create:     createBy(lambdaOnce, (*lambda.Client).CreateAlias, createAliasInput, func(o *lambda.CreateAliasOutput) *string { return o.AliasArn }),
		Update:     updateAlias,
		Wait:       aliasMoved,
		Delete: func(ctx context.Context, r *provider.Request) error {
			function, alias := splitQualifier(r)
			_, err := lambdaClient(r.Session).DeleteAlias(ctx, &lambda.DeleteAliasInput{FunctionName: function, Name: alias})
			return err
		},
		Gone:   lambdaGone,
		Parent: "FunctionName",
		Find:   findAlias,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			return value.NewObject("AliasArn", r.PhysicalID)
		},
		KeyLookup: functionAliasNamed,
	}
}

func functionAliasNamed(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	out, err := lambdaClient(r.Session).GetAlias(ctx, &lambda.GetAliasInput{FunctionName: aws.String(r.Properties.String("FunctionName")), Name: &r.Name})
	if err != nil {
		return nil, err
	}
	return &provider.Holder{PhysicalID: aws.ToString(out.AliasArn)}, nil
}

// findAlias looks for an alias whose create response was lost. It accepts an alias with the desired
// name that points to a version with the desired code. The version number may differ, because a
// resumed deploy may have published the code again.
func findAlias(ctx context.Context, r *provider.Request) (string, error) {
	c, function, wanted := lambdaClient(r.Session), aws.String(text(r.Properties, "FunctionName")), text(r.Properties, "FunctionVersion")
	alias, err := c.GetAlias(ctx, &lambda.GetAliasInput{FunctionName: function, Name: aws.String(text(r.Properties, "Name"))})
	var code [2]string
	for i := 0; i < len(code) && err == nil && aws.ToString(alias.FunctionVersion) != wanted; i++ {
		var version *lambda.GetFunctionConfigurationOutput
		in := &lambda.GetFunctionConfigurationInput{FunctionName: function, Qualifier: []*string{alias.FunctionVersion, &wanted}[i]}
		if version, err = c.GetFunctionConfiguration(ctx, in); err == nil {
			code[i] = aws.ToString(version.CodeSha256)
		}
	}
	if provider.HasCode(err, lambdaGone...) {
		return "", nil
	} else if err != nil || code[0] != code[1] {
		return "", err
	}
	return aws.ToString(alias.AliasArn), nil
}

var eventInvokeInput = provider.Bind[lambda.PutFunctionEventInvokeConfigInput]()

// An event invoke config is identified by function|qualifier. A put replaces all settings.
func eventInvokeConfig() provider.Resource {
	put := func(ctx context.Context, r *provider.Request) error {
		_, err := provider.Invoke(ctx, r, lambdaClient, (*lambda.Client).PutFunctionEventInvokeConfig, eventInvokeInput)
		return err
	}
	return provider.Resource{
		Type: "AWS::Lambda::EventInvokeConfig",
		// In older CloudFormation stacks, this type has a random physical ID, so an import builds
		// the ID from the function name and qualifier.
		Adopt:  adoptComposite(composite{"FunctionName", "Qualifier"}.of),
		PutOn:  []string{"FunctionName"},
		Inputs: []provider.Input{eventInvokeInput},
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			if err := put(ctx, r); err != nil {
				return provider.Created{}, err
			}
			return provider.Created{PhysicalID: text(r.Properties, "FunctionName") + "|" + text(r.Properties, "Qualifier")}, nil
		},
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			return provider.Updated{}, put(ctx, r)
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			function, qualifier, _ := strings.Cut(r.PhysicalID, "|")
			in := &lambda.DeleteFunctionEventInvokeConfigInput{FunctionName: &function}
			if qualifier != "" {
				in.Qualifier = &qualifier
			}
			_, err := lambdaClient(r.Session).DeleteFunctionEventInvokeConfig(ctx, in)
			return err
		},
		Gone: lambdaGone,
	}
}
