package catalog_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
)

// notCaptures lists, by reason, the types that are named like captures but need no CapturesContent.
// Each is a regular expression for a name without its first part. The reasons are model-labelled.
var notCaptures = map[string]string{
	"its properties have or locate its content": `AppConfig::.*|CloudFormation::.*|ElasticBeanstalk::ApplicationVersion|Glue::SchemaVersion|Greengrass(V2)?::.*|` +
		`IoT::SoftwarePackageVersion|Lambda::(LayerVersion|RuntimeVersion|WebFunctionRevision)|LaunchWizard::Deployment|M2::Deployment|Omics::WorkflowVersion|Panorama::PackageVersion|` +
		`NetworkSecurityManager::Deployment|RDS::CustomDBEngineVersion|SDC::Deployment|SageMaker::ImageVersion|Serverless::LayerVersion`,
	"it is a copy of data, not of settings":                             `.*Snapshot|RDS::Deployment`,
	"the template names it, so a revert must reuse the one that exists": `ApiGateway::DocumentationVersion`,
	"the service is discontinued":                                       `RoboMaker::.*`,
}

func TestEveryTypeThatIsNamedLikeACaptureIsClassified(t *testing.T) {
	namedLikeCapture := regexp.MustCompile(`(Version|Deployment|Snapshot|Revision)$`)
	for _, typ := range schema.Names() {
		excused := false
		for _, pattern := range notCaptures {
			excused = excused || regexp.MustCompile(`^\w+::(`+pattern+`)$`).MatchString(typ)
		}
		if namedLikeCapture.MatchString(typ) && catalog.Of(typ).CapturesContent == excused {
			t.Errorf("%s must either have CapturesContent or be in notCaptures", typ)
		}
	}
}

func TestRenewedCapturesNameWhatTheyCover(t *testing.T) {
	for typ, entry := range catalog.All() {
		if entry.HashedLogicalID && entry.Captures.Host == "" {
			t.Errorf("the CDK hashes %s, but it lacks Captures", typ)
		}
		for part, properties := range entry.Captures.Properties {
			shape, known := schema.Lookup(part)
			if !known || !entry.CapturesContent || !entry.Revision {
				t.Fatalf("%s must be a revision that captures content, and %s a known type", typ, part)
			}
			for _, name := range append([]string{entry.Captures.Host}, properties...) {
				if shape.Properties[name] == nil {
					t.Errorf("%s has no property %s", part, name)
				}
			}
		}
	}
}

func TestDeploymentsCaptureEveryPartOfTheirAPI(t *testing.T) {
	// These belong to an API, and take effect without a deployment.
	notDeployed := strings.Fields("ApiGatewayManagedOverrides ApiMapping BasePathMapping BasePathMappingV2 Deployment DocumentationPart DocumentationVersion Stage")
	for service, host := range map[string]string{"AWS::ApiGateway::": "RestApiId", "AWS::ApiGatewayV2::": "ApiId"} {
		captures := catalog.Of(service + "Deployment").Captures
		for _, typ := range schema.Names() {
			name, inService := strings.CutPrefix(typ, service)
			if !inService {
				continue
			}
			shape, _ := schema.Lookup(typ)
			want := shape.Properties[host] != nil && !slices.Contains(notDeployed, name)
			if _, got := captures.Properties[typ]; got != want {
				t.Errorf("%s: captured is %t, want %t", typ, got, want)
			}
		}
	}
}

// API Gateway's guides require a deployment after these changes, and the CDK publishes a version after those of a
// function. Reserved concurrency belongs to no version.
func TestCapturesCoverWhatNeedsANewOne(t *testing.T) {
	for _, property := range strings.Fields("EndpointAccessMode EndpointConfiguration Policy SecurityPolicy") {
		if !catalog.Of("AWS::ApiGateway::Deployment").Captures.Has("AWS::ApiGateway::RestApi", property) {
			t.Errorf("a deployment does not capture %s", property)
		}
	}
	for property, want := range map[string]bool{"CapacityProviderConfig": true, "DurableConfig": true, "RuntimeManagementConfig": true, "ReservedConcurrentExecutions": false} {
		if got := catalog.Of("AWS::Lambda::Version").Captures.Has("AWS::Lambda::Function", property); got != want {
			t.Errorf("%s: captured is %t, want %t", property, got, want)
		}
	}
}
