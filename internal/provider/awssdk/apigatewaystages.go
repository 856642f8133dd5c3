package awssdk

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigateway"
	"github.com/aws/aws-sdk-go-v2/service/apigateway/types"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/provider"
)

var (
	createRestDeploymentInput = provider.Bind[apigateway.CreateDeploymentInput](
		provider.Rename{
			"DeploymentCanarySettings":     "CanarySettings",
			"StageDescription":             ".",
			"StageDescription.Description": "StageDescription",
		})
	updateRestDeploymentInput = provider.Bind[apigateway.CreateDeploymentInput](provider.Only("Description"))
)

// A deployment is a capture of an API. It can also create and configure a stage.
func restDeployment() provider.Resource {
	return provider.Resource{
		Type:    "AWS::ApiGateway::Deployment",
		Inputs:  []provider.Input{createRestDeploymentInput},
		Updates: []provider.Input{updateRestDeploymentInput},
		Satellites: []provider.Satellite{{
			Properties: []string{"StageDescription"},
			Put: func(ctx context.Context, r *provider.Request) error {
				old, wanted := stageFromDescription(r.Previous), stageFromDescription(r.Properties)
				if err := patchStage(ctx, r, text(r.Properties, "StageName"), stagePatch(old, wanted)); err != nil {
					return err
				}
				tags := provider.TagMap(wanted.Value("Tags"))
				if len(tags) == 0 || value.Equal(old.Value("Tags"), wanted.Value("Tags")) {
					return nil
				}
				_, err := restClient(r.Session).TagResource(ctx, &apigateway.TagResourceInput{
					ResourceArn: restARN(r, "/restapis/"+*restAPIOf(r)+"/stages/"+text(r.Properties, "StageName")), Tags: tags,
				})
				return err
			},
		}},
		Create: createRestDeployment,
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			var p patch
			p.scalars(d.Old, d.New, patchField{"Description", "/description", ""})
			_, err := restClient(r.Session).UpdateDeployment(ctx, &apigateway.UpdateDeploymentInput{
				RestApiId: restAPIOf(r), DeploymentId: deploymentOf(r), PatchOperations: p,
			})
			return provider.Updated{}, err
		},
		Delete:     deleteRestDeployment,
		Candidates: restDeployments, Parent: "RestApiId",
		KnownBy: []string{"RestApiId", "Description"},
		Gone:    restGone,
		Known: func(r *provider.Request) *value.Object {
			if r.PhysicalID == "" {
				return nil
			}
			known := value.NewObject("DeploymentId", *deploymentOf(r))
			// Record in an attribute that the stack owns the stage named by StageName. Create
			// normally stores this attribute, but cannot if the response to CreateDeployment is
			// lost.
			if r.Properties.Has("StageName") && ownsStage(r) {
				known.Set(stageCreated, true)
			}
			return known
		},
		Identifier: func(r *provider.Request) string {
			if strings.Contains(r.PhysicalID, "|") {
				return r.PhysicalID
			}
			return r.PhysicalID + "|" + *restAPIOf(r)
		},
	}
}

// deploymentOf returns the deployment ID without the API ID that Cloud Control appends to it.
func deploymentOf(r *provider.Request) *string {
	id, _, _ := strings.Cut(r.PhysicalID, "|")
	return &id
}

// stageFromDescription converts a deployment's StageDescription to stage properties. Its top-level
// method settings become a wildcard entry in MethodSettings.
func stageFromDescription(deployment *value.Object) *value.Object {
	described := deployment.Object("StageDescription")
	if described == nil {
		return nil
	}
	stage, all := value.NewObject(), value.NewObject()
	for name, v := range described.All() {
		if _, ok := methodSettings[name]; ok {
			all.Set(name, v)
		} else {
			stage.Set(name, v)
		}
	}
	if all.Len() > 0 {
		all.Set("ResourcePath", "/*")
		all.Set("HttpMethod", "*")
		stage.Set("MethodSettings", append([]any{all}, stage.List("MethodSettings")...))
	}
	return stage
}

var createRestStageInput = provider.Bind[apigateway.CreateStageInput](provider.Rename{"CanarySetting": "CanarySettings"},
	provider.Finish(func(r *provider.Request, in *apigateway.CreateStageInput) error {
		in.StageName = restStageName(r)
		if canary := canaryOf(r.Properties); canary == nil {
			in.CanarySettings = nil
		} else {
			in.CanarySettings.DeploymentId = optional(text(canary, "DeploymentId"))
		}
		return nil
	}))

// canaryOf returns a stage's CanarySetting as CloudFormation reads it: an empty one is no canary, and one
// without a deployment serves the stage's own (cdkd issue 8647).
func canaryOf(stage *value.Object) *value.Object {
	canary := stage.Object("CanarySetting").Clone()
	if canary.Len() == 0 {
		return nil
	}
	canary.Delete("DeploymentId")
	set(canary, "DeploymentId", new(cmp.Or(text(stage.Object("CanarySetting"), "DeploymentId"), text(stage, "DeploymentId"))))
	return canary
}

// stageSettings returns the properties of stageCreateProperties, with the canary that they stand for.
func stageSettings(stage *value.Object) *value.Object {
	settings := pickKeys(stage, stageCreateProperties...)
	settings.Delete("CanarySetting")
	if canary := canaryOf(stage); canary != nil {
		settings.Set("CanarySetting", canary)
	}
	return settings
}

// restStageName returns a stage's name. StageName is optional, and a new stage without it is named
// after its logical ID, cut to the last 128 characters.
func restStageName(r *provider.Request) *string {
	const maxLength = 128
	return new(cmp.Or(text(r.Properties, "StageName"), *childID(r), r.LogicalID[max(0, len(r.LogicalID)-maxLength):]))
}

// stagePostCreateProperties lists the properties that can be set only after the stage exists.
var stagePostCreateProperties = []string{"AccessLogSetting", "ClientCertificateId", "MethodSettings"}

// stageCreateProperties lists the updatable properties that CreateStage accepts.
var stageCreateProperties = []string{
	"CacheClusterEnabled", "CacheClusterSize", "CanarySetting", "DeploymentId", "Description",
	"DocumentationVersion", "TracingEnabled", "Variables",
}

// A stage is identified by its name, within its API.
func restStage() provider.Resource {
	return provider.Resource{
		Type:   "AWS::ApiGateway::Stage",
		Inputs: []provider.Input{createRestStageInput},
		Satellites: []provider.Satellite{{
			Properties: stagePostCreateProperties,
			Put: func(ctx context.Context, r *provider.Request) error {
				return patchStage(ctx, r, *childID(r), stagePatch(pickKeys(r.Previous, stagePostCreateProperties...), pickKeys(r.Properties, stagePostCreateProperties...)))
			},
		}},
		Tags:   restTags(func(r *provider.Request) string { return "/restapis/" + *restAPIOf(r) + "/stages/" + *childID(r) }),
		Create: createBy(restOnce, (*apigateway.Client).CreateStage, createRestStageInput, func(o *apigateway.CreateStageOutput) *string { return o.StageName }),
		Update: func(ctx context.Context, r *provider.Request, d provider.Diff) (provider.Updated, error) {
			return provider.Updated{}, patchStage(ctx, r, *childID(r), stagePatch(stageSettings(d.Old), stageSettings(d.New)))
		},
		Delete: func(ctx context.Context, r *provider.Request) error {
			_, err := restClient(r.Session).DeleteStage(ctx, &apigateway.DeleteStageInput{RestApiId: restAPIOf(r), StageName: childID(r)})
			return err
		},
		Gone:       restGone,
		Identifier: restChildIdentifier,
		Lookup: provider.OneByOne(func(ctx context.Context, r *provider.Request) (*provider.Holder, error) {
			out, err := restClient(r.Session).GetStage(ctx, &apigateway.GetStageInput{
				RestApiId: restAPIOf(r), StageName: restStageName(r),
			})
			if err != nil {
				return nil, ignoreNotFound(err, restGone)
			}
			return &provider.Holder{PhysicalID: *out.StageName, Created: aws.ToTime(out.CreatedDate), Tags: nonNilTags(out.Tags)}, nil
		}),
		LookupProves: true,
	}
}

// patchStage applies a patch to a stage. API Gateway rejects the whole patch if it removes method
// settings that do not exist, which happens when a rejected update is rolled back. In that case,
// patchStage sends the removals one at a time and ignores that error.
func patchStage(ctx context.Context, r *provider.Request, stage string, p patch) error {
	if len(p) == 0 {
		return nil
	}
	_, err := restClient(r.Session).UpdateStage(ctx, &apigateway.UpdateStageInput{RestApiId: restAPIOf(r), StageName: &stage, PatchOperations: p})
	i := slices.IndexFunc(p, func(o types.PatchOperation) bool { return o.Op == types.OpRemove })
	switch {
	case err == nil || i < 0 || !strings.Contains(err.Error(), "no method setting for this method"):
		return err
	case len(p) == 1:
		return nil
	}
	if err := patchStage(ctx, r, stage, p[i:i+1]); err != nil {
		return err
	}
	return patchStage(ctx, r, stage, slices.Concat(p[:i], p[i+1:]))
}

func stagePatch(old, new *value.Object) patch {
	var p patch
	p.declared(old, new, "DeploymentId", "/deploymentId")
	p.scalars(old, new,
		patchField{"Description", "/description", ""},
		patchField{"DocumentationVersion", "/documentationVersion", ""},
		patchField{"CacheClusterEnabled", "/cacheClusterEnabled", "false"},
		patchField{"TracingEnabled", "/tracingEnabled", "false"},
		patchField{"ClientCertificateId", "/clientCertificateId", ""})
	p.declared(old, new, "CacheClusterSize", "/cacheClusterSize")
	p.entries("/variables", old.Object("Variables"), new.Object("Variables"), types.OpReplace)
	if old.Has("AccessLogSetting") && !new.Has("AccessLogSetting") {
		p.op(types.OpRemove, "/accessLogSettings", "")
	} else {
		was, is := accessLogSetting(old), accessLogSetting(new)
		p.scalars(was, is, patchField{"DestinationArn", "/accessLogSettings/destinationArn", ""})
		p.declared(was, is, "Format", "/accessLogSettings/format")
	}
	if old.Has("CanarySetting") && !new.Has("CanarySetting") {
		p.op(types.OpRemove, "/canarySettings", "")
	} else {
		was, is := old.Object("CanarySetting"), new.Object("CanarySetting")
		p.declared(was, is, "DeploymentId", "/canarySettings/deploymentId")
		p.scalars(was, is,
			patchField{"PercentTraffic", "/canarySettings/percentTraffic", "0"},
			patchField{"UseStageCache", "/canarySettings/useStageCache", "false"})
		p.entries("/canarySettings/stageVariableOverrides", was.Object("StageVariableOverrides"), is.Object("StageVariableOverrides"), types.OpReplace)
	}
	p.methodSettings(old.List("MethodSettings"), new.List("MethodSettings"))
	return p
}

// accessLogSetting returns a stage's AccessLogSetting in the form that UpdateStage accepts. A log
// group's Arn attribute ends in ":*", which CloudFormation removes (aws/aws-cdk#38796).
func accessLogSetting(stage *value.Object) *value.Object {
	setting := stage.Object("AccessLogSetting")
	destination, hasWildcard := strings.CutSuffix(text(setting, "DestinationArn"), ":*")
	if hasWildcard {
		setting = setting.Clone()
		setting.Set("DestinationArn", destination)
	}
	return setting
}

// methodSettings maps each method setting of a stage to its relative patch path and default value.
var methodSettings = map[string]struct{ path, otherwise string }{
	"CacheDataEncrypted":   {"caching/dataEncrypted", "false"},
	"CacheTtlInSeconds":    {"caching/ttlInSeconds", "300"},
	"CachingEnabled":       {"caching/enabled", "false"},
	"DataTraceEnabled":     {"logging/dataTrace", "false"},
	"LoggingLevel":         {"logging/loglevel", "OFF"},
	"MetricsEnabled":       {"metrics/enabled", "false"},
	"ThrottlingBurstLimit": {"throttling/burstLimit", "-1"},
	"ThrottlingRateLimit":  {"throttling/rateLimit", "-1"},
}

func (p *patch) methodSettings(old, new []any) {
	if value.Equal(old, new) {
		return
	}
	before, repeated := byMethod(old)
	after, _ := byMethod(new)
	for method := range before.All() {
		if !after.Has(method) {
			p.op(types.OpRemove, method, "")
		}
	}
	for method := range after.All() {
		was, is := before.Object(method), after.Object(method)
		for _, name := range slices.Sorted(maps.Keys(methodSettings)) {
			if was.Has(name) || is.Has(name) {
				s, sent := methodSettings[name], was
				if repeated[method] && is.Has(name) {
					sent = nil // earlier releases sent only the last entry, so AWS may lack the value
				}
				p.scalars(sent, is, patchField{name, method + "/" + s.path, s.otherwise})
			}
		}
	}
}

// byMethod indexes method settings by their patch path. It merges the entries of a repeated path, and the
// later one wins a conflict.
func byMethod(settings []any) (keyed *value.Object, repeated map[string]bool) {
	keyed, repeated = value.NewObject(), map[string]bool{}
	for _, v := range settings {
		if s, ok := v.(*value.Object); ok {
			path := text(s, "ResourcePath")
			if path == "/*" || path == "" {
				path = "*"
			}
			method := text(s, "HttpMethod")
			if method == "" {
				method = "*"
			}
			// Escape the path, unless the template already did. CloudFormation and the CDK write
			// /pets as /~1pets.
			if !strings.HasPrefix(path, "/~1") {
				path = "/" + escapePointer(path)
			}
			key := path + "/" + method
			if merged := keyed.Object(key).Clone(); merged != nil {
				for name, v := range s.All() {
					merged.Set(name, v)
				}
				s, repeated[key] = merged, true
			}
			keyed.Set(key, s)
		}
	}
	return keyed, repeated
}
