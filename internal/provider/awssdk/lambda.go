package awssdk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

func lambdaClient(s *provider.Session) *lambda.Client {
	return provider.Client(s, lambda.NewFromConfig)
}

func lambdaOnce(s *provider.Session) *lambda.Client {
	return provider.OnceClient(s, lambda.NewFromConfig)
}

func lambdaResources() []provider.Resource {
	return []provider.Resource{function(), permission(), eventSourceMapping(), layerVersion(), functionURL(), lambdaVersion(), lambdaAlias(), eventInvokeConfig()}
}

var lambdaGone = []string{"ResourceNotFoundException"}

// inlineCode returns the function's inline source as a zip file, nil when its
// code comes from elsewhere.
func inlineCode(r *provider.Request) ([]byte, error) {
	code := r.Properties.Object("Code")
	if !code.Has("ZipFile") {
		return nil, nil
	}
	return zipInline(text(r.Properties, "Runtime"), text(code, "ZipFile"))
}

var (
	createFunctionInput = provider.Bind[lambda.CreateFunctionInput](
		provider.Skip("Code.ZipFile"),
		provider.Finish(publishAtCreate, "PublishToLatestPublished"),
		provider.Finish(func(r *provider.Request, in *lambda.CreateFunctionInput) error {
			zip, err := inlineCode(r)
			if zip != nil {
				in.Code.ZipFile = zip
			}
			return err
		}, "Code.ZipFile"))

	updateFunctionInput = provider.Bind[lambda.UpdateFunctionConfigurationInput](
		provider.Sparse(),
		provider.Together("KmsKeyArn", "Environment"),
		provider.ID("FunctionName"),
		defaults("AWS::Lambda::Function"),
		provider.Finish(func(r *provider.Request, in *lambda.UpdateFunctionConfigurationInput) error {
			if c := in.LoggingConfig; c != nil && c.LogGroup == nil {
				c.LogGroup = aws.String("/aws/lambda/" + r.PhysicalID)
			}
			return nil
		}))

	updateCodeInput = provider.Bind[lambda.UpdateFunctionCodeInput](
		provider.ID("FunctionName"),
		provider.Only("Code", "Architectures"),
		provider.Rename{"Code": "."},
		provider.Skip("Code.ZipFile"),
		defaults("AWS::Lambda::Function"),
		provider.Finish(func(r *provider.Request, in *lambda.UpdateFunctionCodeInput) (err error) {
			in.ZipFile, err = inlineCode(r)
			return err
		}, "Code.ZipFile"))

	putRuntimeInput = provider.Bind[lambda.PutRuntimeManagementConfigInput](
		provider.ID("FunctionName"), provider.Only("RuntimeManagementConfig"), provider.Rename{"RuntimeManagementConfig": "."})
	putConcurrencyInput = provider.Bind[lambda.PutFunctionConcurrencyInput](
		provider.ID("FunctionName"), provider.Only("ReservedConcurrentExecutions"))
	putRecursionInput = provider.Bind[lambda.PutFunctionRecursionConfigInput](
		provider.ID("FunctionName"), provider.Only("RecursiveLoop"))
)

// functionUpdated waits until a function's update is complete. It runs between the configuration
// and code updates, because Lambda accepts one update at a time. Unless waits are skipped, it also
// runs after the last update, to detect a failure.
var functionUpdated = &provider.Waiter{
	What: "the function's update", First: 300 * time.Millisecond, Cap: 3 * time.Second,
	OK:     []string{string(types.LastUpdateStatusSuccessful)},
	Failed: []string{string(types.LastUpdateStatusFailed)},
	Read: func(ctx context.Context, r *provider.Request) (state, detail string, err error) {
		status, err := readFunctionStatus(ctx, r.Session, &r.PhysicalID, nil)
		return string(status.update), status.updateReason, err
	},
}

// A Lambda function is identified by its name. Create does not wait for the function to become
// active. Operations that need an active function, such as invoking it or publishing a version, do
// their own waiting.
func function() provider.Resource {
	return provider.Resource{
		Type:   "AWS::Lambda::Function",
		Name:   "FunctionName",
		Inputs: []provider.Input{createFunctionInput},
		Satellites: []provider.Satellite{
			{
				Properties: []string{"ReservedConcurrentExecutions"}, Input: putConcurrencyInput,
				Put: provider.Call(lambdaClient, (*lambda.Client).PutFunctionConcurrency, putConcurrencyInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := lambdaClient(r.Session).DeleteFunctionConcurrency(ctx, &lambda.DeleteFunctionConcurrencyInput{FunctionName: &r.PhysicalID})
					return err
				},
			},
			publishedScaling(),
			{
				Properties: []string{"RecursiveLoop"}, Input: putRecursionInput,
				Put: provider.Call(lambdaClient, (*lambda.Client).PutFunctionRecursionConfig, putRecursionInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := lambdaClient(r.Session).PutFunctionRecursionConfig(ctx, &lambda.PutFunctionRecursionConfigInput{
						FunctionName: &r.PhysicalID, RecursiveLoop: types.RecursiveLoopTerminate,
					})
					return err
				},
			},
			{
				Properties: []string{"RuntimeManagementConfig"}, Input: putRuntimeInput,
				Put: provider.Call(lambdaClient, (*lambda.Client).PutRuntimeManagementConfig, putRuntimeInput),
				Reset: func(ctx context.Context, r *provider.Request) error {
					_, err := lambdaClient(r.Session).PutRuntimeManagementConfig(ctx, &lambda.PutRuntimeManagementConfigInput{
						FunctionName: &r.PhysicalID, UpdateRuntimeOn: types.UpdateRuntimeOnAuto,
					})
					return err
				},
			},
		},
		Tags: lambdaTags(func(r *provider.Request) string { return arn(r, "lambda", "function:"+r.PhysicalID) }),
		Create: func(ctx context.Context, r *provider.Request) (provider.Created, error) {
			out, err := provider.Invoke(ctx, r, lambdaOnce, (*lambda.Client).CreateFunction, createFunctionInput)
			if err != nil {
				return provider.Created{}, err
			}
			audited(r, aws.ToString(out.CodeSha256))
			made := provider.Created{PhysicalID: *out.FunctionName, Attributes: snapStart(out.SnapStart)}
			if onCapacityProvider(r.Properties) {
				made.Unsettled = fmt.Sprintf("aws lambda get-function-configuration --function-name %s --qualifier '%s' --region %s --query State", made.PhysicalID, latestPublished, r.Stack.Region)
			} else if out.State == types.StatePending || out.State == types.StateFailed {
				made.Unsettled = fmt.Sprintf("aws lambda get-function-configuration --function-name %s --region %s --query State", made.PhysicalID, r.Stack.Region)
			}
			return made, nil
		},
		Verify: verifyFunction,
		Update: updateFunction,
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := lambdaClient(r.Session).DeleteFunction(ctx, &lambda.DeleteFunctionInput{FunctionName: &r.PhysicalID})
			return err
		},
		Strips:       []string{"VpcConfig", "FileSystemConfigs"}, // see DetachFunction
		Gone:         lambdaGone,
		Lookup:       provider.OneByOne(functionHolder),
		LookupProves: true,
		Known: func(r *provider.Request) *value.Object {
			name := r.PhysicalID
			if name == "" {
				name = r.Name
			}
			return value.NewObject("Arn", arn(r, "lambda", "function:"+name))
		},
	}
}

// functionHolder finds a function by name. A plan reads only its tags, because GetFunction also returns
// its variables and code. A deploy uses GetFunction, which does not share a quota with creates and updates.
func functionHolder(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
	name := text(r.Properties, "FunctionName")
	if r.PlanOnly {
		name = name[strings.LastIndex(name, ":")+1:] // the property may be an ARN
		out, err := lambdaClient(r.Session).ListTags(ctx, &lambda.ListTagsInput{Resource: aws.String(arn(r, "lambda", "function:"+name))})
		if err != nil {
			return nil, ignoreNotFound(err, lambdaGone)
		}
		return &provider.Holder{PhysicalID: name, Tags: nonNilTags(out.Tags)}, nil
	}
	out, err := lambdaClient(r.Session).GetFunction(ctx, &lambda.GetFunctionInput{FunctionName: &name})
	if err != nil {
		return nil, ignoreNotFound(err, lambdaGone)
	}
	h := &provider.Holder{PhysicalID: *out.Configuration.FunctionName}
	if out.TagsError == nil {
		h.Tags = nonNilTags(out.Tags)
	}
	return h, nil
}

// verifyFunction waits for a new function to leave the Pending state, and reports whether it did. A
// function in a VPC is checked only once, whatever the wait mode, because its network interfaces
// take minutes to create. For a function on a capacity provider, it waits for the published version.
func verifyFunction(ctx context.Context, r *provider.Request) (ready bool, err error) {
	if onCapacityProvider(r.Properties) && r.Wait != provider.WaitNone {
		return awaitPublished(ctx, r)
	}
	waiter := *functionActive
	if len(r.Properties.Object("VpcConfig").List("SubnetIds")) > 0 {
		waiter.OK = append([]string{string(types.StatePending)}, waiter.OK...)
	}
	waiter.Read = func(ctx context.Context, r *provider.Request) (string, string, error) {
		state, detail, err := functionState(ctx, r, &r.PhysicalID, nil)
		ready = slices.Contains(functionActive.OK, state)
		return state, detail, err
	}
	err = awaitFunction(ctx, r, &waiter)
	return ready, err
}

func snapStart(s *types.SnapStartResponse) *value.Object {
	if s == nil {
		return nil
	}
	return value.NewObject(
		"SnapStartResponse.ApplyOn", string(s.ApplyOn),
		"SnapStartResponse.OptimizationStatus", string(s.OptimizationStatus))
}

func updateFunction(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
	// A runtime change also updates inline code, because the file names in its zip archive depend
	// on the runtime.
	code := d.Changed("Code", "Architectures") || (d.Changed("Runtime") && r.Properties.Object("Code").Has("ZipFile"))
	var out provider.Updated
	if _, err := inlineCode(r); code && err != nil { // reject invalid inline code before changing the runtime
		return out, err
	}
	if err := refuseLeavingProvider(ctx, r); err != nil {
		return out, err
	}
	// Update the code signing configuration first, because Lambda validates the new code and layers
	// against it.
	if d.Changed("CodeSigningConfigArn") {
		if err := putCodeSigning(ctx, r); err != nil {
			return out, err
		}
	}
	var calls []func() error
	if updateFunctionInput.Changed(d) {
		calls = append(calls, func() error {
			answer, err := provider.Invoke(ctx, r, lambdaClient, (*lambda.Client).UpdateFunctionConfiguration, updateFunctionInput)
			if err == nil {
				out.Attributes = snapStart(answer.SnapStart)
			}
			return err
		})
	}
	if code {
		calls = append(calls, func() error { return updateCode(ctx, r) })
	}
	if restoresCodeFirst(r, d) {
		slices.Reverse(calls)
	}
	publishes := publishesUpdates(r.Properties)
	for i, call := range calls {
		if err := awaitUpdateTurn(ctx, r); err != nil {
			return out, err
		}
		if err := call(); err != nil {
			return out, err
		}
		var err error
		if i < len(calls)-1 || publishes {
			err = awaitFunction(ctx, r, functionUpdated)
		} else if r.Wait != provider.WaitNone {
			err = awaitLastUpdate(ctx, r)
		}
		if err != nil {
			return out, err
		}
	}
	return out, publishUpdate(ctx, r, code)
}

func updateCode(ctx context.Context, r *provider.Request) error {
	answer, err := provider.Invoke(ctx, r, lambdaClient, (*lambda.Client).UpdateFunctionCode, updateCodeInput)
	if err != nil {
		return err
	}
	if answer.PackageType == types.PackageTypeImage {
		answer.CodeSha256 = nil // Lambda loads an image later, so its hash is read afterwards
	}
	audited(r, aws.ToString(answer.CodeSha256))
	return nil
}

// restoresCodeFirst reports whether a rollback restores the code before the configuration. The running
// code may need the variables that its release added, while the restored code ignores them.
func restoresCodeFirst(r *provider.Request, d provider.Diff) bool {
	// After a failed update, the new code may never have arrived, and Lambda may refuse the old code too.
	// If it did arrive, it briefly runs without the variables that its release added.
	if !r.Rollback || r.Revert.UpdateFailed {
		return false
	}
	d.New = provider.Without(d.New, r.Revert.Undeclared) // the old release did not ask for an accepted variable
	return onlyRemovesVariables(d)
}

// onlyRemovesVariables reports whether an update removes environment variables, and changes no other
// setting on which code depends.
func onlyRemovesVariables(d provider.Diff) bool {
	harmless := []string{"Code", "Environment", "MemorySize", "Timeout", "Description"}
	if slices.ContainsFunc(d.Properties(), func(name string) bool { return !slices.Contains(harmless, name) }) {
		return false
	}
	running, restored := d.Old.Object("Environment").Object("Variables"), d.New.Object("Environment").Object("Variables")
	for name, v := range restored.All() {
		unresolved := strings.Contains(running.String(name), "{{resolve:") // it cannot be compared with its value
		if !unresolved && !value.Equal(v, running.Value(name)) {
			return false
		}
	}
	return running.Len() > restored.Len()
}

func putCodeSigning(ctx context.Context, r *provider.Request) (err error) {
	c := lambdaClient(r.Session)
	if config := text(r.Properties, "CodeSigningConfigArn"); config != "" {
		_, err = c.PutFunctionCodeSigningConfig(ctx, &lambda.PutFunctionCodeSigningConfigInput{FunctionName: &r.PhysicalID, CodeSigningConfigArn: &config})
	} else {
		_, err = c.DeleteFunctionCodeSigningConfig(ctx, &lambda.DeleteFunctionCodeSigningConfigInput{FunctionName: &r.PhysicalID})
	}
	return err
}

func lambdaTags(of func(*provider.Request) string) provider.Tags {
	return provider.Tags{
		Property: "Tags", AtCreate: true,
		Add: func(ctx context.Context, r *provider.Request, tags map[string]string) error {
			_, err := lambdaClient(r.Session).TagResource(ctx, &lambda.TagResourceInput{Resource: aws.String(of(r)), Tags: tags})
			return err
		},
		Remove: func(ctx context.Context, r *provider.Request, keys []string) error {
			_, err := lambdaClient(r.Session).UntagResource(ctx, &lambda.UntagResourceInput{Resource: aws.String(of(r)), TagKeys: keys})
			return err
		},
	}
}
