package awssdk

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/state"
	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/cfn/catalog"
	"github.com/org/cdkd-action/internal/cfn/schema"
	"github.com/org/cdkd-action/internal/provider"
)

// removable returns the properties of a type that can be removed from a template without always
// causing a replacement.
func removable(r provider.Resource, typ *schema.Type) []string {
	unhandled := r.Coverage(typ).Unhandled
	return slices.DeleteFunc(sortedNames(typ.Properties), func(name string) bool {
		if !typ.Settable(name) || slices.Contains(typ.Required, name) || name == r.Tags.Property ||
			slices.Contains(unhandled, name) || typ.Replaces(name) == schema.Replaces {
			return true
		}
		current := state.NewRecord(stack.Name, stack.Region)
		sampler := &sampler{typ: typ, fixed: sampleRulesByType[r.Type].fixed, omit: allBut(typ, name)}
		current.Set("Res", &state.Resource{ResourceType: r.Type, Properties: sampler.sample().props})
		p, _ := plan.Compute(plan.Input{Current: current, Desired: []plan.Resource{{LogicalID: "Res", Type: r.Type}}})
		return p.Changes[0].Action == plan.Replace || p.Changes[0].Refused != ""
	})
}

// memberPaths returns the dotted paths in a type's Removals.
func memberPaths(typ string) []string {
	paths := slices.Sorted(maps.Keys(catalog.Of(typ).Removals))
	return slices.DeleteFunc(paths, func(path string) bool { return !strings.Contains(path, ".") })
}

func TestCatalogListsEveryRemovableProperty(t *testing.T) {
	var total, sourced int
	for _, r := range Resources() {
		typ, _ := schema.Lookup(r.Type)
		for _, name := range removable(r, typ) {
			row := catalog.Of(r.Type).Removals.For(name)
			if row.Effect == 0 {
				t.Errorf("%s: add %s to Removals in the catalog", r.Type, name)
			}
			if total++; row.Source != catalog.Unverified {
				sourced++
			}
		}
	}
	t.Logf("%d of %d removals have a source", sourced, total)
}

// replacedWhole lists the structures of which no removed member stays, besides those of [catalog.SentWhole].
// Their call replaces the whole structure, or the provider patches each member that differs.
var replacedWhole = []string{
	"ApiGateway::Deployment StageDescription",
	"ApiGateway::Method Integration",
	"ApiGateway::RestApi BodyS3Location",
	"ApiGatewayV2::Api BodyS3Location",
	"AutoScaling::AutoScalingGroup NotificationConfiguration",
	"DynamoDB::GlobalTable TimeToLiveSpecification",
	"DynamoDB::Table TimeToLiveSpecification",
	"ECR::Repository LifecyclePolicy",
	"EFS::FileSystem ReplicationConfiguration",
	"KinesisFirehose::DeliveryStream DeliveryStreamEncryptionConfigurationInput",
	"Lambda::Function FunctionScalingConfig",
	"Lambda::Function RuntimeManagementConfig",
	"Lambda::Version FunctionScalingConfig",
	"S3::Bucket MetadataTableConfiguration",
	"S3::Bucket NotificationConfiguration",
	"S3::Bucket ObjectLockConfiguration",
	"S3::Bucket PublicAccessBlockConfiguration",
}

// requiredMembers lists the members that no template can remove. The embedded schemas do not say so.
var requiredMembers = []string{
	"DynamoDB::Table ContributorInsightsSpecification.Enabled",
	"DynamoDB::Table KinesisStreamSpecification.StreamArn",
	"DynamoDB::Table PointInTimeRecoverySpecification.PointInTimeRecoveryEnabled",
	"EFS::FileSystem BackupPolicy.Status",
	"ElasticLoadBalancingV2::LoadBalancer MinimumLoadBalancerCapacity.CapacityUnits",
	"IAM::User LoginProfile.Password",
	"Kinesis::Stream StreamEncryption.EncryptionType",
	"Kinesis::Stream StreamEncryption.KeyId",
	"Lambda::Alias ProvisionedConcurrencyConfig.ProvisionedConcurrentExecutions",
	"Route53::HostedZone QueryLoggingConfig.CloudWatchLogsLogGroupArn",
	"S3::Bucket AccelerateConfiguration.AccelerationStatus",
	"S3::Bucket MetadataConfiguration.JournalTableConfiguration",
	"S3::Bucket OwnershipControls.Rules",
	"S3::Bucket VersioningConfiguration.Status",
}

// An API that merges a structure keeps a removed member, unless the provider resets it.
func TestCatalogListsEveryMemberOfASatellite(t *testing.T) {
	unused := slices.Concat(replacedWhole, requiredMembers)
	isListed := func(list []string, typ, path string) bool {
		key := strings.TrimPrefix(typ, "AWS::") + " " + path
		unused = difference(unused, []string{key})
		return slices.Contains(list, key)
	}
	for _, r := range Resources() {
		typ, _ := schema.Lookup(r.Type)
		unhandled := r.Coverage(typ).Unhandled
		for _, name := range satelliteProperties(r) {
			shape := typ.Properties[name]
			replaces := typ.Replaces(name) == schema.Replaces || catalog.Of(r.Type).Replacement.Replaces(name)
			if shape == nil || replaces || catalog.SentWhole(r.Type, name) || isListed(replacedWhole, r.Type, name) {
				continue
			}
			for _, member := range sortedNames(shape.Properties) {
				path := name + "." + member
				_, hasRow := catalog.Of(r.Type).Removals[path]
				settable := !slices.Contains(unhandled, path) && !slices.Contains(typ.ReadOnly, name+"/"+member)
				if !hasRow && settable && !isListed(requiredMembers, r.Type, path) {
					t.Errorf("%s: add %s to Removals in the catalog", r.Type, path)
				}
			}
		}
	}
	if len(unused) > 0 {
		t.Errorf("these exceptions are not needed: %q", unused)
	}
}

func satelliteProperties(r provider.Resource) (names []string) {
	for _, s := range r.Satellites {
		names = append(names, s.Properties...)
	}
	return names
}

// seemsToOmit says why a type clears a value although [onlyOmits] holds for its sample.
var seemsToOmit = map[string]string{
	"AWS::EC2::LaunchTemplate":       "the sample has no tags for the template itself",
	"AWS::Events::EventBus":          "the sample's policy has no statement",
	"AWS::Lambda::EventInvokeConfig": "its call replaces the whole configuration",
}

// onlyOmits reports whether the requests for a removal have nothing that those for the declaration lack.
func onlyOmits(removal, declaration string) bool {
	parts := func(requests string) (all []string) {
		for _, part := range strings.FieldsFunc(requests, func(r rune) bool { return strings.ContainsRune(" \n,&", r) }) {
			all = append(all, strings.Trim(part, "{}"))
		}
		return all
	}
	return len(difference(parts(removal), parts(declaration))) == 0
}

// A plan says whether removing a property resets it or leaves it unchanged, based on package
// catalog. The requests that each provider sends must have that same effect.
func TestRemovingAPropertyHasTheEffectThatThePlanShows(t *testing.T) {
	rec := startRecorder(t)
	session := rec.session()
	reading := regexp.MustCompile(` (Get|List|Describe|Head|BatchGet)`)
	for _, r := range Resources() {
		typ, _ := schema.Lookup(r.Type)
		special, d := sampleRulesByType[r.Type], driveAsDeployed(r)
		sampleOf := func(names ...string) *value.Object {
			s := samples(r, typ, special)[0]
			s.handled = slices.Concat(s.handled, memberPaths(r.Type))
			for name := range typ.Properties {
				s.omit[name] = !slices.Contains(names, name)
			}
			return s.sample().props
		}
		base := provider.Request{
			Session: session, Stack: stack, LogicalID: "Res", Type: r.Type, Name: "made", NameProperty: r.Name, Token: "token",
			Properties: sampleOf(slices.Concat(typ.Required, special.needs)...), Wait: provider.WaitNone,
		}
		rec.take()
		created, err := d.Create(t.Context(), &base)
		if err != nil {
			t.Fatalf("%s: %v", r.Type, err)
		}
		for _, path := range slices.Concat(removable(r, typ), memberPaths(r.Type)) {
			name, _, _ := strings.Cut(path, ".")
			sample := sampleOf(name)
			// writes updates the property from one value to another and returns the mutating
			// requests that were sent. A nil value means that the property is not declared.
			writes := func(from, to any, rollback bool) (string, error) {
				with := func(v any) *value.Object {
					properties := provider.Without(base.Properties, []string{name})
					properties.Set(name, value.Clone(sample.Value(name)))
					properties = provider.Without(properties, []string{path})
					if v != nil {
						catalog.SetAt(properties, path, v)
					}
					return properties
				}
				req := base
				req.PhysicalID, req.Attributes, req.Previous, req.Properties, req.Rollback = created.PhysicalID, created.Attributes, with(from), with(to), rollback
				rec.take()
				_, err := d.Update(t.Context(), &req)
				return joined(slices.DeleteFunc(rec.take(), func(s sentRequest) bool { return reading.MatchString(s.operation) })), err
			}
			row := catalog.Of(r.Type).Removals.For(path)
			if c := row.Case; c != nil && c.Values != nil {
				catalog.SetAt(sample, c.Path, c.Values[0])
			}
			row = row.Given(sample)
			declared, byDefault := catalog.At(sample, path), row.Default.Value()
			if declared == nil && path != name && row.Effect != catalog.Omit {
				t.Errorf("%s: the sample lacks %s", r.Type, path)
			}
			if on, ok := byDefault.(bool); ok {
				declared = !on
			}
			row = row.InDeploy(declared)
			if row.Stays() {
				if sent, err := writes(declared, nil, false); sent != "" || err != nil {
					t.Errorf("the catalog says that removing %s %s changes nothing, but the update sends %s%v", r.Type, path, sent, err)
				}
			}
			// A table's provider learns from AWS that the protection was kept, and this driver does not ask.
			needsRead := path == "Replicas.DeletionProtectionEnabled"
			if row.Effect == catalog.Keep && byDefault != nil && !needsRead {
				if sent, err := writes(nil, byDefault, false); sent == "" || err != nil {
					t.Errorf("%s %s: declaring the default after a removal sends nothing: %v", r.Type, path, err)
				}
			}
			// CloudFormation usually keeps a value because AWS ignores its omission.
			byKey := path == catalog.Of(r.Type).AttributeList.Property
			if row.Differs && row.Effect == catalog.Clear && !byKey && seemsToOmit[r.Type] == "" {
				removal, _ := writes(declared, nil, false)
				declaration, _ := writes(nil, declared, false)
				if onlyOmits(removal, declaration) {
					t.Errorf("plans say that %s %s is cleared, but the update only omits it: %s", r.Type, path, removal)
				}
			}
			undoes := row.Effect == catalog.Reset || row.Effect == catalog.Keep || (row.Effect == catalog.Clear && path != name)
			if undoes && byDefault != nil && !plan.Equal(nil, declared, byDefault) {
				got, err := writes(declared, nil, row.Stays())
				if want, _ := writes(declared, byDefault, false); got != want || got == "" {
					t.Errorf("%s %s: the reset sends (%v)\n%sbut declaring %s sends\n%s", r.Type, path, err, got, row.Default, want)
				}
			}
		}
	}
}

func TestSafetySettingsRemovedFromTemplateStayUnchangedInAWS(t *testing.T) {
	cases := map[string]exchange{}
	for _, c := range [][3]string{
		{"RDS::DBInstance", "BackupRetentionPeriod", "35"},
		{"RDS::DBInstance", "AutoMinorVersionUpgrade", "false"},
		{"EFS::FileSystem", "ThroughputMode", `"elastic"`},
		{"CodeBuild::Project", "TimeoutInMinutes", "90"},
		{"CloudTrail::Trail", "IncludeGlobalServiceEvents", "false"},
		{"RDS::DBInstance", "MultiAZ", "true"},
		{"RDS::DBInstance", "DeletionProtection", "true"},
		{"Kinesis::Stream", "RetentionPeriodHours", "168"},
		{"ApiGateway::RestApi", "DisableExecuteApiEndpoint", "true"},
		{"ApiGatewayV2::Api", "DisableExecuteApiEndpoint", "true"},
		{"ApiGatewayV2::Route", "AuthorizationType", `"AWS_IAM"`},
		{"ApiGatewayV2::Route", "ApiKeyRequired", "true"},
		{"ApiGateway::RequestValidator", "ValidateRequestBody", "true"},
		{"ApiGateway::Authorizer", "IdentityValidationExpression", `"^Bearer "`},
		{"S3::Bucket", "AbacStatus", `"Enabled"`},
		{"ECR::Repository", "ImageTagMutability", `"IMMUTABLE"`},
		{"ElasticLoadBalancingV2::Listener", "MutualAuthentication", `{"Mode": "verify", "TrustStoreArn": "arn"}`},
	} {
		e := exchange{
			typ: c[0], before: fmt.Sprintf(`{%q: %s}`, c[1], c[2]), after: `{}`,
			has: []string{"unchanged in AWS: " + c[1]}, lacks: []string{"Modify", "Update", "Put", "Decrease"},
		}
		if e.typ == "RDS::DBInstance" { // the update reads the instance to refresh its attributes
			e.responses = responses{"DescribeDBInstances": {`{"DBInstances": [{}]}`}}
		}
		cases[c[0]+" "+c[1]] = e
	}
	runExchanges(t, cases)
}

func TestTrailKeepsLoggingGlobalEventsWhenTheSettingIsRemoved(t *testing.T) {
	runExchanges(t, map[string]exchange{"beside another edit": {
		typ: "CloudTrail::Trail", before: `{"IncludeGlobalServiceEvents": true}`, after: `{"S3KeyPrefix": "audit"}`,
		calls: "UpdateTrail", lacks: []string{`"IncludeGlobalServiceEvents":false`},
	}})
}

func TestRemovedSettingsAreResetAsInCloudFormation(t *testing.T) {
	reads := map[string]responses{
		`{"ThroughputMode":"bursting"}`:          {"DescribeFileSystems": {`{"FileSystems": [{"LifeCycleState": "available"}]}`}},
		"DisableDomain=true":                     {"DescribeDBInstances": {`{"DBInstances": [{}]}`}},
		`"additionalAuthenticationProviders":[]`: {"GetGraphqlApi": {`{"GraphqlApi": {}}`}, "UpdateGraphqlApi": {`{"GraphqlApi": {}}`}},
	}
	for _, c := range [][3]string{
		{"EFS::FileSystem", `"ThroughputMode": "provisioned", "ProvisionedThroughputInMibps": 9`, `{"ThroughputMode":"bursting"}`},
		{"EFS::FileSystem", `"ThroughputMode": "elastic"`, "unchanged in AWS"},
		{"EFS::FileSystem", `"BackupPolicy": {"Status": "ENABLED"}`, "DISABLED"},
		{"CloudTrail::Trail", `"IsMultiRegionTrail": true`, `"IsMultiRegionTrail":false`},
		{"RDS::DBInstance", `"Domain": "d", "DomainIAMRoleName": "r"`, "DisableDomain=true"},
		{"AppSync::GraphQLApi", `"AdditionalAuthenticationProviders": [{"AuthenticationType": "AWS_IAM"}]`, `"additionalAuthenticationProviders":[]`},
	} {
		// AppSync requires these properties, and the other types ignore them.
		const required = `{"Name": "n", "AuthenticationType": "API_KEY"`
		runExchanges(t, map[string]exchange{c[0]: {
			typ: c[0], before: required + "," + c[1] + "}", after: required + "}", wait: provider.WaitNone, has: []string{c[2]},
			responses: reads[c[2]],
		}})
	}
}

func TestDriftRevertMakesDisruptiveResetsAndKeepsProtections(t *testing.T) {
	instance := responses{"DescribeDBInstances": {`{"DBInstances": [{}]}`}}
	runExchanges(t, map[string]exchange{
		"the network type is reset": {
			typ: "RDS::DBInstance", before: `{"NetworkType": "DUAL"}`, after: `{}`, revertsDrift: true, wait: provider.WaitNone,
			responses: instance, has: []string{"NetworkType=IPV4"},
		},
		"the directory stays": {
			typ: "RDS::DBInstance", before: `{"Domain": "d"}`, after: `{}`, revertsDrift: true, wait: provider.WaitNone,
			responses: instance, has: []string{"unchanged in AWS: Domain"}, lacks: []string{"DisableDomain"},
		},
	})
}

func TestResetValueOfARemovedPropertyDependsOnRelatedProperties(t *testing.T) {
	runExchanges(t, map[string]exchange{
		"a database leaves its self-managed directory": {
			typ: "RDS::DBInstance", before: `{"DomainFqdn": "f", "DomainOu": "o"}`, after: `{}`, wait: provider.WaitNone,
			responses: responses{"DescribeDBInstances": {`{"DBInstances": [{}]}`}}, has: []string{"DisableDomain=true"}, lacks: []string{"unchanged"},
		},
		"a database that joins another directory is not sent DisableDomain": {
			typ: "RDS::DBInstance", before: `{"DomainFqdn": "f"}`, after: `{"Domain": "d"}`, wait: provider.WaitNone,
			responses: responses{"DescribeDBInstances": {`{"DBInstances": [{}]}`}}, lacks: []string{"DisableDomain"},
		},
		"a queue without its key is still encrypted": {
			typ: "SQS::Queue", before: `{"KmsMasterKeyId": "k"}`, after: `{}`,
			has: []string{`"KmsMasterKeyId":""`, `"SqsManagedSseEnabled":"true"`},
		},
		"a queue without its key is unencrypted if the template says so": {
			typ: "SQS::Queue", before: `{"KmsMasterKeyId": "k"}`, after: `{"SqsManagedSseEnabled": false}`,
			has: []string{`"SqsManagedSseEnabled":"false"`},
		},
		"a kept retention can be lowered": {
			typ: "Kinesis::Stream", before: `{}`, after: `{"RetentionPeriodHours": 48}`,
			responses: responses{"DescribeStreamSummary": {`{"StreamDescriptionSummary": {"StreamStatus": "ACTIVE", "RetentionPeriodHours": 168}}`}},
			has:       []string{"DecreaseStreamRetentionPeriod"},
		},
		"a service integration gets no empty parameter": {
			typ:    "ApiGatewayV2::Integration",
			before: `{"ApiId": "a", "IntegrationSubtype": "SQS-SendMessage", "RequestParameters": {"QueueUrl": "q", "DelaySeconds": "1"}}`,
			after:  `{"ApiId": "a", "IntegrationSubtype": "SQS-SendMessage", "RequestParameters": {"QueueUrl": "q"}}`,
			has:    []string{"QueueUrl"}, lacks: []string{"DelaySeconds"},
		},
		"a rollback skips warm throughput and reverts the rest": {
			typ: "DynamoDB::Table", rollback: true,
			before: `{"WarmThroughput": {"ReadUnitsPerSecond": 20000}, "DeletionProtectionEnabled": true}`, after: `{"WarmThroughput": {"ReadUnitsPerSecond": 12000}}`,
			responses: responses{"UpdateTable": {`{"TableDescription": {}}`}, "DescribeTable": {`{"Table": {"TableStatus": "ACTIVE", "DeletionProtectionEnabled": true}}`}},
			has:       []string{"cannot be reduced", `"DeletionProtectionEnabled":false`}, lacks: []string{"12000"},
		},
	})
}

// If the template drops a deletion protection setting that is nested in another property, an update
// leaves it enabled, but a rollback disables it.
func TestOnlyRollbackDisablesDeletionProtectionImplicitly(t *testing.T) {
	const (
		protectedTable    = `{"Replicas": [{"Region": "r", "DeletionProtectionEnabled": true, "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": true}}]}`
		plainTable        = `{"Replicas": [{"Region": "r"}]}`
		protectedBalancer = `{"LoadBalancerAttributes": [{"Key": "deletion_protection.enabled", "Value": "true"}, {"Key": "idle_timeout.timeout_seconds", "Value": "5"}]}`
	)
	balancer := responses{"DescribeLoadBalancers": {`{"LoadBalancers": [{"LoadBalancerArn": "arn:aws:elasticloadbalancing:r:1:loadbalancer/app/n/i"}]}`}}
	runExchanges(t, map[string]exchange{
		"a replica": {
			typ: "DynamoDB::GlobalTable", before: protectedTable, after: plainTable,
			has: []string{"unchanged in AWS: Replicas.DeletionProtectionEnabled, Replicas.PointInTimeRecoverySpecification"}, lacks: []string{"Update"},
		},
		"a replica that then declares false": {
			typ: "DynamoDB::GlobalTable", before: plainTable, after: `{"Replicas": [{"Region": "r", "DeletionProtectionEnabled": false}]}`,
			responses: responses{"UpdateTable": {`{"TableDescription": {}}`}, "DescribeTable": {`{"Table": {"TableStatus": "ACTIVE", "DeletionProtectionEnabled": true}}`}},
			has:       []string{`"DeletionProtectionEnabled":false`},
		},
		"a replica in a rollback": {
			typ: "DynamoDB::GlobalTable", before: protectedTable, after: plainTable, rollback: true,
			responses: responses{"UpdateTable": {`{"TableDescription": {}}`}, "DescribeTable": {`{"Table": {"TableStatus": "ACTIVE", "DeletionProtectionEnabled": true}}`}},
			has:       []string{`"DeletionProtectionEnabled":false`, `"PointInTimeRecoveryEnabled":false`},
		},
		"a load balancer": {
			typ: "ElasticLoadBalancingV2::LoadBalancer", before: protectedBalancer, after: `{}`, responses: balancer,
			has: []string{"Key=idle_timeout", "unchanged in AWS: deletion_protection.enabled"}, lacks: []string{"Key=deletion_protection"},
		},
		"a load balancer in a rollback": {
			typ: "ElasticLoadBalancingV2::LoadBalancer", before: protectedBalancer, after: `{}`, responses: balancer, rollback: true,
			has: []string{"Key=deletion_protection.enabled&Attributes.member.1.Value=false"},
		},
	})
}
